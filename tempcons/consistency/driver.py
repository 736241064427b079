"""The paper's method: (generator, codes) -> phase 1 -> phase 2 -> (generator, codes), and our motion step.

It needs an edited video and a few frozen networks, and knows nothing of faces. :func:`tempcons.make_consistent` uses it
directly, and a run adds a cache (:mod:`tempcons.run.cached_phases`).
"""

from collections.abc import Callable
from dataclasses import dataclass, replace
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp
from typing import Any

import torch
from pytorch_lightning.loggers import Logger
from torch import Tensor, nn

from tempcons.base.frames import Frames
from tempcons.consistency.additions.motion import fit_motion, move_frames
from tempcons.consistency.additions.sharpness_guard import Guarded, SharpnessGuard, report_blur
from tempcons.consistency.additions.start import Start
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase, tunes_kernels
from tempcons.consistency.latent_phase import LatentMLPPhase, build_mapper
from tempcons.consistency.monitoring.mask_images import MaskImages
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.monitoring.monitor import Monitor
from tempcons.consistency.pairs import AnchorPairDataModule, PairDataset, frame_pairs
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.plan import TRAINED, PhaseInput, PhasePlan, plan_phase, possible_recipe
from tempcons.consistency.settings import PHASES, Recipe
from tempcons.consistency.stage_names import MOVED
from tempcons.consistency.training import train_phase
from tempcons.errors import ConfigError
from tempcons.networks.phase_networks import PhaseNetworks
from tempcons.networks.training.settings import TrainerConfig

# Trains a phase in a folder, and renders its frames into a file, or for None into memory.
TrainPhase = Callable[[Path, Path | None], Guarded]


