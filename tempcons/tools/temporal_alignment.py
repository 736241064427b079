"""Temporal alignment: match each edited frame to its frame of the original, by content.

A straight line through the similarities of both videos' frames gives the rate. Dynamic programming then follows that
line, and jumps where frames were dropped.

A folder of images has no frame rate. Its candidates are the ``COMMON_FPS``, the original's rate times or divided by the
``RATE_FACTORS``, and the rate that gives both the same duration. If nothing moves, the frames are paired one to one.
"""

import logging
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass

import numpy as np

from tempcons.base.frames import evenly_spaced
from tempcons.errors import InputError
from tempcons.tools.registration import aspect_difference
from tempcons.video.clip_frames import Clip

log = logging.getLogger(__name__)

ASPECT_TOLERANCE = 0.03  # aspect ratios may differ by this fraction, as tools round sides to multiples of 8 or 16
MARGIN = 8  # the path may shift by this many frames beyond the expected range of offsets
JUMP_COST = 0.05  # cost of skipping frames or going back, in units of one frame's similarity
MIN_SIMILARITY = 0.2  # videos with a lower mean similarity count as unrelated
SAMPLES = 64  # number of edited frames on which candidate lines are compared
RATE_FACTORS = range(2, 11)  # the factors by which tools skip or interpolate frames
COMMON_FPS = (8, 10, 12, 15, 16, 24, 25, 30, 48, 50, 60)  # frame rates that tools often resample to
# Another frame rate replaces the nominal one only if its cost per frame is below MAX_COST_RATIO times the nominal cost,
# by a margin of COST_NOISE.
MAX_COST_RATIO, COST_NOISE = 0.5, 1e-4
INTERPOLATED_STEP = 0.75  # original frames per edited frame below which the edit counts as interpolated


@dataclass(frozen=True)
class Alignment:
    """The position of each edited frame in the original. Positions may be fractional, or lie beyond its ends.

    Attributes:
        line: (T,) positions at a constant rate from the first frame on.
        positions: (T,) positions including the jumps.
    """

    line: np.ndarray
    positions: np.ndarray

    @property
    def step(self) -> float:
        """The number of original frames per edited frame."""
        return float(self.line[-1] - self.line[0]) / max(len(self.line) - 1, 1)

    @property
    def is_interpolated(self) -> bool:
        """Whether many edited frames lie between those of the original."""
        return self.step < INTERPOLATED_STEP

    def outside(self, count: int) -> int:
        """Count the edited frames that lie before or after an original of ``count`` frames."""
        return max(int(((path <= -1) | (path >= count)).sum()) for path in (self.line, self.positions))


