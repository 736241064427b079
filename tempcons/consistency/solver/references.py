"""Reference frames: each keeps its own detail, but takes the mean shape and the mean colours of other frames.

This takes two rounds. The first averages the frames up to the next reference frame on either side, which removes
flicker. The second averages several reference frames, which removes drift. Frames are registered before they are
averaged, because shapes that wobble would blur otherwise.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import lru_cache

import numpy as np

from tempcons.consistency.solver.arrays import (
    below,
    blur,
    chained,
    energy,
    fill,
    luma,
    mean_colour,
    scaled,
    warp,
    weighted,
)
from tempcons.consistency.solver.own_motion import find_own_motion
from tempcons.consistency.solver.scene import Registered, SceneFrames, detail_difference

NEAR_SIGMA_PX, FAR_SIGMA_PX = 1.0, 2.0  # the blur of each round; the reference frame keeps its own finer detail
SHAPE_SIGMA_PX = 4.0  # a less smooth mean shape makes lips wavy
# A frame shows something else, such as a caption or another lock of hair, if its detail or its brightness differs by
# these intensities. Averaging its colours would leave a ghost under the reference frame's detail.
OTHER_DETAIL, OTHER_BRIGHTNESS = 10.0, 35.0
USUAL_FLICKER = 3.5  # both limits grow in proportion if the edit flickers by more than this intensity


@dataclass(frozen=True)
class Correction:
    """What makes a small frame the mean of its neighbours: first its colours are changed, then its shape."""

    gain: np.ndarray  # (C,)
    offset: np.ndarray  # (h, w, C) added after the gain
    shape: np.ndarray  # (h, w, 2) the flow from the corrected frame to the edit's

    def apply(self, image: np.ndarray) -> np.ndarray:
        """Correct a small frame (h, w, C)."""
        return warp(scaled(image, self.gain) + self.offset, self.shape, sharp=True)

    def then(self, second: "Correction") -> "Correction":
        """Combine this correction with one that follows it."""
        offset = scaled(self.offset, second.gain) + warp(second.offset, -self.shape)
        return Correction(self.gain * second.gain, offset, chained(second.shape, self.shape))


@dataclass(frozen=True)
class Reference:
    """A frame of the edit that others are rendered from."""

    position: int
    correction: Correction
    image: np.ndarray  # (h, w, C) the corrected small frame
    usable: np.ndarray  # (h, w) from 0 to 1; 0 where the frames around it keep their own edit
    flicker: np.ndarray  # (h, w) the intensity by which the edit usually changes between the frames around it


class References:
    """The reference frames of a scene, by their index. Each is computed when it is needed.

    Args:
        reach: how many reference frames on either side the second round averages.
    """

    def __init__(self, scene: SceneFrames, reach: int) -> None:
        self.scene, self.positions, self.reach = scene, scene.survey.references, reach
        self._near = lru_cache(2 * reach + 2)(self._first_round)

    def __getitem__(self, index: int) -> Reference:
        own, others, weights, shares = self._near(index), [], [], []
        for other in range(max(index - self.reach, 0), min(index + self.reach + 1, len(self.positions))):
            if other != index:
                reference = self._near(other)
                others.append(self.scene.register(own.position, own.image, reference.position, reference.image))
                weights.append(own.usable * warp(reference.usable, others[-1].flow))
                shares.append(1 - abs(other - index) / (self.reach + 1))
        correction = own.correction.then(average(own.image, others, weights, shares, FAR_SIGMA_PX, own.flicker))
        image = correction.apply(self.scene.edit(own.position))
        return Reference(own.position, correction, image, own.usable, own.flicker)

    def _first_round(self, index: int) -> Reference:
        scene, position = self.scene, self.positions[index]
        first = self.positions[index - 1] if index else scene.good[0]
        last = self.positions[index + 1] if index + 1 < len(self.positions) else scene.good[-1]
        own, nearby = scene.edit(position), (other for other in scene.good if first <= other <= last)
        frames = {other: scene.register(position, own, other, scene.edit(other)) for other in nearby}
        own_motion, flicker = find_own_motion(scene, position, frames)
        others, usable = [frame for other, frame in frames.items() if other != position], 1 - own_motion
        correction = average(own, others, [usable] * len(others), [1.0] * len(others), NEAR_SIGMA_PX, flicker)
        return Reference(position, correction, correction.apply(own), usable, flicker)


def average(
    own: np.ndarray,
    others: Sequence[Registered],
    masks: Sequence[np.ndarray],
    shares: Sequence[float],
    sigma: float,
    flicker: np.ndarray,
) -> Correction:
    """Return the correction that makes an image the mean of itself and other frames.

    Where no other frame shows the same, the image is corrected like its surroundings.

    Args:
        masks: (h, w) for each other frame: where it may be used.
        shares: each other frame's weight, relative to the image's own.
        sigma: the offset is smoothed over this many pixels.
        flicker: see :class:`Reference`.
    """
    gain, total, tolerance = np.ones(own.shape[2]), sum(shares), np.maximum(flicker / USUAL_FLICKER, 1) ** 2
    grey = luma(own)
    colours, wobbles = np.zeros_like(own), np.zeros((*own.shape[:2], 2), np.float32)
    real = np.zeros((*own.shape[:2], 3), np.float32)
    colour_weight, shape_weight = np.zeros((2, *own.shape[:2]), np.float32)
    for other, mask, share in zip(others, masks, shares, strict=True):
        gain += share / other.gain
        difference, visible = other.image - own, other.visible * mask * (share / total)
        alike = visible * below(detail_difference(luma(other.image), grey) / tolerance, OTHER_DETAIL)
        alike *= below(blur(energy(luma(difference)), 2) / tolerance, OTHER_BRIGHTNESS)
        colours += weighted(difference, alike)
        colour_weight += alike
        if other.real_change is not None:
            real -= weighted(other.real_change, alike)
        wobbles += weighted(other.wobble, visible)
        shape_weight += visible
    gain, part = gain / (1 + total), total / (1 + total)
    offset, real = fill(colours, colour_weight, sigma), fill(real, colour_weight, sigma)
    # An offset that the source would also get is a real change, such as the shading of a turning head. Leave it out.
    real -= mean_colour(real).astype(np.float32)  # the gain has covered the mean
    offset[..., :3] -= real.clip(np.minimum(offset[..., :3], 0), np.maximum(offset[..., :3], 0))
    offset = scaled(offset, part * gain)
    return Correction(gain, offset, -part * fill(wobbles, shape_weight, SHAPE_SIGMA_PX))
