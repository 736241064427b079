"""Make the scenes of an edit steady, frame by frame and in constant memory."""

import gc
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from functools import lru_cache

import cv2
import numpy as np

from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.consistency.solver.arrays import estimate_flow, resized, resized_flow, scaled, size_of, warp
from tempcons.consistency.solver.references import References
from tempcons.consistency.solver.render import LargeReference, render_frame
from tempcons.consistency.solver.scene import Box, SceneFrames
from tempcons.consistency.solver.survey import SceneSurvey
from tempcons.consistency.solver.videos import Videos

REACH = 5  # reference frames on either side that are averaged to remove drift
MARGIN_PX = 16  # the margin around the area that the tool has changed


def steady_frames(
    videos: Videos,
    surveys: Sequence[SceneSurvey],
    strength: float = 1.0,
    light: np.ndarray | None = None,
    start: int = 0,
    reach: int = REACH,
) -> Iterator[np.ndarray]:
    """Yield the steady frames (H, W, C) as float32 from 0 to 255.

    Args:
        surveys: one for each scene, in order. Nothing is mixed across scenes.
        strength: from 0, which leaves the edit as it is, to 1.
        light: (T, C) gains that describe an intended change of light, which is kept.
        start: the first position. The frames from there on don't depend on it.
        reach: how many reference frames on either side are averaged to remove drift.
    """
    if light is None:
        light = np.ones((len(videos.edit), videos.small_edit[0].shape[2]))
    for survey in surveys:
        positions = range(max(start, survey.scene.start), survey.scene.stop)
        if len(survey.scene) == 1:
            yield from (videos.edit[position].astype(np.float32) for position in positions)
        elif positions:
            solver = SceneSolver(videos, survey, strength, light, reach)
            for position in positions:
                with opencv_in_one_thread():  # DIS gives another flow for each number of threads
                    frame = solver.frame(position)
                yield frame
            del solver
            gc.collect()  # the solver's caches refer back to the solver, and would pile up over the scenes


class SceneSolver:
    """Renders the frames of one scene in order. Only the box that the tool has changed is solved."""

    def __init__(self, videos: Videos, survey: SceneSurvey, strength: float, light: np.ndarray, reach: int) -> None:
        self.videos, self.survey, self.strength, self.light = videos, survey, strength, light
        self.scene = SceneFrames(videos, survey, _box_around(survey.changed), light)
        self.references = References(self.scene, reach)
        self.layer, self.rendered = lru_cache(2)(self._layer), lru_cache(2)(self._rendered)
        self.read = dict[int, np.ndarray]()

    def frame(self, position: int) -> np.ndarray:
        """Return a whole frame (H, W, C)."""
        self._read_around(position)
        frame, good = self.read[position].astype(np.float32), self.scene.good
        after = bisect_left(good, position)
        if good[after : after + 1] == [position]:
            part = self.rendered(position)
        else:
            part = self._filled(position, good[max(after - 1, 0) : after + 1])
        frame[self._large_box(frame)] = scaled(part, self.light[position])
        return frame.clip(0, 255, out=frame)

    def _read_around(self, position: int) -> None:
        """Keep the edit's frames from the reference frame before a position to the one after it."""
        references, scene = self.survey.references, self.survey.scene
        after = bisect_right(references, position)
        first = references[after - 1] if after else scene.start
        last = references[after] if after < len(references) else scene[-1]
        self.read = {t: self.read[t] if t in self.read else self.videos.edit[t] for t in range(first, last + 1)}

    def _large_box(self, frame: np.ndarray) -> Box:
        factors = np.divide(size_of(frame), self.survey.changed.shape)
        rows, columns = (
            slice(round(factor * side.start), round(factor * side.stop))
            for factor, side in zip(factors, self.scene.box, strict=True)
        )
        return rows, columns

    def _own(self, position: int) -> np.ndarray:
        frame = self.read[position]
        return scaled(frame[self._large_box(frame)], 1 / self.light[position])

    def _layer(self, index: int) -> LargeReference:
        reference = self.references[index]
        return LargeReference.of(reference, self._own(reference.position))

    def _rendered(self, position: int) -> np.ndarray:
        references = self.survey.references
        around = {max(bisect_right(references, position) - 1, 0), bisect_left(references, position)}
        layers = [self.layer(index) for index in sorted(around) if index < len(references)]
        return render_frame(self.scene, position, self._own(position), layers, self.strength)

    def _filled(self, position: int, neighbours: Sequence[int]) -> np.ndarray:
        """Interpolate a missed or broken frame from the steady frames on either side of it, or on one."""
        scene, images = self.scene, [self.rendered(other) for other in neighbours]
        size, first, last = size_of(images[0]), neighbours[0], neighbours[-1]
        progress = (position - first) / (last - first) if last > first else 0.0
        if scene.has_source:
            flows = [scene.link(position, other).flow for other in neighbours]
        else:
            across = estimate_flow(scene.guide(first), scene.guide(last))
            flows = [-progress * across, (1 - progress) * across][: len(neighbours)]
        images = [warp(image, resized_flow(flow, size), sharp=True) for image, flow in zip(images, flows, strict=True)]
        if position in self.survey.missed:  # the frame's source may show what its neighbours lack, such as a blink
            for image, other, flow in zip(images, neighbours, flows, strict=True):
                image[..., :3] += resized(scene.guide(position) - warp(scene.guide(other), flow, sharp=True), size)
        return cv2.addWeighted(images[0], 1 - progress, images[-1], progress, 0)


def _box_around(mask: np.ndarray) -> Box:
    """Return the rows and columns that hold a mask (h, w), with a margin."""
    left, top, width, height = cv2.boundingRect(mask.astype(np.uint8))
    rows, columns = (
        slice(max(first - MARGIN_PX, 0), min(first + count + MARGIN_PX, side))
        for first, count, side in zip((top, left), (height, width), mask.shape, strict=True)
    )
    return rows, columns
