"""Typed progress events. Stages emit them; the log and the page subscribe to them."""

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import asdict, dataclass, field


@dataclass(frozen=True)
class Event:
    """Base class of all events."""

    time_s: float = field(default_factory=time.time, kw_only=True)  # Unix time

    def to_json(self) -> str:
        """Serialise the event as one line, for another process."""
        return json.dumps([type(self).__name__, asdict(self)])

    @staticmethod
    def from_json(line: str) -> Event:
        """Invert :meth:`to_json`."""
        name, fields = json.loads(line)
        return {kind.__name__: kind for kind in Event.__subclasses__()}[name](**fields)


@dataclass(frozen=True)
class StageStarted(Event):
    """A stage began to compute. Stages nest."""

    stage: str  # its name in the cache, or ``WRITE_VIDEO``


@dataclass(frozen=True)
class StageFinished(Event):
    """The innermost running stage finished."""

    stage: str


@dataclass(frozen=True)
class StageReused(Event):
    """A stage's result was found in the cache."""

    stage: str


@dataclass(frozen=True)
class LoopProgress(Event):
    """A loop of the innermost running stage completed ``done`` of its ``total`` frames, steps or epochs."""

    done: int
    total: int


@dataclass(frozen=True)
class CurvePoint(Event):
    """A point of a phase's training curve. It may be emitted more than once."""

    run: str | None  # id of the run's log; None for work that isn't logged
    phase: str  # "phase1" or "phase2"
    values: dict[str, float]  # with the "step" within the phase


@dataclass(frozen=True)
class EpochPoint(Event):
    """Values that a phase's module or a callback has given to Lightning's logger, usually after an epoch."""

    run: str
    phase: str
    step: int  # within the phase
    values: dict[str, float]


WRITE_VIDEO = "video"  # the only stage that isn't cached

Listener = Callable[[Event], object]
_listeners: list[Listener] = []  # for the whole process, because a stage's loops may run in other threads


def emit(event: Event) -> None:
    """Call every listener with an event."""
    for listener in tuple(_listeners):
        listener(event)


@contextmanager
def subscribe(listener: Listener) -> Iterator[None]:
    """Call ``listener`` with each event that is emitted within this context."""
    _listeners.append(listener)
    try:
        yield
    finally:
        _listeners.remove(listener)


@contextmanager
def running(stage: str) -> Iterator[None]:
    """Emit the start of a stage, and its end unless it raises."""
    emit(StageStarted(stage))
    yield
    emit(StageFinished(stage))
