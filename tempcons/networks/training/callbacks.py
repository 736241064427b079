"""Training callbacks: checkpoints, a step limit, a log line and metrics for each epoch, and those that users add."""

import json
import logging
import time
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch
from pytorch_lightning.callbacks import ModelCheckpoint

from tempcons.base.cache import CHECKPOINT
from tempcons.base.runtime.events import LoopProgress, emit
from tempcons.base.runtime.progress import LOG_EVERY_S
from tempcons.base.settings.components import TARGET, Component
from tempcons.errors import ConfigError
from tempcons.networks.training.settings import TrainerConfig

log = logging.getLogger(__name__)

EPOCHS_FILE = "epochs.jsonl"
VALIDATED = ("e_warp", "e_warp_lai2018", "lpips", "sharpness")
VALIDATION_KEYS = tuple(f"{prefix}/{name}" for prefix in ("val", "estimate") for name in VALIDATED)
# The keys of the training curve. Callbacks also get their values for each epoch, which are recorded under other names.
CURVE_KEYS = ("train/", *VALIDATION_KEYS)
SAVE_EVERY_S = 30.0
BEST_CHECKPOINT = Path(CHECKPOINT, "best", "best.ckpt")  # relative to the folder of a fit
# The arguments of a ModelCheckpoint that decide which state is the best.
CRITERIA = ("monitor", "mode", "every_n_epochs", "every_n_train_steps", "save_on_train_epoch_end")


class SaveEpoch(pl.Callback):
    """Saves a checkpoint after each epoch. Unlike ``ModelCheckpoint``, it can run before other callbacks."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        trainer.save_checkpoint(self.path)


class SaveByTime(pl.Callback):
    """Saves a checkpoint within a long epoch. The data module must be able to resume there."""

    def __init__(self, path: Path) -> None:
        self.path = path
        self.interval_s = SAVE_EVERY_S
        self.saved_s = time.monotonic()

    def on_train_epoch_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        self.saved_s = time.monotonic()

    def on_train_batch_end(self, trainer: pl.Trainer, module: Any, outputs: Any, batch: Any, index: int) -> None:
        # A checkpoint holds no accumulated gradients, and a resumed fit would skip the validation that follows it.
        validates = trainer.enable_validation and trainer.val_check_batch and (index + 1) % trainer.val_check_batch == 0
        if trainer.is_last_batch or validates or (index + 1) % trainer.accumulate_grad_batches:
            return
        if trainer.strategy.broadcast(time.monotonic() - self.saved_s >= self.interval_s):  # all processes must agree
            trainer.save_checkpoint(self.path)
            self.saved_s = time.monotonic()


class BestState(ModelCheckpoint):
    """Keeps the best state in the folder of the fit.

    The user's own ModelCheckpoint writes into the run's folder. A resumed run has a new one, so it starts again there.
    """


class StopAfter(pl.Callback):
    """Stops training after ``steps`` steps; -1 means no limit.

    This replaces ``max_steps``, with which Lightning treats an end-of-epoch checkpoint as a mid-epoch one, so that a
    resumed fit repeats one batch of the finished epoch.
    """

    def __init__(self, steps: int) -> None:
        self.steps = steps

    def on_train_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        self.on_train_batch_end(trainer)  # a fit may be resumed after its last step

    def on_train_batch_end(self, trainer: pl.Trainer, *args: Any) -> None:
        if 0 <= self.steps <= trainer.global_step:
            trainer.should_stop = True


class EpochLog(pl.Callback):
    """Logs one metric and reports progress after each epoch, and raises ConfigError if training has diverged.

    Where there is no progress bar, a long epoch also logs its steps.

    Args:
        steps: the limit of :class:`StopAfter`; -1 for none.
    """

    def __init__(self, name: str, metric: str, steps: int = -1) -> None:
        self.name = name
        self.steps = steps
        self.metric = metric
        self.logged_s = time.monotonic()

    def on_train_epoch_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        self.logged_s = time.monotonic()

    def on_train_batch_end(self, trainer: pl.Trainer, *args: Any) -> None:
        is_due = time.monotonic() - self.logged_s >= LOG_EVERY_S and not trainer.is_last_batch
        if is_due and trainer.is_global_zero and trainer.progress_bar_callback is None:
            self.logged_s = time.monotonic()
            steps = self.steps if self.steps >= 0 else trainer.estimated_stepping_batches
            log.info("%s: step %d of %s", self.name, trainer.global_step, steps)

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        value = trainer.callback_metrics.get(self.metric)
        if trainer.is_global_zero and value is not None:
            # The loss was measured before the last step, which may have made the weights infinite.
            squared_norm = torch.stack(
                [p.detach().square().sum() for p in pl_module.parameters() if p.requires_grad]
            ).sum()
            if not torch.isfinite(value) or not torch.isfinite(squared_norm):
                details = f"{self.metric} is {value:g}, the squared norm of the weights is {squared_norm:g}"
                what = f"training diverged in epoch {trainer.current_epoch + 1}: {details}"
                raise ConfigError(self.name, what, "set a lower learning rate")
            progress = f"{trainer.current_epoch + 1} of {trainer.max_epochs}"
            log.info("%s: epoch %s, %s %.4g", self.name, progress, self.metric, value)
            emit(LoopProgress(trainer.current_epoch + 1, trainer.max_epochs or 1))


class EpochRecord(pl.Callback):
    """Appends each epoch's metrics to ``epochs.jsonl``, for runs that reuse the cached result.

    It must come after the callbacks that compute the metrics.
    """

    def __init__(self, folder: Path) -> None:
        self.path = folder / EPOCHS_FILE

    def on_fit_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if trainer.is_global_zero and trainer.ckpt_path:
            for epoch in load_epochs(self.path.parent):  # those before an interruption
                for logger in trainer.loggers:  # Lightning logs an epoch at the index of its last step
                    logger.log_metrics(epoch, int(epoch["step"]) - 1)

    def on_train_epoch_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        trainer.callback_metrics.clear()  # otherwise an unmeasured epoch repeats the previous epoch's values

    def on_train_epoch_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        if trainer.is_global_zero:
            values = {name: value.item() for name, value in trainer.callback_metrics.items()}
            values = {name: value for name, value in values.items() if not name.startswith(CURVE_KEYS)}
            with self.path.open("a" if trainer.current_epoch else "w", encoding="utf-8") as file:
                file.write(json.dumps({"epoch": trainer.current_epoch, "step": trainer.global_step, **values}) + "\n")


def load_epochs(folder: Path) -> list[dict[str, float]]:
    """Load a phase's losses and metrics per epoch. An epoch interrupted during measurement is missing."""
    path = folder / EPOCHS_FILE
    return [json.loads(line) for line in path.read_text(encoding="utf-8").splitlines()] if path.exists() else []


