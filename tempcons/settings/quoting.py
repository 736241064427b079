"""Quoting of command-line values whose commas, brackets, quotes or ``${`` Hydra's grammar would interpret."""

import os
import re
import shlex
from collections.abc import Collection
from typing import Any

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString
from hydra.errors import HydraException

from tempcons.settings.text.parser import parse_text, split_strength

# Settings that name a user's file or folder.
FILES = ("clip.path", "align.landmarks_path", "edit.file", "edit.examples", "family.generator")
TEXTS = ("edit.source", "edit.target")
STACKS = ("edit", "edit.stack")
LISTS = (*STACKS, "people")


def quoted(value: str) -> str:
    """Quote a value so that Hydra takes it literally."""
    return QuotedString(value.replace("${", r"\${"), Quote.single).with_quotes()


def quote_argument(argument: str, is_sweep: bool = False) -> str:
    """Quote the value of ``NAME=VALUE`` if it is a file name or a text prompt that Hydra would misread."""
    name, _, value = argument.partition("=")
    if name in LISTS and (listed := re.fullmatch(r"\[([^][]+)\]", value)) and not _is_parsable(argument):
        return f"{name}=[{','.join(quoted(text.strip()) for text in listed[1].split(','))}]"
    if not value or name.lstrip("+") not in FILES + TEXTS:
        return argument
    values = (
        _files_to_quote(argument, value, is_sweep)
        if name.lstrip("+") in FILES
        else _prompts_to_quote(argument, value, is_sweep)
    )
    return f"{name}={','.join(map(quoted, values))}" if values else argument


def edit_argument(argument: str, edits: Collection[str], is_sweep: bool = False, has_source: bool = False) -> str:
    """Rewrite ``edit=VALUE`` to ``edit.target=VALUE`` if the value is a text prompt. Names of edits are kept.

    A synonym or a negation becomes the edit's name, or ``edit.stack`` if a name can't express it. A sweep may list
    several values separated by commas; a mix of names and prompts becomes ``edit.stack``.

    Args:
        has_source: ``edit.source`` is given, so a text is used as the target unchanged.
    """
    name, _, value = argument.partition("=")
    texts = _texts(value, is_sweep)
    if name != "edit" or re.match(r"\[|\w+\(", value) or (len(texts) > 1 and not is_sweep):
        return argument
    if has_source and not any(text in edits for text in texts):
        return f"edit.target={value}"
    readings = [parse_text(text, edits).requests for text in texts]
    if all(len(requests) == 1 and requests[0].strength == 1 for requests in readings):
        meant = [request.edit for [request] in readings]
        if not any(request.is_prompt for [request] in readings):
            return argument if meant == texts else f"edit={','.join(meant)}"
        if all(request.is_prompt for [request] in readings):
            return f"edit.target={value if meant == texts else ','.join(meant)}"
    return f"edit.stack={','.join(f'[{quoted(text)}]' for text in texts)}"


def texts_in(argument: str, is_sweep: bool = False) -> list[str]:
    """Return the names and texts in ``edit=...``, ``edit.stack=...`` or ``people=...``, without strength and place."""
    name, _, value = argument.partition("=")
    if name not in LISTS or value == "null" or re.match(r"\w+\(", value):
        return []
    if not value.startswith("["):
        return [split_strength(text)[0] for text in _texts(value, is_sweep)]
    if not _is_parsable(argument := quote_argument(argument)):
        return []  # Hydra reports it
    override = OverridesParser.create().parse_override(argument)
    items: Any = [] if override.is_sweep_override() else override.value()
    return [split_strength(text.partition("@")[0])[0] for item in items for text in str(item).split("+")]


def for_shell(name: str, value: str) -> str:
    """Format ``NAME=VALUE`` quoted for both Hydra and the shell, so that a user can paste it."""
    return shlex.quote(f"{name}={quoted(value)}")


def _texts(value: str, is_sweep: bool) -> list[str]:
    """Split a value at commas without a following space. Outside of a sweep, a sentence stays whole."""
    is_sentence = not is_sweep and re.search(r"""[ '"]""", value)
    return [text.strip("\"'") for text in ([value] if is_sentence else re.split(r",(?!\s)", value))]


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
