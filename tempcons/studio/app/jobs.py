"""Start and watch the worker processes that invert a clip or write a video."""

import asyncio
import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from threading import Timer

import psutil

from tempcons import errors
from tempcons.base.runtime.events import Event
from tempcons.studio.app.time_left import Estimate, Progress, Stage, load_durations, save_durations
from tempcons.studio.app.worker import ERROR_SUFFIX, EVENTS_SUFFIX, NOTES_SUFFIX

STOPPED = 130, -signal.SIGINT, 0xC000013A  # the exit codes of an interrupted process; Windows uses the last
POLL_S = 0.1
GRACE_S = 5.0  # a process is killed this long after it was asked to stop, as an import may swallow the interrupt
# The niceness of work that the user waits for. Playback comes first, but such work still gets a quarter of a busy core.
NICENESS = 5
# A process is starved once it lags PATIENCE_S behind a process that gets the fraction MIN_CORES of a core.
MIN_CORES, PATIENCE_S = 0.15, 5.0


class WorkerProcess:
    """A worker process.

    Args:
        task: one of ``worker.TASKS``, and its arguments.
        log: the file for its output.
        lock: a file; jobs with the same one run one after the other.
        stages, frames: what it is expected to do; see :class:`Estimate`.
        durations: the file that holds how long stages took on this machine.
        niceness: how far its priority is below the server's.
    """

    def __init__(
        self,
        task: Sequence[str],
        log: Path,
        lock: Path,
        stages: Sequence[Stage],
        frames: int,
        durations: Path,
        niceness: int = 10,
    ) -> None:
        self.log = log
        self._durations = durations
        self._estimate = Estimate(stages, frames, load_durations(durations))
        self._progress = Progress("Waiting", 0.0, self._estimate.left_s)
        self._bytes_read = 0
        self._killer: Timer | None = None
        log.with_suffix(EVENTS_SUFFIX).write_bytes(b"")
        log.with_suffix(ERROR_SUFFIX).unlink(missing_ok=True)
        worker = [sys.executable, "-m", "tempcons.studio.app.worker"]
        with log.open("w", encoding="utf-8") as file:
            # A process group of its own, so that it is stopped apart from the server. Not a session of its own: Linux
            # divides the processor evenly among sessions, whatever their niceness.
            self.process = subprocess.Popen(
                [*worker, task[0], str(log), str(lock), str(niceness), *task[1:]],
                stdin=subprocess.DEVNULL,
                stdout=file,
                stderr=file,
                env=os.environ | {"PYTHONIOENCODING": "utf-8"},
                process_group=0 if os.name == "posix" else None,
                creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
            )

    @property
    def is_running(self) -> bool:
        return self.process.poll() is None

    @property
    def was_stopped(self) -> bool:
        # A process that is interrupted while it starts may exit with any code.
        return self.process.poll() in STOPPED or (self._killer is not None and bool(self.process.returncode))

    def stop(self) -> None:
        """Ask the process to end. Its finished stages stay in the cache."""
        if self.is_running and self._killer is None:
            self._killer = Timer(GRACE_S, self.process.kill)  # does nothing once the process has ended
            self._killer.daemon = True
            self._killer.start()
            # Windows needs CTRL_BREAK_EVENT in place of SIGINT.
            self.process.send_signal(getattr(signal, "CTRL_BREAK_EVENT", signal.SIGINT))

    @property
    def error(self) -> errors.TempconsError | None:
        """The error that ended the process, with its original type; None unless it failed."""
        if self.is_running or self.was_stopped or not self.process.returncode:
            return None
        try:
            name, *fields = json.loads(self.log.with_suffix(ERROR_SUFFIX).read_text(encoding="utf-8"))
        except FileNotFoundError:
            return errors.TempconsError("page", "Something went wrong", f"see {self.log} while the program runs")
        return getattr(errors, name, errors.TempconsError)(*fields)

    @property
    def notes(self) -> list[str]:
        """The warnings of the process so far."""
        path = self.log.with_suffix(NOTES_SUFFIX)
        return path.read_text(encoding="utf-8", errors="replace").splitlines() if path.exists() else []

    async def wait(self) -> None:
        """Wait until the process has ended, and raise its error if it failed."""
        while self.is_running:
            await asyncio.sleep(POLL_S)
        self.progress()  # saves the durations of the last stages
        if self.error is not None:
            raise self.error

    async def starves(self) -> bool:
        """Wait until the process has ended, and return False; or return True once others leave it too little time.

        Time in which it sleeps, such as for a lock or a download, doesn't count.
        """
        lag_s = 0.0
        used_s = 0.0
        clock_s = time.monotonic()
        with suppress(psutil.NoSuchProcess):
            process = psutil.Process(self.process.pid)
            while self.is_running and lag_s < PATIENCE_S:
                await asyncio.sleep(POLL_S)
                before = used_s, clock_s
                used_s = sum(process.cpu_times()[:2])
                clock_s = time.monotonic()
                wanted_s = clock_s - before[1] if process.status() == psutil.STATUS_RUNNING else 0.0
                lag_s = max(0.0, lag_s + wanted_s - (used_s - before[0]) / MIN_CORES)
        return self.is_running and self._killer is None

    def progress(self) -> Progress:
        """Read the new events, and estimate the progress. No time is left once the process has ended."""
        measured_s = dict(self._estimate.measured_s)
        with self.log.with_suffix(EVENTS_SUFFIX).open("rb") as file:
            file.seek(self._bytes_read)
            for line in file:
                if line.endswith(b"\n"):  # otherwise the line is still being written
                    self._bytes_read += len(line)
                    self._estimate.observe(Event.from_json(line.decode()))
        if measured_s != self._estimate.measured_s:
            save_durations(self._durations, self._estimate.measured_s)
        if not self.is_running:
            return replace(self._progress, left_s=0.0)
        self._progress = self._estimate.update(time.time())
        return self._progress
