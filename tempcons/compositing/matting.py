"""Refine the parsers' coarse masks against the frame, at its own resolution."""

import cv2
import numpy as np

from tempcons.compositing.image_ops import guided_filter, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front

MATTE_RADIUS, MATTE_EPS = 0.07, 30.0  # of the guided filter, in eye distances and squared intensity


def matte(image: np.ndarray, mask: np.ndarray, view: Viewport, scale: float) -> np.ndarray:
    """Return the alpha (H, W) of a mask (h, w) on a viewport's grid, with the edges of its image (H, W, 3).

    ``scale`` is the eye distance in px of the image.
    """
    guide = view.downsample(image).astype(np.float32)
    slopes, offset = guided_filter(guide, mask, MATTE_RADIUS * scale / view.step, MATTE_EPS)
    alpha = view.upsample(offset)
    for channel, slope in zip(cv2.split(image), view.upsample_maps(slopes), strict=True):
        alpha += channel * slope
    return ramp(alpha, (0.03, 0.85))


def behind_occluders(head: Head, view: Viewport, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a viewport's edited image (H, W, 3) uint8, with hands and objects as they were up to their edges."""
    grid = view.coarse(2 * head.pose.scale)
    occluders = in_front(head.masks, hair=False)
    if not occluders.any() or (occluders := grid.from_crop(occluders, head.quad)).max() < 0.5:
        return after
    alpha = matte(before, occluders, grid, head.pose.scale)
    return cv2.blendLinear(before, after, alpha, 1 - alpha)
