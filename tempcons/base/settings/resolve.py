"""Turns Hydra's composed configuration into plain values with today's names."""

from collections.abc import Sequence
from pathlib import Path
from typing import Any

from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.cli import suggest_setting
from tempcons.base.settings.components import TARGET, components_in
from tempcons.base.settings.files import read_settings
from tempcons.base.settings.folders import CONF, make_importable
from tempcons.base.settings.migration import migrate
from tempcons.base.settings.recipes import plain_values, with_budget
from tempcons.errors import ConfigError


def resolve_settings(
    config: DictConfig, known: Sequence[str], folders: Sequence[Path] = (), on_gpu: bool = False
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the settings twice: unresolved, and resolved with today's names. Their targets become importable.

    Raises:
        ConfigError: a name at the top level is not among ``known``, or a loss or a callback is malformed.
    """
    config = with_budget(config, on_gpu)
    composed = migrate(plain_values(config))
    for name in composed.keys() - set(known):
        raise ConfigError("config", f"no setting {name}", suggest_setting(str(name), known))
    for group in ("losses", "callbacks"):
        if not isinstance(entries := composed.get(group) or {}, dict):  # Hydra found no folder of that name
            hint = f"add --config-dir=FOLDER with {group}/NAME.yaml, or set +{group}.NAME.{TARGET}=MODULE.CLASS"
            raise ConfigError("config", f"no {group} named {entries!r}", hint)
        if TARGET in entries:
            raise ConfigError("config", f"{group}.{TARGET} has no name", f"nest it, as in {group}.NAME.{TARGET}")
    if flow := composed.pop("flow", None):  # the group replaces the family's network, without merging its arguments
        composed["family"]["flow"] = {"size": composed["family"]["flow"].get("size")} | flow
    make_importable((component.target for component in components_in(composed)), folders)
    raw: Any = OmegaConf.to_container(config)
    return raw | {"family": raw["family"] | {"recipes": composed["family"].get("recipes", {})}}, composed


def bundled_names() -> list[str]:
    """Return the top-level names of conf/config.yaml, and those of the config groups."""
    return [*map(str, read_settings(CONF / "config.yaml")), *(path.name for path in CONF.iterdir() if path.is_dir())]
