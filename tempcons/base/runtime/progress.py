"""Progress of a loop: a bar on a terminal, an occasional log line elsewhere, and events for listeners."""

import logging
import sys
import time
from collections.abc import Iterable, Iterator, Sized
from contextlib import ExitStack

from tempcons.base.runtime.events import LoopProgress, emit
from tempcons.base.runtime.shared_context import shared_context

log = logging.getLogger(__name__)

LOG_EVERY_S, EMIT_EVERY_S = 15.0, 0.25


def track[Item](iterable: Iterable[Item], description: str, total: int | None = None) -> Iterable[Item]:
    """Yield the ``total`` items of ``iterable``, and show the progress and the time left."""
    if total is None and isinstance(iterable, Sized):
        total = len(iterable)
    iterable = _reported(iterable, description, total, logs=not sys.stderr.isatty())
    if sys.stderr.isatty():
        import rich.progress  # lazy: slow to import
        from rich.console import Console

        return rich.progress.track(iterable, description, total, console=Console(stderr=True), transient=True)
    return iterable


@shared_context
def show_progress() -> Iterator[None]:
    """Show the package's log during a call from Python, unless the caller has given the logger "tempcons" a level."""
    package = logging.getLogger("tempcons")
    handler = logging.StreamHandler()
    with ExitStack() as restore:
        if not package.level:
            package.setLevel(logging.INFO)
            restore.callback(package.setLevel, logging.NOTSET)
        if not package.hasHandlers():
            package.addHandler(handler)
            restore.callback(package.removeHandler, handler)
        yield


def _reported[Item](iterable: Iterable[Item], description: str, total: int | None, logs: bool) -> Iterator[Item]:
    started_s = logged_s = emitted_s = time.monotonic()
    for done, item in enumerate(iterable, start=1):
        # Before the item is yielded, because a consumer that counts the items never resumes after the last one.
        if done == total or (done < (total or 0) and time.monotonic() - emitted_s >= EMIT_EVERY_S):
            emitted_s = time.monotonic()
            emit(LoopProgress(done, total or 0))
        yield item
        if logs and time.monotonic() - logged_s >= LOG_EVERY_S:
            logged_s = time.monotonic()
            left = f" of {total}, {(logged_s - started_s) / done * (total - done):.0f} s left" if total else ""
            log.info("%s: %d%s", description, done, left)
