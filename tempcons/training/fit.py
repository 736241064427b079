"""One ``Trainer.fit`` for everything that is trained; stopped runs resume."""

import logging
import math
import signal
import sys
import threading
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

import pytorch_lightning as pl
import torch
from pytorch_lightning.callbacks import RichProgressBar
from pytorch_lightning.loggers import Logger
from pytorch_lightning.plugins.environments import LightningEnvironment
from pytorch_lightning.strategies import Strategy

from tempcons.cache import CHECKPOINT
from tempcons.errors import ConfigError
from tempcons.networks.generator import FaceGenerator
from tempcons.training.callbacks import EpochLog, SaveEpoch, StopAfter
from tempcons.training.processes import SpawnedDDP, relay_messages
from tempcons.training.settings import TrainerConfig

log = logging.getLogger(__name__)

LAST = Path(CHECKPOINT, "last.ckpt")  # in the folder of a fit
IGNORED = (".*num_workers.*", ".*GPU available but.*", ".*in eval mode.*", ".*LeafSpec.*", ".*treespec.*")  # warnings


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
) -> None:
    """Fit ``module``, which ends on the CPU; resumes from the checkpoint that a stopped run left in ``folder``.

    Args:
        data: data module or loader.
        folder: for the checkpoint, which the cache removes once the step is done.
        name, metric: shown with the progress.
        epochs, steps: the fit's length; -1 for no limit.
        epoch_steps: most steps in an epoch; None: one pass over the data.

    Raises:
        KeyboardInterrupt: stopped by the user; the checkpoint stays.
    """
    checkpoint = folder / LAST
    progress: list[pl.Callback] = [RichProgressBar(leave=False)] if sys.stderr.isatty() else []
    with warnings.catch_warnings():
        for message in IGNORED:
            warnings.filterwarnings("ignore", message=message)
        runner = pl.Trainer(
            # As tempcons.runtime chooses for the other steps; Lightning's own choice is Apple's MPS on a Mac.
            accelerator="cuda" if trainer.uses_gpu else "cpu",
            plugins=[LightningEnvironment()],  # else it waits for the other tasks of a Slurm job
            devices=trainer.devices,
            strategy=_strategy(trainer),
            use_distributed_sampler=False,
            precision=trainer.used_precision,
            max_epochs=epochs if steps < 0 else math.ceil(steps / len(data)),  # type: ignore[arg-type]
            limit_train_batches=epoch_steps,
            # Measuring may fail, and what was trained stays: it comes after the checkpoint.
            callbacks=[StopAfter(steps), EpochLog(name, metric), SaveEpoch(checkpoint), *callbacks, *progress],
            logger=logger,
            log_every_n_steps=1,
            enable_checkpointing=False,
            enable_progress_bar=bool(progress),
            enable_model_summary=False,
            num_sanity_val_steps=0,
            default_root_dir=folder,
        )
        if checkpoint.exists():
            log.info("%s: resuming from %s", name, checkpoint)
        for network in module.modules():
            if isinstance(network, FaceGenerator):
                network.checkpointing = trainer.checkpointing
        with relay_messages(runner.strategy), _stoppable(runner):
            runner.fit(module, data, ckpt_path=str(checkpoint) if checkpoint.exists() else None, weights_only=True)
    module.to("cpu")


def _strategy(config: TrainerConfig) -> Strategy | str:
    """One process for each device."""
    if config.devices == 1:
        return "auto"
    gpus = 0 if config.accelerator == "cpu" else torch.cuda.device_count()
    if gpus and config.devices > gpus:
        raise ConfigError("config", f"trainer.devices = {config.devices}, but {gpus} GPUs", "set it lower")
    return SpawnedDDP(IGNORED)


@contextmanager
def _stoppable(trainer: pl.Trainer) -> Iterator[None]:
    """Raise KeyboardInterrupt on Ctrl-C; Lightning turns it into SystemExit and ignores the next one."""
    before = signal.getsignal(signal.SIGINT)
    try:
        yield
    except SystemExit as stop:
        if trainer.interrupted:
            raise KeyboardInterrupt from stop
        raise
    finally:
        if before is not None and threading.current_thread() is threading.main_thread():
            signal.signal(signal.SIGINT, before)