@dataclass(kw_only=True)
class Phases:
    """Both phases for one video.

    :meth:`run` trains them. :meth:`latent_phase`, :meth:`generator_phase` and :meth:`pairs` give their parts to your
    own Trainer.
    """

    video: EditedVideo
    recipe: Recipe
    networks: PhaseNetworks
    trainer: TrainerConfig
    seed: int = 0  # seeds initial weights, the order of pairs, and sampled codes
    loggers: Callable[[str], list[Logger]] = lambda phase: []  # creates the loggers of "phase1" or "phase2"
    metrics_every: int = 0  # epochs between validations; 0 disables them
    log_id: str | None = None  # identifies the log that receives the curves
    log_gradients: bool = False  # record each loss term's gradient norm
    records: Path | None = None  # a folder that keeps the curves and masks of each fit; None discards them
    measured: list[int] | None = None  # the positions of the frames that the final table measures; None for all

    def run(self, phase: str = "both") -> dict[str, Rendering]:
        """Run phase 1 ("latent"), phase 2 ("generator"), neither ("direct") or both, and return their results by name.

        If the recipe and the video allow it, the motion step follows the last phase.

        Raises:
            ConfigError: there is no such ``phase``, or training diverged.
        """
        if phase not in PHASES:
            raise ConfigError("config", f"phase = {phase!r}", f"known: {', '.join(PHASES)}")
        results: dict[str, Rendering] = {}
        if phase == "direct":
            return results
        last = "phase1" if phase == "latent" else "phase2"
        self.monitor.final_phase = last
        if phase != "generator":
            results["phase1"] = self.refine_codes()
        if phase != "latent":
            results["phase2"] = self.tune_generator(results.get("phase1"))
        if self.used_recipe.residual_motion:
            results[MOVED] = self.restore_motion(results[last])
            self.monitor.extend_curve(last, "after_refit", results[MOVED].frames)
        return results

    def refine_codes(self) -> Rendering:
        """Phase 1: refine the direct edit's codes, so that the frames are consistent along their flow."""

        def train(folder: Path, path: Path | None) -> Guarded:
            module = self.latent_phase()
            self.fit(module, folder)
            guard = SharpnessGuard(self.video, self.recipe.min_sharpness, self.networks.device, path)
            return guard.sharp_codes(module.refine(self.video.codes))

        return self._finished("phase1", self._trained("phase1", self.video.codes, train))

    def tune_generator(self, refined: Rendering | None = None) -> Rendering:
        """Phase 2: tune a copy of the generator on the result of :meth:`refine_codes`, or else on the direct edit."""
        codes = (refined or self.video).codes

        def train(folder: Path, path: Path | None) -> Guarded:
            module = self.generator_phase()
            self.fit(module, folder, refined)
            guard = SharpnessGuard(self.video, self.recipe.min_sharpness, self.networks.device, path)
            return guard.sharp_weights(module.generator, module.move_towards_original, codes)

        return self._finished("phase2", self._trained("phase2", codes, train))

    def restore_motion(self, rendering: Rendering) -> Rendering:
        """The motion step: warp the frames of a phase until they move as the source does."""
        frames, flows = self.moved(rendering.frames)
        return replace(rendering, frames=frames, flows=flows)

    def moved(self, frames: Frames, path: Path | None = None) -> tuple[Frames, Tensor]:
        """Return any version of the video with the source's motion, in a file or in memory, and its flows."""
        flows = fit_motion(frames, self.video)
        return move_frames(frames, flows, path, self.networks.device), flows

    def latent_phase(self, mapper: nn.Module | None = None) -> LatentMLPPhase:
        """Create the module of phase 1, with the recipe's MLP unless another is given."""
        video = self.video
        networks = self.networks
        recipe = self.plan("phase1", has_own_mapper=mapper is not None).recipe
        torch.manual_seed(self.seed)  # the random state would depend on which earlier stages were cached
        proxy = networks.thumbnails(video.generator) if recipe.thumbnails else None
        if mapper is None:
            mapper = build_mapper(video, recipe, self.start.residuals)
        flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return LatentMLPPhase(video.generator, mapper, networks.perceptual, recipe, proxy, flow_masks=flow_masks)

    def generator_phase(self) -> GeneratorTunePhase:
        """Create the module of phase 2."""
        networks = self.networks
        recipe = self.plan("phase2").recipe
        return GeneratorTunePhase(
            generator=self.video.generator,
            sample_codes=networks.sample_codes,
            alpha_interp=networks.alpha_interp,
            lpips=networks.perceptual,
            recipe=recipe,
            in_domain=self.video.domain == "in",
            seed=self.seed,
            flow_masks=FlowMaskCallback(networks.flow, networks.flow_size, recipe),
        )

    def pairs(
        self, codes: Tensor | None = None, validates: bool = True, frames: Frames | None = None, passes: int = 1
    ) -> AnchorPairDataModule:
        """Create the data module for a phase.

        Args:
            codes: (T, ...) those of phase 2. None takes the direct edit's, for phase 1.
            validates: choose the validation pairs, for which the direct edit is measured once.
            frames: those of ``codes``, if they have been rendered already.
            passes: how often an epoch goes over the pairs.
        """
        validation = self.measurements.validation if validates else None
        if codes is None:
            codes = self.video.codes
            target = self.start.phase1_target
        else:
            target = self.start.phase2_target(codes, frames)
        return AnchorPairDataModule(
            self.video,
            codes,
            self.recipe.pairs,
            target,
            pairs_per_step=self.recipe.pairs_per_step,
            seed=self.seed,
            workers=self.trainer.workers,
            rare_frames=self.recipe.rare_frames,
            validation=validation,
            passes=passes,
        )

    def fit(self, module: ConsistencyPhase, folder: Path, refined: Rendering | None = None) -> None:
        """Train a phase's module in a folder, on the result of phase 1 or else on the direct edit."""
        phase = module.phase_name
        plan = replace(self.plan(phase), recipe=module.recipe)  # a given mapper has other rates than the recipe's
        if phase == "phase1":
            pairs = self.pairs(validates=self.monitor.validates, passes=plan.passes)
        else:
            start = refined or self.video
            pairs = self.pairs(start.codes, self.monitor.validates, start.frames, plan.passes)
        anchor_pairs = PairDataset(self.video, pairs.dataset.codes, "anchor", pairs.dataset.videos.get("target"))
        mask_images = MaskImages(folder, anchor_pairs)
        callbacks = [mask_images, *self.monitor.callbacks(phase, folder, follows_phase1=refined is not None)]
        if plan.trainer.device_count > 1:  # other processes train, and one of them needs this one's GPU
            module.cpu()
            self.networks.leave_device()
        train_phase(plan, module, pairs, folder, callbacks, self.loggers(phase))

    def _trained(self, phase: str, codes: Tensor, train: TrainPhase) -> Guarded:
        """Train a phase that starts at these codes. A subclass may take the result from a cache instead."""
        with TemporaryDirectory(prefix="tempcons-") as scratch:
            folder = Path(mkdtemp(dir=self.records or scratch))
            result, outcome = train(folder, None)
        return replace(result, folder=folder), outcome

    def _finished(self, phase: str, guarded: Guarded) -> Rendering:
        """Say in the log and in the curve what happened to a phase after its last step, and return its result."""
        result, outcome = guarded
        report_blur(phase, outcome, self.recipe.min_sharpness)
        self.monitor.read_curve(phase, result.folder)
        if self.trainer.restore_best:
            self.monitor.extend_curve(phase, "after_restore", result.frames)
        elif self.recipe.min_sharpness:  # also if it changed nothing, so that all seeds' curves have the same steps
            self.monitor.extend_curve(phase, "after_guard", result.frames if outcome["share"] < 1 else None)
        return result

    @property
    def used_recipe(self) -> Recipe:
        """The recipe with the start and the motion step that are possible for this video."""
        return possible_recipe(self.recipe, self.phase_input)

    @cached_property
    def phase_input(self) -> PhaseInput:
        """What the plans depend on, of the video and the networks."""
        video = self.video
        return PhaseInput(
            domain=video.domain,
            can_follow_source=video.can_follow_source,
            frames=len(video.codes),
            pairs=len(frame_pairs(video.windows, video.scenes, self.recipe.pairs)),
            flow_size=self.networks.flow_size,
            has_proxy=self.networks.has_proxy(video.generator),
            has_kernels=tunes_kernels(video.generator, self.recipe, video.domain == "in"),
            keeps_motion=video.keeps_motion,
            mapper_levels=video.mapper_levels,
        )

    def plan(self, phase: str, has_own_mapper: bool = False) -> PhasePlan:
        """Return the steps, learning rates, patch, start and devices that "phase1" or "phase2" trains with."""
        return plan_phase(phase, self.recipe, self.phase_input, self.trainer, has_own_mapper)

    def plan_record(self, phase: str = "both") -> dict[str, Any]:
        """Return the plans of the phases that :meth:`run` trains as plain values, and whether a motion step follows."""
        records: dict[str, Any] = {name: self.plan(name).record() for name in TRAINED[phase]}
        return records | {"motion_step": bool(records) and self.used_recipe.residual_motion}

    @cached_property
    def start(self) -> Start:
        """Where phase 1 starts, and the targets of both phases."""
        return Start(self.video, self.used_recipe, self.networks)

    @cached_property
    def measurements(self) -> Measurements:
        """Measures the results, during training and after it."""
        return Measurements(self.video, self.networks, self.measured)

    @cached_property
    def monitor(self) -> Monitor:
        """Validates the phases, and records their curves."""
        return Monitor(self.measurements, self.trainer, self.metrics_every, self.log_id, self.log_gradients)
