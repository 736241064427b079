"""The paper's method: (generator, codes) -> phase 1 -> phase 2 -> (generator, codes), and our motion step.

It needs an edited video and a few frozen networks, and knows nothing of faces.
"""

from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, NamedTuple

import torch
from pytorch_lightning.loggers import Logger
from torch import Tensor, nn

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, Positions
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.consistency.additions.motion import fit_motion, move_frames
from tempcons.consistency.additions.sharpness_guard import Guarded, SharpnessGuard, report_blur
from tempcons.consistency.additions.start import Start
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase, tunes_kernels
from tempcons.consistency.latent_phase import LatentMLPPhase, build_mapper
from tempcons.consistency.monitoring.curves import replay_curve
from tempcons.consistency.monitoring.mask_images import MaskImages, PairMasks, load_masks
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.monitoring.monitor import Monitor
from tempcons.consistency.pairs import AnchorPairDataModule, PairDataset, frame_pairs
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.phase_files import FRAMES_FILE, load_phase, save_phase, settings_key
from tempcons.consistency.plan import TRAINED, MethodPlan, PhaseInput, make_plan
from tempcons.consistency.settings import PHASES, Recipe
from tempcons.consistency.stage_names import MOVED
from tempcons.consistency.training import describe_training, train_phase
from tempcons.errors import ConfigError
from tempcons.networks.context import Context
from tempcons.networks.family import Family
from tempcons.networks.training.callbacks import load_epochs
from tempcons.networks.training.settings import TrainerConfig
from tempcons.networks.weights.assets import load_state, save_state


class Training(NamedTuple):
    """What a phase has recorded while it trained."""

    masks: dict[int, PairMasks]  # by frame id
    epochs: list[dict[str, float]]
    is_reused: bool  # it came from the cache, so no logger has seen its epochs


