"""Computes the rows of a run's metrics table by measuring its videos against the direct edit.

Freezing, averaging and blurring all lower the warping error. It is therefore reported with the long-range error, the
distance to the direct edit, and sharpness and motion relative to the direct edit.
"""

from __future__ import annotations

import logging
import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.threads import in_threads
from tempcons.base.warp import visible_xu
from tempcons.consistency.metrics.ewarp import NanMean, e_warp, e_warp_lai2018, mean_motion, running_mean, safe_ratio
from tempcons.consistency.metrics.quality import Distance, sharpness
from tempcons.errors import InputError
from tempcons.networks.flow import FlowNetwork

log = logging.getLogger(__name__)

LONG_STEP = 4  # e_long compares the anchor with every fourth frame
MIN_CONTRAST = 2  # intensity range (0 to 255) up to which a frame counts as a single colour

METRICS = ("e_warp", "e_long", "motion_px", "motion", "lpips", "distance", "sharpness_abs", "sharpness")

Value = float | None


@dataclass(frozen=True)
class VideoMetrics:
    """Metrics of one video."""

    # Metric -> value, or None if it can't be measured. ``motion`` and ``sharpness`` are relative to the direct edit (1
    # means unchanged). ``second_flow`` holds ``e_warp`` for each additional flow network, by name.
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
        """Return a copy with ``motion`` and ``sharpness`` relative to the direct edit."""
        absolute_keys = {"motion": "motion_px", "sharpness": "sharpness_abs"}
        ratios = {name: safe_ratio(self.summary[key], direct.summary[key]) for name, key in absolute_keys.items()}
        return replace(self, summary=self.summary | ratios)


class Evaluator:
    """Measures videos whose frames correspond to those of one direct edit.

    Args:
        flows: flow networks, the main one first.
        perceptual: distance between images (B, 3, H, W) in [-1, 1]; None skips the distance.
        anchor: index of the anchor frame.
        cuts: indices of frames that start a new scene; pairs across a cut are skipped.
        flow_size: maximum longer side in px for flow and warping errors; larger frames are area-downscaled.
        gaps: in a sample of a clip, the indices of frames that don't directly follow the previous frame.

    Raises:
        InputError: the anchor is out of range.
    """

    def __init__(
        self,
        direct: Frames,
        flows: Sequence[FlowNetwork],
        perceptual: Distance | None,
        anchor: int,
        cuts: Collection[int] = (),
        flow_size: int | None = None,
        device: torch.device | str = "cpu",
        gaps: Collection[int] = (),
    ) -> None:
        if not 0 <= anchor < len(direct):
            raise InputError(
                "metrics", f"anchor {anchor} is not among {len(direct)} frames", "frames are counted from 0"
            )
        self.direct, self.flows, self.perceptual = direct, flows, perceptual
        self.flow_size, self.device = flow_size, device
        pairs = {
            "e_warp": [(t, t + 1) for t in range(len(direct) - 1) if t + 1 not in gaps],
            "e_long": [(anchor, t) for t in range(anchor % LONG_STEP, len(direct), LONG_STEP) if t != anchor],
        }
        self.pairs = {
            name: [pair for pair in candidates if not any(min(pair) < cut <= max(pair) for cut in cuts)]
            for name, candidates in pairs.items()
        }

    @torch.no_grad()
    def measure(self, frames: Frames, name: str = "video") -> VideoMetrics:
        """Compute the absolute metrics of ``frames``; :meth:`VideoMetrics.relative_to` adds the relative ones.

        All metrics are None if a frame is a single colour or the video is static. Such a video has the lowest possible
        warping error, and must not rank well.

        Raises:
            InputError: the frame count or size differs from the direct edit's.
        """
        check_same_clip(frames, self.direct, name, "direct edit")
        rows: list[dict[str, Any]] = [{"frame": t} for t in range(len(frames))]
        if problem := why_unmeasurable(frames):
            empty = {"second_flow": {flow.name: {"e_warp": None} for flow in self.flows[1:]}}
            return VideoMetrics(dict.fromkeys(METRICS) | empty, rows, problem)
        flow_metrics = self._flow_metrics(frames, self.flows[0], rows, "e_warp", "e_long")
        summary = flow_metrics | self._frame_metrics(frames, rows)
        unused: list[dict[str, Any]] = [{} for _ in rows]
        second = {flow.name: self._flow_metrics(frames, flow, unused, "e_warp") for flow in self.flows[1:]}
        return VideoMetrics(summary | {"second_flow": second}, rows)

    @torch.no_grad()
    def e_warp_lai2018(self, frames: Frames, source: Frames) -> Value:
        """Average :func:`e_warp_lai2018` over neighbouring frames, using the flow of the aligned input video.

        Raises:
            InputError: the input's frame count or size differs from the direct edit's.
        """
        check_same_clip(source, self.direct, "input", "direct edit")
        error = NanMean(e_warp_lai2018)
        for pair in self.pairs["e_warp"]:
            error.update(*self._images(frames, *pair), *self.flows[0].pair(*self._images(source, *pair)))
        return running_mean(error)

    def _flow_metrics(
        self, frames: Frames, flow: FlowNetwork, rows: list[dict[str, Any]], *names: str
    ) -> dict[str, Value]:
        """Compute warping errors and motion with the video's own flow. Writes per-frame values into ``rows``."""

        @torch.no_grad()
        def measure_pair(pair: tuple[int, int]) -> tuple[Value, Value]:
            a, b = self._images(frames, *pair)
            forward, backward = flow.pair(a, b)
            visible = visible_xu(forward, backward)
            return _none_if_nan(e_warp(a, b, forward, visible)), _none_if_nan(mean_motion(forward, visible))

        for name in names:
            pairs = self.pairs[name]
            for (first, second), (error, motion) in zip(
                pairs, in_threads(measure_pair, pairs, self.device), strict=True
            ):
                if name == "e_warp":
                    rows[first] |= {name: error, "motion_px": motion}
                else:
                    rows[second][name] = error
        return {name: _column_mean(rows, name) for name in (*names, "motion_px")}

    def _frame_metrics(self, frames: Frames, rows: list[dict[str, Any]]) -> dict[str, Value]:
        """Compute sharpness and the distance to the direct edit. Writes per-frame values into ``rows``."""

        @torch.no_grad()
        def measure_frame(t: int) -> dict[str, float]:
            image, direct = (video.images([t]).to(self.device) for video in (frames, self.direct))
            values = {"sharpness_abs": sharpness(image).item()}
            if self.perceptual is not None:
                values["distance"] = 0.0 if image.equal(direct) else self.perceptual(image, direct).item()
            return values

        for row, values in zip(rows, in_threads(measure_frame, range(len(rows)), self.device), strict=True):
            row |= values
        means = {name: _column_mean(rows, name) for name in ("distance", "sharpness_abs")}
        return {"lpips": means["distance"], **means}  # stored files and users' scripts know LPIPS as "distance"

    def _images(self, frames: Frames, first: int, second: int) -> tuple[Tensor, Tensor]:
        """Return two frames (1, 3, H, W) at the flow's resolution."""
        images = frames.images([first, second]).to(self.device)
        size = reduced_size(frames.size, self.flow_size)
        if size != frames.size:
            images = F.interpolate(images, size, mode="area")
        return images[:1], images[1:]


