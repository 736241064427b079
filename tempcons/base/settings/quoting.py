"""Quoting of command-line values whose commas, brackets, quotes or ``${`` Hydra's grammar would interpret."""

import os
import re
import shlex

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString
from hydra.errors import HydraException

from tempcons.base.settings.argument import Argument

# Settings that name a user's file or folder.
FILES = ("clip.path", "align.landmarks_path", "edit.file", "edit.examples", "family.generator", "codes")
TEXTS = ("edit.source", "edit.target")
STACKS = ("edit", "edit.stack")
LISTS = (*STACKS, "people")


def quoted(value: str) -> str:
    """Quote a value so that Hydra takes it literally."""
    return QuotedString(value.replace("${", r"\${"), Quote.single).with_quotes()


def quote_argument(argument: str, is_sweep: bool = False) -> str:
    """Quote the value of ``NAME=VALUE`` if it is a file name or a text prompt that Hydra would misread."""
    prefix, name, _, value = Argument.parse(argument)
    if not prefix and name in LISTS and (listed := re.fullmatch(r"\[([^][]+)\]", value)) and not is_parsable(argument):
        return f"{name}=[{','.join(quoted(text.strip()) for text in listed[1].split(','))}]"
    if not value or name not in FILES + TEXTS:
        return argument
    to_quote = _files_to_quote if name in FILES else _prompts_to_quote
    values = to_quote(argument, value, is_sweep)
    return f"{prefix}{name}={','.join(map(quoted, values))}" if values else argument


def for_shell(name: str, value: str) -> str:
    """Format ``NAME=VALUE`` quoted for both Hydra and the shell, so that a user can paste it."""
    return shlex.quote(f"{name}={quoted(value)}")


def _files_to_quote(argument: str, value: str, is_sweep: bool) -> list[str]:
    """Return the file names that need quoting.

    In a sweep, a value that Hydra can't parse and that is not an existing file is split at its commas.
    """
    exists = os.path.exists(os.path.expanduser(value))
    if not exists and is_parsable(argument):
        return []  # quoted already, several files, or a file that is missing
    return [os.path.expanduser(name) for name in (value.split(",") if is_sweep and not exists else [value])]


def _prompts_to_quote(argument: str, value: str, is_sweep: bool) -> list[str]:
    """Return the prompts that need quoting. In a sweep, a comma without a following space separates two."""
    is_plain = not re.search(r",\s" if is_sweep else ",", value)
    if is_parsable(argument) and (is_plain or re.match(r"""['"]|\w+\(""", value)):
        return []
    return re.split(r",(?!\s)", value) if is_sweep else [value]


def is_parsable(argument: str) -> bool:
    try:
        OverridesParser.create().parse_override(argument)
    except HydraException:
        return False
    return True
