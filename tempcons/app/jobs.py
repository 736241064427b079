"""Processes that invert a clip or make a video: their log says how far they are."""

import os
import re
import signal
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from tempcons.app.finished import RUNS
from tempcons.app.words import in_plain_words
from tempcons.cache import write_json
from tempcons.runtime.time_left import Estimate, Part, Progress, known_seconds

SECONDS = RUNS / "seconds.json"  # that parts of jobs took on this machine
STOPPED = 130, -signal.SIGINT, 0xC000013A  # the last one on Windows
# Runs wait for each other, and leave the processor to the page.
IN_TURN = """
import os, signal, sys
if hasattr(signal, "SIGBREAK"):  # how Windows asks a process to end
    signal.signal(signal.SIGBREAK, signal.default_int_handler)
if hasattr(os, "nice"):
    os.nice(10)
from filelock import FileLock
from tempcons.{module} import main
with FileLock(sys.argv.pop(1)):
    main()
"""


class Job:
    """A process that works in its turn.

    Args:
        module: of the package, whose ``main`` it calls.
        settings: as on the command line.
        lock: a file; jobs with the same one wait for each other.
        log: a file for what it says.
        parts: what it does.
        frames: of the clip.
    """

    def __init__(
        self, module: str, settings: Sequence[str], lock: Path, log: Path, parts: Sequence[Part], frames: int
    ) -> None:
        self.log, self.estimate = log, Estimate(parts, frames, known_seconds(SECONDS))
        self.last = Progress("Waiting", 0.0, self.estimate.left_s)
        command = [sys.executable, "-c", IN_TURN.format(module=module), str(lock), *settings]
        with log.open("w", encoding="utf-8") as file:
            own_group = getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0)  # as Windows calls a session
            in_utf8 = os.environ | {"PYTHONIOENCODING": "utf-8"}  # as the log is read
            self.process = subprocess.Popen(
                command, stdout=file, stderr=file, env=in_utf8, start_new_session=True, creationflags=own_group
            )

    @property
    def is_running(self) -> bool:
        return self.process.poll() is None

    def stop(self) -> None:
        """Ask it to end; what it has finished stays in the cache."""
        if self.is_running:
            self.process.send_signal(getattr(signal, "CTRL_BREAK_EVENT", signal.SIGINT))  # Windows has that one

    @property
    def was_stopped(self) -> bool:
        return self.process.poll() in STOPPED

    @property
    def error(self) -> str | None:
        """What went wrong, in plain words."""
        if self.is_running or self.was_stopped or not self.process.returncode:
            return None
        said = re.findall("^error: (.+)", self.log.read_text(encoding="utf-8"), re.MULTILINE)
        return in_plain_words(said[0]) if said else f"Something went wrong; {self.log} says what."

    def progress(self) -> Progress:
        """How far it is; once it has ended, nothing is left."""
        if not self.is_running:
            return replace(self.last, left_s=0.0)
        learned = self.estimate.learned_s
        self.last = self.estimate.update(self.log.read_text(encoding="utf-8"), datetime.now())
        if learned != self.estimate.learned_s:
            write_json(SECONDS, known_seconds(SECONDS) | self.estimate.learned_s)
        return self.last
