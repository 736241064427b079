"""Turns Hydra's composed configuration into plain values."""

from collections.abc import Sequence
from typing import Any

from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import suggest_setting
from tempcons.base.settings.components import TARGET, Component, components_in
from tempcons.base.settings.files import read_settings
from tempcons.base.settings.flow_choice import chosen_flow
from tempcons.base.settings.folders import CONF, make_importable
from tempcons.base.settings.origin import Origin, section_of
from tempcons.base.settings.recipes import plain_values
from tempcons.errors import ConfigError, near_names


def resolve_settings(
    config: DictConfig, known: Sequence[str], origin: Origin, on_gpu: bool
) -> tuple[dict[str, Any], dict[str, Any]]:
    """Return the settings twice: unresolved, and resolved. Their targets become importable.

    Raises:
        ConfigError: a name at the top level is not among ``known``, or a loss or a callback is malformed.
    """
    raw = settings_of_run(config, origin, on_gpu)
    composed = plain_values(OmegaConf.create(raw))
    for name in composed:
        if name not in known:
            raise ConfigError("config", f"no setting {name}", suggest_setting(str(name), known))
    for group in ("losses", "callbacks"):
        entries = composed.get(group) or {}
        if not isinstance(entries, dict):  # Hydra found no folder of that name
            hint = f"add --config-dir=FOLDER with {group}/NAME.yaml, or set +{group}.NAME.{TARGET}=MODULE.CLASS"
            raise ConfigError("config", f"no {group} named {entries!r}", hint)
        if TARGET in entries:
            raise ConfigError("config", f"{group}.{TARGET} has no name", f"nest it, as in {group}.NAME.{TARGET}")
    flow = composed.pop("flow", None)
    if isinstance(of_family := composed["family"].get("flow"), dict):  # otherwise the family's check reports it
        composed["family"]["flow"] = chosen_flow(of_family, flow, origin)
    make_importable((component.target for component in components_in(composed)), origin.folders)
    return raw, composed


def settings_of_run(config: DictConfig, origin: Origin, on_gpu: bool) -> dict[str, Any]:
    """Return the unresolved settings with the device's budget, and without the arguments of replaced targets.

    Hydra can't do either: a sweep may be composed on another machine than it runs on, and Hydra merges all
    dictionaries.
    """
    raw: Any = OmegaConf.to_container(config)
    budget = raw.get("budget")
    if not isinstance(budget, dict):
        raise ConfigError("config", f"budget = {budget!r}", near_names(str(budget), Catalogue().names("budget")))
    raw["budget"] = origin.in_place_of_auto("budget", "thorough" if on_gpu else "standard") or budget
    for where, old, left_over in origin.replaced_targets():
        section = section_of(raw, where)
        new = section.get(TARGET)
        if isinstance(new, str):
            make_importable((old, new), origin.folders)
            replaced = Component({TARGET: old}, where)
            chosen = Component({TARGET: new}, where)
            for name in left_over & chosen.arguments_not_inherited(replaced):
                section.pop(name, None)
    return raw


def bundled_names() -> list[str]:
    """Return the top-level names of conf/config.yaml, and those of the config groups."""
    return [*map(str, read_settings(CONF / "config.yaml")), *(path.name for path in CONF.iterdir() if path.is_dir())]
