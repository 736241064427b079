"""Training in several processes (``trainer.devices``), with their logs and errors forwarded to the parent."""

import io
import logging
import sys
import warnings
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from logging.handlers import QueueHandler
from multiprocessing import Pipe, get_all_start_methods, get_start_method, set_start_method
from multiprocessing.connection import Connection
from multiprocessing.reduction import ForkingPickler
from threading import Thread
from types import SimpleNamespace
from typing import Any, Literal

import torch
from pytorch_lightning import Trainer
from pytorch_lightning.strategies import DDPStrategy, Strategy
from pytorch_lightning.strategies.launchers import _MultiProcessingLauncher
from torch import Tensor, nn
from torch.multiprocessing.reductions import reduce_tensor
from torch.multiprocessing.spawn import ProcessException
from torch.utils.data import default_convert

from tempcons.base.runtime.allocator import KEEPING, keep_freed_memory
from tempcons.base.runtime.events import Event, emit, subscribe
from tempcons.base.runtime.process_state import use_driver_check
from tempcons.errors import TempconsError, describe_error, first_cause

START_METHOD: Literal["spawn", "forkserver"] = "spawn"  # CUDA doesn't survive a fork, and Windows has no fork server
# A data loader's workers use no CUDA. A fork needs no shared memory, and neither imports PyTorch nor reruns a script.
WORKER_START_METHOD = "fork" if sys.platform == "linux" else "spawn"
PACKAGE_LOG = logging.getLogger("tempcons")
# Only rank 0 logs metrics, and the strides of depthwise kernels don't matter.
HARMLESS_WARNINGS = (".*sync_dist=True.*", "Grad strides do not match.*")


class TrainingProcessError(Exception):
    """The first unexpected error among the processes of ``trainer.devices``. The others then fail because of it."""


class SpawnedDDP(DDPStrategy):
    """DDP in processes that are spawned just for the fit. Lightning's default would rerun the whole program.

    Args:
        ignored: patterns of warnings to ignore; a spawned process inherits no warning filters or log handlers.
    """

    pipe: Connection  # the connection to the parent process, which :func:`relay_messages` sets

    def __init__(self, ignored: Sequence[str]) -> None:
        # Lightning would choose NCCL for GPUs, which Windows lacks.
        backend = None if torch.distributed.is_nccl_available() else "gloo"
        super().__init__(start_method=START_METHOD, process_group_backend=backend)
        self.ignored = ignored
        self.keeps_memory = KEEPING.is_set()

    def setup_environment(self) -> None:
        use_driver_check()
        for message in (*self.ignored, *HARMLESS_WARNINGS):
            warnings.filterwarnings("ignore", message=message)
        for name in ("pytorch_lightning", "lightning_fabric"):
            logging.getLogger(name).setLevel(logging.WARNING)
        logging.getLogger("pytorch_lightning.profilers").setLevel(logging.INFO)  # a report that the user asked for
        PACKAGE_LOG.setLevel(logging.INFO)
        PACKAGE_LOG.addHandler(QueueHandler(SimpleNamespace(put_nowait=self.pipe.send)))
        if self.keeps_memory:  # as the parent does
            keep_freed_memory()
        super().setup_environment()

    def _configure_launcher(self) -> None:
        self._launcher = _Launcher(self, start_method=START_METHOD)


class _Launcher(_MultiProcessingLauncher):
    """Sends events and exceptions to the parent. Lightning has no hook for this; PyTorch forwards one error's text."""

    _strategy: SpawnedDDP

    def launch(self, *args: Any, **kwargs: Any) -> Any:
        with _tensors_by_value():
            return super().launch(*args, **kwargs)

    def get_extra_results(self, trainer: Trainer) -> dict[str, Any]:
        """Return no metrics. The parent reads them only after the processes have ended, so they could fill the pipe.

        It has them already, from the events.
        """
        return {}

    def update_main_process_results(self, trainer: Trainer, extra: dict[str, Any]) -> None:
        """See :meth:`get_extra_results`."""

    def _wrapping_function(self, *args: Any, **kwargs: Any) -> None:
        try:
            with subscribe(self._strategy.pipe.send):
                super()._wrapping_function(*args, **kwargs)
        except Exception as error:
            cause = first_cause(error)
            if not isinstance(cause, TempconsError | torch.cuda.OutOfMemoryError):  # it may not survive pickling
                cause = TrainingProcessError(describe_error(cause))
            self._strategy.pipe.send(cause)
            raise


@contextmanager
def _tensors_by_value() -> Iterator[None]:
    """Hand tensors to new processes as copies on the CPU.

    PyTorch would share them. On the CPU that takes a file descriptor for each, beyond the usual limit of 1024, and more
    of /dev/shm than a container has. On a GPU it takes CUDA IPC, which some containers and WSL2 lack.
    """
    for kind in (Tensor, nn.Parameter):
        ForkingPickler.register(kind, _reduce_by_value)
    try:
        yield
    finally:
        for kind in (Tensor, nn.Parameter):
            ForkingPickler.register(kind, reduce_tensor)


def _reduce_by_value(tensor: Tensor) -> tuple[Any, tuple]:
    if isinstance(tensor, nn.Parameter):
        return nn.Parameter, (tensor.data, tensor.requires_grad)
    copy = tensor.detach().to("meta" if tensor.is_meta else "cpu", copy=True)  # a view would bring its whole storage
    file = io.BytesIO()
    torch.save(copy, file)
    return partial(torch.load, weights_only=True), (io.BytesIO(file.getvalue()),)


class _PipedBatch(dict[str, Tensor]):
    """A batch that is pickled as NumPy's arrays, and unpickled as a plain dict of tensors."""

    def __reduce__(self) -> tuple[Any, tuple]:
        arrays = {name: values.numpy() for name, values in self.items()}
        return default_convert, (arrays,)


def collate_by_value(samples: list[dict[str, Tensor]]) -> dict[str, Tensor]:
    """Stack samples in a data loader's worker. PyTorch would do so in /dev/shm, of which a container has only 64 MB."""
    return _PipedBatch({name: torch.stack([sample[name] for sample in samples]) for name in samples[0]})


@contextmanager
def standard_start_method() -> Iterator[None]:
    """Start processes in the system's usual way, if a library has made its own way the default.

    joblib does so in its workers, and PyTorch can't start a data loader's workers that way.
    """
    method = get_start_method(allow_none=True)
    if method is None or method in get_all_start_methods():
        yield
        return
    set_start_method(None, force=True)
    try:
        yield
    finally:
        set_start_method(method, force=True)


@contextmanager
def relay_messages(strategy: Strategy) -> Iterator[None]:
    """Forward the logs and events of a :class:`SpawnedDDP`'s processes, and raise the first of their errors."""
    if not isinstance(strategy, SpawnedDDP):
        yield
        return
    # A pipe rather than a queue: a process that is killed while holding the queue's lock would block this one.
    reader, strategy.pipe = Pipe(duplex=False)
    errors: list[BaseException] = []

    def relay() -> None:
        for message in iter(reader.recv, None):
            if isinstance(message, BaseException):
                errors.append(message)
            elif isinstance(message, Event):
                emit(message)
            else:
                logging.getLogger(message.name).log(message.levelno, "%s", message.getMessage())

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
