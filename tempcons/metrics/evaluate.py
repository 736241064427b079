"""Measure a run's videos against its direct edit: what the rows of its table hold.

Freezing, averaging and blurring all lower the warping error. So it comes with the error over long ranges, the
distance to the direct edit, and sharpness and motion as shares of the direct edit's.
"""

from __future__ import annotations

import logging
import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.errors import InputError
from tempcons.frames import Frames
from tempcons.metrics.ewarp import NanMean, e_warp, e_warp_lai2018, mean_motion, running_mean, safe_ratio
from tempcons.metrics.quality import Distance, sharpness
from tempcons.networks.flow import FlowNetwork
from tempcons.results import Edited
from tempcons.runtime.progress import track
from tempcons.runtime.threads import in_threads
from tempcons.warp import ABSOLUTE_THRESHOLD_PX2, RELATIVE_THRESHOLD, visible_xu

if TYPE_CHECKING:  # measuring other tools' videos needs no family
    from tempcons.context import Context
    from tempcons.family import Family

log = logging.getLogger(__name__)

LONG_STEP = 4
LEAST_CONTRAST = 2  # levels of 255; a frame with less is a single colour

METRICS = ("e_warp", "e_long", "motion_px", "motion", "distance", "sharpness_abs", "sharpness")

Value = float | None


@dataclass(frozen=True)
class VideoMetrics:
    """Metrics of one video."""

    # metric -> value; None where it can't be measured. ``motion`` and ``sharpness`` are shares of the direct edit's, 1
    # where they are kept. ``second_flow`` holds ``e_warp`` by the names of further flow networks.
    summary: dict[str, Any]
    # one row per frame; errors of a pair are in the row of its first frame, those of the anchor's pairs in that of the
    # other one
    per_frame: list[dict[str, Any]]
    problem: str = ""  # why nothing could be measured; empty where it could

    def relative_to(self, direct: VideoMetrics) -> VideoMetrics:
        """With motion and sharpness as shares of the direct edit's."""
        shares = {"motion": "motion_px", "sharpness": "sharpness_abs"}
        found = {name: safe_ratio(self.summary[of], direct.summary[of]) for name, of in shares.items()}
        return replace(self, summary=self.summary | found)


