"""The typed settings of the method. A run, a run on your own codes and ``make_consistent`` all build them here."""

from dataclasses import dataclass
from typing import Annotated, Any

from tempcons.base.settings.components import Component
from tempcons.base.settings.recipes import resolve_recipes
from tempcons.base.settings.typed import Range, build_dataclass
from tempcons.consistency.edited_video import Domain
from tempcons.consistency.settings import PHASES, RECIPE, Recipe, build_recipe
from tempcons.errors import WATCH_RECONSTRUCTION, ConfigError, near_names
from tempcons.networks.training.logger_settings import parse_loggers
from tempcons.networks.training.settings import TrainerConfig


@dataclass(frozen=True, kw_only=True)
class MethodSettings:
    """What the phases read. The nested settings are documented in their own classes."""

    phase: str  # "direct", "latent" (phase 1), "generator" (phase 2 alone), "both" or "full" (both, and compositing)
    seed: Annotated[int, Range(0, 2**32 - 1)]
    anchor: int | None  # frame id of the anchor; None: the recipe's choice in each scene
    anchor_window: Annotated[int, Range(2)] | None  # frames that share an anchor; None: all of a scene
    domain: Domain  # the domain in which the phases treat the edit
    recipe: Recipe  # loss weights, resolved for this edit
    trainer: TrainerConfig
    logger: list[Component]
    composed: dict[str, Any]  # all settings as plain values, with the recipes resolved for this edit

    def __post_init__(self) -> None:
        if self.phase not in PHASES:
            wants_inversion = self.phase.startswith(("inver", "recon", "none"))
            remedy = WATCH_RECONSTRUCTION if wants_inversion else near_names(self.phase, PHASES)
            raise ConfigError("config", f"phase = {self.phase!r}", remedy)


def build_method_settings(raw: dict[str, Any], composed: dict[str, Any]) -> MethodSettings:
    """Resolve the recipe, and check the method's settings.

    Args:
        raw: all settings, unresolved, with the chosen domain.
        composed: all settings as plain values.

    Raises:
        ConfigError: the first invalid setting.
    """
    recipes = resolve_recipes(raw, RECIPE, on_mesh=False)
    plain_names = ["phase", "seed", "anchor", "anchor_window"]
    values: dict[str, Any] = {name: composed[name] for name in plain_names if name in composed}
    values |= {
        "domain": recipes["domain"]["name"],
        "recipe": build_recipe(recipes),
        "trainer": TrainerConfig.from_settings(composed["trainer"], composed.get("callbacks") or {}),
        "logger": parse_loggers(composed.get("logger") or {}),
        "composed": composed | recipes,
    }
    return build_dataclass(MethodSettings, values, "")