@dataclass(kw_only=True)
class Phases:
    """Both phases for one video.

    :meth:`run` trains them. :meth:`latent_phase`, :meth:`generator_phase` and :meth:`pairs` give their parts to your
    own Trainer.
    """

    video: EditedVideo
    recipe: Recipe
    networks: Family
    trainer: TrainerConfig
    cache: Cache | None = None  # keeps each result on disk; with None, they are in memory
    seed: int = 0  # seeds initial weights, the order of pairs, and sampled codes
    loggers: Callable[[str], list[Logger]] = lambda phase: []  # creates the loggers of "phase1" or "phase2"
    metrics_every: int = 0  # epochs between validations; 0 disables them
    log_id: str | None = None  # identifies the log that receives the curves
    log_gradients: bool = False  # record each loss term's gradient norm
    measured: Positions | None = None  # the frames that the final table measures; None for all
    results: dict[str, Rendering] = field(default_factory=dict, init=False)  # those of the last :meth:`run`
    trainings: dict[str, Training] = field(default_factory=dict, init=False)  # of the phases that have run

    @classmethod
    def of(cls, video: EditedVideo, recipe: Recipe, context: Context, measured: Positions | None = None) -> Phases:
        """Take the networks, the cache, the trainer and the loggers from a run's context."""
        shared = {name: value for name, value in vars(context).items() if name != "family"}
        return cls(video=video, recipe=recipe, networks=context.family, measured=measured, **shared)

    def run(self, phase: str = "both") -> dict[str, Rendering]:
        """Run phase 1 ("latent"), phase 2 ("generator"), neither ("direct") or both, and return their results by name.

        If the recipe and the video allow it, the motion step follows the last phase.

        Raises:
            ConfigError: there is no such ``phase``, or training diverged.
        """
        if phase not in PHASES:
            raise ConfigError("config", f"phase = {phase!r}", f"known: {', '.join(PHASES)}")
        results: dict[str, Rendering] = {}
        self.results = results
        if phase == "direct":
            return results
        last = TRAINED[phase][-1]
        self.monitor.final_phase = last
        if phase != "generator":
            results["phase1"] = self.refine_codes()
        if phase != "latent":
            results["phase2"] = self.tune_generator(results.get("phase1"))
        if self.plan.recipe.residual_motion:
            results[MOVED] = self.restore_motion(results[last])
            self.monitor.extend_curve(last, "after_refit", results[MOVED].frames)
        return results

    def refine_codes(self) -> Rendering:
        """Phase 1: refine the direct edit's codes, so that the frames are consistent along their flow."""
        return self._result_of("phase1", None)

    def tune_generator(self, refined: Rendering | None = None) -> Rendering:
        """Phase 2: tune a copy of the generator on the result of :meth:`refine_codes`, or else on the direct edit."""
        return self._result_of("phase2", refined)

    def restore_motion(self, rendering: Rendering) -> Rendering:
        """The motion step: warp the frames of a phase until they move as the source does."""
        with logged_stage("motion step"):
            frames, flows = self.moved(rendering.frames)
        return replace(rendering, frames=frames, flows=flows)

    def moved(self, frames: Frames, path: Path | None = None) -> tuple[Frames, Tensor]:
        """Return any version of the video with the source's motion, and its flows (T, 2, G, G).

        Args:
            path: the file for the frames, if there is no cache; None keeps them in memory.
        """
        if self.cache is None:
            flows = fit_motion(frames, self.video)
            return move_frames(frames, flows, path, self.networks.device), flows
        video = {name: getattr(self.video, name) for name in ("aligned", "scenes", "masks", "domain", "fps")}
        with self.cache.stage("motion", {"frames": frames, **video}, __name__) as stage:
            if stage.is_missing:
                _, flows = replace(self, cache=None).moved(frames, stage.folder / FRAMES_FILE)
                save_state(stage.folder / "flows.safetensors", {"flows": flows}, {})
        tensors, _ = load_state(stage.folder / "flows.safetensors")
        return Frames.open(stage.folder / FRAMES_FILE), tensors["flows"]

    def latent_phase(self, mapper: nn.Module | None = None) -> LatentMLPPhase:
        """Create the module of phase 1, with the recipe's MLP unless another is given."""
        video = self.video
        networks = self.networks
        plan = self.plan
        if mapper is not None:
            plan = make_plan(self.recipe, plan.video, self.trainer, has_own_mapper=True)
        recipe = plan.phases["phase1"].recipe
        torch.manual_seed(self.seed)  # the random state would depend on which earlier stages were cached
        proxy = networks.thumbnails(video.generator) if recipe.thumbnails else None
        if mapper is None:
            mapper = build_mapper(video, recipe, self.start.residuals)
        flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return LatentMLPPhase(video.generator, mapper, networks.perceptual, recipe, proxy, flow_masks=flow_masks)

    def generator_phase(self) -> GeneratorTunePhase:
        """Create the module of phase 2."""
        networks = self.networks
        recipe = self.plan.phases["phase2"].recipe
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
        plan = replace(self.plan.phases[phase], recipe=module.recipe)  # a given mapper has other rates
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

    def key(self, phase: str) -> dict[str, Any]:
        """Return everything that the result of "phase1" or "phase2" depends on, apart from the codes of phase 1."""
        return {
            "video": self.video.method_fields(),
            # With calm codes, phase 2's target follows from its codes.
            "target": self.start.phase1_target if phase == "phase1" else self.start.solved_target,
            **settings_key(self.plan.phases[phase]),
            "curve": {"validation": self.metrics_every, "gradients": self.log_gradients},  # cached with the result
            # Other validation pairs change a result only through a callback, so phase=full can reuse phase=both.
            "validated": self.measurements.positions if self.trainer.callbacks else None,
            "seed": self.seed,
            **self.networks.cache_key("generator", "perceptual", "flow", "measuring_flow"),
        }

    def _result_of(self, phase: str, refined: Rendering | None) -> Rendering:
        """Train a phase, unless the cache has its result."""
        if self.cache is None:
            with TemporaryDirectory(prefix="tempcons-") as scratch:
                guarded = self._train(phase, refined, Path(scratch), None)
                return self._finish(phase, guarded, Path(scratch), is_reused=False)
        start = refined or self.video
        with logged_stage(f"phase {phase[-1]}", lambda: describe_training(self.plan.phases[phase], stage.folder)):
            depends = {"codes": start.codes, **self.key(phase)}
            if self.monitor.validates:  # this is a stage of its own, which a run lists also if the phase is cached
                _ = self.measurements.direct
            with self.cache.stage(phase, depends, __name__, resumable=True) as stage:
                if stage.is_missing:
                    guarded = self._train(phase, refined, stage.folder, stage.folder / FRAMES_FILE)
                    save_phase(stage, phase, guarded, self.video.generator)
        replay_curve(self.log_id, phase, stage.folder)
        guarded = load_phase(stage.folder, phase, start.codes, self.video.generator)
        return self._finish(phase, guarded, stage.folder, is_reused=not stage.is_missing)

    def _train(self, phase: str, refined: Rendering | None, folder: Path, path: Path | None) -> Guarded:
        """Train a phase in a folder, and render its frames into a file, or for None into memory."""
        module = self.latent_phase() if phase == "phase1" else self.generator_phase()
        self.fit(module, folder, refined)
        guard = SharpnessGuard(self.video, self.recipe.min_sharpness, self.networks.device, path)
        if isinstance(module, LatentMLPPhase):
            return guard.sharp_codes(module.refine(self.video.codes))
        return guard.sharp_weights(module.generator, module.move_towards_original, (refined or self.video).codes)

    def _finish(self, phase: str, guarded: Guarded, folder: Path, is_reused: bool) -> Rendering:
        """Say in the log and in the curve what happened to a phase after its last step, and return its result."""
        result, outcome = guarded
        report_blur(phase, outcome, self.recipe.min_sharpness)
        self.trainings[phase] = Training(load_masks(folder), load_epochs(folder), is_reused)
        self.monitor.read_curve(phase, folder)
        if self.trainer.restore_best:
            self.monitor.extend_curve(phase, "after_restore", result.frames)
        elif self.recipe.min_sharpness:  # also if it changed nothing, so that all seeds' curves have the same steps
            self.monitor.extend_curve(phase, "after_guard", result.frames if outcome["share"] < 1 else None)
        return result

    @cached_property
    def plan(self) -> MethodPlan:
        """The start, steps, learning rates, patches and devices that the phases train with."""
        video = self.video
        given = PhaseInput(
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
        return make_plan(self.recipe, given, self.trainer)

    @cached_property
    def start(self) -> Start:
        """Where phase 1 starts, and the targets of both phases."""
        return Start(self.video, self.plan.recipe, self.networks, self.cache)

    @cached_property
    def measurements(self) -> Measurements:
        """Measures the results, during training and after it."""
        return Measurements(self.video, self.networks, self.measured, self.cache)

    @cached_property
    def monitor(self) -> Monitor:
        """Validates the phases, and records their curves."""
        return Monitor(self.measurements, self.trainer, self.metrics_every, self.log_id, self.log_gradients)
