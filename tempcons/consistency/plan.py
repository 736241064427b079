"""Decides what a phase runs with. Its module, its Trainer, the log and the cache key read only this plan.

This module can be imported without PyTorch, so that a plan can be printed before a run.
"""

import math
from collections.abc import Collection
from dataclasses import dataclass, replace
from typing import Any

from tempcons.consistency.additions.patches import CELLS, patch_side
from tempcons.consistency.edited_video import ALL_LEVELS, Domain, Level
from tempcons.consistency.settings import MOTION_WARM_UP_STEPS, PHASE_NAMES, RATES, MapperInit, PhaseSettings, Recipe
from tempcons.networks.training.settings import GROWTH_FRAMES, TrainerConfig, steps_for, warm_up_steps

# The phases that train, for each value of the setting ``phase``.
TRAINED: dict[str, tuple[str, ...]] = {
    "direct": (),
    "latent": ("phase1",),
    "generator": ("phase2",),
    "both": ("phase1", "phase2"),
    "full": ("phase1", "phase2"),
}
R_STEP_POWER = 0.25  # each tenfold weight of L_r about halves Muon's steps


@dataclass(frozen=True, kw_only=True)
class PhaseInput:
    """What a plan depends on, of a video and its networks. The defaults stand for what isn't known yet."""

    domain: Domain
    can_follow_source: bool  # the frames are neighbours and have a source, so the motion step is possible
    frames: int | None = None
    pairs: int | None = None  # in one pass over the video
    flow_size: int | None = None  # px
    has_proxy: bool = True  # the generator has a low-resolution proxy that is as large as the flow
    has_kernels: bool = True  # phase 2 tunes convolution kernels that Muon can train
    keeps_motion: bool = False  # each frame has all of its own detail, which moves as the source does
    mapper_levels: tuple[Level, ...] = ALL_LEVELS  # the edit's


@dataclass(frozen=True, kw_only=True)
class PhasePlan:
    """The values that one phase trains with. Nothing rescales or replaces them later."""

    phase: str  # "phase1" or "phase2"
    recipe: Recipe  # the phase's own section has the true epochs, steps, rates and patch
    trainer: TrainerConfig
    passes: int  # over the pairs in each epoch; more than one if its steps need that many
    steps: int | None  # of the optimiser, in all epochs; None if that isn't known yet

    @property
    def settings(self) -> PhaseSettings:
        """The optimiser settings. Their ``steps`` are each device's batches in an epoch."""
        return getattr(self.recipe, self.phase)

    @property
    def warm_up_steps(self) -> int | None:
        """The step at which the warm-up reaches the full learning rates; None if that isn't known yet."""
        if self.steps is None:
            return None
        is_preconditioned = self.phase == "phase1" and self.recipe.mapper == "motion"
        return warm_up_steps(self.steps, self.settings.warm_up, MOTION_WARM_UP_STEPS if is_preconditioned else 1)

    def record(self) -> dict[str, Any]:
        """Return the plan as plain values. The rate of a parameter group that the phase doesn't have is left out."""
        settings = self.settings
        values = {
            "devices": self.trainer.device_count,
            "epochs": None if _has_no_last_epoch(self.trainer) else settings.epochs,
            "batches_per_epoch": settings.steps,
            "passes_per_epoch": self.passes,
            "steps": self.steps,
            **settings.rates,
            "schedule": settings.schedule,
            "warm_up_steps": self.warm_up_steps,
            "patch": settings.patch,
        }
        if self.phase == "phase1":
            levels = {"levels": list(self.recipe.mapper_levels or ())} if self.recipe.mapper == "levels" else {}
            return values | {"start": self.recipe.mapper_init, "thumbnails": self.recipe.thumbnails} | levels
        return values | {"weight_decay": self.recipe.weight_decay, "r_weight": self.recipe.r_weight}

    def describe_length(self) -> str:
        """Say how long the phase trains, as in "12 steps in 2 epochs"."""
        settings = self.settings
        epochs = "unlimited epochs" if _has_no_last_epoch(self.trainer) else _counted(settings.epochs, "epoch")
        if self.steps is not None:
            length = f"{_counted(self.steps, 'step')} in {epochs}"
        elif settings.steps is None:
            length = f"{epochs} over all pairs"
        else:
            length = f"{epochs} of at most {_counted(settings.steps, 'step')}"
        if self.steps is None and settings.steps and settings.growth:
            length += f" (more above {GROWTH_FRAMES} frames)"
        devices = self.trainer.device_count
        return length if devices == 1 else f"{length} on each of {devices} devices"

    def describe(self) -> str:
        """Say in one line how long and how the phase trains."""
        rates = [f"{name} {rate:.4g}" for name, rate in self.settings.rates.items()]
        start = [f"start {self.recipe.mapper_init}"] if self.phase == "phase1" else []
        return ", ".join([self.describe_length(), *rates, f"patch {self.settings.patch:g}", *start])


