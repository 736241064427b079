"""Translates the command line of a run into Hydra's overrides. An edit may be given as a sentence."""

import re
import sys
from collections.abc import Collection, Sequence
from typing import Any

from hydra.core.override_parser.overrides_parser import OverridesParser
from omegaconf import DictConfig

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import check_values, compose_overrides
from tempcons.base.settings.folders import folders_in
from tempcons.base.settings.hydra_internals import split_flags
from tempcons.base.settings.migration import renew
from tempcons.base.settings.quoting import LISTS, STACKS, TEXTS, is_parsable, quote_argument, quoted
from tempcons.editing.sentences.limits import MAX_LENGTH, MAX_LIST_LENGTH, check_characters, check_length
from tempcons.editing.sentences.parser import parse_text, split_strength
from tempcons.editing.sentences.paths import is_path
from tempcons.errors import ConfigError
from tempcons.run.agent import agent_overrides

DRY_RUN = "dry_run=true"
# A dry run leaves no folder, no log and no record of its settings.
DRY_RUN_OVERRIDES = ("hydra.run.dir=.", "hydra.output_subdir=null", "hydra/job_logging=stdout")


def compose(settings: Sequence[str]) -> DictConfig:
    """Compose the Hydra configuration of ``python train.py SETTINGS``.

    Raises:
        ConfigError: a setting is malformed or unknown.
    """
    return compose_overrides(expand_arguments(settings))


def expand_arguments(arguments: Sequence[str]) -> list[str]:
    """Translate the command line into Hydra's overrides and flags.

    - Synonyms of edits and the names of earlier releases become the current names.
    - A text prompt selects ``edit=words``. ``edit.stack``, a list of edits, or a file selects ``edit=stack``.
      How a text was understood is printed on stderr.
    - ``--dry-run`` becomes ``dry_run=true``, plus overrides that keep Hydra from writing files.
    - ``--NAME=VALUE``, as a W&B agent passes it, becomes ``NAME=VALUE``. Nested parameters get dotted names.
    - ``--cfg`` prints resolved values, and ``-m`` may appear anywhere.

    Raises:
        ConfigError: a dry run of a sweep, an empty value (as from an unset shell variable), both ``edit`` and
            ``edit.stack``, or a text that is too long, not in Latin script, or impossible.
    """
    typed = [DRY_RUN if a == "--dry-run" else a for argument in arguments for a in agent_overrides(argument)]
    flags, overrides = split_flags(typed)
    is_sweep = "--multirun" in flags
    _check_lengths(overrides, is_sweep)
    check_values(overrides := renew(overrides, flags))
    edits = Catalogue(folders_in([*flags, *overrides])).names("edit")
    has_source = any(a.startswith("edit.source=") for a in overrides)
    expanded = [quote_argument(edit_argument(a, edits, is_sweep, has_source), is_sweep) for a in overrides]
    expanded = [re.sub(r"^edit=\[", "edit.stack=[", a) for a in expanded]
    if any(a.startswith("edit.stack=") for a in expanded):
        if single := next((a for a in expanded if a.startswith("edit=") and a != "edit=stack"), None):
            raise ConfigError("config", f"{single} conflicts with edit.stack", "leave one of them out")
        expanded += [] if "edit=stack" in expanded else ["edit=stack"]
    elif any(a.startswith("edit.target=") for a in expanded) and not any(
        re.match("(edit|experiment)=", a) for a in expanded
    ):
        expanded += ["edit=words"]
    if {"edit", "people"} <= (names := {a.partition("=")[0] for a in expanded}) and "domain" not in names:
        expanded += [] if "people=null" in expanded else ["domain=auto"]  # the unused edit may select another
    if "edit=words" in expanded:  # fail early: the run repeats this check, but only after importing torch
        for argument in (a for a in expanded if a.startswith("edit.target=") and not a.isascii()):
            check_characters(argument.partition("=")[2].strip("\"'"))
    if DRY_RUN in expanded:
        if is_sweep:
            raise ConfigError("config", "a sweep has no --dry-run", "leave -m out, and try one of its jobs")
        expanded += DRY_RUN_OVERRIDES
    for text in [] if has_source else [text for override in overrides for text in texts_in(override, is_sweep)]:
        if not is_path(text) and list(map(str, (reading := parse_text(text, edits)).requests)) != [text]:
            print(*(f"edit: {line}" for line in (reading, *reading.notes)), sep="\n", flush=True, file=sys.stderr)
    if {"--cfg=job", "--cfg=all"} & set(flags):  # Hydra can't resolve its own part alone
        flags = [*dict.fromkeys([*flags, "--resolve"])]
    return ["-m"] * is_sweep + expanded + [flag for flag in flags if flag != "--multirun"]


def _check_lengths(overrides: Sequence[str], is_sweep: bool) -> None:
    """Raise ConfigError for a text that is too long, before Hydra's parser spends minutes on it."""
    for override in overrides:
        name, _, value = override.lstrip("+").partition("=")
        if name in (*STACKS, *TEXTS, "people"):
            is_list = is_sweep or value.startswith("[")
            check_length(name, value.strip("\"'"), MAX_LIST_LENGTH if is_list else MAX_LENGTH)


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
    readings = [[] if is_path(text) else parse_text(text, edits).requests for text in texts]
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
    if not is_parsable(argument := quote_argument(argument)):
        return []  # Hydra reports it
    override = OverridesParser.create().parse_override(argument)
    items: Any = [] if override.is_sweep_override() else override.value()
    texts = [text for item in map(str, items) for text in ([item] if is_path(item) else item.split("+"))]
    return [text if is_path(text) else split_strength(text.partition("@")[0])[0] for text in texts]


def _texts(value: str, is_sweep: bool) -> list[str]:
    """Split a value at commas without a following space. Outside of a sweep, a sentence stays whole."""
    is_sentence = not is_sweep and re.search(r"""[ '"]""", value)
    return [text.strip("\"'") for text in ([value] if is_sentence else re.split(r",(?!\s)", value))]
