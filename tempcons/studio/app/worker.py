"""The process of a job: ``python -m tempcons.studio.app.worker TASK LOG LOCK NICENESS ARGUMENT...``.

It reports to the server through files next to its log: its progress events, its warnings, and the error that ended it.
"""

import logging
import os
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from filelock import FileLock

from tempcons.api import compose
from tempcons.base.runtime.events import subscribe
from tempcons.base.runtime.new_files import write_json
from tempcons.base.settings.cli import report_errors
from tempcons.errors import TempconsError
from tempcons.studio.app.notes import forward_warnings

EVENTS_SUFFIX, NOTES_SUFFIX, ERROR_SUFFIX = ".events", ".notes", ".error"
IDLE = 19  # the niceness of a job that may use only idle cores


def invert(*settings: str) -> None:
    """Invert a clip into the cache."""
    from tempcons.studio.app.editor import open_editor

    open_editor(compose(*settings))


def run(folder: str, *settings: str) -> None:
    """Run the pipeline into a folder."""
    config = compose(*settings)
    from tempcons.run import pipeline

    pipeline.run_pipeline(config, Path(folder))


def apply(folder: str, source: str, *settings: str) -> None:
    """Apply the filters that the server has put into a folder to a video or a photo, and write the result there."""
    from tempcons.studio.app.handover import load_handover
    from tempcons.studio.filters.apply import apply_filters
    from tempcons.studio.filters.settings import parse_settings
    from tempcons.video.output import Targets

    apply_filters(load_handover(Path(folder)), Path(source), Targets(Path(folder)), parse_settings(settings))


def compare(page: str, source: str, saved: str, start: str, first_edited: str) -> None:
    """Write the page that compares a saved video with its source."""
    from tempcons.studio.app.comparison import write_comparison

    write_comparison(Path(page), Path(source), Path(saved), int(start), int(first_edited))


TASKS: dict[str, Callable[..., None]] = {"invert": invert, "run": run, "apply": apply, "compare": compare}


def main(task: str, log: str, lock: str, niceness: str, *arguments: str) -> None:
    """Do one of ``TASKS`` while holding the file ``lock``, at a priority that leaves the processor to the page."""
    # A shell starts background programs with SIGINT ignored; Windows stops a process with SIGBREAK.
    signal.signal(getattr(signal, "SIGBREAK", signal.SIGINT), signal.default_int_handler)
    if hasattr(os, "nice"):
        os.nice(int(niceness))
    # On Linux, a process with the highest niceness still delays the preview's frames.
    if int(niceness) == IDLE and hasattr(os, "SCHED_IDLE"):
        with suppress(OSError):  # some sandboxes refuse it
            os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    logging.basicConfig(level=logging.INFO, format="[%(asctime)s][%(name)s][%(levelname)s] - %(message)s")
    with (
        report_errors(),
        FileLock(lock),
        Path(log).with_suffix(EVENTS_SUFFIX).open("a", encoding="utf-8", buffering=1) as events,
        Path(log).with_suffix(NOTES_SUFFIX).open("w", encoding="utf-8", errors="replace", buffering=1) as notes,
        forward_warnings(lambda note: notes.write(f"{note}\n"), all_threads=True),
        subscribe(lambda event: events.write(f"{event.to_json()}\n")),
    ):
        try:
            TASKS[task](*arguments)
        except TempconsError as error:
            write_json(Path(log).with_suffix(ERROR_SUFFIX), [type(error).__name__, error.stage, error.what, error.hint])
            raise


if __name__ == "__main__":
    main(*sys.argv[1:])
