"""Reference frames: each keeps its own detail, but takes the mean shape and the mean colours of other frames.

This takes two rounds. The first averages the frames up to the next reference frame on either side, which removes
flicker. The second averages several reference frames, which removes drift. Frames are registered before they are
averaged, because shapes that wobble would blur otherwise.
"""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

import numpy as np

from tempcons.base.arrays import fast_blur, inside, warp
from tempcons.base.runtime.streams import in_parallel
from tempcons.consistency.solver.appearance import Appearance
from tempcons.consistency.solver.average import Correction, average
from tempcons.consistency.solver.grain import find_grain
from tempcons.consistency.solver.own_motion import STRONG_FLICKER, find_own_motion
from tempcons.consistency.solver.pixels import scaled, weighted
from tempcons.consistency.solver.scene import Registered, SceneFrames
from tempcons.consistency.solver.trend import MapNoise, with_trend

NEAR_SIGMA_PX, FAR_SIGMA_PX = 1.0, 2.0  # the blur of each round; the reference frame keeps its own finer detail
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
        appearance: None for a data map, or if there is no source.
        reach: how many reference frames on either side the second round averages.
    """

    def __init__(self, scene: SceneFrames, appearance: Appearance | None, reach: int, threads: int) -> None:
        self.scene = scene
        self.positions = scene.survey.references
        self.appearance = appearance
        self.reach = reach
        self.threads = threads

    def starting_at(self, start: int) -> Iterator[Reference]:
        """Yield the reference frames from an index on, while some threads compute the next ones."""
        return in_parallel(lambda task: self._second_round(*task), self._neighbourhoods(start), self.threads)

    def _neighbourhoods(self, start: int) -> Iterator[tuple[int, dict[int, Reference]]]:
        """Yield each index, and the first round's results within its reach."""
        count = len(self.positions)
        near = dict[int, Reference]()
        results = in_parallel(self._first_round, range(max(start - self.reach, 0), count), self.threads)
        for index in range(start, count):
            within = range(max(index - self.reach, 0), min(index + self.reach + 1, count))
            near = {other: near[other] if other in near else next(results) for other in within}
            yield index, near

    def _second_round(self, index: int, near: Mapping[int, Reference]) -> Reference:
        own = near[index]
        others = []
        weights = []
        shares = []
        for other, reference in near.items():
            if other != index:
                others.append(self.scene.register(own.position, own.image, reference.position, reference.image))
                weights.append(own.usable * warp(reference.usable, others[-1].flow))
                shares.append(1 - abs(other - index) / (self.reach + 1))
        second = average(own.image, others, weights, shares, FAR_SIGMA_PX, own.flicker)
        if own.noise:
            noise = own.noise.among([other.noise for other in near.values() if other.noise])
            own = replace(own, noise=noise)
            second = noise.without_real_change(second)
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
        return replace(correction, offset=correction.offset + weighted(steady - image, unrest * fast_blur(1 - seen, 1)))

    def _first_round(self, index: int) -> Reference:
        scene = self.scene
        position = self.positions[index]
        first = self.positions[index - 1] if index else scene.good[0]
        last = self.positions[index + 1] if index + 1 < len(self.positions) else scene.good[-1]
        own = scene.edit(position)
        nearby = (other for other in scene.good if first <= other <= last)
        frames = {other: scene.register(position, own, other, scene.edit(other)) for other in nearby}
        own_motion, flicker = find_own_motion(scene, position, frames)
        others = [frame for other, frame in frames.items() if other != position]
        usable = 1 - own_motion
        correction = average(own, others, [usable] * len(others), [1.0] * len(others), NEAR_SIGMA_PX, flicker)
        strongest = max(flicker.max(), self.appearance.chroma_flicker(list(frames))) if self.appearance else 0
        unrest = float(np.interp(strongest, STRONG_FLICKER, (0, 1)))
        correction = self._by_appearance(position, correction, unrest, others)
        noise = None
        if scene.survey.is_map and len(frames) > 2:
            correction, noise = with_trend(correction, position, frames)
        grain = find_grain(scene, position, frames)
        return Reference(position, correction, correction.apply(own), usable, flicker, unrest, grain, noise)
