"""Find where an edit moves differently from its source on purpose: synchronised lips, captions and logos.

Flicker is new in every frame, so two frames differ as much whether they are neighbours or not. Motion is coherent: the
difference grows with the distance.
"""

from collections.abc import Mapping, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, halved, luma, resized, resized_flow, size_of, warp
from tempcons.consistency.solver.pixels import below, energy, structure
from tempcons.consistency.solver.scene import Registered, SceneFrames

MIN_MOTION = 30.0  # intensity by which frames that are two apart must differ after their wobble is removed
MOTION_PER_FLICKER = 10.0  # they must also differ by this many times the usual flicker
# Their squared difference must be this many times that of neighbours. The ratio is 1 for flicker, and 2 for a step.
MIN_COHERENCE = 1.4
REGION_PX = 6.0  # the extent over which coherence is measured
# The edit's edges must slide over the source by this much per frame, times the usual flicker if that is above 1.
MIN_SPEED_PX = 0.3
MIN_ONWARD = 0.25  # on average, the next step must continue this fraction of a step in the same direction
MIN_EDGE = 3.0  # the flow of weaker edges is mostly noise
# An overlay stands still if it differs by this intensity along the source's flow, while its squared difference in place
# is less than this fraction of the one along the flow.
MIN_SLIP, STILL_RATIO = 12.0, 0.1
STRONG_FLICKER = 4.0, 8.0  # between these intensities, an edit goes from calm to strongly flickering
MIN_DENSITY = 0.15  # in such an edit, this fraction of a region must move
LOCAL_PX = 60  # the window of the usual flicker; a caption or a mouth fills less than half of it
MARGIN = cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (7, 7))


def find_own_motion(
    scene: SceneFrames, position: int, frames: Mapping[int, Registered]
) -> tuple[np.ndarray, np.ndarray]:
    """Return a soft mask (h, w) of the edit's own motion around a frame, and the usual intensity (h, w) of its flicker.

    Args:
        frames: successive frames by their position, registered to the one at ``position``, which is among them.
    """
    if len(frames) < 3:
        return np.zeros_like(frames[position].visible), np.zeros_like(frames[position].visible)
    visible = [frame.visible for frame in frames.values()]
    near, far = _squared_steps([frame.image for frame in frames.values()], visible)
    flicker = _usual_flicker(near.mean(0), far.mean(0), structure(scene.guide(position)))
    limit = np.maximum(MIN_MOTION, MOTION_PER_FLICKER * flicker) ** 2
    marked = far.max(0) > limit
    if marked.any():  # registering removes some of the motion as wobble, so measure its extent unregistered
        near, far = _squared_steps([frame.unregistered for frame in frames.values()], visible)
        is_coherent = fast_blur(far.sum(0), REGION_PX) > MIN_COHERENCE * fast_blur(near.sum(0), REGION_PX)
        _, regions = cv2.connectedComponents((is_coherent & (marked | (far.max(0) > limit))).astype(np.uint8))
        marked = np.isin(regions, regions[marked & is_coherent])
    if scene.has_source:
        structures = {other: structure(scene.additions(other)) for other in frames}
        marked |= _standing(position, frames, structures) | _sliding(scene, frames, structures, flicker)
    if flicker.max() > STRONG_FLICKER[1]:  # such an edit passes these tests by chance, in small spots
        marked &= fast_blur(marked.astype(np.float32), REGION_PX) > MIN_DENSITY
    widened = fast_blur(cv2.dilate(marked.astype(np.float32), MARGIN), 2)
    return 1 - below(widened, 0.5), flicker


def _squared_steps(images: Sequence[np.ndarray], visible: Sequence[np.ndarray]) -> tuple[np.ndarray, np.ndarray]:
    """Return the squared differences (T - 2, h, w) in brightness of images that are one apart, and two apart.

    Args:
        visible: (h, w) for each image: 0 where the source explains its change.
    """
    stack = np.stack([fast_blur(luma(image), 1) for image in images])
    weights = np.stack(visible)
    weight = weights[:-2] * weights[1:-1] * weights[2:]
    steps = np.diff(stack, axis=0) ** 2
    return weight * (steps[:-1] + steps[1:]) / 2, weight * (stack[2:] - stack[:-2]) ** 2


def _usual_flicker(near: np.ndarray, far: np.ndarray, edges: np.ndarray) -> np.ndarray:
    """Return the median intensity (h, w) of the flicker in the whole picture, or around a pixel if that is higher.

    Args:
        near, far: (h, w) the mean squared differences of frames that are one apart, and two apart.
        edges: (h, w) the source's structure. Flat areas can't show flicker, so they hardly count.
    """
    levels = fast_blur(near, 2)[::2, ::2].ravel()
    weights = np.abs(edges[::2, ::2]).ravel() + 1e-3
    order = levels.argsort()
    cumulative = weights[order].cumsum()
    median = np.searchsorted(cumulative, cumulative[-1] / 2)
    overall = np.sqrt(levels[order.item(median)])
    # A tool may edit only a face. Locally, only the part of the difference that doesn't grow with the distance counts.
    incoherent = resized(np.minimum(near, 2 * near - far), halved(halved(size_of(near)))).clip(0)
    quarters = cv2.medianBlur(cv2.convertScaleAbs(4 * np.sqrt(incoherent)), LOCAL_PX // 4)  # it takes only uint8
    return np.maximum(resized(cv2.dilate(quarters, MARGIN) / np.float32(4), size_of(near)), overall)


def _sliding(
    scene: SceneFrames, frames: Mapping[int, Registered], structures: Mapping[int, np.ndarray], flicker: np.ndarray
) -> np.ndarray:
    """Mark, as (h, w) bool, where the edit's edges keep moving over the source's, as lips and scrolling captions do.

    A shape that wobbles returns to its place, so its successive steps tend to have opposite directions.
    """
    slips = []
    edges = []
    for first, second in pairwise(frames):
        slip = scene.step(first, second).slip
        flow = resized_flow(frames[first].flow, size_of(slip))
        slips.append(warp(slip, flow))
        edges.append(frames[first].visible * warp(energy(structures[first]), frames[first].flow))
    weights = np.stack([resized(edge, size_of(slips[0])) for edge in edges])
    weights = np.minimum(weights[:-1], weights[1:])
    x, y = np.moveaxis(np.stack(slips), 3, 0)
    squares = x * x + y * y
    onward = x[:-1] * x[1:] + y[:-1] * y[1:]
    speed = (squares[:-1] + squares[1:]) / 2
    total = fast_blur(weights.mean(0), 2) + MIN_EDGE**2
    onward = fast_blur((weights * onward).mean(0), 2) / total
    speed = fast_blur((weights * speed).mean(0), 2) / total
    least = MIN_SPEED_PX * np.maximum(resized(flicker, size_of(onward)), 1)
    excess = np.minimum(onward - least**2, onward - MIN_ONWARD * speed)
    return resized(excess, size_of(edges[0])) > 0


def _standing(position: int, frames: Mapping[int, Registered], structures: Mapping[int, np.ndarray]) -> np.ndarray:
    """Mark, as (h, w) bool, where the edit stands still while its source moves."""
    in_place = np.mean([(structures[position] - other) ** 2 for other in structures.values()], 0)
    warped = (warp(structures[other], frame.flow) for other, frame in frames.items())
    slip = fast_blur(np.mean([(structures[position] - other) ** 2 for other in warped], 0), 1.5)
    return (slip > MIN_SLIP**2) & (fast_blur(in_place, 1.5) < STILL_RATIO * slip)