@dataclass(frozen=True)
class MethodPlan:
    """What both phases train with on one video."""

    video: PhaseInput
    recipe: Recipe  # with the start and the motion step that suit the video
    phases: dict[str, PhasePlan]

    def record(self, trained: Collection[str]) -> dict[str, Any]:
        """Return the plans of some phases as plain values, and whether a motion step follows them."""
        records: dict[str, Any] = {name: self.phases[name].record() for name in trained}
        return records | {"motion_step": bool(records) and self.recipe.residual_motion}


def make_plan(recipe: Recipe, video: PhaseInput, trainer: TrainerConfig, has_own_mapper: bool = False) -> MethodPlan:
    """Decide the start and the motion step, and each phase's devices, learning rates, patch and steps.

    Args:
        has_own_mapper: phase 1 trains a given network instead of the recipe's, which doesn't start at the calm codes.
    """
    is_wanted = not video.keeps_motion if recipe.residual_motion is None else recipe.residual_motion
    start = _possible_start(recipe, video.can_follow_source)
    recipe = replace(recipe, mapper_init=start, residual_motion=is_wanted and video.can_follow_source)
    phases = {phase: _plan_phase(phase, recipe, video, trainer, has_own_mapper) for phase in PHASE_NAMES}
    return MethodPlan(video, recipe, phases)


def _plan_phase(
    phase: str, recipe: Recipe, video: PhaseInput, trainer: TrainerConfig, has_own_mapper: bool
) -> PhasePlan:
    settings: PhaseSettings = getattr(recipe, phase)
    if phase == "phase1" and recipe.mapper != "levels" and settings.is_divided:
        # SGD trains these mappers for few steps. Divided among devices, they would hardly leave their warm-up, and at a
        # learning rate that made up for it they would overshoot.
        trainer = replace(trainer, devices=1)

    # Divided steps are fewer, and their batches larger. Source: Malladi et al. 2022, "On the SDEs and Scaling Rules for
    # Adaptive Gradient Algorithms".
    factor = trainer.device_count**recipe.device_lr_power if settings.is_divided else 1.0
    if phase == "phase1":
        if recipe.mapper_init == "calm" and not has_own_mapper:
            factor *= recipe.calm_lr_factor
        has_group = {"lr": True, "kernel_lr": has_own_mapper}
        recipe = replace(recipe, thumbnails=recipe.thumbnails and video.domain == "in" and video.has_proxy)
        recipe = replace(recipe, mapper_levels=recipe.mapper_levels or video.mapper_levels)
    else:
        has_group = {"lr": True, "kernel_lr": video.has_kernels}
        recipe = replace(recipe, weight_decay=factor * recipe.weight_decay)
        settings = _with_steps_for_r_weight(settings, recipe)
    rates: dict[str, Any] = dict.fromkeys(RATES)
    rates |= {name: _rounded(factor * rate) for name, rate in settings.rates.items() if has_group[name]}

    settings, passes = _with_true_length(settings, recipe.pairs_per_step, video, trainer)
    settings = replace(settings, **rates, patch=patch_side(settings.patch, video.flow_size) / CELLS)
    recipe = replace(recipe, phase1=settings) if phase == "phase1" else replace(recipe, phase2=settings)
    steps = _optimiser_steps(settings, trainer) if video.pairs is not None or settings.repeat_pairs else None
    return PhasePlan(phase=phase, recipe=recipe, trainer=trainer, passes=passes, steps=steps)


