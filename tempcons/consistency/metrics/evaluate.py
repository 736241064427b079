"""Computes the rows of a run's metrics table by measuring its videos against the direct edit.

Freezing, averaging and blurring all lower E_warp. It is therefore reported with the error along the source's flow, the
long-range error, the distance to the direct edit, and detail and motion relative to the direct edit.
"""

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.threads import in_threads
from tempcons.consistency.metrics.common_pairs import common_means
from tempcons.consistency.metrics.ewarp import OwnFlow, SourceFlow, known_mean, safe_ratio
from tempcons.consistency.metrics.quality import Distance, coarse_detail, sharpness
from tempcons.consistency.stage_names import compared_videos
from tempcons.errors import InputError
from tempcons.networks.flow import FlowNetwork, OpenCVFlow, move_networks
from tempcons.networks.perceptual import FeatureDistance, Features

LONG_STEP = 4  # e_long compares the anchor with every fourth frame
MIN_CONTRAST = 2  # intensity range (0 to 255) up to which a frame counts as a single colour
SOURCE_FLOW_PX = 256  # the longer side at which runs measure e_warp_lai2018
KEPT_FLOW_PIXELS = 128 * 256**2  # This much of the source's flow (75 MB) is kept for the next video.
KEPT_FEATURE_PIXELS = 80 * 256**2  # So are this many pixels' LPIPS features (210 MB), while a table is measured.

ERRORS = ("e_warp", "e_warp_lai2018")
# Each metric that is relative to the direct edit, and the absolute one from which it is computed.
RELATIVE = {"motion": "motion_px", "sharpness": "sharpness_abs", "coarse_detail": "coarse_detail_abs"}
PER_FRAME = (*ERRORS, "e_long", "distance", *RELATIVE.values())
OF_SECOND_FLOW = ("e_warp", "motion_px")  # a row has them as ``METRIC/FLOW``

Pair = tuple[int, int]
Value = float | None


@dataclass(frozen=True)
class VideoMetrics:
    """Metrics of one video."""

    # Metric -> value, or None if it can't be measured. For the ``RELATIVE`` ones, 1 means unchanged. ``second_flow``
    # holds ``e_warp`` for each additional flow network, by name.
    summary: dict[str, Any]
    # One row per frame. The errors of two neighbours are in the row of the first. The errors between the anchor and
    # another frame are in the row of that other frame.
    per_frame: list[dict[str, Any]]
    problem: str = ""  # why nothing could be measured; empty on success

    def on_frames(self, frame_ids: Sequence[int]) -> VideoMetrics:
        """Return a copy with a row for each of these frames; it is empty for one that wasn't measured."""
        rows = {row["frame"]: row for row in self.per_frame}
        return replace(self, per_frame=[rows.get(frame_id, {"frame": frame_id}) for frame_id in frame_ids])

    def relative_to(self, direct: VideoMetrics) -> VideoMetrics:
        """Return a copy with the ``RELATIVE`` metrics."""
        ratios = {name: safe_ratio(self.summary[key], direct.summary[key]) for name, key in RELATIVE.items()}
        return replace(self, summary=self.summary | ratios)


