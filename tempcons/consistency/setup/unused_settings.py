"""Compares the typed settings of the losses and phases with those that the plans of a run read."""

import logging
import re
from collections.abc import Mapping, Sequence
from dataclasses import asdict
from typing import Any

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.nested import flattened
from tempcons.consistency.driver import Phases
from tempcons.consistency.generator_phase import last_tuned_layer
from tempcons.consistency.plan import TRAINED, PhasePlan
from tempcons.consistency.settings import ONLY_PHASE1, ONLY_PHASE2, PHASE_NAMES, RECIPE
from tempcons.networks.training.settings import GROWTH_FRAMES

log = logging.getLogger(__name__)

# A value that the budget or the domain gives a recipe. The kernels' rate follows phase2.lr, and is left out.
DEFAULT_OF = re.compile(r"(budget\.(in|out|mesh)|domain(\.mesh)?\.\w+)\.(?P<setting>(phase[12]\.)?(?!\w+_lr)\w+)")
STARTING = ("mapper", "mapper_init")  # they choose the target, and so matter to phase 2 also if it runs alone


def warn_of_unused_recipe(typed: Mapping[str, Any], read: Sequence[Mapping[str, Any]]) -> None:
    """Log a warning for each typed setting of the recipe that no phase reads, or reads with another value.

    Args:
        typed: values by their dotted names. Those that don't belong to a recipe are ignored.
        read: the :func:`values_read` of each video that goes through the phases.
    """
    for name, value in typed.items():
        setting = match["setting"] if (match := DEFAULT_OF.fullmatch(name)) else name
        if not is_within(setting, *RECIPE) or setting == "recipe":
            continue
        setting = "losses" if is_within(setting, "losses") else setting
        used = [values[setting] for values in read if setting in values]
        is_plain = isinstance(value, int | float | str) and "${" not in str(value) and setting != "losses"
        if not used:
            log.warning("%s has no effect: no phase of this run reads it", name)
        elif is_plain and value not in used:
            log.warning("%s is replaced: on this clip, the phases take %s=%s", name, setting, str(used[0]).lower())


def values_read(phases: Phases, phase: str) -> dict[str, Any]:
    """Return the settings that the phases which ``phase`` selects read, by their dotted names."""
    if not (trained := TRAINED[phase]):
        return {}
    video = phases.video
    recipe = phases.plan.recipe
    plans = [phases.plan.phases[name] for name in trained]
    is_in_domain = video.domain == "in"
    weights_of_m = {"phase1": recipe.lambda_m_phase1, "phase2": recipe.lambda_m}
    last_layer = last_tuned_layer(video.generator, recipe, is_in_domain)
    conditions: dict[tuple[str, ...], Any] = {
        tuple(set(ONLY_PHASE1) - {"alpha", *STARTING}): "phase1" in trained and recipe.alpha,
        ("alpha",): "phase1" in trained,
        tuple(set(ONLY_PHASE2) - {"phase2"}): any(plan.phase == "phase2" and plan.steps != 0 for plan in plans),
        ("calm_lr_factor",): recipe.mapper_init == "calm",
        ("mapper_levels",): recipe.mapper == "levels",
        ("target_pixels",): recipe.lambda_target,
        ("target_solver", "target_anchor", "target_data"): recipe.lambda_target and not phases.start.is_target,
        ("lambda_m", "lambda_m_phase1"): is_in_domain,
        ("outside_power",): is_in_domain and any(weights_of_m[name] for name in trained),
        ("frozen_share",): not is_in_domain and (last_layer is None or last_layer != recipe.last_layer),
        ("mask_eps",): recipe.lambda_eps,
        ("r_factor", "regularise_every", "weight_decay"): recipe.lambda_r,
        ("max_r_weight",): recipe.r_weight != recipe.lambda_r,
        ("full_step_r_weight",): phases.plan.phases["phase2"].settings.kernel_lr and recipe.lambda_r,
        ("typical_anchor", "rare_frames"): video.rarity is not None,
        ("mask_parts",): video.masks is not None,
        ("device_lr_power",): any(getattr(recipe, p.phase).is_divided and p.trainer.device_count > 1 for p in plans),
    }
    unread = [name for names, is_read in conditions.items() if not is_read for name in names]
    values = {name: getattr(recipe, name) for name in RECIPE if name not in PHASE_NAMES}
    values |= {"last_layer": last_layer, "thumbnails": phases.plan.phases["phase1"].recipe.thumbnails}
    for plan in plans:
        values |= flattened({plan.phase: _optimiser_values(plan, phases)})
    return {name: value for name, value in values.items() if not is_within(name, *unread)}


def _optimiser_values(plan: PhasePlan, phases: Phases) -> dict[str, Any]:
    wanted = getattr(phases.recipe, plan.phase)
    planned = plan.settings
    length = {"epochs": planned.epochs, "steps": planned.steps}
    if plan.steps == 0:
        return length
    has_steps = wanted.steps is not None
    is_read = {
        "kernel_lr": planned.kernel_lr is not None,
        "growth": has_steps and len(phases.video.codes) > GROWTH_FRAMES,
        "detail_factor": has_steps and phases.video.keeps_motion,
        "divide_steps": has_steps and phases.trainer.device_count > 1,
        "repeat_pairs": has_steps,
    }
    values = {name: value for name, value in asdict(wanted).items() if is_read.get(name, True)}
    return values | length | {"patch": planned.patch}
