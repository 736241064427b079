"""What trained modules share: checkpoints without frozen networks, and learning rate schedules."""

import math
from typing import Any

import pytorch_lightning as pl
import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler

from tempcons.training.settings import Schedule


class PartialCheckpointModule(pl.LightningModule):
    """A module whose checkpoints hold ``trained`` alone: frozen networks are in the cache already."""

    trained: tuple[str, ...]

    def trained_state(self) -> dict[str, torch.Tensor]:
        """The part of the state that changes."""
        return {name: value for name, value in self.state_dict().items() if name.split(".")[0] in self.trained}

    def on_save_checkpoint(self, checkpoint: dict[str, Any]) -> None:
        checkpoint["state_dict"] = self.trained_state()

    def on_load_checkpoint(self, checkpoint: dict[str, Any]) -> None:
        checkpoint["state_dict"] = {**self.state_dict(), **checkpoint["state_dict"]}


def rate_factor(step: int, steps: int, schedule: Schedule, rise: int = 1) -> float:
    """Share of the peak learning rate: a linear rise of ``rise`` steps or more, then constant or a cosine to 0."""
    risen = min(1.0, (step + 1) / max(rise, steps // 20))
    return risen if schedule == "constant" else risen * 0.5 * (1 + math.cos(math.pi * min(1.0, step / steps)))


def scheduled(optimiser: torch.optim.Optimizer, steps: int, schedule: Schedule, rise: int = 1) -> OptimizerLRScheduler:
    """What ``configure_optimizers`` returns for a learning rate that changes at every step."""
    rates = torch.optim.lr_scheduler.LambdaLR(optimiser, lambda step: rate_factor(step, steps, schedule, rise))
    return {"optimizer": optimiser, "lr_scheduler": {"scheduler": rates, "interval": "step"}}
