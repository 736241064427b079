"""Runs the jobs that the raw files lack, and saves each one's rows as soon as it ends."""

import os
import subprocess
import sys
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

import cv2
from filelock import FileLock

from experiments.figures.raw import read_rows, save_job
from experiments.folders import ROOT
from experiments.table import Job, Options, Table
from tempcons.errors import InputError

LOG = "log.txt"
MAX_WORKERS = 4  # each needs up to 3 GB


@dataclass(frozen=True)
class Measurement:
    """Measures tables at one commit."""

    options: Options
    raw: Path  # folder of the raw files
    out: Path  # for the jobs' folders
    commit: str
    machine: str
    keeps_earlier: bool = False  # rows of other commits count as measured

    def measure(self, tables: Iterable[Table]) -> None:
        """Run the missing jobs: several at a time, and then the timed ones alone.

        Raises:
            InputError: a clip is missing, which is checked first; or a job failed, which doesn't stop the others.
        """
        jobs = [(table.name, job) for table in tables for job in self.missing(table)]
        for table, job in jobs:
            job.commands(self.out / table / job.name)  # finds its clips
        failed: list[Path] = []
        for is_timed, workers in (False, min(MAX_WORKERS, cv2.getNumberOfCPUs())), (True, 1):
            pool = ThreadPoolExecutor(workers)
            try:
                logs = pool.map(lambda pair: self.run(*pair), (pair for pair in jobs if pair[1].is_timed == is_timed))
                failed += filter(None, logs)
            finally:
                pool.shutdown(cancel_futures=True)  # an interruption must not start the waiting jobs
        if failed:
            raise InputError("figures", f"{len(failed)} of {len(jobs)} jobs failed", f"see {failed[0]}")

    def missing(self, table: Table) -> list[Job]:
        """Return the jobs of a table that are still to be run."""
        rows = read_rows(self.raw / f"{table.name}.csv")
        done = set(rows.job if self.keeps_earlier else rows.job[rows.commit == self.commit])
        return [job for job in table.jobs(self.options) if job.name not in done]

    def run(self, table: str, job: Job) -> Path | None:
        """Run a job and save its rows. Returns its log if it failed."""
        folder = self.out / table / job.name
        folder.mkdir(parents=True, exist_ok=True)
        threads = {} if job.is_timed else {"OMP_NUM_THREADS": "1"}  # results depend on their number
        with (folder / LOG).open("w", encoding="utf-8") as log:
            for arguments in job.commands(folder):
                command = [sys.executable, *arguments]
                variables = os.environ | threads
                if subprocess.run(command, cwd=ROOT, env=variables, stdout=log, stderr=log, check=False).returncode:
                    return folder / LOG
        with FileLock(self.out / f"{table}.lock"):
            save_job(self.raw / f"{table}.csv", job.name, job.read(folder), self.commit, self.machine)
        print(f"measured {table}: {job.name}", flush=True)
        return None
