"""Reference frames: each keeps its own detail, but takes the mean shape and the mean colours of other frames.

This takes two rounds. The first averages the frames up to the next reference frame on either side, which removes
flicker. The second averages several reference frames, which removes drift. Frames are registered before they are
averaged, because shapes that wobble would blur otherwise.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.runtime.streams import in_parallel
from tempcons.consistency.solver.appearance import FAINT, Appearance
from tempcons.consistency.solver.arrays import (
    below,
    blur,
    energy,
    fill,
    halved,
    inside,
    luma,
    mean_colour,
    resized,
    scaled,
    size_of,
    warp,
    weighted,
)
from tempcons.consistency.solver.correction import Correction
from tempcons.consistency.solver.grain import find_grain
from tempcons.consistency.solver.guided_filter import guided_filter
from tempcons.consistency.solver.own_motion import STRONG_FLICKER, find_own_motion
from tempcons.consistency.solver.scene import Registered, SceneFrames, detail_difference
from tempcons.consistency.solver.trend import MapNoise, with_trend

NEAR_SIGMA_PX, FAR_SIGMA_PX = 1.0, 2.0  # the blur of each round; the reference frame keeps its own finer detail
SHAPE_SIGMA_PX = 4.0  # a less smooth mean shape makes lips wavy
# A frame shows something else, such as a caption or another lock of hair, if its detail or its brightness differs by
# these intensities. Averaging its colours would leave a ghost under the reference frame's detail.
OTHER_DETAIL, OTHER_BRIGHTNESS = 10.0, 35.0
USUAL_FLICKER = 3.5  # both limits grow in proportion if the edit flickers by more than this intensity
OTHER_VERSION = 20.0  # colours that differ by more than this intensity vote against each other
ENOUGH_SEEN = 0.4  # a pixel that the flow finds in this fraction of the other frames needs no match by appearance


@dataclass(frozen=True)
class Reference:
    """A frame of the edit that others are rendered from."""

    position: int
    correction: Correction
    image: np.ndarray  # (h, w, C) the corrected small frame
    usable: np.ndarray  # (h, w) from 0 to 1; 0 where the frames around it keep their own edit
    flicker: np.ndarray  # (h, w) the intensity by which the edit usually changes between the frames around it
    # From 0 for a calm edit to 1 for one that flickers strongly. Only the latter is matched by appearance. In a calm
    # edit, what differs from the frames around it is meant to, such as a caption or synchronised lips.
    unrest: float
    grain: np.ndarray  # (h, w) from 0 to 1; 1 where the frames around it keep their own detail
    noise: MapNoise | None  # None unless the edit is a data map


class References:
    """Computes the reference frames of a scene.

    Args:
        appearance: None if there is no source.
        reach: how many reference frames on either side the second round averages.
    """

    def __init__(self, scene: SceneFrames, appearance: Appearance | None, reach: int, threads: int) -> None:
        self.scene, self.positions, self.appearance = scene, scene.survey.references, appearance
        self.reach, self.threads = reach, threads

    def starting_at(self, start: int) -> Iterator[Reference]:
        """Yield the reference frames from an index on, while some threads compute the next ones."""
        return in_parallel(lambda task: self._second_round(*task), self._neighbourhoods(start), self.threads)

    def _neighbourhoods(self, start: int) -> Iterator[tuple[int, dict[int, Reference]]]:
        """Yield each index, and the first round's results within its reach."""
        count, near = len(self.positions), dict[int, Reference]()
        results = in_parallel(self._first_round, range(max(start - self.reach, 0), count), self.threads)
        for index in range(start, count):
            within = range(max(index - self.reach, 0), min(index + self.reach + 1, count))
            near = {other: near[other] if other in near else next(results) for other in within}
            yield index, near

    def _second_round(self, index: int, near: Mapping[int, Reference]) -> Reference:
        own, others, weights, shares = near[index], [], [], []
        for other, reference in near.items():
            if other != index:
                others.append(self.scene.register(own.position, own.image, reference.position, reference.image))
                weights.append(own.usable * warp(reference.usable, others[-1].flow))
                shares.append(1 - abs(other - index) / (self.reach + 1))
        second = average(own.image, others, weights, shares, FAR_SIGMA_PX, own.flicker)
        if own.noise:
            noise = own.noise.among([other.noise for other in near.values() if other.noise])
            own, second = replace(own, noise=noise), noise.without_real_change(second)
        correction = own.correction.then(second)
        correction = self._by_appearance(own.position, correction, own.unrest, others)
        return replace(own, correction=correction, image=correction.apply(self.scene.edit(own.position)))

    def _by_appearance(
        self, position: int, correction: Correction, unrest: float, others: Sequence[Registered]
    ) -> Correction:
        """Match a frame's colours by appearance where the flow finds its pixels in too few of the other frames."""
        if self.appearance is None or not others or not unrest:
            return correction
        lost = np.mean([inside(other.flow) - other.visible for other in others], 0)  # what leaves the frame isn't lost
        seen = np.minimum((1 - lost) / ENOUGH_SEEN, 1) ** 2
        image = scaled(self.scene.edit(position), correction.gain) + correction.offset
        steady = self.appearance.steady(position, image, seen)
        return replace(correction, offset=correction.offset + weighted(steady - image, unrest * blur(1 - seen, 1)))

    def _first_round(self, index: int) -> Reference:
        scene, position = self.scene, self.positions[index]
        first = self.positions[index - 1] if index else scene.good[0]
        last = self.positions[index + 1] if index + 1 < len(self.positions) else scene.good[-1]
        own, nearby = scene.edit(position), (other for other in scene.good if first <= other <= last)
        frames = {other: scene.register(position, own, other, scene.edit(other)) for other in nearby}
        own_motion, flicker = find_own_motion(scene, position, frames)
        others, usable = [frame for other, frame in frames.items() if other != position], 1 - own_motion
        correction = average(own, others, [usable] * len(others), [1.0] * len(others), NEAR_SIGMA_PX, flicker)
        strongest = max(flicker.max(), self.appearance.chroma_flicker(list(frames))) if self.appearance else 0
        unrest = float(np.interp(strongest, STRONG_FLICKER, (0, 1)))
        correction = self._by_appearance(position, correction, unrest, others)
        noise = None
        if scene.survey.is_map and len(frames) > 2:
            correction, noise = with_trend(correction, position, frames)
        grain = find_grain(scene, position, frames)
        return Reference(position, correction, correction.apply(own), usable, flicker, unrest, grain, noise)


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
    own_vote, *votes = _votes(own, others, shares)
    for other, mask, share, vote in zip(others, masks, shares, votes, strict=True):
        gain += share / other.gain
        difference, visible = other.image - own, other.visible * mask * (share / total)
        alike = visible * vote * below(detail_difference(luma(other.image), grey) / tolerance, OTHER_DETAIL)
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