@dataclass
class Evaluator:
    """Measures videos whose frames correspond to those of one direct edit; InputError for a wrong anchor."""

    direct: Frames
    flows: Sequence[FlowNetwork]  # the main one first
    perceptual: Distance | None  # the distance between images (B, 3, H, W) in [-1, 1]; None skips it
    anchor: int | None  # the index of the frame that e_long starts from; None skips it
    cuts: Collection[int] = ()  # the indices of frames that start a new scene; pairs across a cut are skipped
    flow_size: int | None = None  # larger frames are reduced to this longer side in px for e_warp and e_long
    device: torch.device | str = "cpu"
    gaps: Collection[int] = ()  # in a sample of a clip, the frames that don't directly follow the previous one
    source: Frames | None = None  # the unedited frames, of any size; None skips e_warp_lai2018
    source_size: int | None = SOURCE_FLOW_PX  # like ``flow_size``, for e_warp_lai2018
    skipped: Collection[int] = ()  # the indices of frames that no metric includes
    # What is kept for the next video: the source's flow, and the direct edit's LPIPS features of the frames that have a
    # key. The keys are the frames' ``positions``, so that an evaluator of a part of the video can share both.
    source_flows: dict[tuple[int, ...], SourceFlow] = field(default_factory=dict)
    direct_features: dict[int, Features | None] = field(default_factory=dict)

    def __post_init__(self) -> None:
        if self.anchor is not None and not 0 <= self.anchor < len(self.direct):
            finding = f"anchor {self.anchor} is not among {len(self.direct)} frames"
            raise InputError("metrics", finding, "frames are counted from 0")

    def to(self, device: torch.device | str) -> Evaluator:
        """Move the networks to a device, and measure there from now on."""
        move_networks(device, *self.flows, self.perceptual)
        self.device = device
        return self

    def for_several_videos(self) -> Evaluator:
        """Return a copy that keeps the direct edit's LPIPS features from one video to the next, as far as they fit."""
        height, width = self.direct.size
        kept = self.direct.positions[: KEPT_FEATURE_PIXELS // (height * width)].tolist()
        return replace(self, direct_features=dict.fromkeys(kept) | self.direct_features)

    @cached_property
    def neighbours(self) -> list[Pair]:
        """The pairs of e_warp and e_warp_lai2018."""
        return self._measurable([(t, t + 1) for t in range(len(self.direct) - 1) if t + 1 not in self.gaps])

    @cached_property
    def distant(self) -> list[Pair]:
        """The pairs of e_long."""
        if (anchor := self.anchor) is None:
            return []
        frames = range(anchor % LONG_STEP, len(self.direct), LONG_STEP)
        return self._measurable([(anchor, t) for t in frames if t != anchor])

    def _measurable(self, pairs: list[Pair]) -> list[Pair]:
        pairs = [pair for pair in pairs if not any(t in self.skipped for t in pair)]
        return [pair for pair in pairs if not any(min(pair) < cut <= max(pair) for cut in self.cuts)]

    def measure(self, frames: Frames, name: str = "video", may_be_static: bool = False) -> VideoMetrics:
        """Compute the absolute metrics of ``frames``, on all pairs that its flow can follow.

        To compare videos, apply :func:`on_common_pairs`, and then :meth:`VideoMetrics.relative_to`.

        All metrics are None if a frame is a single colour or, unless it ``may_be_static``, the video is static. Such a
        video has the lowest possible warping error, and must not rank well.

        Raises:
            InputError: the frame count or size differs from the direct edit's.
        """
        check_same_clip(frames, self.direct, name, "direct edit")
        rows: list[dict[str, Any]] = [{"frame": t} for t in range(len(frames))]
        problem = why_unmeasurable(frames, self.skipped, may_be_static)
        if not problem:
            # The CPU's threads work ahead while a GPU measures its own part of a frame.
            devices = dict.fromkeys([*map(self._device_of, self.flows), torch.device(self.device)])
            parts = zip(*(self._measure_on(device, frames) for device in devices), strict=True)
            rows = [dict(item for part in row for item in part.items()) for row in parts]
        second_flows = dict.fromkeys(flow.name for flow in self.flows[1:])
        return on_common_pairs({name: VideoMetrics({"second_flow": second_flows}, rows, problem)})[name]

    def _device_of(self, flow: FlowNetwork) -> torch.device:
        """Return where a flow's errors are measured. On a GPU, OpenCV's would be computed one frame at a time."""
        return torch.device("cpu" if isinstance(flow, OpenCVFlow) else self.device)

    def _measure_on(self, device: torch.device, frames: Frames) -> Iterator[dict[str, Any]]:
        """Yield the part of each frame's row that is measured on this device."""
        measure_frame = partial(self._measure_frame, frames, frames.images([self.anchor or 0]).to(device), device)
        return in_threads(measure_frame, range(len(frames)), device)

    @torch.no_grad()
    def _measure_frame(self, frames: Frames, anchor: Tensor, device: torch.device, t: int) -> dict[str, Any]:
        """Return a device's part of a row."""
        if t in self.skipped:
            return {"frame": t}
        image = frames.images([t]).to(device)
        values = dict[str, Tensor]()
        flows = {rank: flow for rank, flow in enumerate(self.flows) if self._device_of(flow) == device}
        if flows and (t, t + 1) in self.neighbours:
            following = frames.images([t + 1]).to(device)
            for rank, flow in flows.items():
                pair = OwnFlow.estimate(flow, image, following, self.flow_size)
                suffix = f"/{flow.name}" if rank else ""
                values |= {f"e_warp{suffix}": pair.e_warp, f"motion_px{suffix}": pair.motion_px}
            if 0 in flows and self.source is not None:
                values["e_warp_lai2018"] = self._source_flow(self.source, (t, t + 1)).error(image, following)
        if 0 in flows and (self.anchor, t) in self.distant:
            values["e_long"] = OwnFlow.estimate(flows[0], anchor, image, self.flow_size).e_long
        if device == torch.device(self.device):
            values |= {"sharpness_abs": sharpness(image), "coarse_detail_abs": coarse_detail(image)}
            if self.perceptual is not None:
                values["distance"] = self._distance(self.perceptual, image, t)
        return {"frame": t} | {key: known_mean([value.item()]) for key, value in values.items()}

    def _distance(self, perceptual: Distance, image: Tensor, t: int) -> Tensor:
        direct = self.direct.images([t]).to(self.device)
        if image.equal(direct):
            return torch.zeros(1)
        key = int(self.direct.positions[t])
        if key not in self.direct_features or not isinstance(perceptual, FeatureDistance):
            return perceptual(image, direct)
        if (kept := self.direct_features[key]) is None:
            kept = self.direct_features[key] = tuple(layer.cpu() for layer in perceptual.features(direct))
        features = tuple(layer.to(self.device) for layer in kept)
        return perceptual.distance_of_features(perceptual.features(image), features)

    def _source_flow(self, source: Frames, pair: Pair) -> SourceFlow:
        key = tuple(source.positions[list(pair)].tolist())
        if (flow := self.source_flows.get(key)) is None:
            height, width = reduced_size(self.direct.size, self.source_size)
            device = self._device_of(self.flows[0])
            a = source.images([pair[0]]).to(device)
            b = source.images([pair[1]]).to(device)
            flow = SourceFlow.estimate(self.flows[0], a, b, (height, width))
            if len(self.source_flows) * height * width < KEPT_FLOW_PIXELS:
                self.source_flows[key] = flow
        return flow


def on_common_pairs(videos: Mapping[str, VideoMetrics], controls: Collection[str] = ()) -> dict[str, VideoMetrics]:
    """Return the absolute metrics of videos of one clip as :func:`.common_means`. Each video's rows stay its own."""
    rows = {name: video.per_frame for name, video in videos.items()}
    means = common_means(rows, PER_FRAME, controls)
    flows = {flow for video in videos.values() for flow in video.summary["second_flow"]}
    by_flow = {flow: common_means(rows, OF_SECOND_FLOW, controls, f"/{flow}") for flow in flows}
    compared = {}
    for name, video in videos.items():
        second_flow = {flow: by_flow[flow][name] for flow in video.summary["second_flow"]}
        # Stored files and users' scripts know LPIPS as "distance".
        summary = means[name] | {"lpips": means[name]["distance"], "second_flow": second_flow}
        compared[name] = replace(video, summary=summary)
    return compared


def blank_frames(frames: Frames) -> list[int]:
    """Return the indices of the frames that are a single colour."""
    # One axis after the other is far faster than both at once.
    contrasts = ((frame.max(0).max(0) - frame.min(0).min(0)).max() for frame in frames.stream())
    return [t for t, contrast in enumerate(contrasts) if contrast <= MIN_CONTRAST]


def why_unmeasurable(frames: Frames, skipped: Collection[int] = (), may_be_static: bool = False) -> str:
    """Return the reason why a video's warping error would be meaningless, or "" if there is none."""
    kept = [t for t in range(len(frames)) if t not in skipped] or list(range(len(frames)))
    frames = frames.select(kept)
    if blank := blank_frames(frames):
        return f"frame {kept[blank[0]]} is a single colour"
    if may_be_static:
        return ""
    first = frames.take(0)
    return "all frames are the same" if all(np.array_equal(frame, first) for frame in frames.stream()) else ""


def check_same_clip(frames: Frames, other: Frames, name: str, other_name: str) -> None:
    """Raise InputError unless two videos have the same number of frames and the same size."""
    if len(frames) != len(other):
        finding = f"{name} has {len(frames)} frames, {other_name} has {len(other)}"
        raise InputError("metrics", finding, "give the same part of both")
    if frames.size != other.size:
        sizes = [f"{width}x{height}" for height, width in (frames.size, other.size)]
        finding = f"{name} is {sizes[0]} pixels, {other_name} is {sizes[1]}"
        raise InputError("metrics", finding, "resize both to the same size")


def with_reduction(rows: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Add to each video's metrics by how many percent its two errors are below those of the video "direct"."""
    return {name: {**row, **_reductions(rows["direct"], row)} for name, row in rows.items()}


def logged_metrics(summaries: Mapping[str, Mapping[str, Any]], result: str) -> dict[str, float]:
    """Return the measured values by their keys in the logs.

    The video ``result`` has the metrics' plain names, and every video has ``VIDEO/METRIC``. What the phases gain has
    keys such as ``with_motion/e_warp_reduction``; see :func:`~tempcons.consistency.stage_names.compared_videos`.
    """
    rows = with_reduction(summaries)
    for comparison, (before, after) in compared_videos(summaries).items():
        rows[comparison] = _reductions(summaries[before], summaries[after])
    of_result = {name: value for name, value in rows[result].items() if isinstance(value, float)}
    return of_result | by_logged_key(rows)


def by_logged_key(rows: Mapping[str, Mapping[str, Any]]) -> dict[str, float]:
    """Return the values that could be measured as ``VIDEO/METRIC``."""
    values = {f"{video}/{name}": value for video, row in rows.items() for name, value in row.items()}
    return {key: value for key, value in values.items() if isinstance(value, float)}


def _reductions(before: Mapping[str, Any], after: Mapping[str, Any]) -> dict[str, Value]:
    ratios = {error: safe_ratio(after.get(error), before.get(error)) for error in ERRORS}
    return {f"{error}_reduction": None if ratio is None else 100 * (1 - ratio) for error, ratio in ratios.items()}
