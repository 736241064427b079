"""The paper's method: (generator, codes) -> phase 1 -> phase 2 -> (generator, codes), and our motion step.

It needs an edited video and a few frozen networks, and knows nothing of faces. :func:`tempcons.make_consistent` uses it
directly, and a run adds a cache (:mod:`tempcons.run.cached_phases`).
"""

import copy
import logging
import math
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp

import torch
from pytorch_lightning.loggers import Logger
from torch import Tensor, nn

from tempcons.base.frames import Frames
from tempcons.base.runtime.events import CurvePoint, emit
from tempcons.consistency.additions.motion import fit_motion, move_frames
from tempcons.consistency.additions.sharpness_guard import GuardOutcome, last_sharp_state, report_blur
from tempcons.consistency.additions.solved_residuals import RIDGE_SCALE, calm_residuals, solve_residuals
from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.consistency.additions.target import target_frames
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.latent_phase import LatentMLPPhase, build_mapper
from tempcons.consistency.monitoring.curves import (
    CurveRecord,
    ValidationSchedule,
    load_curve,
    validation_metrics,
    validation_point,
)
from tempcons.consistency.monitoring.mask_images import MaskImages
from tempcons.consistency.monitoring.measuring import Measurements
from tempcons.consistency.monitoring.validation import MONITORED
from tempcons.consistency.pairs import AnchorPairDataModule, PairDataset
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.settings import PHASES, PhaseSettings, Recipe
from tempcons.consistency.stage_names import MOVED
from tempcons.errors import ConfigError
from tempcons.networks.phase_networks import PhaseNetworks
from tempcons.networks.render import render_frames
from tempcons.networks.thumbnail import Thumbnails
from tempcons.networks.training.callbacks import EpochRecord, SaveByTime, load_epochs
from tempcons.networks.training.fit import LAST_CHECKPOINT, fit
from tempcons.networks.training.settings import LIMITS, TrainerConfig, steps_for

log = logging.getLogger(__name__)

# With one of these Trainer arguments, the user has chosen when to validate.
OWN_SCHEDULE = {"val_check_interval", "check_val_every_n_epoch"}
# The factor of phase 1's learning rate if it starts at the calm codes. With more, its steps add flicker to them.
CALM_RATE = 0.1


