"""Warns of typed settings of the losses and phases that a run won't use."""

import logging
import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from tempcons.base.settings.argument import is_within
from tempcons.base.settings.origin import section_of
from tempcons.consistency.additions.patches import CELLS, MIN_FLOW_PX, patch_side
from tempcons.consistency.generator_phase import last_unfrozen_layer
from tempcons.consistency.plan import TRAINED, PhaseInput, PhasePlan, plan_phase, possible_recipe
from tempcons.consistency.settings import ONLY_PHASE1, ONLY_PHASE2, PHASE_NAMES, RECIPE, Recipe
from tempcons.networks.training.settings import GROWTH_FRAMES, TrainerConfig

log = logging.getLogger(__name__)

# Settings, and why they aren't used.
Finding = tuple[Sequence[str], str]

SOLVING = ("target_solver", "target_anchor", "target_data")
REGULARISING = ("r_factor", "regularise_every", "weight_decay", "max_r_weight")
# They choose the target, and so matter to phase 2 also if it runs alone.
STARTING = ("mapper", "mapper_init")
# They act before or after the steps of a phase.
OUTSIDE_TRAINING = ("alpha", "lambda_rf", "lambda_target", "min_sharpness", "residual_motion", "typical_anchor")
LENGTHS = tuple(f"{phase}.{name}" for phase in PHASE_NAMES for name in ("epochs", "steps"))
# The values that the budget and the domain give a recipe. The kernels' rate follows phase2.lr, and is left out.
DEFAULT_OF = re.compile(r"(budget\.(in|out|mesh)|domain(\.mesh)?\.\w+)\.(?P<setting>(phase[12]\.)?(?!\w+_lr)\w+)")
NO_NEIGHBOURS = "needs neighbouring frames and their source, and these phases get only reference frames or no source"


@dataclass(frozen=True, kw_only=True)
class PlannedPhases:
    """The phases of one video or layer, as far as they are known before the work."""

    phase: str  # the setting that selects them
    recipe: Recipe
    video: PhaseInput  # its frames and pairs may be upper limits
    num_layers: int  # of the generator
    has_faces: bool  # the run chooses typical and rare frames
    has_part_masks: bool
    has_anchor: bool  # the user has chosen the only one


def warn_of_unused_phase_settings(
    typed: Collection[str], videos: Sequence[PlannedPhases], trainer: TrainerConfig
) -> None:
    """Log one warning for each typed setting of the recipe that none of the videos uses as it is.

    Args:
        typed: dotted names. Those that don't belong to a recipe are ignored.
        videos: empty if the run renders no edit with the generator.
    """
    unused = [list(_findings(planned, trainer, typed)) for planned in videos]
    replaced = [list(_replacements(planned)) for planned in videos]
    for name in typed:
        if not is_within(name, *RECIPE) or name == "recipe":
            continue
        if not videos:
            log.warning("%s has no effect: this run has no phases", name)
        elif reason := _common_reason(name, unused):
            log.warning("%s has no effect: %s", name, reason)
        elif reason := _common_reason(name, replaced):
            log.warning("%s is replaced: %s", name, reason)


def _common_reason(name: str, findings: Sequence[Sequence[Finding]]) -> str | None:
    """Return the first reason that the first video has for a setting, if all videos have one."""
    reasons = [next((why for names, why in of_video if is_within(name, *names)), None) for of_video in findings]
    return reasons[0] if all(reasons) else None


def warn_of_unread_defaults(typed: Collection[str], composed: dict[str, Any], videos: Sequence[PlannedPhases]) -> None:
    """Warn of typed values of the budget or the domain, such as budget.in.phase2.steps, that reach no phase as typed.

    Args:
        composed: the run's settings as plain values.
    """
    for name in typed:
        if not (match := DEFAULT_OF.fullmatch(name)):
            continue
        setting = match["setting"]
        value = _select(composed, name)
        readers = [planned for planned in videos if _select(asdict(planned.recipe), setting) == value]
        if not readers:
            log.warning("%s has no effect: this run takes %s from elsewhere; set that instead", name, setting)
        elif setting.endswith(".steps") and value:
            planned = readers[0]
            pairs = planned.video.pairs or 0
            if value * planned.recipe.pairs_per_step > pairs:
                log.warning("%s is only an upper limit, and an epoch has about %d pairs; set %s", name, pairs, setting)


