"""The process of a job: ``python -m tempcons.studio.app.worker TASK LOG LOCK NICENESS ARGUMENT...``.

It reports its progress events, its warnings and the error that ended it through a file next to its log. The server and
its workers exchange pickles, in a temporary folder that only their user can open.
"""

import logging
import os
import pickle
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from filelock import FileLock

from tempcons.api import compose
from tempcons.base.runtime.events import subscribe
from tempcons.base.settings.cli import report_errors
from tempcons.errors import TempconsError
from tempcons.studio.app.notes import forward_warnings

MESSAGES_SUFFIX, FILTER_FILE = ".messages", "filter.pickle"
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
    from tempcons.studio.filters.apply import apply_filters
    from tempcons.studio.filters.settings import parse_settings
    from tempcons.video.output import Targets

    filters = pickle.loads(Path(folder, FILTER_FILE).read_bytes())
    apply_filters(filters, Path(source), Targets(Path(folder)), parse_settings(settings))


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

    def send(message: object) -> None:
        with Path(log).with_suffix(MESSAGES_SUFFIX).open("ab") as file:
            file.write(pickle.dumps(message))

    with report_errors(), FileLock(lock), forward_warnings(send, all_threads=True), subscribe(send):
        try:
            TASKS[task](*arguments)
        except TempconsError as error:
            send(error)
            raise


if __name__ == "__main__":
    main(*sys.argv[1:])
