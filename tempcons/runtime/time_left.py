"""How far a job is, and how long it will still take: by its log, and by how long its parts took before."""

import json
import logging
import math
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

from tempcons.runtime.json_file import write_json

log = logging.getLogger(__name__)

DEMO_FRAMES, DEMO_PIXELS = 72, 640 * 360
BY_PIXELS = 0.25  # the power of their number with which the time for a frame grows
TELL_EVERY_S = 30.0
TRUST_S = 20.0  # of work, after which a measured pace counts as much as the one that was expected
LATE = 0.3  # of the time that a part has taken, where that is longer than foreseen
LINE = re.compile(r"^\[([^\]]+)\]\[[^\]]+\]\[\w+\] - (.*)", re.MULTILINE)
OF = r"(\d+) of (\d+)"


@dataclass(frozen=True)
class Part:
    """A part of a step."""

    step: str  # its name in the cache
    says: str  # what it does
    mark: str  # what the log says when it is done, or how much of it is
    cost_s: float  # seconds that it takes for the demo clip on two idle cores
    grows: bool = True  # whether it takes longer for more frames
    times: float = 1.0  # as many frames as the other parts it works on


READING = (
    Part("clip", "Reading the video", "clip: done", 2),
    Part("faces", "Finding the face", f"finding the face: {OF}|faces: done", 4),
)
LEARNING = (
    Part("align", "Finding the face", "align: done", 5),
    Part("rough_codes", "Learning the face", f"rough codes: epoch {OF}", 28, grows=False),
    Part("codes", "Learning the face", f"codes: epoch {OF}", 27, grows=False),
    Part("invert", "Learning the face", f"noise up to 64 px: epoch {OF}", 17, grows=False),
    Part("invert", "Learning the face", f"noise up to 128 px: epoch {OF}", 14, grows=False),
    Part("invert", "Learning the face", "invert: done", 3, grows=False),
)
EDITING = (
    Part("geometry", "Fitting the mesh", f"fitting the mesh: {OF}|geometry: done", 3),
    Part("edit", "Editing each frame", "edit: done", 6),
    Part("target", "Looking for flicker", "target: done", 3),
    Part("phase1", "Steadying the edit", rf"phase1 \(.*\): epoch {OF}", 31, grows=False),
    Part("phase1", "Steadying the edit", "phase1: done", 3, grows=False),
    Part("phase2", "Steadying its details", rf"phase2 \(.*\): epoch {OF}", 30, grows=False),
    Part("phase2", "Steadying its details", "phase2: done", 3),
)
MEASURING = (Part("metrics", "Measuring", "metrics: done", 2, grows=False),) * 3  # the edit and both phases
PUTTING_BACK = (Part("stitch", "Putting the face back", f"cutting out the edit: {OF}|stitch: done", 7),)
WRITING = (Part("video", "Writing the video", f"writing the video: {OF}|.* is finished; now", 7),)
COMPARING = (Part("full_frames", "Comparing", "full_frames: done", 22, grows=False),)


INVERSION = READING + LEARNING  # before all frames can be edited


def making(people: int, learned: bool = False) -> tuple[Part, ...]:
    """What is done for a video, one person after the other; ``learned``: without what was done before."""
    before, learning = ((), ()) if learned else (READING, LEARNING)
    other = learning + EDITING + PUTTING_BACK
    return before + learning + EDITING + PUTTING_BACK + other * (people - 1) + WRITING + MEASURING + COMPARING


def like_the_demo(frames: int, size: tuple[int, int]) -> int:
    """How many frames of the demo clip take as long as so many of ``size`` (H, W)."""
    return round(frames * max(1, math.prod(size) / DEMO_PIXELS) ** BY_PIXELS)


@dataclass(frozen=True)
class Progress:
    """What is under way, and about how many seconds have passed and are left."""

    step: str
    passed_s: float
    left_s: float


