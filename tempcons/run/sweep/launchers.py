"""Divides a machine's GPUs and cores among the jobs of a sweep, in the way that suits Hydra's launcher."""

import multiprocessing
import os
import sys
from concurrent.futures import ProcessPoolExecutor
from typing import Any

import cv2
from omegaconf import DictConfig, flag_override

from tempcons.base.settings.swept import sweep_arguments, swept_settings
from tempcons.errors import ConfigError
from tempcons.run.sweep.gpu import JOB_GPUS_ENV, visible_gpus

AUTOMATIC = 0  # the value of ``n_jobs`` that is replaced when the sweep starts
JOBS_WITHOUT_GPU = 2
# If one of these is swept, some jobs may have more devices than the sweep's own settings say.
CHOOSING_DEVICES = {"trainer", "trainer.devices", "experiment"}
START_METHOD = "spawn"  # of the process that examines the GPUs; a forked one couldn't use CUDA if its parent had


def launcher_of(hydra: Any) -> str:
    """Return the name of the launcher's class, such as "JoblibLauncher", given Hydra's section of a configuration."""
    return hydra.launcher._target_.rpartition(".")[2]


def check_devices(config: DictConfig, hydra: Any) -> None:
    """Raise ConfigError if a job asks for several devices, and the launcher runs several jobs at a time."""
    if config.trainer.devices == 1 or launcher_of(hydra) == "BasicLauncher":
        return
    launcher = f"hydra/launcher={hydra.runtime.choices['hydra/launcher']}"
    finding = f"trainer.devices = {config.trainer.devices}, but {launcher} gives each job one device"
    remedy = (
        f"use -m {launcher} trainer=gpu for one GPU per job, "
        "or -m trainer=ddp without a launcher to run one job after another on all GPUs"
    )
    raise ConfigError("sweep", finding, remedy)


def prepare_launcher(config: DictConfig, job_count: int) -> None:
    """Replace each automatic ``n_jobs``, and tell the jobs through the environment which GPUs they share.

    Args:
        job_count: the number of the sweep's jobs or trials.
    """
    launcher = launcher_of(config.hydra)
    parallel_jobs = 1
    if launcher == "BasicLauncher":
        _prepare_basic(config)
    elif launcher == "JoblibLauncher":
        parallel_jobs = _prepare_joblib(config, job_count)
    elif launcher == "LocalLauncher":  # submitit hides all GPUs from its jobs
        parallel_jobs = len(_offer_gpus(config)) or 1
    trials = config.hydra.sweeper.get("n_jobs")  # a search hands the launcher this many at a time
    if trials == AUTOMATIC:
        with flag_override(config.hydra, "readonly", False):
            config.hydra.sweeper.n_jobs = parallel_jobs
    elif trials is not None and 0 < trials < parallel_jobs:
        remedy = f"for {parallel_jobs}, set hydra.sweeper.n_jobs={parallel_jobs}"
        print(f"sweep: the search launches its trials {trials} at a time; {remedy}", file=sys.stderr)


def _prepare_basic(config: DictConfig) -> None:
    swept = swept_settings(sweep_arguments(config.hydra.sweeper.get("params"), config.hydra.overrides.task))
    if config.trainer.devices != 1 or CHOOSING_DEVICES.intersection(swept):
        os.environ[JOB_GPUS_ENV] = ""  # all jobs run in this process, which would never get hidden GPUs back
    elif (count := len(_gpus_of(config))) > 1:
        remedy = "to use all, add hydra/launcher=joblib"
        print(f"sweep: jobs run one at a time, on one of {count} GPUs; {remedy}", file=sys.stderr)


def _prepare_joblib(config: DictConfig, job_count: int) -> int:
    """Choose and return the number of jobs that run at a time."""
    cores = cv2.getNumberOfCPUs()
    gpus = _offer_gpus(config)
    count = config.hydra.launcher.n_jobs
    if count == AUTOMATIC:
        count = min(len(gpus) or min(JOBS_WITHOUT_GPU, cores), job_count)
        with flag_override(config.hydra, "readonly", False):
            config.hydra.launcher.n_jobs = count
    if count < 0:  # joblib counts down from the number of cores
        count = max(1, cores + 1 + count)
    threads = config.trainer.num_threads or os.environ.get("OMP_NUM_THREADS") or max(1, cores // count)
    # joblib sets PyTorch's variable in the same way, but it doesn't know OpenCV's.
    os.environ.setdefault("OPENCV_FOR_THREADS_NUM", str(threads))
    print(f"sweep: jobs at a time: {count}; threads of each: {threads}", file=sys.stderr)
    return count


def _gpus_of(config: DictConfig) -> list[str]:
    return [] if config.trainer.accelerator == "cpu" else visible_gpus()


def _offer_gpus(config: DictConfig) -> list[str]:
    """Let jobs choose among the visible GPUs that PyTorch has code for, and return these."""
    gpus = _gpus_of(config)
    if len(gpus) > 1:
        problems = _unsupported_gpus()
        if len(problems) < len(gpus):  # otherwise each job reports the problem with its remedy
            for index, problem in problems.items():
                print(f"sweep: GPU {gpus[index]} gets no jobs: {problem}", file=sys.stderr)
            gpus = [name for index, name in enumerate(gpus) if index not in problems]
    os.environ[JOB_GPUS_ENV] = ",".join(gpus)
    return gpus


def _unsupported_gpus() -> dict[int, str]:
    """Examine the GPUs in another process, since that starts CUDA, and no GPU can be hidden afterwards.

    With one job at a time, joblib runs the jobs in this process.
    """
    from tempcons.networks.training.gpu import unsupported_gpus  # loads PyTorch

    with ProcessPoolExecutor(1, multiprocessing.get_context(START_METHOD)) as process:
        return process.submit(unsupported_gpus).result()
