"""Quoting of command-line values whose commas, brackets, quotes or ``${`` Hydra's grammar would interpret."""

import glob
import os
import re
import shlex
import sys
from typing import Any

from hydra.core.override_parser.overrides_parser import OverridesParser
from hydra.core.override_parser.types import Quote, QuotedString
from hydra.errors import HydraException

from tempcons.base.settings.argument import Argument

CLIP = "clip.path"
GLOB = r"glob\((.*)\)"
# Settings that name a user's file or folder.
FILES = (CLIP, "align.landmarks_path", "edit.file", "edit.examples", "family.generator", "codes")
# Settings that take the name of weights, or the path of a file.
WEIGHTS = (
    *(f"{part}.weights" for part in ("edit", "flow", "family.flow", "family.measuring_flow", "family.second_flow")),
    "inversion.network",
    "family.inversion.encoder",
)
TEXTS = ("edit.source", "edit.target")
STACKS = ("edit", "edit.stack")
LISTS = (*STACKS, "people")


def quoted(value: str) -> str:
    """Quote a value so that Hydra takes it literally."""
    return QuotedString(value.replace("${", r"\${"), Quote.single).with_quotes()


def quoted_if_needed(value: str) -> str:
    """Quote a value, unless it is a plain name or path that Hydra reads as a text."""
    is_plain = re.fullmatch(r"[\w./-]+", value, re.ASCII) and override_values(f"name={value}") == [value]
    return value if is_plain else quoted(value)


def override_values(argument: str) -> list[Any]:
    """Return the value of ``NAME=VALUE`` without its quotes, or each value of a sweep. Interpolations stay."""
    override = OverridesParser.create().parse_override(argument)
    if not override.is_sweep_override():
        return [override.value()]
    texts = override.sweep_string_iterator()
    return [value for text in texts for value in override_values(f"name={text}")]


def quote_argument(argument: str, is_sweep: bool = False) -> str:
    """Quote the value of ``NAME=VALUE`` if it is a file name or a text prompt that Hydra would misread."""
    prefix, name, _, value = Argument.parse(argument)
    if not prefix and name in LISTS and (listed := re.fullmatch(r"\[([^][]+)\]", value)) and not is_parsable(argument):
        return f"{name}=[{','.join(quoted(text.strip()) for text in listed[1].split(','))}]"
    if not value or name not in FILES + WEIGHTS + TEXTS:
        return argument
    if name == CLIP and re.fullmatch(GLOB, value):  # Hydra would search the options of a group, and not files
        return f"{prefix}{name}={QuotedString(value, Quote.single).with_quotes()}"
    to_quote = _prompts_to_quote if name in TEXTS else _files_to_quote
    values = to_quote(argument, value, is_sweep)
    return f"{prefix}{name}={','.join(map(quoted, values))}" if values else argument


def for_shell(name: str, value: str) -> str:
    """Format ``NAME=VALUE`` quoted for both Hydra and the shell, so that a user can paste it."""
    return shlex.quote(f"{name}={quoted(value)}")


def program() -> str:
    """Return the command that the user called, for commands that they can paste."""
    return "python train.py" if os.path.basename(sys.argv[0]) == "train.py" else "tempcons"


def _files_to_quote(argument: str, value: str, is_sweep: bool) -> list[str]:
    """Return the file names that need quoting.

    In a sweep, a value that Hydra can't parse and that names no existing file is split at its commas.
    """
    path = os.path.expanduser(value)
    exists = os.path.exists(path) or ("*" in path and any(glob.iglob(path, recursive=True)))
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
