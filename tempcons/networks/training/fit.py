"""A single ``Trainer.fit`` wrapper for everything that is trained. Interrupted runs resume."""

import logging
import math
import signal
import sys
import threading
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytorch_lightning as pl
import torch
from pytorch_lightning.callbacks import Checkpoint, ProgressBar, RichProgressBar
from pytorch_lightning.loggers import Logger
from pytorch_lightning.loggers.logger import DummyLogger
from pytorch_lightning.plugins.environments import LightningEnvironment
from pytorch_lightning.strategies import Strategy
from pytorch_lightning.utilities.exceptions import SIGTERMException

from tempcons.base.cache import CHECKPOINT
from tempcons.base.runtime.process_state import use_driver_check
from tempcons.base.settings.components import TARGET, Component
from tempcons.errors import ConfigError
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.training.callbacks import (
    EpochLog,
    EpochRecord,
    SaveEpoch,
    StopAfter,
    build_callbacks,
    restore_best,
)
from tempcons.networks.training.gpu import check_gpus
from tempcons.networks.training.processes import SpawnedDDP, relay_messages, standard_start_method
from tempcons.networks.training.ranks import as_rank_zero
from tempcons.networks.training.settings import TrainerConfig

log = logging.getLogger(__name__)

LAST_CHECKPOINT = Path(CHECKPOINT, "last.ckpt")  # relative to the folder of a fit
IGNORED_WARNINGS = (
    *(".*num_workers.*", ".*GPU available but.*", ".*in eval mode.*", ".*LeafSpec.*", ".*treespec.*"),
    ".*your dataloader is not resumable.*",  # the data module resumes it
    ".*best exists and is not empty.*",  # the folder of the best state, in a resumed fit
)


def fit(
    module: pl.LightningModule,
    data: object,
    folder: Path,
    trainer: TrainerConfig,
    name: str,
    epochs: int = -1,
    steps: int = -1,
    epoch_steps: int | None = None,
    callbacks: Sequence[pl.Callback] = (),
    logger: Logger | Sequence[Logger] | bool = False,
    metric: str = "loss",
    validates: bool = False,
) -> None:
    """Train ``module`` and leave it on the CPU. Resumes from a checkpoint in ``folder`` if there is one.

    Args:
        data: data module or loader.
        folder: where the checkpoint is written. The cache deletes it when the stage is done.
        name, metric: label and metric shown in the progress log.
        epochs, steps: length of training; -1 for no limit.
        epoch_steps: maximum number of steps per epoch; None for one pass over the data.
        validates: run Lightning's validation loop.

    Raises:
        KeyboardInterrupt: stopped by the user; the checkpoint is kept.
    """
    checkpoint = folder / LAST_CHECKPOINT
    phase = name.split()[0]
    with warnings.catch_warnings(), preserve_determinism(), as_rank_zero(), standard_start_method():
        for message in IGNORED_WARNINGS:
            warnings.filterwarnings("ignore", message=message)
        users_callbacks = build_callbacks(trainer, folder, phase)
        runner = build_trainer(
            trainer,
            # The checkpoint is saved before ``callbacks`` run, so an error in one of them doesn't lose the epoch.
            [StopAfter(steps), EpochLog(name, metric, steps), SaveEpoch(checkpoint), *callbacks, *users_callbacks],
            max_epochs=epochs if steps < 0 else math.ceil(steps / len(data)),  # type: ignore[arg-type]
            limit_train_batches=epoch_steps,
            limit_val_batches=None if validates else 0,
            logger=logger,
            default_root_dir=Path(trainer.root_dir, phase) if trainer.root_dir else folder,
        )
        if checkpoint.exists():
            log.info("%s: resuming from %s", name, checkpoint)
        for network in module.modules():
            if isinstance(network, ImageGenerator):
                network.checkpointing = trainer.checkpointing
        with relay_messages(runner.strategy), _raise_on_interrupt():
            runner.fit(module, data, ckpt_path=str(checkpoint) if checkpoint.exists() else None, weights_only=True)
    module.to("cpu")
    if trainer.restore_best:
        restore_best(module, folder, name)


def build_trainer(config: TrainerConfig, callbacks: Sequence[pl.Callback] = (), **defaults: Any) -> pl.Trainer:
    """Create a Trainer with these callbacks. The user's arguments win over ``defaults`` and ours.

    Raises:
        ConfigError: an argument is wrong.
    """
    use_driver_check()
    if config.arguments.get("deterministic") is True and config.uses_gpu:
        finding = "trainer.deterministic=true can't train on a GPU, where the gradient of a warp isn't deterministic"
        raise ConfigError("config", finding, "set +trainer.deterministic=warn")
    callbacks = sorted(callbacks, key=lambda callback: isinstance(callback, EpochRecord))  # it records what others log
    has_bar = any(isinstance(callback, ProgressBar) for callback in callbacks)
    if not has_bar and config.arguments.get("enable_progress_bar", sys.stderr.isatty()):
        callbacks = [*callbacks, RichProgressBar(leave=False)]
        has_bar = True
    if config.callbacks and not defaults.get("logger"):  # some callbacks refuse to run without one
        defaults["logger"] = DummyLogger()
    if "profiler" in config.arguments:  # its report is a log message
        logging.getLogger("pytorch_lightning.profilers").setLevel(logging.INFO)
    ours = dict(
        # Use the same device as the other stages; on a Mac, Lightning would choose MPS.
        accelerator="cuda" if config.uses_gpu else "cpu",
        plugins=[LightningEnvironment()],  # otherwise Lightning waits for the other tasks of a Slurm job
        devices=config.device_count,
        strategy=_strategy(config),
        use_distributed_sampler=False,
        precision=config.used_precision,
        callbacks=callbacks,
        log_every_n_steps=1,
        enable_checkpointing=any(isinstance(callback, Checkpoint) for callback in callbacks),
        enable_progress_bar=has_bar,
        enable_model_summary=False,
        num_sanity_val_steps=0,
    )
    return Component({TARGET: "pytorch_lightning.Trainer"} | ours | defaults | config.arguments, "trainer").build()


@contextmanager
def preserve_determinism() -> Iterator[None]:
    """Undo what a Trainer's ``deterministic`` and ``benchmark`` set for the whole process."""
    mode = torch.get_deterministic_debug_mode()
    benchmark = torch.backends.cudnn.benchmark
    try:
        yield
    finally:
        torch.set_deterministic_debug_mode(mode)
        torch.backends.cudnn.benchmark = benchmark


def _strategy(config: TrainerConfig) -> Strategy | str:
    """Return the Lightning strategy: one process per device."""
    if config.device_count == 1:
        return "auto"
    if config.uses_gpu:
        check_gpus(config.device_count)
    return SpawnedDDP(IGNORED_WARNINGS)


@contextmanager
def _raise_on_interrupt() -> Iterator[None]:
    """Raise KeyboardInterrupt on Ctrl-C and SIGTERM. Lightning turns both into SystemExit, and ignores the next Ctrl-C.

    Any other exit keeps its code, by which a launcher may requeue the job.
    """
    previous_handler = signal.getsignal(signal.SIGINT)
    try:
        yield
    except SystemExit as stop:
        if isinstance(stop, SIGTERMException) or isinstance(stop.__context__, KeyboardInterrupt):
            raise KeyboardInterrupt from stop
        raise
    finally:
        if previous_handler is not None and threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGINT, previous_handler)
