"""The small frames of one scene, and the motion between any two of them."""

from bisect import bisect_left, bisect_right
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from itertools import pairwise

import cv2
import numpy as np

from tempcons.base.arrays import (
    chained,
    estimate_flow,
    fast_blur,
    halved,
    inside,
    inverted,
    luma,
    resized,
    size_of,
    warp,
)
from tempcons.base.runtime.streams import shared_cache
from tempcons.consistency.solver.pixels import (
    below,
    energy,
    mean_colour,
    normalise_contrast,
    scaled,
    structure,
    weighted,
)
from tempcons.consistency.solver.survey import SceneSurvey
from tempcons.consistency.solver.videos import Videos

Box = tuple[slice, slice]

# Where the source changes by more than this intensity along its flow, it shows something new. The first limit is for
# detail. The second is for colours, which still apply if the texture is a pixel off.
NEW_DETAIL, NEW_COLOUR = 7.0, 14.0
TEXTURE_ERROR = 0.25  # small flow errors may change this fraction of a texture's energy, on top of NEW_DETAIL
NEW_OBJECT = 35.0  # without a source, a smaller change of colour counts as flicker
WOBBLE_SIGMA_PX = 3.0  # a wobble is blurred by this much, so that it moves shapes and doesn't match textures
MAX_WOBBLE_PX = 6.0  # a larger wobble is a mismatch, as after a fast turn, and would distort the frame
SAME_EDGES = 0.35  # an edit keeps its source's edges if they explain all but this fraction of the edit's edges
LIGHT_SIGMA_PX = 6.0  # a difference that is wider than this comes from the light, not from detail
# The scales at which flow is estimated. The fine one carries a reference frame's detail; at 1 it would make lips wavy.
# The coarse one serves wobbles and colours, which are smooth.
FINE_FLOW, COARSE_FLOW = 0.7, 0.5
ADDED_GAIN = 2.0  # amplifies what the tool has added, in the image on which the edit's own flow is estimated
# :func:`gain_between` ignores a block of this grid if the log of its colour changes this much more than the others'.
BLOCKS, UNUSUAL_RATIO = (16, 16), 0.25
DARK = 8.0  # the ratio of lower intensities is mostly noise
FRAMES_KEPT = 24  # for each thread; a reference frame reads fewer


@dataclass(frozen=True)
class Link:
    """Where the source shows one frame's pixels in another frame."""

    flow: np.ndarray  # (h, w, 2)
    same_detail: np.ndarray  # (h, w) from 0 to 1: whether the source shows the same in both frames
    same_colour: np.ndarray  # likewise, but without its fine detail
    change: np.ndarray  # (h, w, 3) by how much the source's frames differ along the flow; (h, w) without a source


@dataclass(frozen=True)
class Registered:
    """An edited image that was warped onto another frame, and given that frame's mean colour."""

    image: np.ndarray  # (h, w, C) warped along the source's flow and along its wobble
    unregistered: np.ndarray  # (h, w, C) warped along the source's flow only
    gain: np.ndarray  # (C,) which both were multiplied by
    flow: np.ndarray  # (h, w, 2) the source's
    wobble: np.ndarray  # (h, w, 2) by how much its shapes were off after that
    visible: np.ndarray  # (h, w) from 0 to 1; 0 where the source shows something else
    real_change: np.ndarray | None  # (h, w, 3) as in Link; None without a source


@dataclass(frozen=True)
class EditStep:
    """How the edit changes from one frame to the next. To save memory, both have half the working size."""

    slip: np.ndarray  # (h / 2, w / 2, 2) the edit's own flow minus the source's, in pixels of the working size
    unexplained: np.ndarray  # (h / 2, w / 2) the mean square of the change in detail that its own flow leaves


