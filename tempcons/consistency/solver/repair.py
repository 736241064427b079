"""Fill a frame that the tool missed or broke."""

from collections.abc import Mapping

import cv2
import numpy as np

from tempcons.base.arrays import estimate_flow, fast_blur, luma, resized, resized_flow, size_of, warp
from tempcons.consistency.solver.pixels import below, energy, weighted
from tempcons.consistency.solver.scene import NEW_COLOUR, NEW_OBJECT, SceneFrames

FLAT_RATIO = 0.3  # an edit is flat where it has less than this fraction of its source's contrast


def filled_frame(scene: SceneFrames, position: int, neighbours: Mapping[int, np.ndarray]) -> np.ndarray:
    """Interpolate a frame (H, W, C) from the steady frames on either side of it, or on one, by their positions."""
    first = min(neighbours)
    last = max(neighbours)
    size = size_of(neighbours[first])
    progress = (position - first) / (last - first) if last > first else 0.0
    if scene.has_source:
        follows = 1 - _overlay(scene, first, last) * (last > first)
        images = [_along_source(scene, position, other, image, follows) for other, image in neighbours.items()]
    else:
        across = resized_flow(estimate_flow(scene.guide(first), scene.guide(last)), size)
        images = [
            warp(neighbours[first], -progress * across, sharp=True),
            warp(neighbours[last], (1 - progress) * across, sharp=True),
        ]
    return cv2.addWeighted(images[0], 1 - progress, images[-1], progress, 0)


def _along_source(scene: SceneFrames, position: int, other: int, image: np.ndarray, follows: np.ndarray) -> np.ndarray:
    """Move another frame's steady image to a position, where the mask (h, w) says that it follows the source."""
    size = size_of(image)
    flow = weighted(scene.link(position, other).flow, cv2.erode(follows, np.ones((5, 5))))
    image = warp(image, resized_flow(flow, size), sharp=True)
    if position in scene.survey.missed:  # the frame's source may show what its neighbours lack, such as a blink
        new = scene.guide(position) - warp(scene.guide(other), flow, sharp=True)
        image[..., :3] += resized(weighted(new, warp(_shows_source(scene, other), flow)), size)
    return image


def _overlay(scene: SceneFrames, first: int, last: int) -> np.ndarray:
    """Return a soft mask (h, w) of what hides the source and stands still between two frames."""
    stands = below(fast_blur(energy(scene.edit(first) - scene.edit(last)), 1), NEW_COLOUR)
    return stands * (1 - _shows_source(scene, first))


def _shows_source(scene: SceneFrames, position: int) -> np.ndarray:
    """Return a soft mask (h, w) that is 0 where the edit is flat and has another colour than its source."""
    edit = scene.edit(position)
    source = scene.guide(position)
    square = np.ones((3, 3))
    in_edit = cv2.morphologyEx(luma(edit), cv2.MORPH_GRADIENT, square) + 1
    in_source = cv2.morphologyEx(luma(source), cv2.MORPH_GRADIENT, square) + 1
    contrast = cv2.erode(1 - below((in_edit / in_source) ** 2, FLAT_RATIO), square)
    return np.maximum(contrast, below(energy(edit[..., :3] - source), NEW_OBJECT))
