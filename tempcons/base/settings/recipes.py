"""Resolve the recipes' values, which are interpolations of the budget, the domain, the edit and the family."""

from collections.abc import Collection
from typing import Any

from omegaconf import DictConfig, OmegaConf
from omegaconf.errors import OmegaConfBaseException

from tempcons.base.settings.origin import Origin, merged, section_of
from tempcons.errors import ConfigError

PHASE_SECTIONS = ("phase1", "phase2")
# Settings by which the budget adapts a phase's steps, each with the value that leaves the steps as they are.
ADAPTING_STEPS = {"growth": 0.0, "detail_factor": 1.0, "divide_steps": False}


def in_proportion(value: Any, setting: Any, reference: float) -> Any:
    """Resolve ``${in_proportion:VALUE,SETTING,REFERENCE}``: VALUE holds if SETTING is REFERENCE, and follows it.

    A VALUE of null stays null. A SETTING that is no positive number is left to the check of that setting.
    """
    if not all(isinstance(number, int | float) for number in (value, setting)) or not setting > 0:
        return value
    return float(f"{value * setting / reference:.12g}")


OmegaConf.register_new_resolver("in_proportion", in_proportion, replace=True)


def plain_values(config: DictConfig, throw_on_missing: bool = True) -> dict[str, Any]:
    """Convert settings to plain values, or raise ConfigError for one that is missing or can't be resolved."""
    try:
        values: Any = OmegaConf.to_container(config, resolve=True, throw_on_missing=throw_on_missing)
    except OmegaConfBaseException as error:
        name = getattr(error, "full_key", None) or "?"
        raise ConfigError("config", f"{name}: {str(error).splitlines()[0]}", "set it on the command line") from error
    return values


def choose_domain(given: dict[str, Any], of_editor: str, origin: Origin) -> dict[str, Any]:
    """Return the unresolved settings ``domain``. For ``auto``, they are the editor's domain's, with the user's values.

    Only an editor's class knows the domain of a stack, or of a user's edit whose file selects none.
    """
    domain = origin.in_place_of_auto("domain", of_editor) or given
    return domain | {"name": of_editor} if domain["name"] == "auto" else domain


def resolve_recipes(raw: dict[str, Any], names: Collection[str], on_mesh: bool = False) -> dict[str, Any]:
    """Return the plain values of the recipe, ``compare`` and ``domain``.

    Args:
        raw: all settings, unresolved.
        names: the settings of a recipe.
        on_mesh: ``domain.mesh`` replaces some of the domain's values. A value that the user has set stays as it is.
    """
    domain = merged(raw["domain"], raw["domain"].get("mesh") or {}) if on_mesh else raw["domain"]
    chosen = {name: raw[name] for name in (*names, "compare") if name in raw} | {"domain": domain}
    values = plain_values(OmegaConf.create(raw | chosen), throw_on_missing=False)
    phases = [f"{recipe}{phase}" for recipe in ("", "compare.") for phase in PHASE_SECTIONS]
    # Unresolved steps that are a number are the user's, so the budget must not adapt them.
    if fixed := [name for name in phases if isinstance(section_of(chosen, name).get("steps"), int)]:
        unadapted = OmegaConf.create(raw | chosen | {"budget": raw["budget"] | ADAPTING_STEPS})
        for name in fixed:
            section = section_of(values, name)
            section |= plain_values(OmegaConf.select(unadapted, name), throw_on_missing=False)
            section.setdefault("repeat_pairs", True)  # only the budget's steps are an upper limit
    return {name: values[name] for name in chosen}
