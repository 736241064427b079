"""Measures renderings of an edited video. Runs, :func:`tempcons.make_consistent` and validation all do it this way."""

import logging
from collections.abc import Collection, Mapping
from dataclasses import asdict, replace
from functools import cached_property

import numpy as np

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, Positions
from tempcons.base.runtime.progress import track
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.metrics.common_pairs import describe_left_out
from tempcons.consistency.metrics.evaluate import Evaluator, VideoMetrics, blank_frames, on_common_pairs
from tempcons.consistency.monitoring.validation import DETAILED_PAIRS, PAIRS, ValidationPairs
from tempcons.consistency.stage_names import FROZEN, SOURCE
from tempcons.errors import id_ranges
from tempcons.networks.family import Family

log = logging.getLogger(__name__)


class Measurements:
    """The final table of one edited video, and the validation that estimates it.

    Args:
        positions: of the frames that the table measures, ascending and with the anchor; None takes all.
        cache: keeps each video's metrics separately, so that a sweep's jobs share them.
    """

    def __init__(
        self,
        video: EditedVideo,
        networks: Family,
        positions: Positions | None = None,
        cache: Cache | None = None,
    ) -> None:
        self.positions = positions = np.arange(len(video.frames)) if positions is None else np.asarray(positions)
        self.frame_ids = video.frame_ids[positions].tolist()
        self.device = networks.device
        self._networks = networks
        self._cache = cache
        self._pairs = DETAILED_PAIRS if video.keeps_motion else PAIRS
        direct = video.frames.select(positions)
        self.evaluator = Evaluator(
            direct=direct,
            flows=[flow for flow in (networks.measuring_flow, networks.second_flow) if flow is not None],
            perceptual=networks.perceptual,
            anchor=int(np.searchsorted(positions, video.anchor)),
            cuts=np.searchsorted(positions, [scene.start for scene in video.scenes[1:]]).tolist(),
            flow_size=networks.flow_size,
            gaps=(np.flatnonzero(np.diff(positions) > 1) + 1).tolist(),
            source=video.aligned and video.aligned.select(positions),
            skipped=blank_frames(direct),
        )

    @cached_property
    def direct(self) -> VideoMetrics:
        """The absolute metrics of the direct edit."""
        return self._measure(self.evaluator.to(self.device), self.evaluator.direct, "direct")

    def table(self, videos: Mapping[str, Frames], controls: Collection[str] = (SOURCE,)) -> dict[str, VideoMetrics]:
        """Measure videos on the same pairs and relative to the direct edit, with rows by frame id.

        A warning says what was left out.

        Args:
            controls: the videos that take no pairs from the others; see :func:`.common_means`.
        """
        evaluator = self.evaluator.to(self.device).for_several_videos()
        measured = {}
        for name, frames in track(videos.items(), "measuring", len(videos)):
            is_frozen = name == FROZEN and name in controls
            measured[name] = self.direct if name == "direct" else self._measure(evaluator, frames, name, is_frozen)
        compared = on_common_pairs({"direct": self.direct} | measured, controls)
        table = {}
        notes = []
        for name in videos:
            rows = [row | {"frame": self.frame_ids[row["frame"]]} for row in compared[name].per_frame]
            table[name] = replace(compared[name], per_frame=rows).relative_to(compared["direct"])
            notes += omissions(name, table[name])
        notes += describe_left_out({name: metrics.summary for name, metrics in table.items()})
        for note in notes:
            log.warning("%s", note)
        return table

    @cached_property
    def validation(self) -> ValidationPairs:
        """The pairs that both phases are validated on."""
        return ValidationPairs(self.evaluator, self.direct, self.positions, self._pairs)

    def validate(self, frames: Frames) -> dict[str, float]:
        """Return the validation metrics of a rendered video, given all of its frames."""
        pairs = self.validation
        sample = frames.select(pairs.positions)
        return pairs.estimate(self._measure(pairs.evaluator.to(self.device), sample, "validation"))

    def _measure(self, evaluator: Evaluator, frames: Frames, name: str, may_be_static: bool = False) -> VideoMetrics:
        if self._cache is None:
            return evaluator.measure(frames, name, may_be_static)
        depends = {key: getattr(evaluator, key) for key in ("direct", "source", "neighbours", "distant", "flow_size")}
        depends |= self._networks.cache_key("measuring_flow", "second_flow", "perceptual")
        depends |= {"frames": frames, "flows": len(evaluator.flows)}  # validation leaves out the second flow
        depends |= {"may_be_static": may_be_static}
        folder = self._cache.get("metrics", depends, lambda _: asdict(evaluator.measure(frames, name, may_be_static)))
        return VideoMetrics(**Cache.info(folder))


def omissions(name: str, metrics: VideoMetrics) -> list[str]:
    """Return a sentence if a video, or some of its frames, couldn't be measured."""
    if metrics.problem:
        return [f"{name} can't be measured: {metrics.problem}"]
    blank = [row["frame"] for row in metrics.per_frame if "sharpness_abs" not in row]
    return [f"{name}: frames of a single colour are left out: {id_ranges(blank)}"] if blank else []
