"""Progress with time left: a bar on a terminal, a line now and then in the log elsewhere."""

import logging
import sys
import time
from collections.abc import Iterable, Iterator, Sized
from typing import TypeVar

import rich.progress
from rich.console import Console

Item = TypeVar("Item")

log = logging.getLogger(__name__)

LOG_EVERY_S = 15.0


def track(iterable: Iterable[Item], description: str, total: int | None = None) -> Iterable[Item]:
    """Yield what ``iterable`` yields, of which there are ``total``, and show how long it still takes."""
    if total is None and isinstance(iterable, Sized):
        total = len(iterable)
    if sys.stderr.isatty():
        return rich.progress.track(iterable, description, total, console=Console(stderr=True), transient=True)
    return _logged(iterable, description, total)


def _logged(iterable: Iterable[Item], description: str, total: int | None) -> Iterator[Item]:
    began = said = time.monotonic()
    for done, item in enumerate(iterable, start=1):
        yield item
        now = time.monotonic()
        if now - said >= LOG_EVERY_S:
            said = now
            left = f" of {total}, {(now - began) / done * (total - done):.0f} s left" if total else ""
            log.info("%s: %d%s", description, done, left)