class SceneFrames:
    """The part of a scene's small frames that lies within a box.

    Args:
        light: (T, C) the intended gain of each frame. The edit is divided by it, so that it doesn't count as flicker.
        window: how many successive frames are being worked on. Their flows are kept.
        threads: how many threads do that work.
    """

    def __init__(
        self, videos: Videos, survey: SceneSurvey, box: Box, light: np.ndarray, window: int, threads: int
    ) -> None:
        self.videos = videos
        self.survey = survey
        self.box = box
        self.light = light
        self.good = survey.good
        self.has_source = videos.small_source is not None
        self._drawings = sorted(set(map(self.shown, self.good)))
        self._references = sorted(set(map(self.shown, survey.references)))
        self.window = window
        cached = partial(shared_cache, size=FRAMES_KEPT * threads)
        self.edit = cached(self._edit)
        self.guide = cached(self._guide)
        self._tolerance = cached(self._find_tolerance)
        self.additions = cached(self._additions)
        self.reshaped = shared_cache(self._find_reshaped, 3 * threads)
        self._flow = shared_cache(self._estimate_flow, 3 * window)
        self.step = shared_cache(self._step, 2 * window)

    def shown(self, position: int) -> int:
        """Return the frame of the source that a frame of the edit shows: an earlier one if it is held."""
        return self.survey.held.get(position, position)

    def link(self, position: int, other: int) -> Link:
        """Follow the source from one frame to another."""
        # Each pair's flow is estimated in one direction: towards a reference frame if it has one, otherwise forwards.
        references = self._references
        first = self.shown(position)
        second = self.shown(other)
        if first == second:
            flow = np.zeros((*self.guide(position).shape[:2], 2), np.float32)
        elif (first in references, first) < (second in references, second):
            flow = self._flow(first, second)
        else:
            flow = inverted(self._flow(second, first))
        change = self.guide(position) - warp(self.guide(other), flow)
        visible = inside(flow)
        squares = energy(change)
        if self.has_source:
            same_colour = below(fast_blur(energy(fast_blur(change, 1.5)), 1), NEW_COLOUR)
        else:  # the guide has only edges, so a new object is found by its outline or by a very different colour
            own = self.edit(position)
            warped = warp(self.edit(other), flow)
            colours = own - scaled(warped, gain_between(warped, own, visible))
            visible *= below(fast_blur(energy(colours), 1.5), NEW_OBJECT)
            same_colour = below(fast_blur(squares, 3), NEW_COLOUR)
        same_detail = below(fast_blur(squares, 1) / self._tolerance(position), NEW_DETAIL)
        return Link(flow, visible * same_detail, visible * same_colour, change)

    def register(self, position: int, own: np.ndarray, other: int, image: np.ndarray) -> Registered:
        """Register the edited ``image`` of the frame ``other`` to the image ``own`` of the frame at ``position``."""
        link = self.link(position, other)
        if other == position:
            return Registered(own, own, np.ones(own.shape[2]), link.flow, link.flow, link.same_colour, None)
        warped = warp(image, link.flow)
        gain = gain_between(warped, own, link.same_colour)
        warped = scaled(warped, gain)
        wobble = self.wobble(position, own, warped)
        registered = scaled(warp(image, chained(wobble, link.flow), sharp=True), gain)
        real_change = link.change if self.has_source else None
        return Registered(registered, warped, gain, link.flow, wobble, link.same_colour, real_change)

    def wobble(self, position: int, image: np.ndarray, other: np.ndarray) -> np.ndarray:
        """Return the smooth flow that remains between two edited images after they were warped onto a frame."""
        if not self.has_source:  # they were warped along the edit's own flow, which includes the wobble
            return np.zeros((*image.shape[:2], 2), np.float32)
        flow = estimate_flow(image, other, COARSE_FLOW)
        flow = weighted(flow, below(2 * energy(flow), MAX_WOBBLE_PX))
        return weighted(fast_blur(flow, WOBBLE_SIGMA_PX), self.reshaped(position))

    def flicker(self, position: int) -> np.ndarray:
        """Return how much a frame's detail flickers (h, w), as a local mean square, apart from any motion.

        It is low wherever the edit shows the same in three successive frames that include this one.
        """
        index = bisect_left(self.good, position)
        steps = [self.step(*pair).unexplained for pair in pairwise(self.good[max(index - 2, 0) : index + 3])]
        if not steps:  # all other frames are missed or broken
            return np.zeros(size_of(self.edit(position)), np.float32)
        lowest = np.min([np.maximum(*both) for both in pairwise(steps)] or steps, 0)
        return resized(lowest, size_of(self.edit(position)))

    def _edit(self, position: int) -> np.ndarray:
        return scaled(self.videos.small_edit[position][self.box], 1 / self.light[position])

    def _guide(self, position: int) -> np.ndarray:
        """Return the image whose changes are real: the source's frame, or else the structure of the edit."""
        if self.videos.small_source is None:
            return normalise_contrast(self.edit(position))
        return self.videos.small_source[self.shown(position)][self.box].astype(np.float32)

    def _find_tolerance(self, position: int) -> np.ndarray:
        """Return the factor (h, w) by which the source's texture raises the square of ``NEW_DETAIL``."""
        return 1 + TEXTURE_ERROR / NEW_DETAIL**2 * fast_blur(energy(structure(self.guide(position))), 1.5)

    def _estimate_flow(self, position: int, other: int) -> np.ndarray:
        """Estimate the source's flow. That of a nearer pair is the first guess, since the motion may be large."""
        is_long_range = position in self._references and other in self._references
        guess = None
        if is_long_range and (stop := _next_between(self._references, position, other)) is not None:
            guess = chained(self._flow(position, stop), self._flow(stop, other))
        elif (stop := _next_between(self._drawings, position, other)) is not None:
            guess = self._flow(stop, other) * np.float32((other - position) / (other - stop))
        scale = COARSE_FLOW if is_long_range else FINE_FLOW
        return estimate_flow(self.guide(position), self.guide(other), scale, guess)

    def _find_reshaped(self, position: int) -> np.ndarray:
        """Return a mask (h, w) that is 0 where the edit has the edges of its source, as after a change of colours.

        Nothing wobbles there, and the noise of an estimated wobble would bend straight lines.
        """
        edit = structure(self.edit(position))
        source = structure(self.guide(position))
        both, first, second = cv2.split(fast_blur(cv2.merge([edit * source, edit * edit, source * source]), 4))
        return 1 - below(1 - both * both / (first * second + 1), SAME_EDGES)

    def _additions(self, position: int) -> np.ndarray:
        """Return a grey image (h, w) of the edit, in which whatever the tool has added to the source stands out.

        Otherwise the flow of a thin caption would be that of its background. Without a source, this is the guide.
        """
        if not self.has_source:
            return self.guide(position)
        edit = self.edit(position)
        source = self.guide(position)
        colours = np.ascontiguousarray(edit[..., :3])
        added = colours - scaled(source, gain_between(source, colours))
        return luma(edit) / 2 + ADDED_GAIN * np.sqrt(energy(added - fast_blur(added, LIGHT_SIGMA_PX)))

    def _step(self, position: int, following: int) -> EditStep:
        flow = source_flow = estimate_flow(self.additions(position), self.additions(following), COARSE_FLOW)
        if self.has_source:
            source_flow = estimate_flow(self.guide(position), self.guide(following), COARSE_FLOW)
        own = self.edit(position)
        other = self.edit(following)
        other = warp(luma(scaled(other, gain_between(other, own))), flow, sharp=True)
        size = halved(size_of(own))
        return EditStep(resized(flow - source_flow, size), resized(detail_difference(own, other), size))