@dataclass(kw_only=True)
class Phases:
    """Both phases for one video. :meth:`run` trains them; the other methods give their parts to your own Trainer."""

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
    _last_points: dict[str, dict[str, float]] = field(default_factory=dict, init=False)  # where each curve ends
    _final_phase: str = field(default="phase2", init=False)
    _refined: Rendering | None = field(default=None, init=False)  # the result at which phase 1's curve ends

    def run(self, phase: str = "both") -> dict[str, Rendering]:
        """Run phase 1 ("latent"), phase 2 ("generator"), neither ("direct") or both, and return their results by name.

        If the recipe and the video allow it, the motion step follows the last phase.

        Raises:
            ConfigError: there is no such ``phase``, or training diverged.
        """
        if phase not in PHASES:
            raise ConfigError("config", f"phase = {phase!r}", f"known: {', '.join(PHASES)}")
        results = dict[str, Rendering]()
        codes = self.video.codes
        self._final_phase = "phase1" if phase == "latent" else "phase2"
        if phase not in ("direct", "generator"):
            results["phase1"] = self._refined = self.refine_codes()
            codes = self._refined.codes
        if phase not in ("direct", "latent"):
            results["phase2"] = self.tune_generator(codes)
        if results and self.restores_motion:
            results[MOVED] = self.restore_motion(results[self._final_phase])
            self.extend_curve(self._final_phase, "after_refit", results[MOVED].frames)
        return results

    @property
    def restores_motion(self) -> bool:
        """Whether :meth:`run` ends with the motion step."""
        return self.recipe.residual_motion and self.video.can_follow_source

    def restore_motion(self, rendering: Rendering) -> Rendering:
        """The motion step: warp the frames of a phase until they move as the source does."""
        frames, flows = self.moved(rendering.frames)
        return replace(rendering, frames=frames, flows=flows)

    def moved(self, frames: Frames, path: Path | None = None) -> tuple[Frames, Tensor]:
        """Return any version of the video with the source's motion, in a file or in memory, and the warp's flows."""
        flows = fit_motion(frames, self.video)
        return move_frames(frames, flows, path, self.networks.device), flows

    def refine_codes(self) -> Rendering:
        """Phase 1: refine the direct edit's codes, so that the frames are consistent along their flow."""
        module = self.latent_phase()
        generator = self.video.generator
        folder = self._fit_anew(module, self.video.codes)
        codes, frames, outcome = self.sharp_codes(module)
        self.report_guard("phase1", outcome, folder, frames)
        return Rendering(codes=codes, generator=generator, frames=frames, folder=folder)

    def tune_generator(self, codes: Tensor) -> Rendering:
        """Phase 2: tune a copy of the generator. The codes (T, ...) are those of phase 1, or of the direct edit."""
        module = self.generator_phase()
        folder = self._fit_anew(module, codes)
        frames, outcome = self.sharp_weights(module, codes)
        self.report_guard("phase2", outcome, folder, frames)
        return Rendering(codes=codes, generator=module.generator.requires_grad_(False), frames=frames, folder=folder)

    def _fit_anew(self, module: ConsistencyPhase, codes: Tensor) -> Path:
        """Train a phase in a new folder, and return that folder. The folder is kept only if ``records`` is set."""
        with TemporaryDirectory(prefix="tempcons-") as scratch:
            self.fit(module, codes, folder := Path(mkdtemp(dir=self.records or scratch)))
        return folder

    def trainer_for(self, phase: str) -> TrainerConfig:
        """Return the trainer settings of "phase1" or "phase2".

        One device takes the budget's few steps of a mapper that SGD trains. Divided among devices, they would hardly
        leave their warm-up, and at a learning rate that made up for it they would overshoot.
        """
        if phase == "phase1" and self.recipe.mapper != "levels" and self.recipe.phase1.is_divided:
            return replace(self.trainer, devices=1)
        return self.trainer

    def epoch_steps(self, settings: PhaseSettings, devices: int | None = None) -> int | None:
        """Return the most steps that each device takes in an epoch of a phase; None for no limit.

        Args:
            devices: how many share the phase; None for all of the trainer's.
        """
        steps = settings.steps
        devices = devices or self.trainer.device_count
        if steps:
            steps = max(steps, steps_for(len(self.video.codes), steps, settings.growth))
            steps = math.ceil(steps / devices) if settings.divide_steps else steps
        if (limit := self.trainer.arguments.get("limit_train_batches")) is None:
            return steps
        if isinstance(limit, int) or limit > 1:
            return int(limit)
        # Lightning would take the fraction of all pairs, which can be more than the phase's steps.
        pairs = len(PairDataset(self.video, self.video.codes, self.recipe.pairs, None))
        batches = math.ceil(pairs / devices / self.recipe.pairs_per_step)
        return math.ceil(limit * (batches if steps is None else min(steps, batches)))

    def describe_length(self, phase: str, folder: Path | None = None) -> str:
        """Say for the log how long "phase1" or "phase2" trains, or how long it has trained in ``folder``."""
        settings = getattr(self.recipe, phase)
        epochs = self.trainer.arguments.get("max_epochs", settings.epochs)
        steps = self.epoch_steps(settings, self.trainer_for(phase).device_count)
        done = len(load_epochs(folder)) if folder else 0
        length = f"stopped after {done} of " * (0 < done < epochs) + f"{epochs} epoch{'s' * (epochs != 1)}"
        return length + ("" if steps is None else f", at most {steps} steps per epoch")

    def sharp_codes(self, module: LatentMLPPhase, path: Path | None = None) -> tuple[Tensor, Frames, GuardOutcome]:
        """Return the refined codes after a fit, with as much of their residuals as ``min_sharpness`` allows.

        Args:
            path: the file for their frames; None keeps them in memory.
        """
        video = self.video
        refined = module.refine(self.video.codes)

        def render(share: float) -> Frames:
            return render_frames(video.generator, video.codes.lerp(refined, share), path, self.networks.device)

        frames, outcome = last_sharp_state(render, video.frames, self.recipe.min_sharpness)
        return video.codes.lerp(refined, outcome["share"]), frames, outcome

    def sharp_weights(
        self, module: GeneratorTunePhase, codes: Tensor, path: Path | None = None
    ) -> tuple[Frames, GuardOutcome]:
        """Undo as much of a fit as ``min_sharpness`` requires, and render the frames into a file or into memory."""
        trained = copy.deepcopy(module.generator.state_dict())

        def render(share: float) -> Frames:
            module.generator.load_state_dict(trained)
            module.move_towards_original(1 - share)
            return render_frames(module.generator, codes, path, self.networks.device)

        return last_sharp_state(render, self.video.frames, self.recipe.min_sharpness)

    def report_guard(self, phase: str, outcome: GuardOutcome, folder: Path, frames: Frames) -> None:
        """Say in the log and in the curve what the sharpness guard did to a phase."""
        report_blur(phase, outcome, self.recipe.min_sharpness)
        if self.log_id is not None and self.validates:
            self._last_points[phase] = load_curve(folder)[-1]
        if self.trainer.restore_best:
            self.extend_curve(phase, "after_restore", frames)
        elif self.recipe.min_sharpness:  # also if it changed nothing, so that all seeds' curves have the same steps
            self.extend_curve(phase, "after_guard", frames if outcome["share"] < 1 else None)

    def extend_curve(self, phase: str, label: str, frames: Frames | None) -> None:
        """Validate a result that was changed after training, as one more step of the curve, with ``val/LABEL`` = 1.

        Args:
            frames: all frames of the video. None repeats the last values.
        """
        if phase not in self._last_points:
            return
        last = self._last_points[phase]
        metrics = validation_metrics(last) if frames is None else self.measurements.validate(frames)
        point = self._last_points[phase] = validation_point(last["step"] + 1, metrics)
        if phase == self._final_phase:  # otherwise the next phase's first point shows these values
            emit(CurvePoint(self.log_id, phase, point | {f"val/{label}": 1}))

    @cached_property
    def measurements(self) -> Measurements:
        """Measures the results, during training and after it."""
        return Measurements(self.video, self.networks, self.measured)

    @property
    def is_monitored(self) -> bool:
        """Whether one of the user's callbacks needs the validation."""
        return any(key in MONITORED for key in self.trainer.monitored.values())

    @property
    def validates(self) -> bool:
        """Whether :meth:`fit` validates."""
        arguments = self.trainer.arguments
        is_wanted = self.metrics_every or self.is_monitored or OWN_SCHEDULE & arguments.keys()
        return bool(arguments.get("limit_val_batches", is_wanted))

    @property
    def is_calm(self) -> bool:
        """Whether phase 1 starts at the calm codes. They lack some motion, so the motion step must be possible."""
        return self.recipe.mapper_init == "calm" and self.recipe.mapper != "levels" and self.video.can_follow_source

    @property
    def used_recipe(self) -> Recipe:
        """The recipe as it applies to this video and these networks."""
        recipe = self.recipe
        start = recipe.mapper_init
        if start in ("calm", "solved") and not self.is_calm:
            start = "solved" if recipe.lambda_target and recipe.mapper != "levels" else "zero"
        return replace(recipe, mapper_init=start, residual_motion=self.restores_motion)

    @cached_property
    def target(self) -> Frames | None:
        """The solved target; None if the recipe has none, as the paper's, or if calm codes take its place."""
        return self.solve_target() if self.recipe.lambda_target and not self.is_calm else None

    def solve_target(self, path: Path | None = None) -> Frames:
        """Solve the target into a file, or for None in memory."""
        return target_frames(self.video, self.recipe, path)

    def target_for(self, codes: Tensor | None) -> Frames | None:
        """Return the frames of the target loss: for phase 2 on these codes (T, ...), or for phase 1 if they are None.

        With calm codes, a phase's target is its own start. Shared weights could give each frame another only by blur.
        """
        if not (self.is_calm and self.recipe.lambda_target):
            return self.target
        if codes is None:
            return self._calm_frames
        known = (result.frames for result in (self.video, self._refined) if result and result.codes is codes)
        return next(known, None) or self.render(codes)

    @cached_property
    def _calm_frames(self) -> Frames:
        return self.render_calm() if self.recipe.alpha else self.video.frames

    def render_calm(self, path: Path | None = None) -> Frames:
        """Render the calm codes, as far as ``alpha`` allows them, into a file or in memory."""
        assert self.start_residuals is not None
        generator = self.video.generator
        unit = CodeUnit.of(generator, self.video.codes)
        bounded = unit.bounded(generator.to_rows(self.start_residuals) / self.recipe.alpha)
        codes = self.video.codes + self.recipe.alpha * generator.from_rows(bounded)
        return render_frames(generator, codes, path, self.networks.device)

    def render(self, codes: Tensor, path: Path | None = None) -> Frames:
        """Render codes (T, ...) with the direct edit's generator, into a file or in memory."""
        return render_frames(self.video.generator, codes, path, self.networks.device)

    @cached_property
    def start_residuals(self) -> Tensor | None:
        """Phase 1's initial changes (T, ...) of the codes, before ``alpha`` bounds them; None for none."""
        recipe = self.recipe
        if recipe.mapper_init in ("zero", "random") or recipe.mapper == "levels" or not recipe.alpha:
            return None
        if self.is_calm:
            return calm_residuals(self.video)
        # L_rf penalises f(W), so a change alpha f(W) of the codes costs lambda_rf / alpha times its size (Eq. 2, 4).
        ridge = RIDGE_SCALE * recipe.lambda_rf / recipe.alpha
        return None if self.target is None else solve_residuals(self.video, self.target, self.networks.flow_size, ridge)

    def latent_phase(self, mapper: nn.Module | None = None) -> LatentMLPPhase:
        """Create the module of phase 1, with the recipe's MLP unless another is given."""
        video = self.video
        networks = self.networks
        recipe = self.recipe.on_devices(self.trainer_for("phase1").device_count)
        torch.manual_seed(self.seed)  # the random state would depend on which earlier stages were cached
        if self.is_calm and mapper is None:
            recipe = replace(recipe, phase1=recipe.phase1.with_rates_times(CALM_RATE))
        use_proxy = recipe.thumbnails and video.domain == "in" and networks.flow_size <= Thumbnails.size
        proxy = networks.thumbnails(video.generator) if use_proxy else None
        mapper = build_mapper(video, recipe, self.start_residuals) if mapper is None else mapper
        module = LatentMLPPhase(video.generator, mapper, networks.perceptual, recipe, proxy)
        module.flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return module

    def generator_phase(self) -> GeneratorTunePhase:
        """Create the module of phase 2."""
        video = self.video
        recipe = self.recipe.on_devices(self.trainer.device_count)
        networks = self.networks
        regularisation = networks.sample_codes, networks.alpha_interp
        module = GeneratorTunePhase(
            video.generator, *regularisation, networks.perceptual, recipe, video.domain == "in", self.seed
        )
        module.flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return module

    def pairs(self, codes: Tensor | None = None, validates: bool = True) -> AnchorPairDataModule:
        """Create the data module for a phase.

        Args:
            codes: (T, ...) those of phase 2. None takes the direct edit's, for phase 1.
            validates: choose the validation pairs, for which the direct edit is measured once.
        """
        recipe = self.recipe
        validation = self.measurements.validation if validates else None
        return AnchorPairDataModule(
            self.video,
            self.video.codes if codes is None else codes,
            recipe.pairs,
            self.target_for(codes),
            pairs_per_step=recipe.pairs_per_step,
            seed=self.seed,
            workers=self.trainer.workers,
            rare_frames=recipe.rare_frames,
            validation=validation,
        )

    def _known_start(self, codes: Tensor) -> dict[str, float] | None:
        """Return the validation metrics of a phase's input codes, or None if they must be measured."""
        if self._refined and codes is self._refined.codes and (point := self._last_points.get("phase1")):
            return validation_metrics(point)
        # The curve starts at the direct edit, even if phase 1's MLP starts at solved residuals.
        return self.measurements.validation.start if self.validates and codes is self.video.codes else None

    def fit(self, module: ConsistencyPhase, codes: Tensor, folder: Path) -> None:
        """Train a phase on the codes (T, ...) that it renders, and leave it on the CPU.

        Args:
            folder: receives the curves, the masks, and a checkpoint from which a later call resumes.

        Raises:
            KeyboardInterrupt: stopped by the user.
        """
        name = module.phase_name
        settings = module.settings
        pairs = self.pairs(None if name == "phase1" else codes, self.validates)
        torch.manual_seed(self.seed)
        callbacks = [
            SaveByTime(folder / LAST_CHECKPOINT),
            MaskImages(folder, self.video, codes),
            CurveRecord(self.log_id, name, folder, self._known_start(codes), self.log_gradients),
            EpochRecord(folder),
        ]
        if self.validates and not OWN_SCHEDULE & self.trainer.arguments.keys():
            callbacks.insert(0, ValidationSchedule(1 if self.is_monitored else self.metrics_every or 1))
        label = f"{name} ({self.recipe.recipe})"
        trainer = self.trainer_for(name)
        steps = self.epoch_steps(settings, trainer.device_count)
        log.info("%s: %s", label, planned := self.describe_length(name))
        # The limits are part of ``steps`` and ``validates``. The validation is a single batch, which has no fractions.
        arguments = {key: value for key, value in self.trainer.arguments.items() if key not in LIMITS}
        if trainer.device_count > 1:  # other processes train, and one of them needs this one's GPU
            module.cpu()
            self.networks.leave_device()
        fit(
            module,
            pairs,
            folder,
            replace(trainer, arguments=arguments),
            label,
            settings.epochs,
            epoch_steps=steps,
            callbacks=callbacks,
            logger=self.loggers(name),
            validates=self.validates,
        )
        if (trained := self.describe_length(name, folder)) != planned:
            log.info("%s: %s", label, trained)
