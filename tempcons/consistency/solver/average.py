"""The mean shape and the most common colours of registered frames."""

from collections.abc import Sequence
from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import chained, fast_blur, halved, luma, resized, size_of, warp
from tempcons.consistency.solver.appearance import FAINT
from tempcons.consistency.solver.pixels import below, energy, fill, guided_filter, mean_colour, scaled, weighted
from tempcons.consistency.solver.scene import Registered, detail_difference

SHAPE_SIGMA_PX = 4.0  # a less smooth mean shape makes lips wavy
# A frame shows something else, such as a caption or another lock of hair, if its detail or its brightness differs by
# these intensities. Averaging its colours would leave a ghost under the reference frame's detail.
OTHER_DETAIL, OTHER_BRIGHTNESS = 10.0, 35.0
USUAL_FLICKER = 3.5  # both limits grow in proportion if the edit flickers by more than this intensity
OTHER_VERSION = 20.0  # colours that differ by more than this intensity vote against each other


@dataclass(frozen=True)
class Correction:
    """What makes a small frame the mean of its neighbours: first its colours are changed, then its shape."""

    gain: np.ndarray  # (C,)
    offset: np.ndarray  # (h, w, C) added after the gain
    shape: np.ndarray  # (h, w, 2) the flow from the corrected frame to the edit's

    def apply(self, image: np.ndarray) -> np.ndarray:
        """Correct a small frame (h, w, C)."""
        return warp(scaled(image, self.gain) + self.offset, self.shape, sharp=True)

    def then(self, second: Correction) -> Correction:
        """Combine this correction with one that follows it."""
        offset = scaled(self.offset, second.gain) + warp(second.offset, -self.shape)
        return Correction(self.gain * second.gain, offset, chained(second.shape, self.shape))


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
        flicker: (h, w) the intensity by which the edit usually changes between frames.
    """
    gain = np.ones(own.shape[2])
    total = sum(shares)
    tolerance = np.maximum(flicker / USUAL_FLICKER, 1) ** 2
    grey = luma(own)
    colours = np.zeros_like(own)
    wobbles = np.zeros((*own.shape[:2], 2), np.float32)
    real = np.zeros((*own.shape[:2], 3), np.float32)
    colour_weight, shape_weight = np.zeros((2, *own.shape[:2]), np.float32)
    own_vote, *votes = _votes(own, others, shares)
    for other, mask, share, vote in zip(others, masks, shares, votes, strict=True):
        gain += share / other.gain
        difference = other.image - own
        visible = other.visible * mask * (share / total)
        alike = visible * vote * below(detail_difference(luma(other.image), grey) / tolerance, OTHER_DETAIL)
        alike *= below(fast_blur(energy(luma(difference)), 2) / tolerance, OTHER_BRIGHTNESS)
        colours += weighted(difference, alike)
        colour_weight += alike
        if other.real_change is not None:
            real -= weighted(other.real_change, alike)
        wobbles += weighted(other.wobble, visible)
        shape_weight += visible
    gain = gain / (1 + total)
    part = total / (1 + total)
    offset = fill(colours, colour_weight, sigma)
    real = fill(real, colour_weight, sigma)
    # An offset that the source would also get is a real change, such as the shading of a turning head. Leave it out.
    real -= mean_colour(real).astype(np.float32)  # the gain has covered the mean
    offset[..., :3] -= real.clip(np.minimum(offset[..., :3], 0), np.maximum(offset[..., :3], 0))
    agreeing = sum(share * vote for share, vote in zip(shares, votes, strict=True))
    offset = weighted(offset, agreeing / (agreeing + own_vote))
    smooth = guided_filter(offset, own)  # a strong edge that only the offset has would be a ghost
    offset = scaled(smooth + (offset - smooth).clip(-FAINT, FAINT), gain)
    return Correction(gain, offset, -part * fill(wobbles, shape_weight, SHAPE_SIGMA_PX))


def _votes(own: np.ndarray, others: Sequence[Registered], shares: Sequence[float]) -> list[np.ndarray]:
    """Return how common the colours of an image and of each other frame are: (h, w), 1 for the most common version.

    A hill that is red in a few frames and green in the others must become green, not brown.
    """
    size = size_of(own)
    small = halved(halved(halved(size)))
    colours = np.stack([cv2.split(resized(image, small)) for image in (own, *(other.image for other in others))])
    weights = [
        np.ones(small, np.float32),
        *(s * resized(o.visible, small) for o, s in zip(others, shares, strict=True)),
    ]
    support = np.sum(
        [w * below(((colours - c) ** 2).mean(1), OTHER_VERSION) for c, w in zip(colours, weights, strict=True)], 0
    )
    return [resized(vote, size) for vote in (support / support.max(0)) ** 2 + np.float32(1e-3)]
