"""The log of a run on the terminal: one line for each stage that the manual names. ``train.log`` has the details."""

import logging
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar

from tempcons.base.runtime.events import Event, StageReused, StageStarted, subscribe

log = logging.getLogger(__name__)

# The loggers whose INFO messages the terminal leaves out. Those of progress show after a long silence.
DETAILS = ("tempcons.base.cache", "tempcons.consistency", "tempcons.editing.inversion")
PROGRESS = ("tempcons.base.runtime.progress", "tempcons.networks.training.callbacks")
MAX_SILENCE_S = 120.0

_is_in_stage = ContextVar("is_in_stage", default=False)


@contextmanager
def logged_stage(name: str, note: str | Callable[[], str] = "") -> Iterator[None]:
    """Log how long a stage took, or that it was cached. A stage within another one gets no line of its own.

    Args:
        note: follows in brackets. A function is called when the stage is done.
    """
    if _is_in_stage.get():
        yield
        return
    events: set[type[Event]] = set()
    began = time.monotonic()
    with _is_in_stage.set(True), subscribe(lambda event: events.add(type(event))):
        yield
    is_cached = StageReused in events and StageStarted not in events
    outcome = "from the cache" if is_cached else f"done in {time.monotonic() - began:.0f} s"
    log.info("%s: %s%s", name, outcome, note and f" ({note() if callable(note) else note})")


class TerminalHandler(logging.StreamHandler):
    """Prints messages without their date and module, and leaves out the details of the stages."""

    def __init__(self, stream: object = None) -> None:
        super().__init__(stream)
        self._printed_s = time.monotonic()

    def filter(self, record: logging.LogRecord) -> bool:
        if record.levelno != logging.INFO:
            return True
        if record.name.startswith(PROGRESS):
            return time.monotonic() - self._printed_s > MAX_SILENCE_S
        return not record.name.startswith(DETAILS)

    def format(self, record: logging.LogRecord) -> str:
        self._printed_s = time.monotonic()
        return ("" if record.levelno == logging.INFO else f"{record.levelname.lower()}: ") + super().format(record)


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
