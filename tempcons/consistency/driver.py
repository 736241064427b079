"""The paper's method: (generator, codes) -> phase 1 -> phase 2 -> (generator, codes).

It needs an edited video and a few frozen networks, and knows nothing of faces. :func:`tempcons.make_consistent` uses it
directly, and a run adds a cache (:mod:`tempcons.run.cached_phases`).
"""

import copy
import logging
import math
from collections.abc import Callable
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path
from tempfile import TemporaryDirectory, mkdtemp

import torch
from pytorch_lightning.loggers import Logger
from torch import Tensor, nn

from tempcons.base.frames import Frames, Positions
from tempcons.base.runtime.events import CurvePoint, emit
from tempcons.consistency.curves import (
    CurveRecord,
    ValidationSchedule,
    load_curve,
    validation_metrics,
    validation_point,
)
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.latent_phase import LatentMLPPhase, build_mapper
from tempcons.consistency.mask_images import MaskImages
from tempcons.consistency.measuring import Measurements
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.consistency.sharpness_guard import GuardOutcome, last_sharp_state, report_blur
from tempcons.consistency.solved_residuals import RIDGE_SCALE, solve_residuals
from tempcons.consistency.target import target_frames
from tempcons.consistency.validation import MONITORED
from tempcons.networks.phase_networks import PhaseNetworks
from tempcons.networks.render import render_frames
from tempcons.networks.thumbnail import Thumbnails
from tempcons.networks.training.callbacks import EpochRecord, SaveByTime
from tempcons.networks.training.fit import LAST_CHECKPOINT, fit
from tempcons.networks.training.settings import TrainerConfig, steps_for

log = logging.getLogger(__name__)