def _next_between(positions: Sequence[int], start: int, end: int) -> int | None:
    """Return the first of the ascending positions on the way from ``start`` to ``end``, which are both left out."""
    between = positions[bisect_right(positions, min(start, end)) : bisect_left(positions, max(start, end))]
    return between[0 if start < end else -1] if between else None


def detail_difference(image: np.ndarray, other: np.ndarray) -> np.ndarray:
    """Return the local mean square (h, w) of the difference of two images, without differences of colour and light."""
    difference = luma(image) - luma(other)
    return fast_blur(energy(difference - fast_blur(difference, LIGHT_SIGMA_PX)), 2)


def gain_between(image: np.ndarray, target: np.ndarray, weight: np.ndarray | None = None) -> np.ndarray:
    """Return the gains (C,) that give an image the mean colour of a target, optionally with weights (h, w).

    Blocks whose colour changes far more than the others' don't count. They show an object, such as a caption's box.
    """
    sampled = 8 * BLOCKS[1], 8 * BLOCKS[0]  # OpenCV averages areas much faster if their sides are whole pixels
    image = resized(cv2.resize(image, sampled), BLOCKS)
    target = resized(cv2.resize(target, sampled), BLOCKS)
    ratios = np.log((target[..., :3] + DARK).clip(1) / (image[..., :3] + DARK).clip(1))
    is_lit = luma(image) >= min(DARK, luma(image).max())  # no gain changes a black sky or a letterbox bar
    usual = below(((ratios - np.median(ratios[is_lit], 0)) ** 2).max(2), UNUSUAL_RATIO) + np.float32(1e-3)
    weight = usual if weight is None else usual * resized(weight, BLOCKS)
    gains = np.hypot(mean_colour(target, weight), DARK) / np.hypot(mean_colour(image, weight), DARK)
    gains[3:] = 1  # what is opaque stays opaque
    return gains
