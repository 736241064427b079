"""Tells the caller of a Python function which stages came from the cache."""

import logging
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from tempcons.base.runtime.events import Event, StageReused, subscribe


@contextmanager
def collect_reused() -> Iterator[list[str]]:
    """Yield a list that gets the name of each stage that this thread takes from the cache."""
    stages: list[str] = []
    thread = threading.get_ident()

    def collect(event: Event) -> None:
        if isinstance(event, StageReused) and threading.get_ident() == thread and event.stage not in stages:
            stages.append(event.stage)

    with subscribe(collect):
        yield stages


def print_reused(stages: list[str]) -> None:
    """Name these stages in one line, unless the log is on, as it is on the command line."""
    if stages and not logging.getLogger("tempcons").isEnabledFor(logging.INFO):
        print(f"from the cache: {', '.join(stages)}")
