"""Resolve the recipes' values, which are interpolations of the budget, the domain, the edit and the family."""

import copy
from collections.abc import Collection, Sequence
from typing import Any

from omegaconf import DictConfig, OmegaConf, open_dict, read_write
from omegaconf.errors import OmegaConfBaseException

from tempcons.base.settings.catalogue import Catalogue
from tempcons.base.settings.migration import without_tables
from tempcons.errors import ConfigError, near_names

AUTO = "auto"  # the budget by device; also the domain of an edit that selects none, with the values of "in"
PHASE_SECTIONS = ("phase1", "phase2")
GROWTH = "${budget.growth}"  # the unresolved ``growth`` of a phase that follows the budget


def plain_values(config: DictConfig, throw_on_missing: bool = True) -> dict[str, Any]:
    """Convert settings to plain values, or raise ConfigError for one that is missing or can't be resolved."""
    try:
        values: Any = OmegaConf.to_container(config, resolve=True, throw_on_missing=throw_on_missing)
    except OmegaConfBaseException as error:
        name = getattr(error, "full_key", None) or "?"
        raise ConfigError("config", f"{name}: {str(error).splitlines()[0]}", "set it on the command line") from error
    return values


def choose_domain(given: dict[str, Any] | None, of_editor: str) -> dict[str, Any]:
    """Return the unresolved settings ``domain``. For ``auto``, they are the editor's domain's, with the user's changes.

    Only an editor's class knows the domain of a stack, or of a user's edit whose file selects none.
    """
    if given is None:  # a primary config of an earlier release
        return Catalogue().load("domain", of_editor)
    if given["name"] != AUTO:
        return given
    if of_editor == "in":
        return given | {"name": "in"}
    return _merged(Catalogue().load("domain", of_editor), _changes(given, Catalogue().load("domain", AUTO)))


def with_budget(config: DictConfig, on_gpu: bool) -> DictConfig:
    """Return settings whose ``budget`` suits the device: ``auto`` is thorough on a GPU, with the user's changes."""
    raw: Any = OmegaConf.to_container(config)
    if "budget" not in raw:  # a primary config of an earlier release
        return OmegaConf.create(raw | {"budget": Catalogue().load("budget", "quick")})
    if not isinstance(given := raw["budget"], dict):
        raise ConfigError("config", f"budget = {given!r}", near_names(str(given), Catalogue().names("budget")))
    if given.get("name") != AUTO:
        return config
    chosen = Catalogue().load("budget", "thorough" if on_gpu else "standard")
    config = copy.deepcopy(config)
    with open_dict(config), read_write(config):
        config.budget = _merged(chosen, _changes(given, Catalogue().load("budget", AUTO)))
    return config


def resolve_recipes(
    raw: dict[str, Any], names: Collection[str], selectors: Sequence[str], on_mesh: bool = False
) -> dict[str, Any]:
    """Return the plain values of the recipe, ``compare`` and ``domain``.

    Args:
        raw: all settings, unresolved.
        names: the settings of a recipe.
        selectors: the names of the edit and the family, for the tables that users' files may have.
        on_mesh: ``domain.mesh`` replaces some of the domain's values. A value that the user has set stays as it is.
    """
    domain = _merged(raw["domain"], raw["domain"].get("mesh") or {}) if on_mesh else raw["domain"]
    selectors = [*selectors, *(["mesh"] if on_mesh else []), domain["name"]]
    chosen = without_tables({name: raw[name] for name in names if name in raw}, selectors, PHASE_SECTIONS)
    for section in (chosen.get(name) for name in PHASE_SECTIONS):
        if isinstance(section, dict) and isinstance(section.get("steps"), int) and section.get("growth") == GROWTH:
            section["growth"] = 0.0  # only the budget's steps grow with the clip, not a number that the user has set
    if isinstance(raw.get("compare"), dict):
        chosen["compare"] = without_tables(raw["compare"], selectors, PHASE_SECTIONS)
    chosen["domain"] = domain
    values = plain_values(OmegaConf.create(raw | chosen), throw_on_missing=False)
    return {name: values[name] for name in chosen}


def _merged(base: dict[str, Any], changes: dict[str, Any]) -> dict[str, Any]:
    return base | {
        name: _merged(base[name], value) if isinstance(value, dict) and isinstance(base.get(name), dict) else value
        for name, value in changes.items()
    }


def _changes(values: dict[str, Any], defaults: dict[str, Any]) -> dict[str, Any]:
    return {
        name: _changes(value, defaults[name]) if isinstance(value, dict) and name in defaults else value
        for name, value in values.items()
        if value != defaults.get(name)
    }