def build_callbacks(config: TrainerConfig, folder: Path, phase: str) -> list[pl.Callback]:
    """Create the user's callbacks for a phase, and a :class:`BestState` in ``folder`` if ``restore_best`` is set.

    Raises:
        ConfigError: a callback is wrong, or ``restore_best`` has no ModelCheckpoint to follow.
    """
    components = [_in_own_folder(callback, phase) for callback in config.callbacks.values()]
    if config.restore_best:
        path = folder / BEST_CHECKPOINT
        criteria = _monitoring_checkpoint(config).values
        values = {name: criteria[name] for name in CRITERIA if name in criteria}
        values |= {"dirpath": str(path.parent), "filename": path.stem, "enable_version_counter": False}
        components.append(Component({TARGET: f"{__name__}.BestState", "save_weights_only": True, **values}, "trainer"))
    return list(map(_build, components))


def restore_best(module: pl.LightningModule, folder: Path, name: str) -> None:
    """Give a module the weights that :class:`BestState` kept; ConfigError if it has kept none."""
    if not (path := folder / BEST_CHECKPOINT).exists():
        finding = "trainer.restore_best is set, but the ModelCheckpoint saved no state"
        raise ConfigError(name, finding, "let it save more often, or train for longer")
    checkpoint = torch.load(path, "cpu", weights_only=True)
    module.load_state_dict(checkpoint["state_dict"], strict=False)  # frozen networks aren't saved
    log.info("%s: restored the best state, of step %d", name, checkpoint["global_step"])


def _monitoring_checkpoint(config: TrainerConfig) -> Component:
    monitoring = (config.callbacks[name] for name in config.monitored)
    found = [callback for callback in monitoring if callback.is_subclass(ModelCheckpoint)]
    if not found:
        remedy = "add '+callbacks.best={_target_:pytorch_lightning.callbacks.ModelCheckpoint,monitor:val/e_warp}'"
        raise ConfigError("config", "trainer.restore_best needs a ModelCheckpoint that monitors a metric", remedy)
    return found[0]  # as Lightning's ckpt_path="best" does


def _in_own_folder(callback: Component, phase: str) -> Component:
    """Give a ModelCheckpoint a subfolder for each phase, whose files would otherwise have the same names."""
    if not (callback.is_subclass(ModelCheckpoint) and (folder := callback.values.get("dirpath"))):
        return callback
    return Component(callback.values | {"dirpath": f"{folder}/{phase}"}, callback.where)


def _build(callback: Component) -> pl.Callback:
    """Create a callback. One that monitors ``val/*`` acts after each validation, also within an epoch."""
    if str(callback.values.get("monitor")).startswith("val/"):
        return callback.build(pl.Callback, check_on_train_epoch_end=False, save_on_train_epoch_end=False)
    return callback.build(pl.Callback)