class Mismatch:
    """The cost of matching an edited frame to an original one: the similarity lost relative to its best match."""

    def __init__(self, edited: np.ndarray, original: np.ndarray) -> None:
        self.edited = edited
        self.original = original
        blocks = np.array_split(edited, -(-len(edited) // SAMPLES))
        self.best = np.concatenate([(block @ original.T).max(1) for block in blocks])
        # A position beyond the original's ends costs half as much as a random frame: more than a correct match, less
        # than a wrong one.
        self.outside_cost = (self.best - edited @ original.mean(0)) / 2

    def row(self, index: int, start: int, stop: int, max_outside_cost: float = np.inf) -> np.ndarray:
        """Return the costs of an edited frame at the positions ``start`` to ``stop``, which may exceed the original."""
        costs = np.full(stop - start, min(float(self.outside_cost[index]), max_outside_cost))
        first = max(start, 0)
        end = min(stop, len(self.original))
        if first < end:
            costs[first - start : end - start] = self.best[index] - self.original[first:end] @ self.edited[index]
        return costs


def match(edited: Clip, original: Clip, edited_signatures: np.ndarray, original_signatures: np.ndarray) -> Alignment:
    """Align an edit with its original: it may start later, go on longer, lack frames, or have another rate.

    Args:
        edited_signatures, original_signatures: the clips' :func:`~tempcons.video.signatures.signatures`.

    Raises:
        InputError: their aspect ratios or their content differ.
    """
    height, width = edited.frames.size
    original_height, original_width = original.frames.size
    if aspect_difference(edited.frames.size, original.frames.size) > ASPECT_TOLERANCE:
        finding = (
            f"{edited.source.name} is {width}x{height}, "
            f"{original.source.name} {original_width}x{original_height}: another shape (aspect ratio)"
        )
        raise InputError("steady", finding, "crop the original like the edit, or leave it out")
    mismatch = Mismatch(edited_signatures, original_signatures)
    nominal = _nominal_positions(edited, original)
    line_cost, offset = _best_offset(mismatch, nominal)
    cost, alignment = _best_path(mismatch, nominal, offset)
    for rates in _other_rates(nominal, original):
        (other_line_cost, offset), rate = min((_best_offset(mismatch, rate * nominal), rate) for rate in rates)
        if other_line_cost < MAX_COST_RATIO * line_cost - COST_NOISE:
            other_cost, other = _best_path(mismatch, rate * nominal, offset)
            if other_cost < MAX_COST_RATIO * cost - COST_NOISE:
                line_cost = other_line_cost
                cost = other_cost
                alignment = other
    if _similarity(alignment, edited_signatures, original_signatures) < MIN_SIMILARITY:
        finding = f"{edited.source.name} doesn't show what {original.source.name} shows"
        raise InputError("steady", finding, "give the video that the edit was made from, or leave it out")
    return alignment


def match_equally_long(
    edited: Clip, original: Clip, edited_signatures: np.ndarray, original_signatures: np.ndarray
) -> Alignment:
    """Align clips with equal numbers of frames: one to one, unless their content clearly says otherwise.

    An edit such as a depth map hardly resembles its original, and the best match by content is then chance.
    """
    positions = np.arange(len(edited_signatures), dtype=np.float64)
    one_to_one = float((edited_signatures * original_signatures).sum(1).mean())
    with suppress(InputError):
        other = match(edited, original, edited_signatures, original_signatures)
        if 1 - _similarity(other, edited_signatures, original_signatures) < MAX_COST_RATIO * (1 - one_to_one):
            return other
    if one_to_one < MIN_SIMILARITY:
        names = edited.source.name, original.source.name
        log.warning("steady: %s hardly resembles %s; their frames are paired one to one", *names)
    return Alignment(positions, positions)


def _similarity(alignment: Alignment, edited: np.ndarray, original: np.ndarray) -> float:
    """Return the mean similarity of the signatures that an alignment pairs; 0 if it pairs none."""
    nearest = np.rint(alignment.positions).astype(np.int64)
    inside = (nearest >= 0) & (nearest < len(original))
    paired = nearest[inside]
    return float((original[paired] * edited[inside]).sum(1).mean()) if inside.any() else 0.0


def times_at(original: Clip, positions: np.ndarray) -> np.ndarray:
    """Return the times (T,) in seconds at positions (T,) in a clip, extrapolating at its frame rate."""
    inside = positions.clip(0, len(original.frames) - 1)
    times = np.interp(inside, np.arange(len(original.frames)), original.timestamps_s)
    return times + (positions - inside) / original.fps


def _nominal_positions(edited: Clip, original: Clip) -> np.ndarray:
    """Return the positions (T,) in the original by timestamp, or by index if either clip is a folder of images."""
    if edited.source.is_dir() or original.source.is_dir():
        return np.arange(len(edited.frames), dtype=np.float64)
    times = edited.timestamps_s - edited.timestamps_s[0]
    original_times = original.timestamps_s - original.timestamps_s[0]
    past_end = (times - original_times[-1]).clip(0) * original.fps
    return np.interp(times, original_times, np.arange(len(original_times))) + past_end


def _other_rates(nominal: np.ndarray, original: Clip) -> Iterator[list[float]]:
    """Yield candidate rate factors: integer ratios first, then those for equal duration and common frame rates."""
    yield [float(factor**sign) for factor in RATE_FACTORS for sign in (1, -1)]
    same_duration = len(original.frames) / max(nominal[-1], 1) * (len(nominal) - 1) / len(nominal)
    yield [same_duration, *(original.fps / fps for fps in COMMON_FPS)]


def viterbi(costs: np.ndarray, steps: int, advance: Callable[..., tuple[np.ndarray, np.ndarray]]) -> list[int]:
    """Return the ``steps + 1`` states along the cheapest path, by dynamic programming.

    Args:
        costs: (N,) the cost of starting in each state.
        advance: takes the total costs (N,) so far and the step's number. It returns the total costs (N,) after that
            step, and the best predecessor (N,) of each state.
    """
    predecessors = []
    for step in range(steps):
        costs, came_from = advance(costs, step)
        predecessors.append(came_from)
    path = [int(costs.argmin())]
    for came_from in reversed(predecessors):
        path.append(int(came_from[path[-1]]))
    return path[::-1]


def _best_offset(mismatch: Mismatch, line: np.ndarray) -> tuple[float, int]:
    """Return the lowest mean mismatch along a shifted line (T,) of positions, and that shift in frames."""
    start = -round(line[-1])
    stop = len(mismatch.original)
    offsets = np.arange(start, stop)
    indices = evenly_spaced(len(line), SAMPLES)
    costs = np.mean([mismatch.row(t, start + round(line[t]), stop + round(line[t])) for t in indices], 0)
    best = int((costs + COST_NOISE * (offsets != 0)).argmin())
    return float(costs[best]), int(offsets[best])


def _best_path(mismatch: Mismatch, line: np.ndarray, offset: int) -> tuple[float, Alignment]:
    """Find the best path along a line (T,) with jumps (Viterbi); return its cost per frame and the alignment."""
    spare = len(mismatch.original) - 1 - round(line[-1])
    start = min(offset, 0) - MARGIN
    stop = max(offset, spare, 0) + MARGIN + 1
    shifts = np.arange(start, stop)
    positions = np.rint(line).astype(int)

    def advance(costs: np.ndarray, t: int) -> tuple[np.ndarray, np.ndarray]:
        best = int(costs.argmin())
        came_from = np.where(costs > costs[best] + JUMP_COST, best, np.arange(len(shifts), dtype=np.int32))
        # Positions beyond the ends must cost less than a jump, or the path would keep jumping back to the last frame.
        row = mismatch.row(t, positions[t] + start, positions[t] + stop, max_outside_cost=0.9 * JUMP_COST)
        return np.minimum(costs, costs[best] + JUMP_COST) + row, came_from

    start_costs = np.abs(shifts) * COST_NOISE  # breaks the tie in a static video
    path = shifts[viterbi(start_costs, len(line), advance)][1:]
    cost = sum(mismatch.row(t, index, index + 1)[0] for t, index in enumerate(positions + path))
    return float(cost + JUMP_COST * np.count_nonzero(np.diff(path))) / len(line), Alignment(line + path[0], line + path)
