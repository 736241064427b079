"""Temples and ears without the arms of glasses, from the source itself: the generator's are seldom in their place.

Arms run across, and the outline of a head runs down. So a median along the columns removes them and leaves it.
"""

import cv2
import numpy as np
from scipy.ndimage import median_filter

from tempcons.compositing.filters import GRID, blur, disc, gray, load, ramp
from tempcons.faces.region import from_between_eyes
from tempcons.results import Aligned

TEMPLES = 0.98, 1.08  # eye distances from between the eyes: they begin, and nothing of a lens counts any more
ROWS, SHORT = 21, 45  # twice as many as an arm covers; fewer than hair does
NEAR = 11  # columns: wider than a rim, and than the generator's may be off
DARKER, AROUND = (12.0, 28.0), 5  # levels from which a rim is left; px


def bare_temples(aligned: Aligned, at: int, before: np.ndarray, after: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """A frame without arms, (GRID, GRID, 3) levels, and where to show it, (GRID, GRID, 1) in [0, 1].

    That is next to the eyes, but for where the median leaves something dark: a thick arm, the side of a rim.

    Args:
        before, after: (GRID, GRID, 3) levels, drawn with the glasses; and without them, in the source's light.
    """
    bare = median_filter(load(aligned.frames, at, GRID), size=(ROWS, 1, 1))
    row = np.ones((1, NEAR))
    wider = cv2.erode(gray(bare), row)  # else the edge of hair, which is curved, would be short
    is_short = cv2.morphologyEx(wider, cv2.MORPH_BLACKHAT, np.ones((SHORT, 1)))
    old, new = (cv2.morphologyEx(gray(drawn), cv2.MORPH_BLACKHAT, row) for drawn in (before, after))
    has_gone = cv2.dilate(cv2.erode(old - cv2.dilate(new, row), np.ones((ROWS, 1))), np.ones((2 * ROWS, NEAR)))
    left = ramp(np.minimum(np.maximum(is_short, has_gone), gray(after - bare)), DARKER)
    across, _, _ = from_between_eyes(aligned.landmarks[at], aligned.quads[at], GRID)
    holds = ramp(abs(across), TEMPLES) * (1 - blur(cv2.dilate(left, disc(AROUND)), 1))
    return bare, holds.astype(np.float32)[..., None]
