"""Quoting of command-line values whose commas, brackets, quotes or ``${`` Hydra's grammar would interpret."""

import os
import re
import shlex
from collections.abc import Collection
from difflib import get_close_matches

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString
from hydra.errors import HydraException

from tempcons.settings.edit_names import Request, resolve

# Settings that name a user's file or folder.
FILES = ("clip.path", "align.landmarks_path", "edit.file")
TEXTS = ("edit.source", "edit.target")
STACKS = ("edit", "edit.stack")


def quoted(value: str) -> str:
    """Quote a value so that Hydra takes it literally."""
    return QuotedString(value.replace("${", r"\${"), Quote.single).with_quotes()


def quote_argument(argument: str, is_sweep: bool = False) -> str:
    """Quote the value of ``NAME=VALUE`` if it is a file name or a text prompt that Hydra would misread."""
    name, _, value = argument.partition("=")
    if name in STACKS and (listed := re.fullmatch(r"\[([^][]+)\]", value)) and not _is_parsable(argument):
        return f"{name}=[{','.join(quoted(text.strip()) for text in listed[1].split(','))}]"
    if not value or name.lstrip("+") not in FILES + TEXTS:
        return argument
    values = (
        _files_to_quote(argument, value, is_sweep)
        if name.lstrip("+") in FILES
        else _prompts_to_quote(argument, value, is_sweep)
    )
    return f"{name}={','.join(map(quoted, values))}" if values else argument


def is_description(text: str, edits: Collection[str]) -> bool:
    """Whether a text is a prompt, as opposed to the name of an edit or a misspelling of one."""
    return " " in text or (text not in edits and not get_close_matches(text, edits, cutoff=0.8))


def edit_argument(argument: str, edits: Collection[str], is_sweep: bool = False, has_source: bool = False) -> str:
    """Rewrite ``edit=VALUE`` to ``edit.target=VALUE`` if the value is a text prompt. Names of edits are kept.

    A synonym or a negation becomes the edit's name, or ``edit.stack`` if a name can't express it. A sweep may list
    several values separated by commas; a mix of names and prompts becomes ``edit.stack``.

    Args:
        has_source: ``edit.source`` is given, so a text is used as the target unchanged.
    """
    name, _, value = argument.partition("=")
    texts = [text.strip("\"'") for text in re.split(r",(?!\s)", value)]
    if name != "edit" or re.match(r"\[|\w+\(", value) or (len(texts) > 1 and not is_sweep):
        return argument
    resolved = [None if has_source else resolve(text, edits) for text in texts]
    if not any(resolved) and all(is_description(text, edits) for text in texts):
        return f"edit.target={value}"
    names = [_single_name(text, requests, edits) for text, requests in zip(texts, resolved, strict=True)]
    if all(names):
        return f"edit={','.join(names)}" if any(resolved) else argument
    return f"edit.stack={','.join(f'[{quoted(text)}]' for text in texts)}"


def _single_name(text: str, requests: list[Request] | None, edits: Collection[str]) -> str:
    """Return the name, possibly misspelt, of the single edit that a text stands for, or an empty string."""
    if requests is None:
        return "" if is_description(text, edits) else text
    return requests[0].edit if requests == [Request(requests[0].edit)] else ""


def for_shell(name: str, value: str) -> str:
    """Format ``NAME=VALUE`` quoted for both Hydra and the shell, so that a user can paste it."""
    return shlex.quote(f"{name}={quoted(value)}")


def _files_to_quote(argument: str, value: str, is_sweep: bool) -> list[str]:
    """Return the file names that need quoting.

    In a sweep, a value that Hydra can't parse and that is not an existing file is split at its commas.
    """
    exists = os.path.exists(os.path.expanduser(value))
    if not exists and _is_parsable(argument):
        return []  # quoted already, several files, or a file that is missing
    return [os.path.expanduser(name) for name in (value.split(",") if is_sweep and not exists else [value])]


def _prompts_to_quote(argument: str, value: str, is_sweep: bool) -> list[str]:
    """Return the prompts that need quoting. In a sweep, a comma without a following space separates two."""
    is_plain = not re.search(r",\s" if is_sweep else ",", value)
    if _is_parsable(argument) and (is_plain or re.match(r"""['"]|\w+\(""", value)):
        return []
    return re.split(r",(?!\s)", value) if is_sweep else [value]


def _is_parsable(argument: str) -> bool:
    try:
        OverridesParser.create().parse_override(argument)
    except HydraException:
        return False
    return True
