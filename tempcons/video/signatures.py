"""Frame signatures: small descriptors that are robust to flicker, used for alignment and cut detection."""

from collections.abc import Iterable
from itertools import pairwise

import cv2
import numpy as np

from tempcons.base.frames import Frames, evenly_spaced
from tempcons.video.bars import Area, picture_area

THUMBNAIL, WINDOW_PX = (32, 18), 5
ANALYSIS_SIZE, BAR_SAMPLES = (160, 160), 16  # the size at which bars are detected, and the number of frames used
FULL_AREA = slice(None), slice(None)
CUT_SIMILARITY = 0.2  # the frames on either side of a cut are less similar than this


def common_area(*videos: Frames) -> Area:
    """Return the area, at ``ANALYSIS_SIZE``, outside all videos' bars. Their edges would make any frames similar."""
    areas = []
    for video in videos:
        indices = evenly_spaced(len(video), BAR_SAMPLES)
        areas.append(picture_area(np.stack([crop_small(video.take(int(index)), FULL_AREA) for index in indices])))
    rows, columns = (slice(max(s.start for s in axis), min(s.stop for s in axis)) for axis in zip(*areas, strict=True))
    return rows, columns


def crop_small(frame: np.ndarray, area: Area) -> np.ndarray:
    """Resize a frame (H, W, 3) to ``ANALYSIS_SIZE``, and crop it to an area (h, w, 3)."""
    return cv2.resize(frame, ANALYSIS_SIZE, interpolation=cv2.INTER_AREA)[area]


def signatures(frames: Iterable[np.ndarray], area: Area = FULL_AREA) -> np.ndarray:
    """Return unit vectors (T, 576) float32 of each frame's area, normalised for colour, brightness and contrast."""
    patterns = []
    for frame in frames:
        picture = cv2.cvtColor(crop_small(frame, area), cv2.COLOR_RGB2GRAY).astype(np.float32)
        gray = cv2.resize(picture, THUMBNAIL, interpolation=cv2.INTER_AREA)
        pattern = gray - cv2.blur(gray, (WINDOW_PX, WINDOW_PX))
        patterns.append(pattern.ravel() / max(float(np.linalg.norm(pattern)), 1.0))
    return np.stack(patterns)


def cuts_from_signatures(patterns: np.ndarray) -> list[int]:
    """Find the frames that begin a scene from :func:`signatures`. One or two corrupted frames are not a cut."""
    similarity = (patterns[1:] * patterns[:-1]).sum(1)
    cuts = []
    for index in (np.flatnonzero(similarity < CUT_SIMILARITY) + 1).tolist():
        before = patterns[max(index - 3, 0) : index]
        after = patterns[index : index + 3]
        if float((after @ before.T).max()) <= CUT_SIMILARITY:  # otherwise the same scene continues
            cuts.append(index)
    return cuts


def split_at(count: int, boundaries: Iterable[int]) -> list[range]:
    """Split the positions of ``count`` frames into ranges, starting a new one at each boundary."""
    return [range(start, stop) for start, stop in pairwise(sorted({0, *boundaries, count}))]
