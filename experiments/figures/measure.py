"""Runs the measurements, each in its own folder. Finished ones are not repeated."""

import logging
import os
import subprocess
import sys
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor
from contextlib import redirect_stderr, redirect_stdout
from itertools import chain
from multiprocessing import get_context
from pathlib import Path

from experiments.figures import plan
from experiments.quality import ROOT
from tempcons.api import compose, setting
from tempcons.errors import InputError
from tempcons.pipeline import run
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.runtime.cpu_quota import available_cpus
from tempcons.runtime.threads import limit_threads

DONE, LOG = "done.txt", "log.txt"
MAX_WORKERS = 4  # each needs up to 3 GB

Job = Callable[[Sequence[str], Path], None]


def run_pipeline(settings: Sequence[str], folder: Path) -> None:
    """Do a run in this process, which saves the seconds that its imports take."""
    run(compose(*settings, setting("output.root", folder.parent)), folder)


def run_python(arguments: Sequence[str], folder: Path) -> None:
    """Run Python in the checkout; raise InputError if it fails."""
    if subprocess.run(
        [sys.executable, *arguments], cwd=ROOT, stdout=sys.stdout, stderr=sys.stdout, check=False
    ).returncode:
        raise InputError("figures", f"measuring {folder.name} failed", f"see {folder / LOG}")


def once(job: Job, arguments: Sequence[str], folder: Path) -> None:
    """Do a job with its output in the folder's log, unless it has finished there."""
    if (folder / DONE).exists():
        return
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / LOG).open("w", encoding="utf-8") as log, redirect_stdout(log), redirect_stderr(log):
        job(arguments, folder)
    (folder / DONE).write_text("\n".join(arguments), encoding="utf-8")
    print(f"measured {folder}", flush=True)


def start_worker() -> None:
    """Use one thread, here and in child processes, because results depend on the number of threads."""
    os.environ["OMP_NUM_THREADS"] = "1"
    limit_threads(1)
    keep_freed_memory()
    logging.disable(logging.INFO)


def shared_settings(out: Path) -> list[str]:
    """Return the settings that all runs have."""
    return [setting("output.cache", out / "cache"), "logger.wandb=disabled", "metrics.every_epochs=0"]


def in_parallel(job: Job, jobs: plan.Jobs, out: Path) -> None:
    """Do jobs with one core for each."""
    with ProcessPoolExecutor(min(MAX_WORKERS, available_cpus()), get_context("spawn"), start_worker) as pool:
        list(pool.map(once, [job] * len(jobs), jobs.values(), (out / name for name in jobs)))


def measure_runs(groups: Sequence[plan.Jobs], out: Path) -> None:
    """Do runs, given in groups that share an inversion."""
    runs = {name: [*settings, *shared_settings(out)] for group in groups for name, settings in group.items()}
    # The first run of a group makes the inversion that the others would wait for.
    firsts = (next(iter(group)) for group in sorted(groups, key=len, reverse=True))
    in_parallel(run_pipeline, {name: runs[name] for name in chain(firsts, runs)}, out)


def measure(clips: Path, scale: plan.Scale, out: Path, against: str | None) -> None:
    """Measure quality with one core for each job, then speed with all cores.

    Raises:
        TempconsError: a clip is missing, which is checked first, or a job fails.
    """
    groups, commands = plan.runs(clips, scale), plan.commands(clips, scale, out, shared_settings(out))
    timings = plan.timings(clips, scale, out, against)
    measure_runs(groups, out)
    in_parallel(run_python, commands, out)
    for name, arguments in timings.items():
        once(run_python, arguments, out / name)
