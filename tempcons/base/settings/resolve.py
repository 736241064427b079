"""Turns Hydra's composed configuration into plain values."""

import logging
from collections.abc import Sequence
from typing import Any

from omegaconf import DictConfig, OmegaConf

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.cli import suggest_setting
from tempcons.base.settings.components import TARGET, Component, components_in
from tempcons.base.settings.files import read_settings
from tempcons.base.settings.folders import CONF, make_importable
from tempcons.base.settings.origin import Origin, section_of
from tempcons.base.settings.recipes import plain_values
from tempcons.errors import ConfigError, near_names

log = logging.getLogger(__name__)
SETTING = "family.flow"
OWN_WEIGHTS = "flow"  # our RAFT needs fewer updates than a published one, as its flow is refined afterwards
PUBLISHED_UPDATES = 12  # as RAFT was trained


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


def chosen_flow(of_family: dict[str, Any], of_group: dict[str, Any] | None, origin: Origin) -> dict[str, Any]:
    """Return the settings of the losses' flow, and warn of a typed one that the group's network doesn't take.

    The group replaces the family's network. Of the family's settings it keeps the size, those that were typed, and the
    updates if they suit its weights.
    """
    typed = {name: value for name, value in of_family.items() if f"{SETTING}.{name}" in origin.typed_settings}
    flow = of_family
    if of_group:
        flow = {"size": of_family.get("size")} | of_group
        for name in sorted(typed.keys() - flow):
            log.warning("%s.%s has no effect: flow selects %s, which doesn't take it", SETTING, name, flow.get(TARGET))
        flow |= {name: value for name, value in typed.items() if name in flow}
    is_raft = str(flow.get(TARGET)).endswith(".pretrained_raft")
    is_set = "updates" in typed or (of_group or {}).get("updates") is not None
    if not is_raft or is_set or "updates" not in flow:
        return flow
    updates = of_family.get("updates")
    is_published = flow.get("weights") != OWN_WEIGHTS
    if updates is None or (is_published and _weights_of_updates(of_family, origin) == OWN_WEIGHTS):
        updates = PUBLISHED_UPDATES
    return flow | {"updates": updates}


def _weights_of_updates(of_family: dict[str, Any], origin: Origin) -> str | None:
    """Return the weights that are named in the file from which ``family.flow.updates`` has its value."""
    sections = [of_family, *(section_of(values, SETTING) for _, values in origin.sources)]
    return next(section for section in reversed(sections) if "updates" in section).get("weights")
