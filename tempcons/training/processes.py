"""A fit in several processes (``trainer.devices``), whose log and errors reach the user as those of one process do."""

import logging
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from multiprocessing import Pipe
from multiprocessing.connection import Connection
from threading import Thread
from typing import Any

import torch
from pytorch_lightning.strategies import DDPStrategy, Strategy
from pytorch_lightning.strategies.launchers import _MultiProcessingLauncher
from torch.multiprocessing.spawn import ProcessException

from tempcons.errors import TempconsError

PACKAGE_LOG = logging.getLogger("tempcons")
# Metrics are logged by the first process alone; depthwise kernels have strides that mean nothing.
HARMLESS = (".*sync_dist=True.*", "Grad strides do not match.*")


class _PipeHandler(logging.Handler):
    def __init__(self, pipe: Connection) -> None:
        super().__init__()
        self.pipe = pipe

    def emit(self, record: logging.LogRecord) -> None:
        self.pipe.send((record.name, record.levelno, record.getMessage()))


class SpawnedDDP(DDPStrategy):
    """DDP in processes started for the fit alone: Lightning's own choice would run the whole program again.

    Args:
        ignored: patterns of warnings; a new process knows nothing of its parent's filters or log handlers.
    """

    pipe: Connection  # to the parent, within :func:`relay_messages`

    def __init__(self, ignored: Sequence[str]) -> None:
        super().__init__(start_method="spawn")
        self.ignored = ignored

    def setup_environment(self) -> None:
        for message in (*self.ignored, *HARMLESS):
            warnings.filterwarnings("ignore", message=message)
        for name in ("pytorch_lightning", "lightning_fabric"):
            logging.getLogger(name).setLevel(logging.WARNING)
        PACKAGE_LOG.setLevel(logging.INFO)
        PACKAGE_LOG.addHandler(_PipeHandler(self.pipe))
        super().setup_environment()

    def _configure_launcher(self) -> None:
        self._launcher = _Launcher(self, start_method="spawn")


class _Launcher(_MultiProcessingLauncher):
    """Sends errors to the parent. Lightning has no hook for them, and PyTorch passes on the first one's text."""

    _strategy: SpawnedDDP

    def _wrapping_function(self, *args: Any, **kwargs: Any) -> None:
        try:
            super()._wrapping_function(*args, **kwargs)
        except (TempconsError, torch.cuda.OutOfMemoryError) as error:
            self._strategy.pipe.send(error)
            raise


@contextmanager
def relay_messages(strategy: Strategy) -> Iterator[None]:
    """Log here what the processes of a :class:`SpawnedDDP` log, and raise the errors that users can fix as they are."""
    if not isinstance(strategy, SpawnedDDP):
        yield
        return
    # No queue: a process that is ended while it holds the queue's lock would block this one.
    reader, strategy.pipe = Pipe(duplex=False)
    errors: list[BaseException] = []

    def relay() -> None:
        for message in iter(reader.recv, None):
            if isinstance(message, BaseException):
                errors.append(message)
            else:
                name, level, text = message
                logging.getLogger(name).log(level, "%s", text)

    thread = Thread(target=relay, daemon=True)
    thread.start()
    try:
        try:
            yield
        finally:
            with reader, strategy.pipe:
                strategy.pipe.send(None)
                thread.join()
    except ProcessException as error:
        if errors:
            raise errors[0] from error
        raise