def _with_steps_for_r_weight(settings: PhaseSettings, recipe: Recipe) -> PhaseSettings:
    """Shorten Muon's steps as L_r takes over the gradient.

    These steps have the same length whatever the loss is. A strong L_r would turn them towards the original generator,
    and they would overshoot it by more than the drift that they undo.
    """
    limit = recipe.full_step_r_weight
    if settings.kernel_lr is None or limit is None or recipe.r_weight <= limit:
        return settings
    return replace(settings, kernel_lr=settings.kernel_lr * (limit / recipe.r_weight) ** R_STEP_POWER)


def _possible_start(recipe: Recipe, can_follow_source: bool) -> MapperInit:
    if recipe.mapper_init == "random" and recipe.mapper != "frames":
        return "random"
    if recipe.mapper_init in ("zero", "random") or recipe.mapper == "levels":
        return "zero"
    if recipe.mapper_init == "calm" and can_follow_source:  # calm codes lack motion, which must be restored
        return "calm"
    return "solved" if recipe.lambda_target else "zero"


def _with_true_length(
    settings: PhaseSettings, batch_size: int, video: PhaseInput, trainer: TrainerConfig
) -> tuple[PhaseSettings, int]:
    """Return the settings with the epochs and the batches that each device takes, and an epoch's passes."""
    devices = trainer.device_count
    batches = settings.steps
    repeats = settings.repeat_pairs and batches is not None
    if batches and video.keeps_motion:
        batches = math.ceil(settings.detail_factor * batches)
    if batches and video.frames is not None:
        batches = max(batches, steps_for(video.frames, batches, settings.growth))
    if batches and settings.divide_steps:
        batches = math.ceil(batches / devices)

    samples = math.ceil((video.pairs or 0) / devices)  # each device's, in one pass
    one_pass = math.ceil(samples / batch_size)
    if video.pairs is not None and not (repeats and samples):
        batches = one_pass if batches is None else min(batches, one_pass)

    limit = trainer.arguments.get("limit_train_batches")
    if limit is not None and (isinstance(limit, int) or limit > 1):  # as in Lightning, 1 is a batch and 1.0 is all
        batches = int(limit) if video.pairs is None else min(int(limit), max(batches or 0, one_pass))
    elif limit is not None and batches is not None:
        batches = math.ceil(limit * batches)

    passes = math.ceil(batches * batch_size / samples) if batches and 0 < one_pass < batches else 1
    epochs = settings.epochs if _has_no_last_epoch(trainer) else trainer.arguments.get("max_epochs", settings.epochs)
    growth = settings.growth if video.frames is None else 0.0
    applied = replace(settings, epochs=epochs, steps=batches, growth=growth, detail_factor=1.0, divide_steps=False)
    return replace(applied, repeat_pairs=repeats and not growth and video.pairs is None), passes


def _optimiser_steps(settings: PhaseSettings, trainer: TrainerConfig) -> int | None:
    """Return the steps of all epochs, as the arguments of Lightning's Trainer allow them; None if they have no end."""
    assert settings.steps is not None
    per_epoch = math.ceil(settings.steps / trainer.arguments.get("accumulate_grad_batches", 1))
    limits = [] if _has_no_last_epoch(trainer) else [settings.epochs * per_epoch]
    if trainer.arguments.get("max_steps", -1) >= 0:
        limits.append(trainer.arguments["max_steps"])
    return min(limits, default=None)


def _has_no_last_epoch(trainer: TrainerConfig) -> bool:
    return trainer.arguments.get("max_epochs", 0) in (-1, None)


def _rounded(rate: float) -> float:
    return float(f"{rate:.12g}")  # 0.1 * 6.0 would be recorded as 0.6000000000000001


def _counted(count: int, noun: str) -> str:
    return f"{count} {noun}" if count == 1 else f"{count} {noun}s"
