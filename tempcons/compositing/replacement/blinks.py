"""Preserve the source's blinks, whatever a replacement layer renders for the eyes."""

from collections.abc import Callable

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import GRID, disc, ramp
from tempcons.compositing.replacement.regions import region_mask
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.openings import OPEN_PERCENTILE

# An eye is closed below the first fraction of its normal opening, and open above the second.
OPENING_RAMP = 0.5, 0.7
# The eyes' mask is dilated and blurred by these px at GRID, because a rendered eye may be larger than the source's.
EYE_DILATION, FEATHER_SIGMA = 21, 2.5


def blink_masks(geometry: Geometry) -> Callable[[int], np.ndarray]:
    """Return a function from a frame index to a mask (GRID, GRID) in [0, 1] that covers both eyes during a blink."""
    opening = np.minimum(*(mesh.opening(geometry.points, eye) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)))
    relative = [
        opening[scene] / (np.percentile(opening[scene], OPEN_PERCENTILE) + 1e-6) for scene in geometry.aligned.scenes
    ]
    closed = 1 - ramp(np.concatenate(relative), OPENING_RAMP)

    def blink_mask(index: int) -> np.ndarray:
        if not closed[index]:
            return np.zeros((GRID, GRID), np.float32)
        eyes = cv2.dilate(region_mask(geometry, index, GRID, "both eyes").astype(np.float32), disc(EYE_DILATION))
        return float(closed[index]) * blur(eyes, FEATHER_SIGMA)

    return blink_mask
