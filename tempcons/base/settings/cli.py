"""Composes the settings with Hydra, and turns its errors into one-line messages."""

import os
import re
from collections.abc import Iterable, Iterator, Sequence
from contextlib import contextmanager

from hydra.errors import HydraException, MissingConfigException, OverrideParseException
from omegaconf import DictConfig
from omegaconf.errors import ConfigAttributeError, ConfigKeyError

from tempcons.base.runtime.exit_codes import exit_on_error
from tempcons.base.settings.argument import Argument, setting_name
from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.folders import CONF, DIRECTORY_FLAGS, folders_in
from tempcons.base.settings.hydra_internals import compose_privately
from tempcons.base.settings.quoting import for_shell
from tempcons.errors import ConfigError, near_names

SWEEP_FLAGS = ("-m", "--multirun")
# Settings that users of lightning-hydra-template expect, each with our way of doing the same.
TEMPLATE_SETTINGS = {
    "trainer.max_epochs": "each phase has its own: phase1.epochs and phase2.epochs",
    "tags": "set logger.tags=[a,b]",
    "ckpt_path": "repeat the command to resume a stopped run; trainer.restore_best=true delivers the best checkpoint, "
    "and tempcons.load(FOLDER) loads a finished run",
    "task_name": "set logger.name or sweep.name",
    "model": "family chooses the networks, and recipe the losses",
    "data": "set clip.path, or codes",
    "paths": "set output.root and output.cache",
}


@contextmanager
def report_errors() -> Iterator[None]:
    """Like :func:`~tempcons.base.runtime.exit_codes.exit_on_error`, for Hydra's errors too."""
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
        argument = Argument.parse(error.override)
        hint = "settings are NAME=VALUE, such as clip.path=talk.mp4"
        if argument.equals:
            quoted = for_shell(argument.key, argument.value)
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
        suggestion = suggest_setting(str(cause.full_key), map(str, node))
        hint = f"first choose {cause.key}: {', '.join(sorted(options))}" if options else suggestion
        return ConfigError("config", f"no setting {cause.full_key}", hint)
    finding, *hints = filter(None, f"{error}\n{cause or ''}".splitlines())
    if ambiguous := re.match("Ambiguous value for argument '([^=]+)=(.+)'", finding):
        name, value = ambiguous.groups()
        hints = [f"quote the value: {for_shell(name, value)}, or add --multirun to run one job per value"]
    return ConfigError("config", finding, " ".join(hints))


def suggest_setting(name: str, siblings: Iterable[str]) -> str:
    """Return the remedy for a setting that doesn't exist, given the names that its section has."""
    if remedy := TEMPLATE_SETTINGS.get(name):
        return remedy
    suggestion = near_names(name.rpartition(".")[2], siblings)
    if name.startswith("trainer.") and name.count(".") == 1:
        plus = f"an argument of Lightning's Trainer needs a plus sign: +{name}=VALUE"
        return f"{suggestion} Otherwise, {plus}" if suggestion.endswith("?") else plus
    return suggestion


def check_values(arguments: Sequence[str]) -> None:
    """Raise ConfigError for an override without a value, as an unset shell variable leaves it."""
    for argument in map(Argument.parse, arguments):
        is_null_group = argument.value == "null" and (CONF / argument.key).is_dir()
        if str(argument).endswith("=") or is_null_group:
            raise ConfigError("config", f"{argument} has no value", "write NAME=VALUE without spaces, or leave it out")


def compose_overrides(overrides: Sequence[str], with_hydra: bool = False) -> DictConfig:
    """Compose conf/config.yaml with overrides in Hydra's own grammar. ``with_hydra`` keeps Hydra's section."""
    with explain_settings():
        return compose_privately("config", without_directory_flags(overrides), with_hydra)


def without_directory_flags(arguments: Sequence[str]) -> list[str]:
    """Replace ``--config-dir=FOLDER``, which only Hydra's command line has, by the override with the same effect."""
    overrides = [argument for argument in arguments if setting_name(argument) not in DIRECTORY_FLAGS]
    return overrides if overrides == list(arguments) else [*overrides, *Catalogue(folders_in(arguments)).search_path]
