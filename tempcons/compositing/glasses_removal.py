"""Glasses that are taken off: the generator's skin where their front was, and the source's own temples and ears.

The generator's ears and hair are seldom in their place, so the arms are inpainted from the source.
Lengths are px of GRID.
"""

from itertools import product

import cv2
import numpy as np

from tempcons.compositing.image_ops import BLACK, FINE, GRID, blur, disc, fine_part, gray, load, ramp, resized
from tempcons.compositing.regions import region_mask
from tempcons.faces.geometry import Geometry
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

VANISHED, AROUND_RIMS = (5.0, 12.0), 31  # intensity by which a place is brighter without its rim; diameter
GLINT, BRIGHTER = (3, 13), (6.0, 14.0)  # thicker than a rim's glint, and shorter; intensity
DARK, LENS = (0.3, 0.6), 13  # log darkening of a tinted lens; wider than a rim
IS_FRAME, AROUND_FRAME = 0.2, 7  # the parser's probability; diameter
DARK_LINE, LIKE_FRAME = 0.3, 0.45  # log contrast; fraction of the way from the frame's brightness to the skin's
FRONT_HALF_WIDTH = 0.85  # eye distances: beyond it the temples begin
# Boxes in head coordinates, as ranges of x, y and z.
OUTER_RIM, ARM = ((0.7, 1.3), (-0.3, 0.5), (-0.5, -0.2)), ((1.0, 1.4), (-0.3, 0.15), (-0.3, 1.6))


def remove_glasses(
    geometry: Geometry, index: int, before: np.ndarray, after: np.ndarray, change: np.ndarray, shown: np.ndarray
) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """The terms of :mod:`~tempcons.compositing.detail`: k (N, N, 1), the change and the image shown (N, N, 3).

    Args:
        before, after: (GRID, GRID, 3) the generator's images with and without the glasses.
        change, shown: (N, N, 3) their difference, and the second in the source's light.
    """
    size, source, grid = len(change), load(geometry.aligned.frames, index, GRID), (GRID, GRID)
    points, eyes = geometry.in_crop(index, GRID), region_mask(geometry, index, GRID, "both eyes").astype(np.float32)
    frame = (geometry.to_crop(index, geometry.masks(index).glasses, GRID) > IS_FRAME).astype(np.float32)
    tinted = tinted_lenses(before, after)
    face = np.maximum(blur(silhouette(points, grid), 1), tinted)
    rims = np.maximum(removed_rim_mask(before, after), cv2.dilate(frame, disc(AROUND_FRAME))) * (1 - eyes)
    gone = (face * np.max([blur(rims, 1.5), lid_glint_mask(source, eyes), tinted], axis=0))[..., None]
    # Whatever dark line is left beside the eyes and brows belongs to the frame.
    so_far = (source + gone * (resized(shown, GRID) - source)).clip(0, 255).astype(np.uint8)
    brightness = np.log(gray(so_far.astype(np.float32)) + BLACK)
    lines = cv2.morphologyEx(brightness, cv2.MORPH_BLACKHAT, disc(LENS))
    around_eyes = np.log(gray(source).clip(0) + BLACK)[cv2.dilate(eyes, disc(2 * AROUND_RIMS)) > 0]
    frame_dark, skin = np.percentile(around_eyes, [2, 60]) if around_eyes.size else (0, 0)
    lines *= brightness < frame_dark + LIKE_FRAME * (skin - frame_dark)  # sideburns are lines too, but paler
    front = silhouette(points[np.abs(load_template().shape[:, 0]) < FRONT_HALF_WIDTH], grid)
    holes = cv2.dilate(
        ((lines > DARK_LINE) * _reach_of_frame(points, face) * (1 - front) > 0.5).astype(np.uint8), disc(AROUND_FRAME)
    )
    inpainted, arms = (
        cv2.inpaint(so_far, holes, 3, cv2.INPAINT_TELEA).astype(np.float32),
        blur(holes.astype(np.float32), 0.8),
    )
    gone = np.maximum(gone, arms[..., None])
    shown = shown + resized(arms[..., None] / (gone + 1e-3), size) * (resized(inpainted, size) - shown)
    return resized(1 - gone, size).clip(0, 1), (change - fine_part(change)) * resized(face, size), shown


def _reach_of_frame(points: np.ndarray, face: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: where any pair's arms may be on a mesh (468, 3), and its rims beyond the ``face``."""
    pose, sides = load_template().pose_of(points), ([1, 1, 1], [-1, 1, 1])
    boxes = (np.array(list(product(*box))) * side for box in (OUTER_RIM, ARM) for side in sides)
    rims, arms = np.reshape([silhouette(pose.to_image(box), face.shape) for box in boxes], (2, 2, GRID, GRID)).max(1)
    return np.maximum(rims * (1 - cv2.erode(face, disc(AROUND_FRAME))), arms)


def removed_rim_mask(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: around the dark lines of one image (GRID, GRID, 3) that another lacks."""
    gone = cv2.dilate(ramp(blur(gray(fine_part(after - before)).clip(0), 1), VANISHED), disc(AROUND_RIMS))
    return cv2.morphologyEx(gone, cv2.MORPH_CLOSE, np.ones((1, AROUND_RIMS)))  # a lower rim may be too pale to show


def tinted_lenses(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: around lenses that hid the eyes, from two images (GRID, GRID, 3)."""
    old, new = (np.log(blur(gray(image).clip(0), 1) + BLACK) for image in (before, after))
    lenses = cv2.morphologyEx(ramp(new - old, DARK), cv2.MORPH_OPEN, disc(LENS))
    return blur(cv2.dilate(cv2.morphologyEx(lenses, cv2.MORPH_CLOSE, disc(AROUND_RIMS)), disc(AROUND_RIMS)), FINE)


def lid_glint_mask(source: np.ndarray, eyes: np.ndarray) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: where a metal rim crosses an eye: a bright line, longer than the eye's white."""
    lines = cv2.morphologyEx(gray(source), cv2.MORPH_TOPHAT, np.ones((GLINT[0], 1)))
    long = cv2.morphologyEx(cv2.dilate(lines, np.ones((3, 1))), cv2.MORPH_OPEN, np.ones((1, GLINT[1])))
    glints = cv2.dilate(ramp(long, BRIGHTER), np.ones((GLINT[0], 2 * GLINT[1])))
    return blur(glints * cv2.dilate(eyes, disc(AROUND_FRAME)), 0.7)
