"""Refine the parsers' coarse masks against the frame, at its own resolution."""

from dataclasses import replace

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
    # Only the box in which an occluder overlaps the edit needs a matte.
    is_edited = cv2.resize(cv2.cvtColor(cv2.absdiff(before, after), cv2.COLOR_RGB2GRAY), grid.grid[::-1]) > 0
    left, top, width, height = cv2.boundingRect((is_edited & (occluders > 0)).view(np.uint8))
    box = grid.step * np.array([[left, top], [left + width, top + height]])
    part = replace(Viewport.around(box, view.size, 2 * MATTE_RADIUS * head.pose.scale), step=grid.step)
    occluders = part.from_view(occluders, replace(grid, left=0, top=0))
    alpha, after = matte(before[part.slices], occluders, part, head.pose.scale), after.copy()
    after[part.slices] = cv2.blendLinear(before[part.slices], after[part.slices], alpha, 1 - alpha)
    return after
