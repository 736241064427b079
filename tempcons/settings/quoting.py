"""Quotes values of the command line whose commas, brackets, quotes or ``${`` Hydra's grammar would interpret."""

import os
import re
import shlex
from collections.abc import Collection
from difflib import get_close_matches

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString
from hydra.errors import HydraException

from tempcons.settings.edit_names import Request, resolve

# Settings that name a file or a folder of the user's.
FILES = ("clip.path", "align.landmarks_path", "edit.file")
TEXTS = ("edit.source", "edit.target")
STACKS = ("edit", "edit.stack")


def quoted(value: str) -> str:
    """A value in quotes, which Hydra takes literally."""
    return QuotedString(value.replace("${", r"\${"), Quote.single).with_quotes()


def quote_argument(argument: str, sweeps: bool = False) -> str:
    """``NAME=VALUE`` as it is typed, in quotes where it names a file, or is a text, that Hydra would read otherwise."""
    name, _, value = argument.partition("=")
    if name in STACKS and (listed := re.fullmatch(r"\[([^][]+)\]", value)) and not _is_readable(argument):
        return f"{name}=[{','.join(quoted(text.strip()) for text in listed[1].split(','))}]"
    if not value or name.lstrip("+") not in FILES + TEXTS:
        return argument
    values = _files(argument, value, sweeps) if name.lstrip("+") in FILES else _texts(argument, value, sweeps)
    return f"{name}={','.join(map(quoted, values))}" if values else argument


def is_description(text: str, edits: Collection[str]) -> bool:
    """Whether a text says what an edit should do, and isn't the name of one, perhaps misspelt."""
    return " " in text or (text not in edits and not get_close_matches(text, edits, cutoff=0.8))


def edit_argument(argument: str, edits: Collection[str], sweeps: bool = False, has_source: bool = False) -> str:
    """``edit=VALUE`` as it is for names of edits, ``edit.target=VALUE`` for a text.

    An everyday name or a negation becomes the edit's name, or ``edit.stack`` if it takes more than a name. In a sweep
    there may be several with commas between them; names and texts together become ``edit.stack``.

    Args:
        has_source: ``edit.source`` is given, so that a text is its target as it stands.
    """
    name, _, value = argument.partition("=")
    given = [text.strip("\"'") for text in re.split(r",(?!\s)", value)]
    if name != "edit" or re.match(r"\[|\w+\(", value) or (len(given) > 1 and not sweeps):
        return argument
    resolved = [None if has_source else resolve(text, edits) for text in given]
    if not any(resolved) and all(is_description(text, edits) for text in given):
        return f"edit.target={value}"
    names = [_single_name(text, requests, edits) for text, requests in zip(given, resolved, strict=True)]
    if all(names):
        return f"edit={','.join(names)}" if any(resolved) else argument
    return f"edit.stack={','.join(f'[{quoted(text)}]' for text in given)}"


def _single_name(text: str, requests: list[Request] | None, edits: Collection[str]) -> str:
    """The name of the one edit that a text stands for, perhaps misspelt; empty if there is no such edit."""
    if requests is None:
        return "" if is_description(text, edits) else text
    return requests[0].edit if requests == [Request(requests[0].edit)] else ""


def for_shell(name: str, value: str) -> str:
    """``NAME=VALUE`` for a shell's command line, where the value holds what has a meaning for Hydra."""
    return shlex.quote(f"{name}={quoted(value)}")


def _files(argument: str, value: str, sweeps: bool) -> list[str]:
    """Names of files that have to be quoted.

    In a sweep, a name that Hydra can't read, and that is no file, may be several with commas between them.
    """
    is_there = os.path.exists(os.path.expanduser(value))
    if not is_there and _is_readable(argument):
        return []  # quoted already, several files, or a file that is missing
    return [os.path.expanduser(name) for name in (value.split(",") if sweeps and not is_there else [value])]


def _texts(argument: str, value: str, sweeps: bool) -> list[str]:
    """Texts that have to be quoted; in a sweep, a comma without a blank after it separates two."""
    is_plain = not re.search(r",\s" if sweeps else ",", value)
    if _is_readable(argument) and (is_plain or re.match(r"""['"]|\w+\(""", value)):
        return []
    return re.split(r",(?!\s)", value) if sweeps else [value]


def _is_readable(argument: str) -> bool:
    try:
        OverridesParser.create().parse_override(argument)
    except HydraException:
        return False
    return True
