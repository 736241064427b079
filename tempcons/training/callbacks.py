"""Callbacks for training: checkpoints, stopping after some steps, a log line and metrics for each epoch."""

import json
import logging
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch

from tempcons.errors import ConfigError

log = logging.getLogger(__name__)

EPOCHS = "epochs.jsonl"


class SaveEpoch(pl.Callback):
    """Writes a checkpoint after each epoch; not ``ModelCheckpoint``, which Lightning always calls last."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        trainer.save_checkpoint(self.path)


class StopAfter(pl.Callback):
    """Ends a fit after ``steps`` steps; -1: never.

    Not ``max_steps``: with it Lightning takes a checkpoint of a whole epoch for one within the epoch, and a resumed fit
    sees one batch of the finished epoch again.
    """

    def __init__(self, steps: int) -> None:
        self.steps = steps

    def on_train_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        self.on_train_batch_end(trainer)  # a fit may be resumed after its last step

    def on_train_batch_end(self, trainer: pl.Trainer, *args: Any) -> None:
        if 0 <= self.steps <= trainer.global_step:
            trainer.should_stop = True


class EpochLog(pl.Callback):
    """One line of log after each epoch, with a metric."""

    def __init__(self, name: str, metric: str) -> None:
        self.name, self.metric = name, metric

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        value = trainer.callback_metrics.get(self.metric)
        if trainer.is_global_zero and value is not None:
            # The loss was measured before the last step, which may have made the weights infinite.
            size = torch.stack([p.detach().square().sum() for p in pl_module.parameters() if p.requires_grad]).sum()
            if not torch.isfinite(value) or not torch.isfinite(size):
                found = f"{self.metric} is {value:g}, the weights' squares add up to {size:g}"
                what = f"training diverged in epoch {trainer.current_epoch + 1}: {found}"
                raise ConfigError(self.name, what, "set a lower learning rate")
            at = f"{trainer.current_epoch + 1} of {trainer.max_epochs}"
            log.info("%s: epoch %s, %s %.4g", self.name, at, self.metric, value)


class EpochRecord(pl.Callback):
    """Writes a line of ``epochs.jsonl`` after each epoch, for runs that reuse the result; comes after what measures."""

    def __init__(self, folder: Path) -> None:
        self.path = folder / EPOCHS

    def on_train_epoch_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        trainer.callback_metrics.clear()  # else an epoch that isn't measured has the values of the one before

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if trainer.is_global_zero:
            values = {name: value.item() for name, value in trainer.callback_metrics.items()}
            with self.path.open("a" if trainer.current_epoch else "w", encoding="utf-8") as file:
                file.write(json.dumps({"epoch": trainer.current_epoch, "step": trainer.global_step, **values}) + "\n")


def load_epochs(folder: Path) -> list[dict[str, float]]:
    """A phase's losses and metrics by name, for each epoch that wasn't stopped while it was measured."""
    path = folder / EPOCHS
    return [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()] if path.exists() else []
