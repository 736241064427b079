"""``tempcons apply``: apply filters to videos and photos."""

import argparse
import os
import re
import shlex
import sys
from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path

from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.base.settings.argument import key_value_pairs
from tempcons.commands import log_to_terminal, new_parser
from tempcons.errors import ConfigError
from tempcons.networks.weights.fetch import fetch_packaged
from tempcons.studio.filters.batch import Applied, apply_to_all
from tempcons.studio.filters.catalogue import ALIASES, filter_names, is_filter_name
from tempcons.studio.filters.people import find_filters, split_place
from tempcons.studio.filters.settings import SETTINGS, parse_settings
from tempcons.video.clip import DEMO, ClipConfig, find_source

DESCRIPTION = """Apply filters to videos, photos and folders of them. It takes about as long as three transcodes.

tempcons apply beard talk.mp4
tempcons apply outputs/latest/filter.safetensors take2.mp4 photos/
tempcons apply older glasses talk.mp4 strength=1.3 from=2s to=5s
tempcons apply hair:blue@200x180 hair:red@440x180 two_people.mp4

The clip "demo" is the demo clip. Results go to outputs/applied. Running the command again skips finished files."""


def main(arguments: Sequence[str]) -> None:
    """Apply the filters. Exit with 1 if a file fails.

    Raises:
        TempconsError: an invalid filter or setting.
    """
    expected = {name: description for name, (_, description) in SETTINGS.items()}
    tables = {"ready-made filters": filter_names(), "settings, as in a run": expected}
    positional, settings = parse_arguments(new_parser("apply", DESCRIPTION), arguments, "FILTER... CLIP...", tables)
    _check_no_filter_among(settings)
    parsed = parse_settings(settings)
    filters = [text for index, text in enumerate(positional) if index == 0 or _is_filter(text)]
    clips = [clip_path(text) for text in positional[1:] if not _is_filter(text)]
    if not clips:
        raise ConfigError("apply", "a filter and a clip are needed", "for example: tempcons apply beard talk.mp4")
    log_to_terminal()
    keep_freed_memory()
    print_outcomes(apply_to_all(find_filters(filters), clips, parsed))


def _is_filter(text: str) -> bool:
    name, place = split_place(text)
    return bool(place) or is_filter_name(name)


def _check_no_filter_among(settings: Sequence[str]) -> None:
    """Raise ConfigError for a filter that is written like a setting: ``hair=blue``, or ``edit=beard`` as in a run."""
    for name, value in key_value_pairs(settings):
        if name in ("edit", "filter"):
            meant = [value]
        elif ALIASES.get(name, name) in filter_names():
            meant = [name, f"strength={value}"] if re.fullmatch(r"\d?\.?\d+", value) else [f"{name}:{value}"]
        else:
            continue
        raise ConfigError(
            "apply", f"{name}={value} is not a setting", f"write: tempcons apply {shlex.join(meant)} CLIP"
        )


def clip_path(text: str) -> Path:
    """Return the path of a clip argument. "demo" is the demo clip, unless a file or folder has that name.

    Raises:
        WeightsError: the demo clip can't be downloaded.
    """
    if text != DEMO or os.path.exists(text):
        return Path(os.path.expanduser(text))
    fetch_packaged(["demo-clip"])
    return find_source(ClipConfig(DEMO))


def parse_arguments(
    parser: argparse.ArgumentParser, arguments: Sequence[str], usage: str, tables: Mapping[str, Mapping[str, str]]
) -> tuple[list[str], list[str]]:
    """Parse a command line that mixes positional arguments and settings; see :func:`split_settings`.

    Args:
        usage: the positional arguments, as the help shows them.
        tables: the lists that end the help, by their titles. Each maps names to descriptions.
    """
    parser.usage = f"{parser.prog} {usage} [NAME=VALUE]..."
    rows = {title: "\n".join(f"  {name:22}{text}" for name, text in table.items()) for title, table in tables.items()}
    parser.epilog = "\n\n".join(f"{title}:\n{text}" for title, text in rows.items())
    parser.add_argument("arguments", nargs="+", help=argparse.SUPPRESS)
    return split_settings(parser.parse_args(arguments).arguments)


def split_settings(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """Split arguments into positional ones and NAME=VALUE settings. An existing file is always positional."""
    settings = [text for text in arguments if "=" in text and not os.path.exists(text)]
    return [text for text in arguments if text not in settings], settings


def print_outcomes(outcomes: Iterable[Applied]) -> None:
    """Print a line for each file as it finishes. Exit with 1 if any failed."""
    total = failed = 0
    for outcome in outcomes:
        total += 1
        if outcome.error is not None:
            failed += 1
            source_note = "" if outcome.source.name in str(outcome.error) else f" ({outcome.source})"
            print(f"error: {outcome.error}{source_note}", file=sys.stderr, flush=True)
        for path in filter(None, (outcome.result, outcome.layer)):
            print(f"{'finished before' if outcome.was_finished else 'result'}: {path}", flush=True)
    if failed and total > 1:
        print(f"{failed} of {total} files failed; the same command retries only those", file=sys.stderr)
    if failed:
        sys.exit(1)
