"""The process of a job: ``python -m tempcons.app.worker TASK LOG LOCK NICENESS ARGUMENT...``.

It reports to the server through two files next to its log: its progress events, and the error that ended it.
"""

import logging
import os
import signal
import sys
from collections.abc import Callable
from pathlib import Path

from filelock import FileLock

from tempcons.api import compose
from tempcons.errors import TempconsError
from tempcons.runtime.events import subscribe
from tempcons.runtime.json_file import write_json
from tempcons.settings.cli import report_errors

EVENTS_SUFFIX, ERROR_SUFFIX = ".events", ".error"


def invert(*settings: str) -> None:
    """Invert a clip into the cache."""
    from tempcons.app.editor import open_editor

    open_editor(compose(*settings))


def run(folder: str, *settings: str) -> None:
    """Run the pipeline into a folder."""
    config = compose(*settings)
    from tempcons import pipeline

    pipeline.run(config, Path(folder))


TASKS: dict[str, Callable[..., None]] = {"invert": invert, "run": run}


def main(task: str, log: str, lock: str, niceness: str, *arguments: str) -> None:
    """Do one of ``TASKS`` while holding the file ``lock``, at a priority that leaves the processor to the page."""
    # A shell starts background programs with SIGINT ignored; Windows stops a process with SIGBREAK.
    signal.signal(getattr(signal, "SIGBREAK", signal.SIGINT), signal.default_int_handler)
    if hasattr(os, "nice"):
        os.nice(int(niceness))
    logging.basicConfig(level=logging.INFO, format="[%(asctime)s][%(name)s][%(levelname)s] - %(message)s")
    with (
        report_errors(),
        FileLock(lock),
        Path(log).with_suffix(EVENTS_SUFFIX).open("a", encoding="utf-8", buffering=1) as events,
        subscribe(lambda event: events.write(f"{event.to_json()}\n")),
    ):
        try:
            TASKS[task](*arguments)
        except TempconsError as error:
            write_json(Path(log).with_suffix(ERROR_SUFFIX), [type(error).__name__, error.stage, error.what, error.hint])
            raise


if __name__ == "__main__":
    main(*sys.argv[1:])
