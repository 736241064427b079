"""Contexts that restore the global state of a process, so that the Python API doesn't disturb its caller."""

import logging
import os
import random
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from threading import Lock

from tempcons.base.runtime.allocator import stop_keeping_freed_memory


class SharedContext:
    """A context for calls that overlap in several threads: the first one enters it, and the last one leaves it."""

    def __init__(self, create: Callable[[], AbstractContextManager]) -> None:
        self.create, self.lock, self.stack, self.users = create, Lock(), ExitStack(), 0

    def __enter__(self) -> None:
        with self.lock:
            if not self.users:
                self.stack.enter_context(self.create())
            self.users += 1

    def __exit__(self, *_: object) -> None:
        with self.lock:
            self.users -= 1
            if not self.users:
                self.stack.close()


@SharedContext
@contextmanager
def _environment() -> Iterator[None]:
    variables = dict(os.environ)
    try:
        yield
    finally:
        for name in os.environ.keys() - variables.keys():
            del os.environ[name]
        os.environ.update(variables.items() - os.environ.items())


@SharedContext
@contextmanager
def _training_state() -> Iterator[None]:
    import numpy as np

    with ExitStack() as restore:
        restore.callback(random.setstate, random.getstate())
        restore.callback(np.random.set_state, np.random.get_state())
        import torch

        restore.enter_context(torch.random.fork_rng(range(torch.cuda.device_count() * torch.cuda.is_available())))
        restore.callback(torch.set_num_threads, torch.get_num_threads())
        restore.callback(torch.set_default_dtype, torch.get_default_dtype())
        torch.set_default_dtype(torch.float32)
        import pytorch_lightning  # it sets its log level when it is imported

        from tempcons.base.runtime.threads import limit_threads, stop_workers

        lightning_log = logging.getLogger(pytorch_lightning.__name__)
        restore.callback(lightning_log.setLevel, lightning_log.level)
        restore.callback(stop_workers)
        restore.callback(stop_keeping_freed_memory)
        limit_threads()
        yield


@contextmanager
def preserve_environment() -> Iterator[None]:
    """Restore the environment variables, which OpenCV, PyTorch and W&B set, some of them when they are imported."""
    with _environment:
        yield


@contextmanager
def preserve_training_state() -> Iterator[None]:
    """Compute with gradients in float32, and restore the environment, random generators, threads and log levels."""
    with _environment, _training_state, ExitStack() as modes:
        import torch

        modes.enter_context(torch.inference_mode(False))
        modes.enter_context(torch.enable_grad())
        for device in filter(torch.is_autocast_enabled, ("cpu", "cuda")):
            modes.enter_context(torch.autocast(device, enabled=False))
        yield
