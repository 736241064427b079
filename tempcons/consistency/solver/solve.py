"""Make the scenes of an edit steady, frame by frame and in constant memory."""

import gc
from bisect import bisect_left, bisect_right
from collections.abc import Iterator, Sequence
from itertools import islice

import cv2
import numpy as np

from tempcons.base.arrays import size_of
from tempcons.base.runtime.streams import in_parallel, opencv_in_one_thread
from tempcons.consistency.solver.appearance import Appearance
from tempcons.consistency.solver.pixels import scaled
from tempcons.consistency.solver.references import References
from tempcons.consistency.solver.render import LargeReference, render_frame
from tempcons.consistency.solver.repair import filled_frame
from tempcons.consistency.solver.scene import Box, SceneFrames
from tempcons.consistency.solver.survey import INTERVAL, SceneSurvey
from tempcons.consistency.solver.videos import Videos

REACH = 5  # reference frames on either side that are averaged to remove drift
MAX_THREADS = 8  # each needs memory, and Python's global lock leaves little for more of them to do
MARGIN_PX = 16  # the margin around the area that the tool has changed


def steady_frames(
    videos: Videos,
    surveys: Sequence[SceneSurvey],
    strength: float = 1.0,
    light: np.ndarray | None = None,
    start: int = 0,
    reach: int = REACH,
    threads: int | None = None,
) -> Iterator[np.ndarray]:
    """Yield the steady frames (H, W, C) as float32 from 0 to 255.

    Args:
        surveys: one for each scene, in order. Nothing is mixed across scenes.
        strength: from 0, which leaves the edit as it is, to 1.
        light: (T, C) gains that describe an intended change of light, which is kept.
        start: the first position. The frames from there on don't depend on it.
        reach: how many reference frames on either side are averaged to remove drift.
        threads: the default is one for each core. The frames don't depend on it.
    """
    threads = threads or min(cv2.getNumberOfCPUs(), MAX_THREADS)
    if light is None:
        light = np.ones((len(videos.edit), videos.small_edit[0].shape[2]))
    for survey in surveys:
        positions = range(max(start, survey.scene.start), survey.scene.stop)
        if len(survey.scene) == 1:
            yield from (videos.edit[position].astype(np.float32) for position in positions)
        elif positions:
            with opencv_in_one_thread():  # DIS gives another flow for each number of its threads
                yield from SceneSolver(videos, survey, strength, light, reach, threads).frames(positions.start)
            gc.collect()  # the solver's caches refer back to the solver, and would pile up over the scenes


class SceneSolver:
    """Renders the frames of one scene. Only the box that the tool has changed is solved.

    Both rounds of the reference frames and the rendering form a pipeline, in which each stage has its own threads.
    """

    def __init__(
        self, videos: Videos, survey: SceneSurvey, strength: float, light: np.ndarray, reach: int, threads: int
    ) -> None:
        self.videos = videos
        self.survey = survey
        self.strength = strength
        self.light = light
        self.threads = threads
        window = INTERVAL * (reach + 2 * threads + 3)
        self.scene = SceneFrames(videos, survey, _box_around(survey.changed), light, window, threads)
        self.appearance = Appearance(self.scene) if self.scene.has_source and not survey.is_map else None
        self.references = References(self.scene, self.appearance, reach, threads)

    def frames(self, start: int) -> Iterator[np.ndarray]:
        """Yield the whole frames (H, W, C) from a position on."""
        first = max((position for position in self.scene.good if position <= start), default=start)
        return islice(self._frames(first), start - first, None)

    def _frames(self, start: int) -> Iterator[np.ndarray]:
        """Like :meth:`frames`, but a missed or broken frame can't be filled from a frame before ``start``."""
        previous = dict[int, np.ndarray]()
        faulty = dict[int, np.ndarray]()
        for position, frame, part in in_parallel(lambda task: self._render(*task), self._tasks(start), self.threads):
            if part is None:
                faulty[position] = frame
                continue
            for other, its_frame in faulty.items():
                yield self._pasted(other, its_frame, filled_frame(self.scene, other, previous | {position: part}))
            previous = {position: part}
            faulty = {}
            yield frame
        for other, its_frame in faulty.items():
            yield self._pasted(other, its_frame, filled_frame(self.scene, other, previous))

    def _tasks(self, start: int) -> Iterator[tuple[int, np.ndarray, list[LargeReference]]]:
        """Yield each position with its edit and the reference frames around it. The edit is read in order."""
        places = self.survey.references
        references = self.references.starting_at(max(bisect_right(places, start) - 1, 0))
        read = dict[int, np.ndarray]()
        layers = dict[int, LargeReference]()
        for position in range(start, self.survey.scene.stop):
            around = places[max(bisect_right(places, position) - 1, 0) : bisect_left(places, position) + 1]
            needed = range(min(around[0], position), max(around[-1], position) + 1)
            read = {t: read[t] if t in read else self.videos.edit[t] for t in needed}
            layers = {t: layers.get(t) or LargeReference.of(next(references), self._own(t, read[t])) for t in around}
            yield position, read[position], list(layers.values())

    def _render(
        self, position: int, frame: np.ndarray, layers: Sequence[LargeReference]
    ) -> tuple[int, np.ndarray, np.ndarray | None]:
        """Return the position, the steady frame and its solved box. A missed or broken frame is left for later."""
        if position in self.survey.missed or position in self.survey.broken:
            return position, frame, None
        part = render_frame(self.scene, self.appearance, position, self._own(position, frame), layers, self.strength)
        return position, self._pasted(position, frame, part), part

    def _pasted(self, position: int, frame: np.ndarray, part: np.ndarray) -> np.ndarray:
        frame = frame.astype(np.float32)
        frame[self._large_box(frame)] = scaled(part, self.light[position])
        return frame.clip(0, 255, out=frame)

    def _large_box(self, frame: np.ndarray) -> Box:
        factors = np.divide(size_of(frame), self.survey.changed.shape)
        rows, columns = (
            slice(round(factor * side.start), round(factor * side.stop))
            for factor, side in zip(factors, self.scene.box, strict=True)
        )
        return rows, columns

    def _own(self, position: int, frame: np.ndarray) -> np.ndarray:
        return scaled(frame[self._large_box(frame)], 1 / self.light[position])


def _box_around(mask: np.ndarray) -> Box:
    """Return the rows and columns that hold a mask (h, w), with a margin."""
    left, top, width, height = cv2.boundingRect(mask.astype(np.uint8))
    rows, columns = (
        slice(max(first - MARGIN_PX, 0), min(first + count + MARGIN_PX, side))
        for first, count, side in zip((top, left), (height, width), mask.shape, strict=True)
    )
    return rows, columns
