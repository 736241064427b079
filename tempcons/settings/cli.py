"""Preprocessing of command-line arguments for Hydra, and one-line messages for its errors."""

import os
import re
import sys
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from itertools import pairwise

from hydra.errors import HydraException, MissingConfigException, OverrideParseException
from omegaconf import DictConfig
from omegaconf.errors import ConfigAttributeError, ConfigKeyError

from tempcons.errors import ConfigError, near_names
from tempcons.runtime.exit_codes import exit_on_error
from tempcons.settings.catalogue import Catalogue
from tempcons.settings.folders import CONF, DIRECTORY_FLAGS, folders_in
from tempcons.settings.hydra_internals import compose_privately
from tempcons.settings.migration import renew
from tempcons.settings.prompts import MAX_LENGTH, MAX_LIST_LENGTH, check_characters, check_length
from tempcons.settings.quoting import STACKS, TEXTS, edit_argument, for_shell, quote_argument, texts_in
from tempcons.settings.text.parser import parse_text

SWEEP_FLAGS = ("-m", "--multirun")
DRY_RUN = "dry_run=true"
# A dry run leaves no folder, no log and no record of its settings.
DRY_RUN_OVERRIDES = ("hydra.run.dir=.", "hydra.output_subdir=null", "hydra/job_logging=stdout")
# A setting as a W&B agent passes it. Hydra's other flags with values have a hyphen in their names.
AGENT_ARGUMENT = re.compile(r"--(?!(?:cfg|package|info)=)(?P<name>\+*[\w./@]+)=(?P<value>.*)", re.DOTALL)


@contextmanager
def report_errors() -> Iterator[None]:
    """Like :func:`~tempcons.runtime.exit_codes.exit_on_error`, for Hydra's errors too."""
    os.environ["HYDRA_FULL_ERROR"] = "1"  # else Hydra reports its errors itself, over many lines
    with exit_on_error(), explain_settings():
        yield


@contextmanager
def explain_settings() -> Iterator[None]:
    """Turn Hydra's exceptions into a one-line ConfigError that suggests similar names."""
    try:
        yield
    except HydraException as error:
        raise _explain(error) from error


def _explain(error: HydraException) -> ConfigError:
    cause = error.__cause__
    if isinstance(error, OverrideParseException):
        name, equals, value = error.override.partition("=")
        hint = "settings are NAME=VALUE, such as clip.path=talk.mp4"
        if equals:
            quoted = for_shell(name, value)
            hint = f"Hydra interprets commas, brackets and quotes; quote the value: {quoted}"
        return ConfigError("config", f"can't read {error.override}", hint)
    if isinstance(error, MissingConfigException) and error.options:
        group, name = re.findall("(clip|.+)/(.+)", str(error.missing_cfg_file))[0]
        file_hint = f"; for your own file, use clip.path={name}" if group == "clip" else ""
        return ConfigError("config", f"no {group} named {name!r}", near_names(name, error.options) + file_hint)
    if isinstance(cause, ConfigAttributeError | ConfigKeyError) and cause.parent_node is not None:
        options = Catalogue().names(str(cause.key))
        # "recipe" is a plain value without children, so for recipe.lambda_r suggest the top-level lambda_r.
        node = cause.parent_node or cause.parent_node._get_root()
        suggestion = near_names(str(cause.key), map(str, node))
        hint = f"first choose {cause.key}: {', '.join(sorted(options))}" if options else suggestion
        return ConfigError("config", f"no setting {cause.full_key}", hint)
    finding, *hints = filter(None, f"{error}\n{cause or ''}".splitlines())
    if ambiguous := re.match("Ambiguous value for argument '([^=]+)=(.+)'", finding):
        name, value = ambiguous.groups()
        hints = [f"quote the value: {for_shell(name, value)}, or add --multirun to run one job per value"]
    return ConfigError("config", finding, " ".join(hints))


def compose(settings: Sequence[str]) -> DictConfig:
    """Compose the Hydra configuration of ``python train.py SETTINGS``.

    Raises:
        ConfigError: a setting is malformed or unknown.
    """
    return compose_overrides(expand_arguments(settings))


def compose_overrides(overrides: Sequence[str], with_hydra: bool = False) -> DictConfig:
    """Like :func:`compose`, for the result of :func:`expand_arguments`; ``with_hydra`` keeps Hydra's own section."""
    with explain_settings():
        return compose_privately("config", without_directory_flags(overrides), with_hydra)


