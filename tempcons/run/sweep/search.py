"""The objectives of a search with Optuna: their checks before the first trial, their values, and the best trials."""

import logging
import math
import re
from collections.abc import Mapping, Sequence
from enum import Enum
from typing import Any

from omegaconf import DictConfig, OmegaConf, flag_override

from tempcons.consistency.stage_names import COMPARISONS, CONTROLS
from tempcons.errors import ConfigError, near_names

log = logging.getLogger(__name__)

Objectives = float | tuple[float, ...]

DEFAULT_OBJECTIVES = ("e_warp", "lpips")
MINIMISED = (
    *("e_warp", "e_warp_lai2018", "e_long", "lpips", "distance", "code_distance", "codes_at_alpha", "drift"),
    *("flicker_1", "flicker_8", "change", "shape", "face_lpips"),
)
MAXIMISED = (
    *("e_warp_reduction", "e_warp_lai2018_reduction", "sharpness", "sharpness_abs", "coarse_detail"),
    *("coarse_detail_abs", "motion", "motion_px", "followed", "blinks", "tl_id", "tg_id"),
    *("weakest", "lip_sync", "lip_motion", "psnr"),
)
# What may stand before a metric's name and a slash, besides a baseline.
ROWS = (
    *("val", "estimate", "direct", "phase1", "phase2", "moved", "source", "delivered", "delivered_without_phases"),
    "reconstruction",
    *CONTROLS,
    *COMPARISONS,
)
# The losses, and what callbacks log. Users choose some of these names, so only a trial shows whether they exist.
OPEN_KEYS = re.compile(r"train/(loss(_\w+)?|phase)|(gradient|lr)/\w+|phase[12]-.+|step|val/(after_\w+|table)")


def is_search(hydra: Any) -> bool:
    """Return whether the sweeper in Hydra's section chooses its jobs by their results."""
    return not hydra.sweeper._target_.endswith(".BasicSweeper")


def objective_names(config: DictConfig, hydra: Any) -> list[str]:
    """Return ``sweep.objectives``. By default that is E_warp, and for a front also LPIPS."""
    if (names := config.sweep.objectives) is not None:
        return list(map(str, names)) if OmegaConf.is_list(names) else [str(names)]
    is_front = hydra.runtime.choices.get("hydra/sweeper") == "pareto"
    return list(DEFAULT_OBJECTIVES[: len(_chosen_directions(hydra)) or 1 + is_front])


def prepare_search(config: DictConfig) -> None:
    """Check the objectives, and give Optuna their directions and a seed, unless the user has chosen them.

    Raises:
        ConfigError: no run logs such a key, or the directions don't match the objectives.
    """
    names = objective_names(config, config.hydra)
    chosen = _chosen_directions(config.hydra)
    if not names:
        raise ConfigError("sweep", "sweep.objectives is empty", "name a metric, as in sweep.objectives=[e_warp]")
    for name in names:
        check_objective(name, list(config.get("baselines") or ()))
    if "direction" not in config.hydra.sweeper:  # another sweeper than Optuna
        return
    usual = ["maximize" if name.rpartition("/")[2] in MAXIMISED else "minimize" for name in names]
    if chosen and (len(chosen) != len(names) or set(chosen) - {"minimize", "maximize"}):
        finding = f"hydra.sweeper.direction = [{','.join(chosen)}] doesn't fit the objectives [{','.join(names)}]"
        raise ConfigError("sweep", finding, "give minimize or maximize for each, or leave the direction out")
    with flag_override(config.hydra, "readonly", False):
        config.hydra.sweeper.direction = chosen or usual
        _seed_sampler(config.hydra.sweeper)
    print("search:", ", ".join(f"{direction} {name}" for direction, name in zip(chosen or usual, names, strict=True)))


def _seed_sampler(sweeper: DictConfig) -> None:
    """Let a repeated search draw the same trials, so that it resumes. A stored study must draw new ones instead."""
    sampler = sweeper.sampler
    if sweeper.storage is None and "seed" in sampler and sampler.seed is None:
        sampler.seed = 0


def _chosen_directions(hydra: Any) -> list[str]:
    direction: Any = hydra.sweeper.get("direction")
    if direction is None or isinstance(direction, Enum):  # the plugin's own default is the only Enum
        return []
    return list(map(str, direction)) if OmegaConf.is_list(direction) else [str(direction)]


def check_objective(name: str, baselines: Sequence[str] = ()) -> None:
    """Raise ConfigError unless a run with these baselines may log a key."""
    row, _, metric = name.rpartition("/")
    rows = (*ROWS, *baselines)
    metrics = (*MINIMISED, *MAXIMISED)
    if OPEN_KEYS.fullmatch(name) or (metric in metrics and (row in ("", *rows) or row.startswith("recipe_"))):
        return
    known = [f"{other}/{metric}" for other in rows] if metric in metrics else metrics
    raise ConfigError("sweep", f"sweep.objectives: a run logs no {name!r}", near_names(name, known))


def select_objectives(logged: Mapping[str, float], names: Sequence[str], is_first: bool = False) -> Objectives | None:
    """Return the value or values that a sweeper optimises; None if one of them wasn't measured.

    Raises:
        ConfigError: the first trial lacks one, so the others would most likely run in vain.
    """
    if missing := [name for name in names if name not in logged]:
        finding = f"sweep.objectives: this trial logged no {missing[0]!r}"
        if is_first:
            raise ConfigError("sweep", finding, near_names(missing[0], logged))
        log.warning("%s, so it is left out", finding)
        return None
    values = tuple(logged[name] for name in names)
    return values[0] if len(values) == 1 else values


def describe_best(config: DictConfig, trials: Mapping[str, Mapping[str, float]]) -> list[str]:
    """Return a heading, and a line for each trial that no other one beats in all objectives.

    Args:
        trials: what each finished trial logged, by the text of its settings.
    """
    names = objective_names(config, config.hydra)
    signs = [-1 if direction == "maximize" else 1 for direction in _chosen_directions(config.hydra)]
    costs = {
        settings: [sign * logged[name] for sign, name in zip(signs, names, strict=True)]
        for settings, logged in trials.items()
        if signs and all(math.isfinite(logged.get(name, math.nan)) for name in names)
    }
    lines = []
    for settings, cost in sorted(costs.items(), key=lambda item: item[1]):
        if not any(other != cost and all(a <= b for a, b in zip(other, cost, strict=True)) for other in costs.values()):
            lines.append(f"  {settings}: " + ", ".join(f"{name} {trials[settings][name]:.4g}" for name in names))
    return ["Best settings" if len(names) == 1 else "Best settings (the Pareto front)", *lines] if lines else []