class Evaluator:
    """Measures videos that have the same frames as one direct edit.

    Args:
        flows: flow networks, the main one first.
        perceptual: distance between images (B, 3, H, W) in [-1, 1]; None measures none.
        anchor: position of the anchor.
        cuts: positions of frames that begin a new scene; no pair across one is measured.
        flow_size: longer side in px at most for flow and warping errors, by area averaging.

    Raises:
        InputError: an anchor outside the frames.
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
    ) -> None:
        if not 0 <= anchor < len(direct):
            raise InputError("metrics", f"anchor {anchor} is not among {len(direct)} frames", "counted from 0")
        self.direct, self.flows, self.perceptual = direct, flows, perceptual
        self.flow_size, self.device = flow_size, device
        pairs = {
            "e_warp": [(t, t + 1) for t in range(len(direct) - 1)],
            "e_long": [(anchor, t) for t in range(anchor % LONG_STEP, len(direct), LONG_STEP) if t != anchor],
        }
        self.pairs = {
            name: [pair for pair in found if not any(min(pair) < cut <= max(pair) for cut in cuts)]
            for name, found in pairs.items()
        }

    @torch.no_grad()
    def measure(self, frames: Frames, name: str = "video") -> VideoMetrics:
        """Absolute metrics of ``frames``; :meth:`VideoMetrics.relative_to` adds the shares.

        All are None where a frame is a single colour or nothing ever changes: such a video has the lowest
        warping error of all, and must not look good.

        Raises:
            InputError: another number of frames than the direct edit, or another size.
        """
        check_same_clip(frames, self.direct, name, "direct edit")
        rows: list[dict[str, Any]] = [{"frame": t} for t in range(len(frames))]
        if problem := why_unmeasurable(frames):
            nothing = {"second_flow": {flow.name: {"e_warp": None} for flow in self.flows[1:]}}
            return VideoMetrics(dict.fromkeys(METRICS) | nothing, rows, problem)
        summary = self._along_flow(frames, self.flows[0], rows, "e_warp", "e_long") | self._by_frame(frames, rows)
        unused: list[dict[str, Any]] = [{} for _ in rows]
        second = {flow.name: self._along_flow(frames, flow, unused, "e_warp") for flow in self.flows[1:]}
        return VideoMetrics(summary | {"second_flow": second}, rows)

    @torch.no_grad()
    def e_warp_lai2018(self, frames: Frames, source: Frames) -> Value:
        """The mean over neighbours of :func:`e_warp_lai2018` along the flow of the aligned input video.

        Raises:
            InputError: an input of another length or size.
        """
        check_same_clip(source, self.direct, "input", "direct edit")
        error = NanMean(e_warp_lai2018)
        for pair in self.pairs["e_warp"]:
            error.update(*self._images(frames, *pair), *self.flows[0].pair(*self._images(source, *pair)))
        return running_mean(error)

    def _along_flow(
        self, frames: Frames, flow: FlowNetwork, rows: list[dict[str, Any]], *names: str
    ) -> dict[str, Value]:
        """Warping errors and motion with the flow of the video itself; fills the rows."""

        @torch.no_grad()
        def of_pair(pair: tuple[int, int]) -> tuple[Value, Value]:
            a, b = self._images(frames, *pair)
            forward, backward = flow.pair(a, b)
            visible = visible_xu(forward, backward)
            return _value(e_warp(a, b, forward, visible)), _value(mean_motion(forward, visible))

        for name in names:
            pairs = self.pairs[name]
            for (first, second), (error, motion) in zip(pairs, in_threads(of_pair, pairs, self.device), strict=True):
                if name == "e_warp":
                    rows[first] |= {name: error, "motion_px": motion}
                else:
                    rows[second][name] = error
        return {name: _mean(rows, name) for name in (*names, "motion_px")}

    def _by_frame(self, frames: Frames, rows: list[dict[str, Any]]) -> dict[str, Value]:
        """Sharpness, and distance to the direct edit; fills the rows."""

        @torch.no_grad()
        def of_frame(t: int) -> dict[str, float]:
            image, direct = (video.images([t]).to(self.device) for video in (frames, self.direct))
            found = {"sharpness_abs": sharpness(image).item()}
            if self.perceptual is not None:
                found["distance"] = 0.0 if image.equal(direct) else self.perceptual(image, direct).item()
            return found

        for row, found in zip(rows, in_threads(of_frame, range(len(rows)), self.device), strict=True):
            row |= found
        return {name: _mean(rows, name) for name in ("distance", "sharpness_abs")}

    def _images(self, frames: Frames, first: int, second: int) -> tuple[Tensor, Tensor]:
        """Two frames (1, 3, H, W) at the size of the flow."""
        images = frames.images([first, second]).to(self.device)
        size = reduced_size(frames.size, self.flow_size)
        if size != frames.size:
            images = F.interpolate(images, size, mode="area")
        return images[:1], images[1:]


def measure(edited: Edited, videos: Mapping[str, Frames], context: Context) -> dict[str, VideoMetrics]:
    """Metrics of ``videos``, "direct" among them, each cached by itself, so that the jobs of a sweep share them."""
    family, direct, anchor = context.family, edited.frames, edited.anchor
    cuts = [scene.start for scene in edited.scenes[1:]]
    depends = {
        "direct": direct.digest,
        "anchor": anchor,
        "cuts": cuts,
        "flow_size": family.flow_size,
        **family.cache_key("measuring_flow", "second_flow", "perceptual"),
    }

    flows = [flow for flow in (family.measuring_flow, family.second_flow) if flow is not None]
    evaluator = Evaluator(direct, flows, family.perceptual, anchor, cuts, family.flow_size, family.device)

    def of(name: str, frames: Frames) -> VideoMetrics:
        def make(_: Path) -> dict[str, Any]:
            family.to_device()
            return asdict(evaluator.measure(frames, name))

        folder = context.cache.get("metrics", {**depends, "frames": frames.digest}, make)
        metrics = VideoMetrics(**context.cache.info(folder))
        for row in metrics.per_frame:
            row["frame"] = int(edited.frame_ids[row["frame"]])
        if metrics.problem:
            log.warning("%s can't be measured: %s", name, metrics.problem)
        return metrics

    found = {name: of(name, frames) for name, frames in track(videos.items(), "measuring", len(videos))}
    return {name: metrics.relative_to(found["direct"]) for name, metrics in found.items()}


def metric_conditions(edited: Edited, family: Family) -> dict[str, Any]:
    """What the metrics of a run depend on, for ``metrics.json`` and the page."""
    height, width = reduced_size(edited.frames.size, family.flow_size)
    return {
        "frames": len(edited.frames),
        "anchor": int(edited.frame_ids[edited.anchor]),
        "warping_error": f"Xu et al. 2022, Eq. 9; summed over channels, [0, 1], {width}x{height} px",
        "flow": f"{family.measuring_flow.name} on the video itself",
        "second_flow": family.second_flow and family.second_flow.name,
        "visible": f"|f + b|^2 < {RELATIVE_THRESHOLD} (|f|^2 + |b|^2) + {ABSOLUTE_THRESHOLD_PX2} px^2",
        "long_range": f"the anchor and every {LONG_STEP}th frame",
        "distance": f"{family.perceptual.name}, to the direct edit",
        "sharpness": "variance of the Laplacian, share of the direct edit's",
        "motion": "mean length of visible flow, share of the direct edit's",
    }


def why_unmeasurable(frames: Frames) -> str:
    """Why a video's warping error would be meaningless; empty if it isn't."""
    first, changes = None, False
    for t, frame in enumerate(frames.stream()):
        if np.ptp(frame, axis=(0, 1)).max() <= LEAST_CONTRAST:
            return f"frame {t} is a single colour"
        first = frame if first is None else first
        changes = changes or not np.array_equal(frame, first)
    return "" if changes else "all frames are the same"


def check_same_clip(frames: Frames, other: Frames, name: str, other_name: str) -> None:
    """Raise InputError unless two videos have the same number of frames and the same size."""
    if len(frames) != len(other):
        found = f"{name} has {len(frames)} frames, {other_name} has {len(other)}"
        raise InputError("metrics", found, "give the same part of both")
    if frames.size != other.size:
        sizes = [f"{width}x{height}" for height, width in (frames.size, other.size)]
        found = f"{name} is {sizes[0]} pixels, {other_name} is {sizes[1]}"
        raise InputError("metrics", found, "bring both to one size first")


def reduced_size(size: tuple[int, int], longest: int | None) -> tuple[int, int]:
    """(H, W) with the longer side at most ``longest``; None keeps the size."""
    if longest is None or max(size) <= longest:
        return size
    height, width = (max(1, round(side * longest / max(size))) for side in size)
    return height, width


def _mean(rows: Sequence[Mapping[str, Any]], name: str) -> Value:
    """Of the rows that have a value of this name; None if none has."""
    values = [row[name] for row in rows if row.get(name) is not None]
    return sum(values) / len(values) if values else None


def _value(number: Tensor) -> Value:
    """None for a pair without a visible pixel."""
    value = number.item()
    return None if math.isnan(value) else value
