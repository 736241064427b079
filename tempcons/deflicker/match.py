"""Temporal alignment: which frame of the original an edited frame was made from, by what both show.

A straight line through the similarities of both videos' frames gives the rate. Dynamic programming then follows that
line, and jumps where frames were left out.
"""

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from tempcons.errors import InputError
from tempcons.frames import spread
from tempcons.results import Clip

SAME_SHAPE = 0.03  # of the ratio of width and height; tools round sides to multiples of 8 or 16
MARGIN = 8  # frames
JUMP = 0.05  # what it costs to leave out frames, or to go back: as much as 0.05 less alike in one frame
UNLIKE = 0.2  # unrelated pictures are less alike, on average
SAMPLES = 64  # edited frames by which lines are compared
FACTORS = range(2, 11)  # by which tools skip or interpolate frames
USUAL_FPS = (8, 10, 12, 15, 16, 24, 25, 30, 48, 50, 60)  # that tools resample to
# A less usual rate must leave at most this fraction of the mismatch, and less by this much a frame, which is noise.
BETTER, NOISE = 0.5, 1e-4
INTERPOLATED = 0.75  # original frames for each edited one, below which the edit has frames of its own


@dataclass(frozen=True)
class Alignment:
    """Where the frames of an edit lie in its original, in frames of that, which may be fractional and beyond its ends.

    Attributes:
        line: (T,) at a constant rate from the first frame on.
        positions: (T,) with the jumps.
    """

    line: np.ndarray
    positions: np.ndarray

    @property
    def step(self) -> float:
        """Frames of the original from one edited frame to the next."""
        return float(self.line[-1] - self.line[0]) / max(len(self.line) - 1, 1)

    @property
    def is_interpolated(self) -> bool:
        """Whether many edited frames lie between those of the original."""
        return self.step < INTERPOLATED

    def outside(self, count: int) -> int:
        """How many edited frames lie before or after an original of ``count`` frames."""
        return max(int(((path <= -1) | (path >= count)).sum()) for path in (self.line, self.positions))


