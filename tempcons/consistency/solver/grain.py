"""Find film grain that the source has too. It is new in every frame, so a reference frame's detail would freeze it."""

from collections.abc import Mapping

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, warp
from tempcons.consistency.solver.pixels import below, structure
from tempcons.consistency.solver.scene import Registered, SceneFrames

SIGMA_PX = 6.0  # the area over which grain is measured
# The source has grain if, in the median, this fraction of its fine detail's energy changes from one frame to the next.
# Errors of the flow and of the encoder change about a tenth.
MIN_RENEWED = 0.3
MIN_SHARED = 0.5  # the edit has that grain where the source's change explains this fraction of its own


def find_grain(scene: SceneFrames, position: int, frames: Mapping[int, Registered]) -> np.ndarray:
    """Return a soft mask (h, w) of the grain in a frame, given the frames around it, registered to it."""
    others = [other for other in frames if scene.shown(other) != scene.shown(position)]
    if not scene.has_source or not others:
        return np.zeros_like(frames[position].visible)
    nearest = min(others, key=lambda other: abs(other - position))
    frame = frames[nearest]
    source = scene.guide(position)
    real = structure(source - warp(scene.guide(nearest), frame.flow))
    edited = structure(scene.edit(position) - frame.unregistered)
    products = cv2.merge([real * edited, real * real, edited * edited, structure(source) ** 2])
    both, in_source, in_edit, detail = cv2.split(fast_blur(products, SIGMA_PX))
    is_grainy = 1 - below(np.median(in_source / (detail + 1)) ** 2, MIN_RENEWED)
    shared = both * both / (in_source * in_edit + 1)
    return np.float32(is_grainy) * (1 - below(shared**2, MIN_SHARED))
