"""Detect scene cuts, where one shot ends and another begins."""

import statistics
from collections import deque
from collections.abc import Iterable, Iterator, Sequence
from itertools import islice, pairwise

import cv2
import numpy as np

from tempcons.base.runtime.streams import with_lookahead
from tempcons.video.bars import picture_area
from tempcons.video.buffer import FrameBuffer, RgbBuffer, full_window

THUMBNAIL = (64, 36)  # width, height
MOTION_KERNEL = np.ones((7, 7), np.uint8)  # how far a thumbnail's pixel may move between frames
INTENSITY_TOLERANCE = 16  # pixels match if their intensities (0 to 255) differ by at most this
CERTAIN_CUT = 0.5  # a change in this fraction of the picture is always a cut
LIKELY = 0.15  # a change in this fraction is a cut if it also stands out from the neighbouring changes
PEAK_RATIO = 4.0  # to stand out, a change must be this many times the median of its neighbours
NEIGHBOURS = 6  # a change is compared with those of this many frames on either side
MAX_FLASH_FRAMES = 3


def find_cuts(frames: Iterable[np.ndarray]) -> list[int]:
    """Return the positions of the frames (H, W, 3) uint8 that begin a new scene; see :func:`mark_cuts`."""
    return [index for index, (_, starts_scene) in enumerate(mark_cuts(map(RgbBuffer, frames))) if starts_scene]


def mark_cuts[Frame: FrameBuffer](frames: Iterable[Frame], lookahead: int = NEIGHBOURS) -> Iterator[tuple[Frame, bool]]:
    """Yield each frame and whether a cut precedes it. It reads ahead only after a large change.

    At a cut, a large fraction of the picture changes at once, and far more than in the neighbouring frames. So neither
    fast motion nor a hand-held camera counts as a cut. Slow fades are not detected, and a flash does not end a scene.
    """
    changes = deque[float](maxlen=NEIGHBOURS + 1)
    before = None
    flash_frames = 0
    for (frame, current), later in with_lookahead((frame, _frame_thumbnail(frame)) for frame in frames):
        starts_scene = False
        if before is not None:
            changes.append(unmatched_fraction(before, current))
            if flash_frames:
                flash_frames -= 1
            elif changes[-1] > LIKELY:
                coming = [image for _, image in islice(later(), min(lookahead, NEIGHBOURS))]
                returns = [unmatched_fraction(before, image) < LIKELY for image in coming[:MAX_FLASH_FRAMES]]
                flash_frames = returns.index(True) + 1 if any(returns) else 0
                around = [*changes, *(unmatched_fraction(*pair) for pair in pairwise([current, *coming]))]
                starts_scene = not flash_frames and is_cut(around, len(changes) - 1)
        yield frame, starts_scene
        before = current


def _frame_thumbnail(frame: FrameBuffer) -> np.ndarray:
    reduced = frame.read(full_window(frame), int(np.clip(max(frame.size) // (2 * THUMBNAIL[0]), 1, min(frame.size))))
    return thumbnail(cv2.resize(reduced, (2 * THUMBNAIL[0], 2 * THUMBNAIL[1])))  # fast at a whole factor


def thumbnail(frame: np.ndarray) -> np.ndarray:
    """Downscale a frame (H, W, 3) to (36, 64, 3)."""
    return cv2.resize(frame, THUMBNAIL, interpolation=cv2.INTER_AREA)


def unmatched_fraction(before: np.ndarray, after: np.ndarray) -> float:
    """Return the fraction of pixels in either thumbnail that have no match nearby in the other.

    Searching nearby tolerates motion. Letterbox bars common to both are excluded, since they would hide a cut.
    """
    area = picture_area(np.stack([before, after]))
    before, after = before[area], after[area]
    return max(_unmatched_fraction(before, after), _unmatched_fraction(after, before))


def _unmatched_fraction(reference: np.ndarray, other: np.ndarray) -> float:
    tolerance = np.full_like(reference, INTENSITY_TOLERANCE)
    darkest = cv2.subtract(cv2.erode(reference, MOTION_KERNEL), tolerance)
    brightest = cv2.add(cv2.dilate(reference, MOTION_KERNEL), tolerance)
    matched = cv2.inRange(other, darkest, brightest)
    return (matched.size - cv2.countNonZero(matched)) / matched.size


def is_cut(changes: Sequence[float], position: int) -> bool:
    """Whether the change at a position is large, both absolutely and relative to its neighbours."""
    before = changes[max(position - NEIGHBOURS, 0) : position]
    neighbours = [*before, *changes[position + 1 : position + 1 + NEIGHBOURS]]
    median = statistics.median(neighbours) if neighbours else 0.0
    return changes[position] > CERTAIN_CUT or changes[position] > max(LIKELY, PEAK_RATIO * median)