# With one of these Trainer arguments, the user has chosen when to validate.
OWN_SCHEDULE = {"val_check_interval", "check_val_every_n_epoch"}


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
    _refined: Tensor | None = field(default=None, init=False)  # the codes at which phase 1's curve ends

    def run(self, phase: str = "both") -> dict[str, Rendering]:
        """Run phase 1 ("latent"), phase 2 ("generator"), neither ("direct") or both, and return their results by name.

        Raises:
            ConfigError: training diverged.
        """
        results, codes = dict[str, Rendering](), self.video.codes
        self._final_phase = "phase1" if phase == "latent" else "phase2"
        if phase not in ("direct", "generator"):
            results["phase1"] = self.refine_codes()
            codes = self._refined = results["phase1"].codes
        if phase not in ("direct", "latent"):
            results["phase2"] = self.tune_generator(codes)
        return results

    def refine_codes(self) -> Rendering:
        """Phase 1: refine the direct edit's codes, so that the frames are consistent along their flow."""
        module, generator = self.latent_phase(), self.video.generator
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

    def epoch_steps(self, settings: PhaseSettings) -> int | None:
        """Return the most steps that each device takes in an epoch of a phase; None for no limit."""
        if not settings.steps:
            return settings.steps
        steps = max(settings.steps, steps_for(len(self.video.codes), settings.steps, settings.growth))
        return math.ceil(steps / self.trainer.device_count) if settings.divide_steps else steps

    def describe_length(self, phase: str) -> str:
        """Say for the log how long "phase1" or "phase2" trains, and that its steps count per epoch."""
        settings = getattr(self.recipe, phase)
        epochs, steps = self.trainer.arguments.get("max_epochs", settings.epochs), self.epoch_steps(settings)
        return f"{epochs} epoch{'s' * (epochs != 1)}" + ("" if steps is None else f", at most {steps} steps per epoch")

    def sharp_codes(
        self, module: LatentMLPPhase, path: Path | None = None, shown: Positions | None = None
    ) -> tuple[Tensor, Frames, GuardOutcome]:
        """Return the refined codes after a fit, with as much of their residuals as ``min_sharpness`` allows.

        Args:
            path: the file for their frames; None keeps them in memory.
            shown: the frames that are rendered; None for all.
        """
        video, refined = self.video, module.refine(self.video.codes)
        shown = range(len(refined)) if shown is None else shown

        def render(share: float) -> Frames:
            return render_frames(video.generator, video.codes.lerp(refined, share)[shown], path, self.networks.device)

        frames, outcome = last_sharp_state(render, video.frames.select(shown), self.recipe.min_sharpness)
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
        if self.recipe.min_sharpness:  # also if it changed nothing, so that the curves of all seeds have the same steps
            self.extend_curve(phase, "after_guard", frames if outcome["share"] < 1 else None)

    def extend_curve(self, phase: str, label: str, frames: Frames | None) -> None:
        """Validate a result that was changed after training, as one more step of the curve, with ``val/LABEL`` = 1.

        Args:
            frames: all frames of the video, or only the ``measured`` ones. None repeats the last values.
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

    @cached_property
    def target(self) -> Frames | None:
        """The frames for the target loss; None if the recipe has none, as the paper's."""
        return target_frames(self.video, self.recipe) if self.recipe.lambda_target else None

    def solved_residuals(self) -> Tensor | None:
        """Return phase 1's initial changes (T, ...) of the codes, or None if the recipe doesn't solve for them."""
        recipe = self.recipe
        if recipe.mapper_init != "solved" or recipe.mapper == "levels" or self.target is None or not recipe.alpha:
            return None
        # L_rf penalises f(W), so a change alpha f(W) of the codes costs lambda_rf / alpha times its size (Eq. 2, 4).
        ridge = RIDGE_SCALE * recipe.lambda_rf / recipe.alpha
        return solve_residuals(self.video, self.target, self.networks.flow_size, ridge)

    def latent_phase(self, mapper: nn.Module | None = None) -> LatentMLPPhase:
        """Create the module of phase 1, with the recipe's MLP unless another is given."""
        video, recipe, networks = self.video, self.recipe.on_devices(self.trainer.device_count), self.networks
        torch.manual_seed(self.seed)  # the random state would depend on which earlier stages were cached
        use_proxy = recipe.thumbnails and video.domain == "in" and networks.flow_size <= Thumbnails.size
        proxy = networks.thumbnails(video.generator) if use_proxy else None
        mapper = build_mapper(video, recipe, self.solved_residuals()) if mapper is None else mapper
        module = LatentMLPPhase(video.generator, mapper, networks.perceptual, recipe, proxy)
        module.flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return module

    def generator_phase(self) -> GeneratorTunePhase:
        """Create the module of phase 2."""
        video, recipe, networks = self.video, self.recipe.on_devices(self.trainer.device_count), self.networks
        regularisation = networks.sample_codes, networks.alpha_interp
        module = GeneratorTunePhase(
            video.generator, *regularisation, networks.perceptual, recipe, video.domain == "in", self.seed
        )
        module.flow_masks = FlowMaskCallback(networks.flow, networks.flow_size, recipe)
        return module

    def pairs(self, codes: Tensor | None = None, validates: bool = True) -> AnchorPairDataModule:
        """Create the data module for these codes (T, ...); None takes the direct edit's.

        Args:
            validates: choose the validation pairs, for which the direct edit is measured once.
        """
        codes, recipe = self.video.codes if codes is None else codes, self.recipe
        validation = self.measurements.validation if validates else None
        return AnchorPairDataModule(
            self.video,
            codes,
            recipe.pairs,
            self.target,
            pairs_per_step=recipe.pairs_per_step,
            seed=self.seed,
            workers=self.trainer.workers,
            rare_frames=recipe.rare_frames,
            validation=validation,
        )

    def _known_start(self, codes: Tensor) -> dict[str, float] | None:
        """Return the validation metrics of a phase's input codes, or None if they must be measured."""
        if codes is self._refined and (point := self._last_points.get("phase1")):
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
        name, settings, pairs = module.phase_name, module.settings, self.pairs(codes, self.validates)
        torch.manual_seed(self.seed)
        callbacks = [
            SaveByTime(folder / LAST_CHECKPOINT),
            MaskImages(folder, self.video, codes),
            CurveRecord(self.log_id, name, folder, self._known_start(codes), self.log_gradients),
            EpochRecord(folder),
        ]
        if self.validates and not OWN_SCHEDULE & self.trainer.arguments.keys():
            callbacks.insert(0, ValidationSchedule(1 if self.is_monitored else self.metrics_every or 1))
        label, logger, steps = f"{name} ({self.recipe.recipe})", self.loggers(name), self.epoch_steps(settings)
        log.info("%s: %s", label, self.describe_length(name))
        if self.trainer.device_count > 1:  # other processes train, and one of them needs this one's GPU
            module.cpu()
            self.networks.leave_device()
        fit(
            module,
            pairs,
            folder,
            self.trainer,
            label,
            settings.epochs,
            epoch_steps=steps,
            callbacks=callbacks,
            logger=logger,
            validates=self.validates,
        )
