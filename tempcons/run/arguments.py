"""Translates the command line of a run into Hydra's overrides. An edit may be given as a sentence."""

import re
import sys
from collections.abc import Collection, Sequence
from typing import Any

from omegaconf import DictConfig

from tempcons.base.settings import extension
from tempcons.base.settings.argument import Argument, key_value_pairs
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import check_values, compose_overrides
from tempcons.base.settings.edit_texts import (
    MAX_LENGTH,
    MAX_LIST_LENGTH,
    check_length,
    is_path,
    requests_in,
    split_strength,
)
from tempcons.base.settings.folders import folders_in
from tempcons.base.settings.hydra_internals import parse_overrides, split_flags
from tempcons.base.settings.quoting import LISTS, STACKS, TEXTS, is_parsable, quote_argument, quoted
from tempcons.errors import WATCH_RECONSTRUCTION, ConfigError
from tempcons.run.agent import agent_overrides

NO_EDIT = ("none", "nothing", "identity", "reconstruct", "reconstruction")
DRY_RUN = "dry_run=true"
# A dry run leaves no folder, no log and no record of its settings.
DRY_RUN_OVERRIDES = ("hydra.run.dir=.", "hydra/job_logging=stdout")


def compose(settings: Sequence[str]) -> DictConfig:
    """Compose the Hydra configuration of ``python train.py SETTINGS``.

    Raises:
        ConfigError: a setting is malformed or unknown.
    """
    return compose_overrides(expand_arguments(settings))


def expand_arguments(arguments: Sequence[str]) -> list[str]:
    """Translate the command line into Hydra's overrides and flags.

    - Synonyms of edits become their names.
    - A text prompt selects ``edit=words``. ``edit.stack``, a list of edits, or a file selects ``edit=stack``.
      How a text was understood is printed on stderr.
    - ``--dry-run`` becomes ``dry_run=true``, plus overrides that keep Hydra from writing files.
    - ``--NAME=VALUE``, as a W&B agent passes it, becomes ``NAME=VALUE``. Nested parameters get dotted names.
    - ``--cfg`` prints resolved values, and ``-m`` may appear anywhere.

    Raises:
        ConfigError: a dry run of a sweep, an empty value (as from an unset shell variable), both ``edit`` and
            ``edit.stack``, or a text that is too long or impossible.
    """
    typed = [DRY_RUN if a == "--dry-run" else a for argument in arguments for a in agent_overrides(argument)]
    flags, overrides = split_flags(typed)
    is_sweep = "--multirun" in flags
    _check_lengths(overrides, is_sweep)
    check_values(overrides)
    edits = Catalogue(folders_in([*flags, *overrides])).names("edit")
    has_source = "edit.source" in dict(key_value_pairs(overrides))
    expanded = [quote_argument(edit_argument(a, edits, is_sweep, has_source), is_sweep) for a in overrides]
    expanded = [re.sub(r"^edit=\[", "edit.stack=[", a) for a in expanded]
    expanded += _implied_choices(key_value_pairs(expanded))
    if DRY_RUN in expanded:
        if is_sweep:
            raise ConfigError("config", "a sweep has no --dry-run", "leave -m out, and try one of its jobs")
        expanded += DRY_RUN_OVERRIDES
    if not has_source:
        _print_readings([text for override in overrides for text in texts_in(override, is_sweep)], edits)
    if {"--cfg=job", "--cfg=all"} & set(flags):  # Hydra can't resolve its own part alone
        flags = [*dict.fromkeys([*flags, "--resolve"])]
    if is_sweep:
        expanded.insert(0, "-m")
    return expanded + [flag for flag in flags if flag != "--multirun"]


def _implied_choices(overrides: Sequence[tuple[str, str]]) -> list[str]:
    """Return the options of groups that these keys and values need; ConfigError for an edit next to a stack."""
    given = dict(overrides)
    implied = {}
    if "edit.stack" in given:
        for name, value in overrides:
            if name == "edit" and value != "stack":
                raise ConfigError("config", f"edit={value} conflicts with edit.stack", "leave one of them out")
        implied["edit"] = "stack"
    elif "edit.target" in given and "experiment" not in given:
        implied["edit"] = "words"
    if "edit" in given | implied and given.get("people", "null") != "null":
        implied["domain"] = "auto"  # the unused edit may select another
    return [f"{group}={option}" for group, option in implied.items() if group not in given]


def _print_readings(texts: Sequence[str], edits: Collection[str]) -> None:
    """Say on stderr how each text was understood, unless it was taken as it is."""
    for text in texts:
        if is_path(text) or text in edits or (reader := extension.load()) is None:
            continue
        reading = reader.read_text(text, edits)
        if list(map(str, reading.requests)) != [text]:
            for line in (reading, *reading.notes):
                print(f"edit: {line}", flush=True, file=sys.stderr)


def _check_lengths(overrides: Sequence[str], is_sweep: bool) -> None:
    """Raise ConfigError for a text that is too long, before Hydra's parser spends minutes on it."""
    for _, name, _, value in map(Argument.parse, overrides):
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
    prefix, name, _, value = Argument.parse(argument)
    texts = _texts(value, is_sweep)
    if prefix or name != "edit" or re.match(r"\[|\w+\(", value) or (len(texts) > 1 and not is_sweep):
        return argument
    for text in texts:
        if text.lower() in NO_EDIT and text not in edits:
            raise ConfigError("edit", f"{text!r} asks for no change", WATCH_RECONSTRUCTION)
    if has_source and not any(text in edits for text in texts):
        return f"edit.target={value}"
    readings = [[] if is_path(text) else requests_in(text, edits) for text in texts]
    if all(len(requests) == 1 and requests[0].strength == 1 for requests in readings):
        meant = [request.edit for [request] in readings]
        if not any(request.is_prompt for [request] in readings):
            return argument if meant == texts else f"edit={','.join(meant)}"
        if all(request.is_prompt for [request] in readings):
            return f"edit.target={value if meant == texts else ','.join(meant)}"
    return f"edit.stack={','.join(f'[{quoted(text)}]' for text in texts)}"


def texts_in(argument: str, is_sweep: bool = False) -> list[str]:
    """Return the names and texts in ``edit=...``, ``edit.stack=...`` or ``people=...``, without strength and place."""
    prefix, name, _, value = Argument.parse(argument)
    if prefix or name not in LISTS or value == "null" or re.match(r"\w+\(", value):
        return []
    if not value.startswith("["):
        return [split_strength(text)[0] for text in _texts(value, is_sweep)]
    argument = quote_argument(argument)
    if not is_parsable(argument):
        return []  # Hydra reports it
    [override] = parse_overrides([argument])
    items: Any = [] if override.is_sweep_override() else override.value()
    texts = [text for item in map(str, items) for text in ([item] if is_path(item) else item.split("+"))]
    return [text if is_path(text) else split_strength(text.partition("@")[0])[0] for text in texts]


def _texts(value: str, is_sweep: bool) -> list[str]:
    """Split a value at commas without a following space. Outside of a sweep, a sentence stays whole."""
    is_sentence = not is_sweep and re.search(r"""[ '"]""", value)
    return [text.strip("\"'") for text in ([value] if is_sentence else re.split(r",(?!\s)", value))]
