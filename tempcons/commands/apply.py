"""``tempcons apply``: put filters on videos and photos."""

import argparse
import logging
import os
import sys
from collections.abc import Iterable, Sequence
from pathlib import Path

from tempcons.errors import ConfigError
from tempcons.filters.batch import Applied, apply_to_all
from tempcons.filters.catalogue import READY_MADE, find_filter, names_filter
from tempcons.filters.filter import stack
from tempcons.filters.settings import SETTINGS, parse_settings
from tempcons.runtime.allocator import keep_freed_memory

DESCRIPTION = """Put filters on videos, photos and folders of them, at about the speed of a transcode.

tempcons apply beard talk.mp4
tempcons apply outputs/latest/filter.safetensors take2.mp4 photos/
tempcons apply older glasses talk.mp4 strength=1.3 from=2s to=5s

Results go to outputs/applied. The same command again skips those that are finished."""


def main(arguments: Sequence[str]) -> None:
    """Apply the filters; exits with 1 if a file fails.

    Raises:
        TempconsError: a wrong filter or setting.
    """
    settings_help = "\n".join(f"  {name:22}{expected}" for name, (_, expected) in SETTINGS.items())
    filters_help = "\n".join(f"  {name:22}{description}" for name, description in READY_MADE.items())
    parser = argparse.ArgumentParser(
        "tempcons apply",
        usage="tempcons apply FILTER... CLIP... [NAME=VALUE]...",
        description=DESCRIPTION,
        epilog=f"ready-made filters:\n{filters_help}\n\nsettings, as in a run:\n{settings_help}",
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("arguments", nargs="+", help=argparse.SUPPRESS)
    given, settings = split_settings(parser.parse_args(arguments).arguments)
    filters = [text for index, text in enumerate(given) if index == 0 or names_filter(text)]
    clips = [Path(os.path.expanduser(text)) for text in given[1:] if not names_filter(text)]
    if not clips:
        raise ConfigError("apply", "a filter and a clip are needed", "such as: tempcons apply beard talk.mp4")
    logging.basicConfig(level=logging.INFO, format="%(message)s")
    keep_freed_memory()
    report(apply_to_all(stack(list(map(find_filter, filters))), clips, parse_settings(settings)))


def split_settings(arguments: Sequence[str]) -> tuple[list[str], list[str]]:
    """The plain arguments, and those of the form NAME=VALUE that are no file's name."""
    settings = [text for text in arguments if "=" in text and not os.path.exists(text)]
    return [text for text in arguments if text not in settings], settings


def report(outcomes: Iterable[Applied]) -> None:
    """Print a line for each file as it ends; exits with 1 if one has failed."""
    total = failed = 0
    for outcome in outcomes:
        total += 1
        if outcome.error is not None:
            failed += 1
            named = "" if outcome.source.name in str(outcome.error) else f" ({outcome.source})"
            print(f"error: {outcome.error}{named}", file=sys.stderr, flush=True)
        for path in filter(None, (outcome.result, outcome.layer)):
            print(f"{'finished before' if outcome.was_finished else 'result'}: {path}", flush=True)
    if failed and total > 1:
        print(f"{failed} of {total} files failed; the same command tries only those again", file=sys.stderr)
    if failed:
        sys.exit(1)
