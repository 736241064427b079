"""Estimate the time that a job still needs, from its progress events and the durations of earlier jobs."""

import json
import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from tempcons.base.runtime.events import (
    WRITE_VIDEO,
    Event,
    LoopProgress,
    StageFinished,
    StageReused,
    StageStarted,
)
from tempcons.base.runtime.new_files import write_json

DEMO_FRAMES, DEMO_PIXELS = 72, 640 * 360
PIXEL_EXPONENT = 0.25  # the time per frame grows with this power of its pixel count
PRIOR_S = 20.0  # seconds of work after which the measured speed weighs as much as the expected one
OVERRUN = 0.3  # a late stage is expected to need this fraction of the time since its last event
LOOP_FRACTION = 0.9  # a stage spends this fraction of its time in its loops, and the rest on saving its result
MAX_UNDERESTIMATE, MAX_UNDERESTIMATE_S = 1.3, 10.0  # beyond this factor plus these seconds, the countdown is corrected


@dataclass(frozen=True)
class Stage:
    """A stage that a job is expected to run."""

    name: str  # as in its events
    label: str  # for users
    cost_s: float  # for the demo clip on two idle cores
    per_frame: bool = True  # whether the time grows with the number of frames


READING = (Stage("clip", "Reading the file", 2), Stage("faces", "Finding the face", 7))
ALIGNING = (Stage("geometry", "Finding the face", 1, per_frame=False), Stage("align", "Finding the face", 1))
FITTING = (
    Stage("rough_codes", "Learning the face", 28, per_frame=False),
    Stage("codes", "Learning the face", 27, per_frame=False),
    Stage("invert", "Learning the face", 1, per_frame=False),  # only pivotal tuning has it
    Stage("reconstruction", "Learning the face", 8),
)
EDITING = (Stage("edit", "Editing the face", 7), Stage("unedited", "Editing the face", 3))
PHASES = (
    Stage("target", "Looking for flicker", 3),
    Stage("phase1", "Removing flicker", 34, per_frame=False),
    Stage("phase2", "Removing flicker from details", 33, per_frame=False),
)
COMPOSITING = (Stage("stitch", "Putting the face back", 7),)
WRITING = (Stage(WRITE_VIDEO, "Writing the video", 7),)
REPORTING = (
    *[Stage("metrics", "Measuring", 2, per_frame=False)] * 3,  # the direct edit and both phases
    Stage("full_frames", "Comparing", 22, per_frame=False),
)
INVERSION = READING + ALIGNING + FITTING


def run_stages(layers: Sequence[int], is_photo: bool = False) -> tuple[Stage, ...]:
    """List the stages of a run in order, given the number of layers of each person."""
    count = sum(layers)
    stages = READING + (ALIGNING + FITTING) * len(layers) + EDITING * count
    stages += (() if is_photo else PHASES * count) + COMPOSITING * count
    return stages if is_photo else stages + WRITING + REPORTING


def equivalent_frames(frames: int, size: tuple[int, int]) -> int:
    """Return the number of demo frames that take as long as ``frames`` frames of ``size`` (H, W)."""
    return round(frames * max(1, math.prod(size) / DEMO_PIXELS) ** PIXEL_EXPONENT)


@dataclass(frozen=True)
class Progress:
    """The running stage's label, and the seconds elapsed and left."""

    step: str
    passed_s: float
    left_s: float
    later: tuple[str, ...] = ()  # the labels of the stages that follow, each once