class Mismatch:
    """How much less an edited frame is like a frame of the original than like its best one, from their signatures."""

    def __init__(self, edited: np.ndarray, original: np.ndarray) -> None:
        self.edited, self.original = edited, original
        blocks = np.array_split(edited, -(-len(edited) // SAMPLES))
        self.best = np.concatenate([(block @ original.T).max(1) for block in blocks])
        # Beyond the original's ends a frame counts half as a frame chosen at random: worse than a match, better than
        # a wrong one.
        self.beyond = (self.best - edited @ original.mean(0)) / 2

    def row(self, index: int, start: int, stop: int, most_beyond: float = np.inf) -> np.ndarray:
        """(stop - start,) of an edited frame and the original's positions from ``start`` on, also beyond its ends."""
        costs = np.full(stop - start, min(float(self.beyond[index]), most_beyond))
        first, end = max(start, 0), min(stop, len(self.original))
        if first < end:
            costs[first - start : end - start] = self.best[index] - self.original[first:end] @ self.edited[index]
        return costs


def match(edited: Clip, original: Clip, edited_patterns: np.ndarray, original_patterns: np.ndarray) -> Alignment:
    """Align an edit with its original: it may start later, go on longer, lack frames, or have another rate.

    Args:
        edited_patterns, original_patterns: the clips' signatures.

    Raises:
        InputError: they have different shapes, or don't show the same.
    """
    (height, width), (tall, wide) = edited.frames.size, original.frames.size
    if abs(width / height / (wide / tall) - 1) > SAME_SHAPE:
        finding = f"{edited.source.name} is {width}x{height}, {original.source.name} {wide}x{tall}: another shape"
        raise InputError("steady", finding, "crop the original as the edit is, or leave it out")
    mismatch, usual, count = (
        Mismatch(edited_patterns, original_patterns),
        _usual(edited, original),
        len(original.frames),
    )
    line_cost, offset = _best_offset(mismatch, usual)
    cost, alignment = _follow(mismatch, usual, offset)
    for rates in _other_rates(usual, original):
        (other_line_cost, offset), rate = min((_best_offset(mismatch, rate * usual), rate) for rate in rates)
        if other_line_cost < BETTER * line_cost - NOISE:
            other_cost, other = _follow(mismatch, rate * usual, offset)
            if other_cost < BETTER * cost - NOISE:
                line_cost, cost, alignment = other_line_cost, other_cost, other
    nearest = np.rint(alignment.positions).astype(np.int64)
    inside = (nearest >= 0) & (nearest < count)
    if not inside.any() or (original_patterns[nearest[inside]] * edited_patterns[inside]).sum(1).mean() < UNLIKE:
        finding = f"{edited.source.name} doesn't show what {original.source.name} shows"
        raise InputError("steady", finding, "give the video that the edit was made from, or leave it out")
    return alignment


def times_at(original: Clip, positions: np.ndarray) -> np.ndarray:
    """(T,) seconds at positions (T,) in a clip; beyond its ends it goes on at its frame rate."""
    inside = positions.clip(0, len(original.frames) - 1)
    times = np.interp(inside, np.arange(len(original.frames)), original.timestamps_s)
    return times + (positions - inside) / original.fps


def _usual(edited: Clip, original: Clip) -> np.ndarray:
    """(T,) positions in the original by time; by number for a folder of images, which has no times."""
    if edited.source.is_dir() or original.source.is_dir():
        return np.arange(len(edited.frames), dtype=np.float64)
    times, known = (clip.timestamps_s - clip.timestamps_s[0] for clip in (edited, original))
    return np.interp(times, known, np.arange(len(known))) + (times - known[-1]).clip(0) * original.fps


def _other_rates(usual: np.ndarray, original: Clip) -> Iterator[list[float]]:
    """Factors of the usual positions: whole ones first, then those of other frame rates and of the same duration."""
    yield [float(factor**sign) for factor in FACTORS for sign in (1, -1)]
    same_duration = len(original.frames) / max(usual[-1], 1) * (len(usual) - 1) / len(usual)
    yield [same_duration, *(original.fps / fps for fps in USUAL_FPS)]


def _best_offset(mismatch: Mismatch, line: np.ndarray) -> tuple[float, int]:
    """The least mean mismatch along a line (T,) of positions, and the offset in frames at which it is reached."""
    start, stop = -round(line[-1]), len(mismatch.original)
    offsets, indices = np.arange(start, stop), spread(len(line), SAMPLES)
    costs = np.mean([mismatch.row(t, start + round(line[t]), stop + round(line[t])) for t in indices], 0)
    best = int((costs + NOISE * (offsets != 0)).argmin())
    return float(costs[best]), int(offsets[best])


def _follow(mismatch: Mismatch, line: np.ndarray, offset: int) -> tuple[float, Alignment]:
    """The best path along a line (T,) with jumps (Viterbi), and its cost for each frame."""
    spare = len(mismatch.original) - 1 - round(line[-1])
    start, stop = min(offset, 0) - MARGIN, max(offset, spare, 0) + MARGIN + 1
    shifts = np.arange(start, stop)
    costs = np.abs(shifts) * NOISE  # where nothing moves, all are alike
    came_from = np.empty((len(line), len(shifts)), np.int32)
    for t, position in enumerate(np.rint(line).astype(int).tolist()):
        best = int(costs.argmin())
        jumps = costs > costs[best] + JUMP
        came_from[t] = np.where(jumps, best, np.arange(len(shifts)))
        # Beyond the ends a frame costs less than a jump, or the path would cling to the last frame by jumping back.
        row = mismatch.row(t, position + start, position + stop, most_beyond=0.9 * JUMP)
        costs = np.where(jumps, costs[best] + JUMP, costs) + row
    path, state = np.empty(len(line), np.int64), int(costs.argmin())
    for t in reversed(range(len(line))):
        path[t], state = shifts[state], came_from[t, state]
    nearest = (np.rint(line).astype(int) + path).tolist()
    cost = sum(mismatch.row(t, index, index + 1)[0] for t, index in enumerate(nearest))
    return float(cost + JUMP * np.count_nonzero(np.diff(path))) / len(line), Alignment(line + path[0], line + path)
