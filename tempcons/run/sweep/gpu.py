"""Gives each job of a sweep exclusive use of one GPU."""

import os
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from filelock import FileLock, Timeout

from tempcons.base.runtime.machine import NO_GPUS, may_have_gpu

VISIBLE_GPUS_ENV = "CUDA_VISIBLE_DEVICES"
# The GPUs from which a job reserves one, in the same format. If it is empty, jobs reserve none and hide none.
JOB_GPUS_ENV = "TEMPCONS_GPUS"
POLL_INTERVAL_S = 1.0
# Each Slurm job, step and task may number its GPUs from 0, so these ids are part of a lock's name.
SLURM_ID_VARIABLES = ("SLURM_JOB_ID", "SLURM_STEP_ID", "SLURM_PROCID")

_claims: list[FileLock] = []  # they are held until the process ends


@contextmanager
def reserve_gpu(accelerator: str = "auto") -> Iterator[None]:
    """Reserve one of this machine's GPUs for a job and hide the others. Waits while all are in use.

    A process keeps its first GPU, because CUDA can't switch after initialisation. Does nothing without GPUs.
    """
    if accelerator == "cpu" and os.environ.get(JOB_GPUS_ENV):
        # Lightning starts CUDA for a job on the CPU too. So a worker that may get a job on a GPU chooses its card now.
        gpus = visible_gpus()
        _keep_only(claim_gpu(gpus) or gpus[0])
    if accelerator == "cpu" or not (gpus := visible_gpus()):
        yield
        return
    import torch

    claimed = claim_gpu(gpus)
    name, lock = wait_for_free_gpu([claimed] if claimed else gpus)
    _keep_only(name)
    try:
        yield
    finally:
        torch.cuda.empty_cache()
        lock.release()


def _keep_only(gpu: str) -> None:
    os.environ[VISIBLE_GPUS_ENV] = gpu
    os.environ.pop(JOB_GPUS_ENV, None)


def visible_gpus() -> list[str]:
    """Return the GPUs that this process may use, as ``CUDA_VISIBLE_DEVICES`` names them."""
    listed = os.environ.get(JOB_GPUS_ENV, os.environ.get(VISIBLE_GPUS_ENV))
    if listed is not None:
        return [name for name in listed.split(",") if name not in NO_GPUS]
    import torch

    return [str(index) for index in range(torch.cuda.device_count())]  # counting doesn't initialise CUDA


def expects_gpu(accelerator: str) -> bool:
    """Return whether a job will get a GPU, provided that it works. To find that out would start CUDA on all of them."""
    if accelerator == "cpu":
        return False
    if os.environ.get(JOB_GPUS_ENV):  # the launcher may have hidden them
        return True
    if "torch" not in sys.modules and not may_have_gpu():
        return False
    import torch

    return torch.cuda.device_count() > 0


def claim_gpu(gpus: list[str]) -> str | None:
    """Claim a GPU that no living process has claimed, and return it; None if there is none.

    A GPU is also free between two jobs of its process. A second process that took it then would have to share it for
    the rest of the sweep, while another GPU stayed idle.
    """
    for name in gpus:
        if claim := _try_lock(name, "claim"):
            _claims.append(claim)
            return name
    return None


def wait_for_free_gpu(gpus: list[str]) -> tuple[str, FileLock]:
    """Wait for a GPU on which no job is running, and return it with its lock."""
    while True:
        for name in gpus:
            if lock := _try_lock(name, "lock"):
                return name, lock
        time.sleep(POLL_INTERVAL_S)


def _try_lock(gpu: str, suffix: str) -> FileLock | None:
    owner = "".join(f"{os.environ[name]}-" for name in SLURM_ID_VARIABLES if name in os.environ)
    file = f"tempcons-gpu-{owner}{gpu.replace('/', '_')}.{suffix}"
    lock = FileLock(Path(tempfile.gettempdir()) / file, mode=0o666)
    try:
        lock.acquire(timeout=0)
    except Timeout:
        return None
    return lock