class Estimate:
    """Says how far a job is; the time left never climbs.

    Args:
        parts: all that the job may do, in this order. What it finds in the cache or leaves out doesn't count.
        frames: of the clip.
        known_s: what parts took on this machine before, by their mark; see ``learned_s``.

    Attributes:
        left_s: seconds; before the first update, those of the whole job.
        learned_s: seconds that finished parts took, for as many frames as the demo clip has.
    """

    def __init__(self, parts: Sequence[Part], frames: int, known_s: Mapping[str, float]) -> None:
        timed = [(known_s[part.mark], part.cost_s) for part in making(1) if known_s.get(part.mark)]
        slowness = (TRUST_S + sum(known for known, _ in timed)) / (TRUST_S + sum(cost for _, cost in timed))
        self.parts = parts
        self.scales = [part.times * frames / DEMO_FRAMES if part.grows else 1.0 for part in parts]
        costs = [known_s.get(part.mark, slowness * part.cost_s) for part in parts]
        self.costs = [cost * by for cost, by in zip(costs, self.scales, strict=True)]
        self.left_s, self.at = sum(self.costs), datetime.max
        self.learned_s: dict[str, float] = {}

    def update(self, log: str, now: datetime) -> Progress:
        """What a log tells now."""
        logged = read(log, self.parts, now)
        finished = {number: took_s for number, took_s in logged.spent_s.items() if number < logged.current}
        self.learned_s = {self.parts[number].mark: took_s / self.scales[number] for number, took_s in finished.items()}
        spent, since = sum(logged.spent_s.values()), (now - logged.last).total_seconds()
        done = sum(self.costs[number] for number, took_s in finished.items() if took_s)
        left, says, left_s = self.costs[logged.current :], "Writing the results", 0.0
        if any(left):
            done += logged.share * left[0]
            left[0] *= 1 - logged.share
            first = next(number for number, cost in enumerate(left) if cost)
            says = self.parts[logged.current + first].says
            pace = (done + TRUST_S) / (spent + TRUST_S)  # seconds of expected work that are done in a second
            left_s = max(left[first] / pace - since, LATE * since) + sum(left[first + 1 :]) / pace
        passed, self.at = max((now - self.at).total_seconds(), 0.0), now
        if 0 < self.left_s < left_s:  # falls slower until they meet: by (shown / estimate)^2 seconds in a second
            left_s = 1 / (1 / left_s - 1 / (left_s + passed) + 1 / self.left_s)
        self.left_s = min(self.left_s, left_s)
        return Progress(says, spent + since, self.left_s)


@dataclass
class Logged:
    """What a log tells of a job's parts."""

    # seconds that parts have taken so far, by number: 0 for what was left out; without what was reused
    spent_s: dict[int, float]
    current: int  # number of the part that is under way
    share: float  # how much of it is done, in [0, 1)
    last: datetime  # when the log last named something done, or began


def read(log: str, parts: Sequence[Part], now: datetime) -> Logged:
    """Follow a log through the parts of a job, which come in this order."""
    lines = [(datetime.fromisoformat(time.replace(",", ".")), text) for time, text in LINE.findall(log)]
    logged = Logged({}, 0, 0.0, lines[0][0] if lines else now)
    for time, text in lines:
        for number in range(logged.current, len(parts)):
            step = parts[number].step
            if text == f"{step}: reused":
                others = (n for n in range(number, len(parts)) if parts[n].step != step)
                logged.current, logged.share, logged.last = next(others, len(parts)), 0.0, time
                break
            if found := re.match(parts[number].mark, text):
                done, total = (int(count or 1) for count in found.groups() or (1, 1))
                for reached in range(logged.current, number + 1):
                    logged.spent_s.setdefault(reached, 0.0)
                logged.spent_s[number] += (time - logged.last).total_seconds()
                logged.current, logged.share, logged.last = number + (done == total), done / total % 1, time
                break
    return logged


def known_seconds(file: Path) -> dict[str, float]:
    """What parts of jobs took last time, by their marks."""
    try:
        return {name: float(seconds) for name, seconds in json.loads(file.read_text(encoding="utf-8")).items()}
    except (OSError, ValueError, AttributeError, TypeError):  # none yet, or not ours
        return {}


class TimeLeftLog(logging.Handler):
    """A context in which the log says how long the whole run still takes: at the start, and while it runs.

    Args:
        parts, frames: see :class:`Estimate`.
        file: what the parts took in the last run of this kind; a run that ends well writes it.
        is_usual: the parts' own costs are about right. If not, nothing is said until a run has been timed.
    """

    def __init__(self, parts: Sequence[Part], frames: int, file: Path, is_usual: bool) -> None:
        super().__init__()
        known = known_seconds(file)
        self.file, self.estimate, self.tells = file, Estimate(parts, frames, known), is_usual or bool(known)
        self.said = datetime.now()
        self.lines = f"[{self.said}][run][INFO] - begins\n"

    def __enter__(self) -> None:
        if self.tells:
            log.info("this run takes %s, or less with steps from the cache", in_minutes(self.estimate.left_s))
        logging.getLogger("tempcons").addHandler(self)

    def emit(self, record: logging.LogRecord) -> None:
        now = datetime.fromtimestamp(record.created)
        self.lines += f"[{now}][run][INFO] - {record.getMessage()}\n"
        left_s = self.estimate.update(self.lines, now).left_s
        if self.tells and record.name != log.name and left_s and (now - self.said).total_seconds() > TELL_EVERY_S:
            self.said = now
            log.info("the whole run: %s left", in_minutes(left_s))

    def __exit__(self, error: type[BaseException] | None, *details: object) -> None:
        logging.getLogger("tempcons").removeHandler(self)
        if error is None and self.estimate.learned_s:
            self.file.parent.mkdir(exist_ok=True)
            write_json(self.file, known_seconds(self.file) | self.estimate.learned_s)


def in_minutes(seconds: float) -> str:
    """A time no more exact than an estimate is."""
    return f"about {round(seconds / 60)} minutes" if seconds >= 90 else f"about {10 * math.ceil(seconds / 10)} seconds"
