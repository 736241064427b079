"""Where glasses are in a crop: rims and dark lenses that an edit draws, and the rims that it takes away."""

import cv2
import numpy as np

from tempcons.compositing.filters import BLACK, FINE, GRID, blur, disc, fine_part, gray, load, ramp, resized
from tempcons.faces.region import region_of
from tempcons.frames import Frames
from tempcons.results import Aligned

DARK = 0.3, 0.6  # logarithm of how much a lens darkens what is behind it
LENS, LIKE_LENS = 25, (0.3, 0.6)  # px: higher than an eye with its brow; logarithm of how much brighter a place is
LENSES = 200.0, 500.0  # px that it darkens: fewer are a spot behind a clear one
RIM, BELOW_RIMS = 13, 4  # px: wider than a rim; rows under the last one that a rim runs along
CONTRAST = 0.07, 0.3  # logarithm of how much darker a line is: it begins to be a rim, and is opaque
JOINED, SMALLEST_RIM = 0.085, 120  # contrast that joins lines; px in one piece, of which lashes and nostrils have fewer
VANISHED, AROUND_RIMS = (5.0, 12.0), 31  # levels by which a place is brighter without its rim; px
GLINT, BRIGHTER = (3, 13), (6.0, 14.0)  # px: thicker than a rim's glint, and shorter; levels
AROUND_EYES = 7  # px


def new_rims(aligned: Aligned, at: int, before: np.ndarray, after: np.ndarray, size: int = GRID) -> np.ndarray:
    """(size, size) in [0, 1]: rims and arms of glasses that come, which are long dark lines that weren't there.

    Args:
        before, after: (GRID, GRID, 3) levels of the frame at this position.
    """
    old, new = (np.log(blur(gray(image).clip(0), 0.6) + BLACK) for image in (before, after))
    lines = np.minimum(*(cv2.morphologyEx(image, cv2.MORPH_BLACKHAT, disc(RIM)) for image in (new, new - old)))
    may_be = region_of(aligned, at, GRID, "glasses") & ~region_of(aligned, at, GRID, "both eyes")
    lines *= blur(may_be.astype(np.float32), 1)
    _, pieces = cv2.connectedComponents((lines > JOINED).astype(np.uint8))
    is_long = np.bincount(pieces.ravel(), (lines > np.mean(CONTRAST)).ravel()) >= SMALLEST_RIM
    lines *= cv2.dilate(is_long[pieces].astype(np.uint8), disc(3))
    across = np.flatnonzero((lines > JOINED).sum(1) > RIM)
    lines[across.max(initial=0) + BELOW_RIMS :] = 0  # the outline of a cheek, which the edit has moved
    return ramp(resized(lines, size)[..., 0], CONTRAST)


def behind_dark_lenses(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: where lenses that come hide the eyes, from two images (GRID, GRID, 3)."""
    old, new = (np.log(blur(gray(image).clip(0), 1) + BLACK) for image in (before, after))
    sure = cv2.morphologyEx(ramp(old - new, DARK), cv2.MORPH_OPEN, disc(RIM))
    if not (share := ramp(sure.sum(), LENSES)):
        return np.zeros((GRID, GRID, 1), np.float32)
    # Eyes, brows and hair were dark before, so a lens is all that has its shade near where it darkens.
    alike = 1 - ramp(new - np.average(new, weights=sure), LIKE_LENS)
    near = cv2.dilate(cv2.morphologyEx(sure, cv2.MORPH_CLOSE, disc(LENS)), disc(LENS))
    return share * np.maximum(blur(sure, 1), alike * blur(near, FINE))[..., None]


def rims_of_clear_glasses(aligned: Aligned, before: Frames, after: Frames, at: int) -> np.ndarray:
    """(GRID, GRID) the :func:`new_rims` of a frame; none of dark glasses, which merge with brows and hair."""
    old, new = (load(frames, at, GRID) for frames in (before, after))
    return new_rims(aligned, at, old, new) * (1 - behind_dark_lenses(old, new).max())


def where_rims_were(before: np.ndarray, after: np.ndarray, eyes: np.ndarray, others_come: bool) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: around rims and arms of glasses that go, without the eyes.

    Args:
        before, after: (GRID, GRID, 3) levels.
        eyes: (GRID, GRID) bool.
        others_come: new glasses take their place.
    """
    change = gray(fine_part(after - before))
    brighter = blur(abs(change) if others_come else change.clip(0), 1)  # new rims may lie on the old ones
    gone = cv2.dilate(ramp(brighter, VANISHED), disc(AROUND_RIMS))
    gone = cv2.morphologyEx(gone, cv2.MORPH_CLOSE, np.ones((1, AROUND_RIMS)))  # a lower rim may be too pale to find
    return blur(gone * (1 - eyes.astype(np.float32)), 1.5)[..., None]


def glints_on_lids(aligned: Aligned, at: int) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: where a rim of metal crosses an eye: a bright line, longer than its white."""
    source = gray(load(aligned.frames, at, GRID))
    lines = cv2.morphologyEx(source, cv2.MORPH_TOPHAT, np.ones((GLINT[0], 1)))
    long = cv2.morphologyEx(cv2.dilate(lines, np.ones((3, 1))), cv2.MORPH_OPEN, np.ones((1, GLINT[1])))
    eyes = cv2.dilate(region_of(aligned, at, GRID, "both eyes").astype(np.float32), disc(AROUND_EYES))
    return blur(cv2.dilate(ramp(long, BRIGHTER), np.ones((GLINT[0], 2 * GLINT[1]))) * eyes, 0.7)[..., None]