def _select(values: dict[str, Any], name: str) -> Any:
    section, _, key = name.rpartition(".")
    return (section_of(values, section) if section else values).get(key)


def _findings(planned: PlannedPhases, trainer: TrainerConfig, typed: Collection[str]) -> Iterator[Finding]:
    """Yield the settings without an effect, the most basic reason first."""
    plans = [plan_phase(phase, planned.recipe, planned.video, trainer) for phase in TRAINED[planned.phase]]
    yield from _of_skipped_phases(planned.phase, plans)
    yield from _of_start(planned)
    yield from _of_losses(planned, typed)
    yield from _of_frames(planned)
    for plan in plans:
        yield from _of_optimiser(plan, planned, trainer)
    if all(plan.trainer.device_count == 1 for plan in plans):
        yield ["device_lr_power"], "the phases train on one device"
    elif not any(getattr(planned.recipe, plan.phase).is_divided for plan in plans):
        yield ["device_lr_power"], "the devices divide no steps among them"


def _of_skipped_phases(phase: str, plans: Sequence[PhasePlan]) -> Iterator[Finding]:
    if phase == "direct":
        yield RECIPE, "phase=direct runs neither phase"
    if phase == "latent":
        yield ONLY_PHASE2, "only phase 2 reads it, and phase=latent skips that"
    if phase == "generator":
        only_phase1 = [name for name in ONLY_PHASE1 if name not in STARTING]
        yield only_phase1, "only phase 1 reads it, and phase=generator skips that"
    for plan in plans:
        if plan.steps == 0 or plan.settings.epochs == 0:
            own = ONLY_PHASE1 if plan.phase == "phase1" else ONLY_PHASE2
            names = [*own, *(f"{plan.phase}.{name}" for name in vars(plan.settings))]
            acting = (*OUTSIDE_TRAINING, *STARTING, *LENGTHS, plan.phase)
            yield [name for name in names if name not in acting], f"phase {plan.phase[-1]} takes no steps"


def _replacements(planned: PlannedPhases) -> Iterator[Finding]:
    """Yield the settings whose value isn't possible, with the value that the phases take."""
    wanted = planned.recipe
    start = possible_recipe(wanted, planned.video).mapper_init
    if start != wanted.mapper_init:
        if wanted.mapper == "levels" or wanted.mapper_init == "random":
            obstacle = f"mapper={wanted.mapper} has no such start"
        elif wanted.mapper_init == "calm":
            obstacle = f"a calm start {NO_NEIGHBOURS}"
        else:
            obstacle = "lambda_target is 0, so there is no target to solve for"
        yield ["mapper_init"], f"{obstacle}; the run takes mapper_init={start}"
    if wanted.r_weight != wanted.lambda_r:
        yield ["lambda_r"], f"max_r_weight limits the weight of L_r to {wanted.r_weight:g}, so only the decay has it"
    for phase in PHASE_NAMES:
        patch = getattr(wanted, phase).patch
        side = patch_side(patch, planned.video.flow_size)
        if side > patch_side(patch, None):
            yield [f"{phase}.patch"], f"the flow needs {MIN_FLOW_PX} px, so the phase takes a patch of {side / CELLS:g}"


def _of_start(planned: PlannedPhases) -> Iterator[Finding]:
    wanted = planned.recipe
    start = possible_recipe(wanted, planned.video).mapper_init
    if start != "calm":
        yield ["calm_lr_factor"], f"phase 1 doesn't start at the calm codes, but as with mapper_init={start}"
    if wanted.mapper != "levels":
        yield ["mapper_levels"], f"mapper={wanted.mapper} has no levels; set mapper=levels"
    if not wanted.lambda_target:
        yield [*SOLVING, "target_pixels"], "lambda_target is 0, so there is no target"
    if start == "calm" and not planned.video.keeps_motion:
        yield SOLVING, "calm codes need no solved target; set mapper_init=solved"
    if not wanted.alpha:
        yield [name for name in ONLY_PHASE1 if name not in ("alpha", *STARTING)], "alpha is 0, so no code moves"
    if not planned.video.can_follow_source:
        yield ["residual_motion"], f"the motion step {NO_NEIGHBOURS}"
    if planned.video.domain == "out":
        yield ["thumbnails"], "the proxy can't render an out-of-domain edit"
    if not planned.video.has_proxy:
        yield ["thumbnails"], "the generator has no proxy of the flow's size"


