"""A small descriptor of what each frame shows, which flicker hardly changes, and the cuts that it reveals."""

from collections.abc import Iterable
from itertools import pairwise

import cv2
import numpy as np

from tempcons.frames import Frames, spread
from tempcons.video.bars import Area, picture_area

THUMBNAIL, WINDOW_PX = (32, 18), 5
SEARCHED, SEARCHED_FRAMES = (160, 160), 16  # the size at which bars are looked for, and in how many frames
WHOLE = slice(None), slice(None)
CUT = 0.2  # frames on both sides of a cut are less alike


def common_area(*videos: Frames) -> Area:
    """Rows and columns of ``SEARCHED`` that no video's bars cover. Their edges would make any two frames alike."""
    areas = []
    for video in videos:
        indices = spread(len(video), SEARCHED_FRAMES)
        areas.append(picture_area(np.stack([cropped(video.take(int(index)), WHOLE) for index in indices])))
    rows, columns = (slice(max(s.start for s in axis), min(s.stop for s in axis)) for axis in zip(*areas, strict=True))
    return rows, columns


def cropped(frame: np.ndarray, area: Area) -> np.ndarray:
    """(h, w, 3) uint8: an area of a frame (H, W, 3) at the size ``SEARCHED``."""
    return cv2.resize(frame, SEARCHED, interpolation=cv2.INTER_AREA)[area]


def signatures(frames: Iterable[np.ndarray], area: Area = WHOLE) -> np.ndarray:
    """(T, 576) float32 of length 1: the pattern of each frame's area, without colour, light and contrast."""
    patterns = []
    for frame in frames:
        picture = cv2.cvtColor(cropped(frame, area), cv2.COLOR_RGB2GRAY).astype(np.float32)
        gray = cv2.resize(picture, THUMBNAIL, interpolation=cv2.INTER_AREA)
        pattern = gray - cv2.blur(gray, (WINDOW_PX, WINDOW_PX))
        patterns.append(pattern.ravel() / max(float(np.linalg.norm(pattern)), 1.0))
    return np.stack(patterns)


def cuts_of(patterns: np.ndarray) -> list[int]:
    """The frames that begin a scene, from a video's :func:`signatures`; one or two corrupted frames don't."""
    alike = (patterns[1:] * patterns[:-1]).sum(1)
    cuts = []
    for index in (np.flatnonzero(alike < CUT) + 1).tolist():
        before, after = patterns[max(index - 3, 0) : index], patterns[index : index + 3]
        if float((after @ before.T).max()) <= CUT:  # else it is the same scene
            cuts.append(index)
    return cuts


def split_at(count: int, boundaries: Iterable[int]) -> list[range]:
    """The positions of ``count`` frames in runs, of which one begins at each boundary."""
    return [range(start, stop) for start, stop in pairwise(sorted({0, *boundaries, count}))]
