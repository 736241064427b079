"""Shared by all trained modules: checkpoints without frozen networks, and learning rate schedules."""

import math
from typing import Any

import pytorch_lightning as pl
import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch.optim.lr_scheduler import LambdaLR

from tempcons.networks.training.settings import WARM_UP_FRACTION, Schedule, warm_up_steps


class PartialCheckpointModule(pl.LightningModule):
    """A module that checkpoints only the submodules named in ``trained``; frozen networks are cached already."""

    trained: tuple[str, ...]

    def trained_state(self) -> dict[str, torch.Tensor]:
        """Return the entries of the state dict that belong to the trained submodules."""
        return {name: value for name, value in self.state_dict().items() if name.split(".")[0] in self.trained}

    def on_save_checkpoint(self, checkpoint: dict[str, Any]) -> None:
        checkpoint["state_dict"] = self.trained_state()

    def on_load_checkpoint(self, checkpoint: dict[str, Any]) -> None:
        checkpoint["state_dict"] = {**self.state_dict(), **checkpoint["state_dict"]}


def lr_factor(step: int, steps: int, schedule: Schedule, rise: int = 1, warm_up: float = WARM_UP_FRACTION) -> float:
    """Return the learning rate's factor: a linear warm-up, then constant or cosine.

    The warm-up lasts for the fraction ``warm_up`` of the steps, but for at least ``rise`` steps. 0 turns it off.
    """
    risen = min(1.0, (step + 1) / warm_up_steps(steps, warm_up, rise))
    return risen if schedule == "constant" else risen * 0.5 * (1 + math.cos(math.pi * min(1.0, step / steps)))


def scheduled(
    optimiser: torch.optim.Optimizer, steps: int, schedule: Schedule, rise: int = 1, warm_up: float = WARM_UP_FRACTION
) -> OptimizerLRScheduler:
    """Return the result of ``configure_optimizers`` for a learning rate that follows :func:`lr_factor` at each step."""
    scheduler = LambdaLR(optimiser, lambda step: lr_factor(step, steps, schedule, rise, warm_up))
    return {"optimizer": optimiser, "lr_scheduler": {"scheduler": scheduler, "interval": "step"}}