def _of_losses(planned: PlannedPhases, typed: Collection[str]) -> Iterator[Finding]:
    recipe = planned.recipe
    if planned.video.domain == "out":
        yield ["lambda_m", "lambda_m_phase1", "outside_power"], "an out-of-domain edit has no L_M (Eq. 8)"
    else:
        yield ["frozen_share"], "it applies only to out-of-domain edits; set last_layer"
    weights_of_m = {"phase1": recipe.lambda_m_phase1, "phase2": recipe.lambda_m}
    if not any(weights_of_m[phase] for phase in TRAINED[planned.phase]):
        yield ["outside_power"], "no phase of this run has L_M; lambda_m is its weight in phase 2"
    if not recipe.lambda_eps:
        yield ["mask_eps"], "lambda_eps is 0"
    if not recipe.lambda_r:
        yield REGULARISING, "lambda_r is 0"
    if not recipe.weight_decay:
        yield ["max_r_weight"], "weight_decay is 0"
    if recipe.r_weight == recipe.lambda_r and "lambda_r" not in typed:
        yield ["max_r_weight"], f"lambda_r = {recipe.lambda_r:g} doesn't exceed it"
    unfrozen = last_unfrozen_layer(planned.num_layers, recipe.frozen_share, planned.video.domain == "in")
    if recipe.last_layer is None:
        return
    if unfrozen is None or recipe.last_layer <= unfrozen:
        if "last_layer" not in typed:
            yield ["frozen_share"], f"last_layer = {recipe.last_layer} freezes at least as many layers"
    elif "frozen_share" not in typed:
        yield ["last_layer"], f"frozen_share freezes all layers after layer {unfrozen}"


def _of_frames(planned: PlannedPhases) -> Iterator[Finding]:
    if not planned.has_faces:
        yield ["typical_anchor", "rare_frames", "mask_parts"], "it needs a tracked face, which your own codes lack"
    if not planned.has_part_masks:
        yield ["mask_parts"], "a layer on the mesh keeps the source's eyes and mouth"
    if planned.has_anchor:
        yield ["typical_anchor"], "anchor names the frame"


def _of_optimiser(plan: PhasePlan, planned: PlannedPhases, trainer: TrainerConfig) -> Iterator[Finding]:
    phase = plan.phase
    wanted = getattr(planned.recipe, phase)
    frames = planned.video.frames
    if phase == "phase1":
        yield ["phase1.kernel_lr"], "phase 1 trains no kernels"
    elif not planned.video.has_kernels:
        yield ["phase2.kernel_lr"], "the tuned layers have no kernels of a size that Muon trains"
    if wanted.steps is None:
        names = [f"{phase}.{name}" for name in ("growth", "detail_factor", "divide_steps", "repeat_pairs")]
        yield names, f"{phase}.steps is not set, so an epoch is one pass over the pairs"
    if frames is not None and frames <= GROWTH_FRAMES:
        yield [f"{phase}.growth"], f"steps grow above {GROWTH_FRAMES} frames, and a scene gives at most {frames}"
    if not planned.video.keeps_motion:
        yield [f"{phase}.detail_factor"], "it applies only to a style whose frames have their own detail"
    if trainer.device_count == 1:
        yield [f"{phase}.divide_steps"], "the run has one device"
    if "max_epochs" in trainer.arguments:
        yield [f"{phase}.epochs"], "trainer.max_epochs replaces it"
    if wanted.warm_up and plan.steps and plan.warm_up_steps:
        if plan.warm_up_steps == 1:
            yield [f"{phase}.warm_up"], f"that fraction of {plan.steps} steps is too short for a warm-up"
        elif wanted.warm_up * plan.steps < plan.warm_up_steps:
            yield [f"{phase}.warm_up"], f"mapper=motion takes at least {plan.warm_up_steps} steps to warm up"
