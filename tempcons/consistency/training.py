"""Gives one phase to a Trainer, on the right devices and for the right number of steps."""

import logging
import math
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import torch
from pytorch_lightning import Callback
from pytorch_lightning.loggers import Logger

from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.monitoring.mask_images import MaskImages
from tempcons.consistency.pairs import AnchorPairDataModule, PairDataset
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.networks.phase_networks import PhaseNetworks
from tempcons.networks.training.callbacks import SaveByTime, load_epochs
from tempcons.networks.training.fit import LAST_CHECKPOINT, fit
from tempcons.networks.training.settings import LIMITS, TrainerConfig, steps_for

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class Training:
    """The training of one phase on one video."""

    phase: str  # "phase1" or "phase2"
    video: EditedVideo
    recipe: Recipe
    networks: PhaseNetworks
    users_trainer: TrainerConfig

    @property
    def settings(self) -> PhaseSettings:
        """The optimiser settings of this phase."""
        return getattr(self.recipe, self.phase)

    @property
    def trainer(self) -> TrainerConfig:
        """The trainer settings of this phase.

        One device takes the budget's few steps of a mapper that SGD trains. Divided among devices, they would hardly
        leave their warm-up, and at a learning rate that made up for it they would overshoot.
        """
        if self.phase == "phase1" and self.recipe.mapper != "levels" and self.settings.is_divided:
            return replace(self.users_trainer, devices=1)
        return self.users_trainer

    @property
    def epoch_steps(self) -> int | None:
        """The most steps that each device takes in an epoch; None for no limit."""
        steps = self.settings.steps
        devices = self.trainer.device_count
        if steps:
            steps = max(steps, steps_for(len(self.video.codes), steps, self.settings.growth))
            if self.settings.divide_steps:
                steps = math.ceil(steps / devices)
        limit = self.trainer.arguments.get("limit_train_batches")
        if limit is None:
            return steps
        if isinstance(limit, int) or limit > 1:
            return int(limit)
        # Lightning would take the fraction of all pairs, which can be more than the phase's steps.
        pairs = len(PairDataset(self.video, self.video.codes, self.recipe.pairs, None))
        batches = math.ceil(pairs / devices / self.recipe.pairs_per_step)
        if steps is not None:
            batches = min(steps, batches)
        return math.ceil(limit * batches)

    def describe_length(self, folder: Path | None = None) -> str:
        """Say for the log how long the phase trains, or how long it has trained in ``folder``."""
        epochs = self.trainer.arguments.get("max_epochs", self.settings.epochs)
        length = "1 epoch" if epochs == 1 else f"{epochs} epochs"
        done = len(load_epochs(folder)) if folder else 0
        if 0 < done < epochs:
            length = f"stopped after {done} of {length}"
        if self.epoch_steps is not None:
            length += f", at most {self.epoch_steps} steps per epoch"
        return length

    def fit(
        self,
        module: ConsistencyPhase,
        pairs: AnchorPairDataModule,
        folder: Path,
        callbacks: Sequence[Callback],
        loggers: Sequence[Logger],
    ) -> None:
        """Train the phase's module, and leave it on the CPU.

        Args:
            folder: receives the masks, and a checkpoint from which a later call resumes.

        Raises:
            KeyboardInterrupt: stopped by the user.
        """
        torch.manual_seed(pairs.seed)
        label = f"{self.phase} ({self.recipe.recipe})"
        planned = self.describe_length()
        log.info("%s: %s", label, planned)
        with_anchor = PairDataset(self.video, pairs.dataset.codes, "anchor", None)
        # The limits are part of the steps and the pairs. The validation is a single batch, which has no fractions.
        arguments = {key: value for key, value in self.trainer.arguments.items() if key not in LIMITS}
        if self.trainer.device_count > 1:  # other processes train, and one of them needs this one's GPU
            module.cpu()
            self.networks.leave_device()
        fit(
            module,
            pairs,
            folder,
            replace(self.trainer, arguments=arguments),
            label,
            self.settings.epochs,
            epoch_steps=self.epoch_steps,
            # SaveByTime comes last, as it must know whether one of the callbacks has scheduled a validation.
            callbacks=[MaskImages(folder, with_anchor), *callbacks, SaveByTime(folder / LAST_CHECKPOINT)],
            logger=loggers,
            validates=pairs.validation is not None,
        )
        trained = self.describe_length(folder)
        if trained != planned:
            log.info("%s: %s", label, trained)
