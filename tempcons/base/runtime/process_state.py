"""The global state of a process, and contexts that restore it, so that the Python API doesn't disturb its caller.

The API restores the random generators, threads, log levels, signal handlers, environment and working directory. There
are four exceptions:

- The folder of the caller's own components stays in ``sys.path``.
- ``OMP_WAIT_POLICY`` is set to ``passive``, if the caller hasn't set it.
- Pillow keeps its HEIF support and a raised limit on the image size.
- glibc keeps a limit on its number of memory arenas.
"""

import logging
import os
import random
import warnings
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from tempcons.base.runtime.allocator import stop_keeping_freed_memory
from tempcons.base.runtime.shared_context import shared_context


def use_driver_check() -> None:
    """Let ``torch.cuda.is_available`` ask the driver whether it can run CUDA.

    Importing Lightning makes it only count the cards. PyTorch's optimisers and Lightning's Trainer then start CUDA even
    for work on the CPU, which fails with an old driver. So call this after that import, and before they run.
    """
    import torch

    os.environ["PYTORCH_NVML_BASED_CUDA_CHECK"] = "0"
    with warnings.catch_warnings(action="ignore"):  # the first call warns at length, and gpu_problem says the same
        torch.cuda.is_available()


@shared_context
def preserve_environment() -> Iterator[None]:
    """Restore the environment variables, which OpenCV, PyTorch and W&B set, some of them when they are imported."""
    variables = dict(os.environ)
    yield
    for name in os.environ.keys() - variables.keys():
        del os.environ[name]
    os.environ.update(variables.items() - os.environ.items())


@shared_context
def _training_state() -> Iterator[None]:
    import numpy as np

    with ExitStack() as restore:
        restore.callback(random.setstate, random.getstate())
        restore.callback(np.random.set_state, np.random.get_state())
        import torch

        use_driver_check()
        gpus = torch.cuda.device_count() if torch.cuda.is_available() else 0
        restore.enter_context(torch.random.fork_rng(range(gpus)))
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
def preserve_training_state() -> Iterator[None]:
    """Compute with gradients in float32, and restore the environment, random generators, threads and log levels."""
    with preserve_environment(), _training_state(), ExitStack() as modes:
        import torch

        modes.enter_context(torch.inference_mode(False))
        modes.enter_context(torch.enable_grad())
        for device in filter(torch.is_autocast_enabled, ("cpu", "cuda")):
            modes.enter_context(torch.autocast(device, enabled=False))
        yield
