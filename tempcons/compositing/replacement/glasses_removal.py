"""Remove glasses: the generator's skin replaces their front, and the source keeps its own temples and ears.

The generator's ears and hair are rarely in the right place, so the arms of the glasses are inpainted from the source.
Lengths are in px at GRID.
"""

from itertools import product

import cv2
import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.compositing.image_ops import FINE_SIGMA, GRID, LOG_OFFSET, disc, gray, high_pass, load_crop, ramp
from tempcons.compositing.replacement.regions import region_mask
from tempcons.faces.geometry import Geometry
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

# A rim was where the edit brightens a line by the intensities RIM_RAMP. Its mask is dilated by a disc of RIM_DILATION.
RIM_RAMP, RIM_DILATION = (5.0, 12.0), 31
# A glint on a rim is thinner than the first of GLINT_SIZE and longer than the second. It is brighter than its
# surroundings by the intensities GLINT_RAMP.
GLINT_SIZE, GLINT_RAMP = (3, 13), (6.0, 14.0)
# A tinted lens darkens by the log intensities TINT_RAMP. Unlike a rim, it is at least MIN_LENS_WIDTH wide.
TINT_RAMP, MIN_LENS_WIDTH = (0.3, 0.6), 13
# The parser's mask of glasses is thresholded at this probability, and dilated by a disc of this diameter.
FRAME_THRESHOLD, FRAME_DILATION = 0.2, 7
# A dark line belongs to the glasses if its log contrast exceeds MIN_LINE_CONTRAST, and its brightness is below
# MAX_LINE_BRIGHTNESS on a scale from the rims (0) to the skin (1).
MIN_LINE_CONTRAST, MAX_LINE_BRIGHTNESS = 0.3, 0.45
FRONT_HALF_WIDTH = 0.85  # distance from the middle of the face at which the temples begin, in eye distances
# Boxes in head coordinates, as ranges of x, y and z.
OUTER_RIM_BOX, ARM_BOX = ((0.7, 1.3), (-0.3, 0.5), (-0.5, -0.2)), ((1.0, 1.4), (-0.3, 0.15), (-0.3, 1.6))