def without_directory_flags(arguments: Sequence[str]) -> list[str]:
    """Replace ``--config-dir=FOLDER``, which only Hydra's command line has, by the override with the same effect."""
    overrides = [argument for argument in arguments if argument.partition("=")[0] not in DIRECTORY_FLAGS]
    return overrides if overrides == list(arguments) else [*overrides, *Catalogue(folders_in(arguments)).search_path]


def expand_arguments(arguments: Sequence[str]) -> list[str]:
    """Translate the command line into Hydra's overrides and flags.

    - Synonyms of edits and the names of earlier releases become the current names.
    - A text prompt selects ``edit=words``. ``edit.stack``, or a list of edits, selects ``edit=stack``.
      How a text was understood is printed on stderr.
    - ``--dry-run`` becomes ``dry_run=true``, plus overrides that keep Hydra from writing files.
    - ``--NAME=VALUE``, as a W&B agent passes it, becomes ``NAME=VALUE``.
    - ``--cfg`` prints resolved values, and ``-m`` may appear anywhere.

    Raises:
        ConfigError: a dry run of a sweep, an empty value (as from an unset shell variable), both ``edit`` and
            ``edit.stack``, or a text that is too long, not in Latin script, or impossible.
    """
    arguments = [_from_agent(argument) for argument in arguments]
    _check_lengths(arguments)
    arguments = renew(arguments)
    for argument in arguments:
        name, _, value = argument.partition("=")
        if argument.endswith("=") or (value == "null" and (CONF / name).is_dir()):
            raise ConfigError("config", f"{argument} has no value", "write NAME=VALUE without spaces, or leave it out")
    sweep = [a for a in arguments if a in SWEEP_FLAGS]
    edits = Catalogue(folders_in(arguments)).names("edit")
    has_source = any(a.startswith("edit.source=") for a in arguments)
    expanded = [edit_argument(a, edits, bool(sweep), has_source) for a in arguments if a not in sweep]
    expanded = [quote_argument(a, bool(sweep)) for a in expanded]
    expanded = [DRY_RUN if a == "--dry-run" else re.sub(r"^edit=\[", "edit.stack=[", a) for a in expanded]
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
        if sweep:
            raise ConfigError("config", "--dry-run of a sweep", "try one of its jobs: leave -m out")
        expanded += DRY_RUN_OVERRIDES
    for text in [] if has_source else [text for argument in arguments for text in texts_in(argument, bool(sweep))]:
        if list(map(str, (reading := parse_text(text, edits)).requests)) != [text]:
            print(*(f"edit: {line}" for line in (reading, *reading.notes)), sep="\n", flush=True, file=sys.stderr)
    prints_job = re.search(
        r"(^| )(--cfg|-c)[ =](job|all)\b", " ".join(expanded)
    )  # Hydra can't resolve its own part alone
    resolve = ["--resolve"] if prints_job and "--resolve" not in expanded else []
    return [*sweep, *_overrides_together(expanded), *resolve]


def _overrides_together(arguments: Sequence[str]) -> list[str]:
    """Move the flags that stand between overrides behind them, as Hydra's parser takes only one run of overrides."""
    is_flag = [
        a.startswith("-") or (before.startswith("-") and "=" not in before + a)
        for before, a in pairwise(["", *arguments])
    ]
    first = is_flag.index(False) if False in is_flag else 0
    return [a for index, a in sorted(enumerate(arguments), key=lambda item: item[0] > first and is_flag[item[0]])]


def _from_agent(argument: str) -> str:
    match = AGENT_ARGUMENT.fullmatch(argument)
    return f"{match['name']}={'null' if match['value'] == 'None' else match['value']}" if match else argument


def _check_lengths(arguments: Sequence[str]) -> None:
    """Raise ConfigError for a text that is too long, before Hydra's parser spends minutes on it."""
    is_sweep = any(argument in SWEEP_FLAGS for argument in arguments)
    for argument in arguments:
        name, _, value = argument.lstrip("+").partition("=")
        if name in (*STACKS, *TEXTS, "people"):
            is_list = is_sweep or value.startswith("[")
            check_length(name, value.strip("\"'"), MAX_LIST_LENGTH if is_list else MAX_LENGTH)