class Estimate:
    """Follows a job's events through its stages. The time left counts down, and rises only if it was far too low.

    Args:
        stages: all that the job may run, in order. Those that it reuses or skips don't count.
        frames: the length of the clip.
        known_s: ``measured_s`` of earlier jobs on this machine.

    Attributes:
        left_s: the latest estimate; at first that of the whole job.
        measured_s: seconds that the finished stages took, by name, scaled to the demo clip's length.
    """

    def __init__(self, stages: Sequence[Stage], frames: int, known_s: Mapping[str, float]) -> None:
        timed = [stage for stage in set(run_stages([1])) if known_s.get(stage.name)]
        slowdown = (PRIOR_S + sum(known_s[s.name] for s in timed)) / (PRIOR_S + sum(s.cost_s for s in timed))
        self.stages = stages
        self._scales = [frames / DEMO_FRAMES if stage.per_frame else 1.0 for stage in stages]
        self._costs_s = [
            scale * known_s.get(stage.name, slowdown * stage.cost_s)
            for stage, scale in zip(stages, self._scales, strict=True)
        ]
        self.left_s = sum(self._costs_s)
        self.measured_s: dict[str, float] = {}
        self._running: list[str] = []  # the innermost stage last
        self._index = 0
        self._fraction = 0.0  # of the current stage
        self._stage_s = self._spent_s = self._expected_s = 0.0  # spent on it; spent on all; expected of finished ones
        self._last_event_s = self._last_update_s = math.inf

    def observe(self, event: Event) -> None:
        """Take the job's next event."""
        self._last_event_s = min(self._last_event_s, event.time_s)  # the clock starts with the first event
        match event:
            case StageStarted(stage=name):
                self._running.append(name)
            case LoopProgress(done=done, total=total) if self._running and self._go_to(self._running[-1], event):
                self._fraction = max(self._fraction, LOOP_FRACTION * done / total)
            case StageFinished(stage=name):
                self._running = self._running[:-1]
                if self._go_to(name, event):
                    self.measured_s[name] = self._stage_s / self._scales[self._index]
                    self._expected_s += self._costs_s[self._index]
                    self._begin(self._index + 1)
            case StageReused(stage=name) if self._go_to(name, event):
                self._begin(self._index + 1)

    def update(self, now_s: float) -> Progress:
        """Estimate the progress at a Unix time."""
        quiet_s = max(now_s - self._last_event_s, 0.0)
        label, left_s = "Finishing", 0.0
        if self._index < len(self.stages):
            label = self.stages[self._index].label
            current_s, *later_s = self._costs_s[self._index :]
            speed = (self._expected_s + self._fraction * current_s + PRIOR_S) / (self._spent_s + PRIOR_S)
            left_s = max((1 - self._fraction) * current_s / speed - quiet_s, OVERRUN * quiet_s) + sum(later_s) / speed
        elapsed_s = max(now_s - self._last_update_s, 0.0)
        self._last_update_s = now_s
        if 0 < self.left_s < left_s < MAX_UNDERESTIMATE * self.left_s + MAX_UNDERESTIMATE_S:
            # Count down more slowly until both meet: by (shown / estimate)^2 seconds per second.
            left_s = min(self.left_s, 1 / (1 / left_s - 1 / (left_s + elapsed_s) + 1 / self.left_s))
        self.left_s = left_s
        later = dict.fromkeys(stage.label for stage in self.stages[self._index :] if stage.label != label)
        return Progress(label, self._spent_s + quiet_s, left_s, tuple(later))

    def _go_to(self, name: str, event: Event) -> bool:
        """Make the next stage of this name the current one, and book the time on it; False if none is expected."""
        index = next((i for i in range(self._index, len(self.stages)) if self.stages[i].name == name), None)
        if index is None:
            return False
        if index != self._index:
            self._begin(index)
        elapsed_s = event.time_s - self._last_event_s
        self._last_event_s = event.time_s
        self._stage_s += elapsed_s
        self._spent_s += elapsed_s
        return True

    def _begin(self, index: int) -> None:
        self._index = index
        self._fraction = 0.0
        self._stage_s = 0.0


def load_durations(file: Path) -> dict[str, float]:
    """Read the ``measured_s`` of earlier jobs; empty if the file is missing or damaged."""
    try:
        return {name: float(seconds) for name, seconds in json.loads(file.read_text(encoding="utf-8")).items()}
    except OSError, ValueError, AttributeError, TypeError:
        return {}


def save_durations(file: Path, measured_s: Mapping[str, float]) -> None:
    """Add measured durations to those in a file."""
    if measured_s:
        file.parent.mkdir(parents=True, exist_ok=True)
        write_json(file, {**load_durations(file), **measured_s})