def remove_glasses(
    geometry: Geometry, index: int, before: np.ndarray, after: np.ndarray, change: np.ndarray, fallback: np.ndarray
) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Compute the terms of :mod:`.detail`: k (N, N, 1), the change and the fallback (N, N, 3).

    Args:
        before, after: (GRID, GRID, 3) the generator's images with and without the glasses.
        change, fallback: (N, N, 3) their difference, and ``after`` in the source's light.
    """
    size = len(change)
    source = load_crop(geometry.aligned.frames, index, GRID)
    grid = (GRID, GRID)
    points = geometry.in_crop(index, GRID)
    eyes = region_mask(geometry, index, GRID, "both eyes").astype(np.float32)
    frame = (geometry.to_crop(index, geometry.masks(index).glasses, GRID) > FRAME_THRESHOLD).astype(np.float32)
    tinted = tinted_lens_mask(before, after)
    face = np.maximum(blur(silhouette(points, grid), 1), tinted)
    rims = np.maximum(removed_rim_mask(before, after), cv2.dilate(frame, disc(FRAME_DILATION))) * (1 - eyes)
    removed = (face * np.max([blur(rims, 1.5), lid_glint_mask(source, eyes), tinted], axis=0))[..., None]
    # Any dark line that remains beside the eyes and brows is part of the glasses.
    front_removed = (source + removed * (resized_square(fallback, GRID) - source)).clip(0, 255).astype(np.uint8)
    brightness = np.log(gray(front_removed.astype(np.float32)) + LOG_OFFSET)
    lines = cv2.morphologyEx(brightness, cv2.MORPH_BLACKHAT, disc(MIN_LENS_WIDTH))
    around_eyes = np.log(gray(source).clip(0) + LOG_OFFSET)[cv2.dilate(eyes, disc(2 * RIM_DILATION)) > 0]
    frame_brightness, skin = np.percentile(around_eyes, [2, 60]) if around_eyes.size else (0, 0)
    # Sideburns are lines too, but paler.
    lines *= brightness < frame_brightness + MAX_LINE_BRIGHTNESS * (skin - frame_brightness)
    front = silhouette(points[np.abs(load_template().shape[:, 0]) < FRONT_HALF_WIDTH], grid)
    is_frame = (lines > MIN_LINE_CONTRAST) * _frame_search_mask(points, face) * (1 - front) > 0.5
    holes = cv2.dilate(is_frame.astype(np.uint8), disc(FRAME_DILATION))
    inpainted = cv2.inpaint(front_removed, holes, 3, cv2.INPAINT_TELEA).astype(np.float32)
    arms = blur(holes.astype(np.float32), 0.8)
    removed = np.maximum(removed, arms[..., None])
    arm_weight = resized_square(arms[..., None] / (removed + 1e-3), size)
    fallback = fallback + arm_weight * (resized_square(inpainted, size) - fallback)
    keep = resized_square(1 - removed, size).clip(0, 1)
    return keep, (change - high_pass(change)) * resized_square(face, size), fallback


def _frame_search_mask(points: np.ndarray, face: np.ndarray) -> np.ndarray:
    """Return a mask (GRID, GRID) in [0, 1] of where arms, and rims outside ``face``, can be on a mesh (468, 3)."""
    pose = load_template().pose_of(points)
    sides = ([1, 1, 1], [-1, 1, 1])
    boxes = (np.array(list(product(*box))) * side for box in (OUTER_RIM_BOX, ARM_BOX) for side in sides)
    rims, arms = np.reshape([silhouette(pose.to_image(box), face.shape) for box in boxes], (2, 2, GRID, GRID)).max(1)
    return np.maximum(rims * (1 - cv2.erode(face, disc(FRAME_DILATION))), arms)


def removed_rim_mask(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a mask (GRID, GRID) in [0, 1] around the dark lines that ``before`` has and ``after`` lacks."""
    removed = cv2.dilate(ramp(blur(gray(high_pass(after - before)).clip(0), 1), RIM_RAMP), disc(RIM_DILATION))
    return cv2.morphologyEx(removed, cv2.MORPH_CLOSE, np.ones((1, RIM_DILATION)))  # a lower rim may be too pale to show


def tinted_lens_mask(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a mask (GRID, GRID) in [0, 1] around lenses that hid the eyes, from two images (GRID, GRID, 3)."""
    old = np.log(blur(gray(before).clip(0), 1) + LOG_OFFSET)
    new = np.log(blur(gray(after).clip(0), 1) + LOG_OFFSET)
    lenses = cv2.morphologyEx(ramp(new - old, TINT_RAMP), cv2.MORPH_OPEN, disc(MIN_LENS_WIDTH))
    closed = cv2.morphologyEx(lenses, cv2.MORPH_CLOSE, disc(RIM_DILATION))
    return blur(cv2.dilate(closed, disc(RIM_DILATION)), FINE_SIGMA)


def lid_glint_mask(source: np.ndarray, eyes: np.ndarray) -> np.ndarray:
    """Return a mask (GRID, GRID) in [0, 1] of metal rims across an eye: bright lines longer than the sclera."""
    lines = cv2.morphologyEx(gray(source), cv2.MORPH_TOPHAT, np.ones((GLINT_SIZE[0], 1)))
    long_lines = cv2.morphologyEx(cv2.dilate(lines, np.ones((3, 1))), cv2.MORPH_OPEN, np.ones((1, GLINT_SIZE[1])))
    glints = cv2.dilate(ramp(long_lines, GLINT_RAMP), np.ones((GLINT_SIZE[0], 2 * GLINT_SIZE[1])))
    return blur(glints * cv2.dilate(eyes, disc(FRAME_DILATION)), 0.7)
