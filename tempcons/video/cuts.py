"""Detect scene cuts, where one shot ends and another begins."""

import statistics
from collections.abc import Iterable, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.errors import InputError
from tempcons.video.bars import picture_area

THUMBNAIL = (64, 36)  # width, height
MOTION_KERNEL = np.ones((7, 7), np.uint8)  # how far a thumbnail's pixel may move between frames
INTENSITY_TOLERANCE = 16  # 0 to 255
CERTAIN_CUT = 0.5  # a change in this fraction of the picture is always a cut
LIKELY = 0.15  # a change in this fraction is a cut if it also stands out from the neighbouring changes
PEAK_RATIO = 4.0  # to stand out, a change must be this many times the median of its neighbours
NEIGHBOURS = 6  # frames on either side
MAX_FLASH_FRAMES = 3


def find_cuts(frames: Iterable[np.ndarray]) -> list[int]:
    """Find the frames that begin a new scene (never 0).

    At a cut, a large fraction of the picture changes at once, and far more than in the neighbouring frames. So neither
    fast motion nor a hand-held camera counts as a cut. Slow fades are not detected, and a flash does not end a scene.

    Args:
        frames: (H, W, 3) uint8 RGB frames. Only one is held in memory at a time.
    """
    changes: list[float] = []
    thumbnails: dict[int, np.ndarray] = {}  # of the frames before and after large changes
    for index, (before, after) in enumerate(pairwise(map(thumbnail, frames)), start=1):
        changes.append(unmatched_fraction(before, after))
        if changes[-1] > LIKELY:
            thumbnails |= {index - 1: before, index: after}
    cuts = [position + 1 for position in range(len(changes)) if is_cut(changes, position)]
    flashes: set[int] = set()
    for start, end in pairwise(cuts):
        if end - start <= MAX_FLASH_FRAMES and unmatched_fraction(thumbnails[start - 1], thumbnails[end]) < LIKELY:
            flashes |= {start, end}
    return [cut for cut in cuts if cut not in flashes]


def split_scenes(total: int, cuts: Sequence[int]) -> list[range]:
    """Split the positions of a clip of ``total`` frames into one range per scene.

    Raises:
        InputError: a scene has a single frame, so it can't be made temporally consistent.
    """
    scenes = [range(first, end) for first, end in pairwise([0, *cuts, total])]
    single = [scene.start for scene in scenes if len(scene) < 2]
    if single:
        raise InputError(
            "clip",
            f"{len(single)} of {len(scenes)} scenes last a single frame (positions {single[:5]})",
            "set align.scene_cuts=false if it is one scene, or trim with clip.start and clip.num_frames",
        )
    return scenes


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
