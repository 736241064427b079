"""What all clips of a server share: its options, the library of edits, one thread, and the other processes."""

import asyncio
import secrets
from collections.abc import Callable, Coroutine, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from tempcons.studio.app.helper_process import HelperProcess
from tempcons.studio.app.jobs import NICENESS, WorkerProcess
from tempcons.studio.app.library import Library
from tempcons.studio.app.options import Options
from tempcons.studio.app.time_left import Stage


class Workspace:
    """Runs the server's work off the event loop, and ends all of it when the server stops.

    Attributes:
        track, generate: call a function of :mod:`.tracking` and of :mod:`.generator_process` in their processes.
    """

    def __init__(self, options: Options) -> None:
        self.options = options
        self.library = Library(options.family)
        self.track = HelperProcess("face tracker", niceness=0)
        self.generate = HelperProcess("generator", NICENESS)
        self._painting = ThreadPoolExecutor(1, "painting")
        self._tasks: set[asyncio.Task] = set()
        self._jobs: list[WorkerProcess] = []

    async def paint[Result](self, function: Callable[[], Result]) -> Result:
        """Call a function that takes milliseconds, in the thread that paints."""
        return await asyncio.get_running_loop().run_in_executor(self._painting, function)

    def start[Result](self, coroutine: Coroutine[Any, Any, Result]) -> asyncio.Task[Result]:
        """Run a coroutine in the background."""
        task = asyncio.create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._tasks.discard)
        return task

    def start_job(
        self, task: Sequence[str], kind: str, stages: Sequence[Stage], frames: int, niceness: int
    ) -> WorkerProcess:
        """Start a worker process; see :class:`WorkerProcess`. Workers with the same task wait for each other."""
        log = self.new_folder("logs") / f"{task[0]}.log"
        lock = self.options.temporary / f"{task[0]}.lock"
        self._jobs.append(WorkerProcess(task, log, lock, stages, frames, self.options.durations(kind), niceness))
        return self._jobs[-1]

    def new_folder(self, purpose: str) -> Path:
        """Create an empty folder that is deleted when the program ends."""
        folder = self.options.temporary / purpose / secrets.token_hex(8)
        folder.mkdir(parents=True)
        return folder

    def close(self) -> None:
        """End all tasks, processes and threads, and wait until they write nothing more."""
        for task in self._tasks:
            task.cancel()
        for job in self._jobs:
            job.stop()
        for job in self._jobs:
            job.process.wait()
        self._painting.shutdown(cancel_futures=True)
        self.track.close()
        self.generate.close()
