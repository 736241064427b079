"""Gives each job of a sweep exclusive use of one GPU."""

import os
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from filelock import FileLock, Timeout

VISIBLE_GPUS_ENV = "CUDA_VISIBLE_DEVICES"
# A copy of it, for launchers that overwrite CUDA_VISIBLE_DEVICES in their jobs.
JOB_GPUS_ENV = "TEMPCONS_GPUS"
POLL_INTERVAL_S = 1.0
# Each Slurm job, step and task may number its GPUs from 0, so these ids are part of a lock's name.
SLURM_ID_VARIABLES = ("SLURM_JOB_ID", "SLURM_STEP_ID", "SLURM_PROCID")


@contextmanager
def reserve_gpu(accelerator: str = "auto") -> Iterator[None]:
    """Reserve one of this machine's GPUs for a job and hide the others. Waits while all are in use.

    A process keeps its first GPU, because CUDA can't switch after initialisation. Does nothing without GPUs.
    """
    if accelerator == "cpu" or not (gpus := visible_gpus()):
        yield
        return
    import torch

    os.environ[VISIBLE_GPUS_ENV], lock = wait_for_free_gpu(gpus.split(","))
    try:
        yield
    finally:
        torch.cuda.empty_cache()
        lock.release()


def visible_gpus() -> str:
    """Return the GPUs that this process may use, in the format of ``CUDA_VISIBLE_DEVICES``: "0,1"."""
    import torch

    # Counting devices doesn't initialise CUDA.
    all_gpus = ",".join(map(str, range(torch.cuda.device_count())))
    return os.environ.get(JOB_GPUS_ENV, os.environ.get(VISIBLE_GPUS_ENV, all_gpus))


def wait_for_free_gpu(gpus: list[str]) -> tuple[str, FileLock]:
    """Wait for a GPU that no other process has locked, and return it with its lock."""
    owner = "".join(f"{os.environ[name]}-" for name in SLURM_ID_VARIABLES if name in os.environ)
    while True:
        for name in gpus:
            file = f"tempcons-gpu-{owner}{name.replace('/', '_')}.lock"
            lock = FileLock(Path(tempfile.gettempdir()) / file, mode=0o666)
            try:
                lock.acquire(timeout=0)
                return name, lock
            except Timeout:
                continue
        time.sleep(POLL_INTERVAL_S)
