"""Split an edit where nothing may be mixed, survey the parts, and solve them."""

import logging
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import size_of
from tempcons.base.frames import Frames, StreamedFrames
from tempcons.base.runtime.progress import track
from tempcons.consistency.solver.pixels import scaled
from tempcons.consistency.solver.solve import steady_frames
from tempcons.consistency.solver.survey import SceneSurvey, survey_scene
from tempcons.consistency.solver.videos import FrameSequence, Videos
from tempcons.errors import id_ranges
from tempcons.tools.deflicker.lighting import Lighting
from tempcons.video.cuts import find_cuts
from tempcons.video.signatures import common_area, cuts_from_signatures, signatures, split_at

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class SteadyPlan:
    """What is known about an edit before its frames are solved."""

    scenes: Sequence[range]  # the positions between cuts
    surveys: Sequence[SceneSurvey]  # one for each segment; scenes are split into segments at flashes and fades
    light: np.ndarray  # (T, C) the intended slow change of light
    fade_gains: np.ndarray  # (T, C) applied to the solved frames

    @property
    def repairs(self) -> dict[str, list[int]]:
        """The positions of the frames that the tool "missed" and "broke"."""
        return {
            "missed": [position for survey in self.surveys for position in survey.missed],
            "broke": [position for survey in self.surveys for position in survey.broken],
        }

    def frames(self, videos: Videos, strength: float, start: int = 0) -> Iterator[np.ndarray]:
        """Yield the steady frames (H, W, C) from a position on, as float32 from 0 to 255."""
        solved = steady_frames(videos, self.surveys, strength, self.light, start)
        for frame, gains in zip(solved, self.fade_gains[start:], strict=True):
            yield frame if (gains == 1).all() else scaled(frame, gains**strength).clip(0, 255)


def make_plan(videos: Videos, edit: Frames, original: Frames | None) -> SteadyPlan:
    """Find the cuts, the intended changes of light, and the frames that the tool missed or broke.

    Args:
        edit, original: the small RGB frames. The original counts here even if the solver doesn't follow its motion.
    """
    area = common_area(edit, *([] if original is None else [original]))
    cuts = cuts_from_signatures(signatures(edit.stream(), area))
    if original is not None:
        cuts += cuts_from_signatures(signatures(original.stream(), area)) + find_cuts(original.stream())
    scenes = split_at(len(edit), cuts)
    lighting = Lighting(edit, original, area, scenes)
    surveys = [survey_scene(videos, segment) for segment in track(lighting.segments, "surveying the scenes")]
    light, fade_gains = np.ones((2, len(edit), videos.small_edit[0].shape[2]))
    light[:, :3] = lighting.slow_light()[:, None]
    fade_gains[:, :3] = lighting.fade_gains()
    return SteadyPlan(scenes, surveys, light, fade_gains)


def log_repairs(repairs: Mapping[str, Sequence[int]], frame_ids: np.ndarray) -> None:
    """Name the frames of :attr:`SteadyPlan.repairs` in the log."""
    for fault, positions in repairs.items():
        if positions:
            ids = id_ranges(frame_ids[positions].tolist())
            log.warning("steady: the tool %s these frames, which are filled from their neighbours: %s", fault, ids)


def rgb_frames(frames: FrameSequence) -> Frames:
    """View frames with three or four channels of any dtype as uint8 RGB."""

    def convert(position: int) -> np.ndarray:
        return cv2.convertScaleAbs(frames[position][..., :3])

    shape = len(frames), *size_of(frames[0])
    return Frames(StreamedFrames(shape, lambda first: iter(range(first, len(frames))), convert))