def why_unmeasurable(frames: Frames) -> str:
    """Return the reason why a video's warping error would be meaningless, or "" if there is none."""
    first, changes = None, False
    for t, frame in enumerate(frames.stream()):
        if (frame.max(0).max(0) - frame.min(0).min(0)).max() <= MIN_CONTRAST:  # far faster than both axes at once
            return f"frame {t} is a single colour"
        first = frame if first is None else first
        changes = changes or not np.array_equal(frame, first)
    return "" if changes else "all frames are the same"


def check_same_clip(frames: Frames, other: Frames, name: str, other_name: str) -> None:
    """Raise InputError unless two videos have the same number of frames and the same size."""
    if len(frames) != len(other):
        finding = f"{name} has {len(frames)} frames, {other_name} has {len(other)}"
        raise InputError("metrics", finding, "give the same part of both")
    if frames.size != other.size:
        sizes = [f"{width}x{height}" for height, width in (frames.size, other.size)]
        finding = f"{name} is {sizes[0]} pixels, {other_name} is {sizes[1]}"
        raise InputError("metrics", finding, "resize both to the same size")


def _column_mean(rows: Sequence[Mapping[str, Any]], name: str) -> Value:
    """Average one metric over the rows that have it; None if no row does."""
    values = [row[name] for row in rows if row.get(name) is not None]
    return sum(values) / len(values) if values else None


def _none_if_nan(number: Tensor) -> Value:
    """Convert to a float, or to None for NaN (a pair without a visible pixel)."""
    value = number.item()
    return None if math.isnan(value) else value


def with_reduction(rows: Mapping[str, Mapping[str, Any]]) -> dict[str, dict[str, Any]]:
    """Add to each video's metrics by how many percent its E_warp is below that of the video "direct"."""
    ratios = {name: safe_ratio(row["e_warp"], rows["direct"]["e_warp"]) for name, row in rows.items()}
    return {
        name: {**rows[name], "e_warp_reduction": None if ratio is None else 100 * (1 - ratio)}
        for name, ratio in ratios.items()
    }
