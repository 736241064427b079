"""Scene cuts: where one shot ends and another begins."""

from collections.abc import Iterable, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.errors import InputError
from tempcons.video.bars import picture_area

THUMBNAIL = (64, 36)  # width, height
REACH = np.ones((7, 7), np.uint8)  # px of a thumbnail around a point, which it doesn't leave from frame to frame
NOISE = 16  # levels
CERTAIN = 0.5  # share of the picture that changes at any cut
LIKELY = 0.15  # share that is a cut if it also exceeds the changes around it
CONTRAST = 4.0  # times the median change around it
NEIGHBOURS = 6  # frames on either side
FLASH = 3  # frames at most


def find_cuts(frames: Iterable[np.ndarray]) -> list[int]:
    """Find the frames that begin a new scene (never 0).

    At a cut a large share of the picture changes at once, and far more than in the frames around it, so neither fast
    motion nor a hand-held camera counts as one. Slow fades aren't found, and after a flash the scene continues.

    Args:
        frames: (H, W, 3) uint8 RGB, one after another; only one is held at a time.
    """
    changes: list[float] = []
    at_changes: dict[int, np.ndarray] = {}  # thumbnails before and after large changes
    for at, (before, after) in enumerate(pairwise(map(thumbnail, frames)), start=1):
        changes.append(new_share(before, after))
        if changes[-1] > LIKELY:
            at_changes |= {at - 1: before, at: after}
    cuts = [position + 1 for position in range(len(changes)) if is_cut(changes, position)]
    flashes: set[int] = set()
    for start, end in pairwise(cuts):
        if end - start <= FLASH and new_share(at_changes[start - 1], at_changes[end]) < LIKELY:
            flashes |= {start, end}
    return [cut for cut in cuts if cut not in flashes]


def split_scenes(total: int, cuts: Sequence[int]) -> list[range]:
    """Positions of the frames of each scene of a clip of ``total`` frames.

    Raises:
        InputError: scenes of a single frame: nothing in them can be consistent over time.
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
    """(36, 64, 3) of a frame (H, W, 3)."""
    return cv2.resize(frame, THUMBNAIL, interpolation=cv2.INTER_AREA)


def new_share(before: np.ndarray, after: np.ndarray) -> float:
    """Share of the pixels of either thumbnail that the other doesn't have nearby, where motion may have taken them.

    Letterbox bars that both have don't count: they would hide a cut.
    """
    area = picture_area(np.stack([before, after]))
    before, after = before[area], after[area]
    return max(_unlike(before, after), _unlike(after, before))


def _unlike(one: np.ndarray, other: np.ndarray) -> float:
    darkest, brightest = cv2.erode(one, REACH).astype(int), cv2.dilate(one, REACH).astype(int)
    return float(((other < darkest - NOISE) | (other > brightest + NOISE)).any(2).mean())


def is_cut(changes: Sequence[float], position: int) -> bool:
    """Whether a change is large at all, and among those around it."""
    before = changes[max(position - NEIGHBOURS, 0) : position]
    around = [*before, *changes[position + 1 : position + 1 + NEIGHBOURS]]
    usual = float(np.median(around)) if around else 0.0
    return changes[position] > CERTAIN or changes[position] > max(LIKELY, CONTRAST * usual)
