"""Refine the parsers' coarse masks against the frame, at its own resolution."""

from dataclasses import replace

import cv2
import numpy as np

from tempcons.compositing.image_ops import bounding_box, guided_filter, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front

# The guided filter's radius in eye distances, and its regularisation in squared intensity.
MATTE_RADIUS, MATTE_EPS = 0.07, 30.0


def matte(image: np.ndarray, mask: np.ndarray, view: Viewport, scale: float) -> np.ndarray:
    """Return the alpha (H, W) of a mask (h, w) on a viewport's grid, with the edges of its image (H, W, 3).

    ``scale`` is the eye distance in px of the image.
    """
    guide = view.downsample(image).astype(np.float32)
    slopes, offset = guided_filter(guide, mask, MATTE_RADIUS * scale / view.step, MATTE_EPS)
    alpha = view.upsample(offset)
    for channel, slope in zip(cv2.split(np.ascontiguousarray(image)), view.upsample_maps(slopes), strict=True):
        alpha += channel * slope
    return ramp(alpha, (0.03, 0.85))


def strand_matte(
    intensity: np.ndarray, mask: np.ndarray, reach: np.ndarray, radius: float
) -> tuple[np.ndarray, np.ndarray]:
    """Return the slope and offset (h, w) that map an intensity, also at a higher resolution, to the alpha of hair.

    Near the edge of the mask (h, w), a pixel is ``alpha * hair + (1 - alpha) * background``. Solving that for alpha
    finds single strands, where hair and background are uniform and differ. Elsewhere the mask is unchanged.

    Args:
        reach: (h, w) where there may be strands outside the mask.
        radius: px over which the mask's edge is uncertain.
    """
    window = (2 * round(2 * radius) + 3,) * 2
    moments = []
    for side in (mask, 1 - cv2.dilate(mask, np.ones((3, 3), np.uint8))):
        weight = np.square(side * side)
        total = cv2.blur(weight, window) + np.float32(1e-4)
        mean = cv2.blur(weight * intensity, window) / total
        moments.append((total, mean, np.abs(cv2.blur(weight * intensity**2, window) / total - mean**2)))
    (near_hair, hair, hair_variance), (near_background, background, background_variance) = moments
    contrast = hair - background
    mask = cv2.GaussianBlur(mask, (5, 5), 0)
    variance = mask * hair_variance + (1 - mask) * 2 * background_variance
    is_edge = (10 * np.minimum(near_hair, near_background)).clip(0, 1) * np.maximum(reach, (3 * mask).clip(0, 1))
    slope = is_edge * contrast / (contrast**2 + 6 * variance + MATTE_EPS)
    offset = (1 - slope * contrast) * mask - slope * background
    # Stretch alpha beyond [0, 1], so that clipping removes the noise in clear background and in solid hair.
    return 1.2 * slope, 1.2 * offset - 0.08


def behind_occluders(head: Head, view: Viewport, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a viewport's edited image (H, W, 3) uint8, with hands and objects restored from ``before``."""
    grid = view.coarse(2 * head.pose.scale)
    occluders = in_front(head.masks, hair=False)
    if not occluders.any() or (occluders := grid.from_crop(occluders, head.quad)).max() < 0.5:
        return after
    # Only the box in which an occluder overlaps the edit needs a matte.
    is_edited = cv2.resize(cv2.cvtColor(cv2.absdiff(before, after), cv2.COLOR_RGB2GRAY), grid.grid[::-1]) > 0
    box = grid.step * bounding_box(is_edited & (occluders > 0))
    part = replace(Viewport.around(box, view.size, 2 * MATTE_RADIUS * head.pose.scale), step=grid.step)
    occluders = part.from_view(occluders, replace(grid, left=0, top=0))
    alpha = matte(before[part.slices], occluders, part, head.pose.scale)
    after = after.copy()
    after[part.slices] = cv2.blendLinear(before[part.slices], after[part.slices], alpha, 1 - alpha)
    return after
