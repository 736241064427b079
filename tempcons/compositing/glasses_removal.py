"""Glasses that are taken off: the generator's skin where their front was, and the source's own temples and ears.

The generator's ears and hair are seldom in their place, so the arms are inpainted from the source.
Lengths are px of GRID.
"""

import cv2
import numpy as np

from tempcons.compositing.filters import BLACK, FINE, GRID, blur, disc, fine_part, gray, load, ramp, resized
from tempcons.compositing.regions import region_of
from tempcons.faces.geometry import Geometry
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

VANISHED, AROUND_RIMS = (5.0, 12.0), 31  # intensity by which a place is brighter without its rim; diameter
GLINT, BRIGHTER = (3, 13), (6.0, 14.0)  # thicker than a rim's glint, and shorter; intensity
DARK, LENS = (0.3, 0.6), 13  # log darkening of a tinted lens; wider than a rim
IS_FRAME, AROUND_FRAME = 0.2, 7  # the parser's probability; diameter
FRONT_HALF_WIDTH = 0.9  # eye distances: beyond it the temples begin


def remove_glasses(
    geometry: Geometry, index: int, before: np.ndarray, after: np.ndarray, change: np.ndarray, shown: np.ndarray
) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """The terms of :mod:`~tempcons.compositing.detail`: k (N, N, 1), the change and the image shown (N, N, 3).

    Args:
        before, after: (GRID, GRID, 3) the generator's images with and without the glasses.
        change, shown: (N, N, 3) their difference, and the second in the source's light.
    """
    size, source = len(change), load(geometry.aligned.frames, index, GRID)
    eyes = region_of(geometry, index, GRID, "both eyes").astype(np.float32)
    frame = geometry.to_crop(index, geometry.masks(index).glasses, GRID) > IS_FRAME
    frame = cv2.dilate(frame.astype(np.uint8), disc(AROUND_FRAME))
    tinted = tinted_lenses(before, after)
    rims = np.maximum(where_rims_were(before, after), frame) * (1 - eyes)
    gone = np.max([blur(rims, 1.5), glints_on_lids(source, eyes), tinted], axis=0)
    is_front = load_template().shape[:, 0] ** 2 < FRONT_HALF_WIDTH**2
    front = np.maximum(blur(silhouette(geometry.in_crop(index, GRID)[is_front], (GRID, GRID)), FINE), tinted)
    arms = (1 - front) * blur(frame.astype(np.float32), 1)
    gone = front * gone + arms
    inpainted, weight = resized(inpaint_columns(source, frame > 0), size), resized(arms / (gone + 1e-3), size)
    change = (change - fine_part(change)) * resized(front, size)
    return resized(1 - gone, size).clip(0, 1), change, shown + weight * (inpainted - shown)


def inpaint_columns(image: np.ndarray, holes: np.ndarray) -> np.ndarray:
    """An image (H, W, 3) whose holes (H, W) are interpolated from above and below.

    Arms run across and the outline of a head runs down, so this removes the one and continues the other.
    """
    result, rows = image.copy(), np.arange(len(image))
    for column in np.flatnonzero(holes.any(0) & ~holes.all(0)):
        known = ~holes[:, column]
        result[:, column] = np.column_stack([np.interp(rows, rows[known], one) for one in image[known, column].T])
    return np.where(holes[..., None], cv2.blur(result, (3, 1)), image)


def where_rims_were(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: around the dark lines of one image (GRID, GRID, 3) that another lacks."""
    gone = cv2.dilate(ramp(blur(gray(fine_part(after - before)).clip(0), 1), VANISHED), disc(AROUND_RIMS))
    return cv2.morphologyEx(gone, cv2.MORPH_CLOSE, np.ones((1, AROUND_RIMS)))  # a lower rim may be too pale to show


def tinted_lenses(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: around lenses that hid the eyes, from two images (GRID, GRID, 3)."""
    old, new = (np.log(blur(gray(image).clip(0), 1) + BLACK) for image in (before, after))
    lenses = cv2.morphologyEx(ramp(new - old, DARK), cv2.MORPH_OPEN, disc(LENS))
    return blur(cv2.dilate(cv2.morphologyEx(lenses, cv2.MORPH_CLOSE, disc(AROUND_RIMS)), disc(AROUND_RIMS)), FINE)


def glints_on_lids(source: np.ndarray, eyes: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: where a metal rim crosses an eye: a bright line, longer than the eye's white."""
    lines = cv2.morphologyEx(gray(source), cv2.MORPH_TOPHAT, np.ones((GLINT[0], 1)))
    long = cv2.morphologyEx(cv2.dilate(lines, np.ones((3, 1))), cv2.MORPH_OPEN, np.ones((1, GLINT[1])))
    glints = cv2.dilate(ramp(long, BRIGHTER), np.ones((GLINT[0], 2 * GLINT[1])))
    return blur(glints * cv2.dilate(eyes, disc(AROUND_FRAME)), 0.7)
