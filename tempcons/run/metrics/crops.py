"""Measures the face crops of a run against its direct edit, and caches each video's metrics."""

import logging
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict
from pathlib import Path
from typing import Any

from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.progress import track
from tempcons.base.warp import ABSOLUTE_THRESHOLD_PX2, RELATIVE_THRESHOLD
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.metrics.evaluate import LONG_STEP, Evaluator, VideoMetrics
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.family import Family

log = logging.getLogger(__name__)


def neighbours_of(edited: EditedCrops, gaps: Collection[int] = ()) -> list[tuple[int, int]]:
    """Return the pairs of frames that E_warp is measured on; see :class:`Evaluator`."""
    return [(t, t + 1) for scene in edited.scenes for t in scene[:-1] if t + 1 not in gaps]


def measure(
    edited: EditedCrops, videos: Mapping[str, Frames], context: Context, gaps: Sequence[int] = ()
) -> dict[str, VideoMetrics]:
    """Measure ``videos``, which must include "direct". Each is cached separately, so a sweep's jobs share them."""
    family, direct, anchor = context.family, edited.frames, edited.anchor
    cuts = [scene.start for scene in edited.scenes[1:]]
    depends = {
        "direct": direct,
        "anchor": anchor,
        "cuts": cuts,
        "gaps": gaps,
        "flow_size": family.flow_size,
        **family.cache_key("measuring_flow", "second_flow", "perceptual"),
    }

    flows = [flow for flow in (family.measuring_flow, family.second_flow) if flow is not None]
    evaluator = Evaluator(direct, flows, family.perceptual, anchor, cuts, family.flow_size, family.device, gaps)

    def measure_video(name: str, frames: Frames) -> VideoMetrics:
        def make(_: Path) -> dict[str, Any]:
            family.to_device()
            return asdict(evaluator.measure(frames, name))

        folder = context.cache.get("metrics", {**depends, "frames": frames}, make)
        metrics = VideoMetrics(**context.cache.info(folder))
        for row in metrics.per_frame:
            row["frame"] = int(edited.frame_ids[row["frame"]])
        if metrics.problem:
            log.warning("%s can't be measured: %s", name, metrics.problem)
        return metrics

    absolute = {name: measure_video(name, frames) for name, frames in track(videos.items(), "measuring", len(videos))}
    return {name: metrics.relative_to(absolute["direct"]) for name, metrics in absolute.items()}


def metric_conditions(edited: EditedVideo, family: Family) -> dict[str, Any]:
    """Describe how a run's metrics were computed, for ``metrics.json`` and the report."""
    height, width = reduced_size(edited.frames.size, family.flow_size)
    return {
        "frames": len(edited.frames),
        "anchor": int(edited.frame_ids[edited.anchor]),
        "warping_error": f"Xu et al. 2022, Eq. 9; summed over channels, [0, 1], {width}x{height} px",
        "flow": f"{family.measuring_flow.name} on the video itself",
        "second_flow": family.second_flow and family.second_flow.name,
        "visible": f"|f + b|^2 < {RELATIVE_THRESHOLD} (|f|^2 + |b|^2) + {ABSOLUTE_THRESHOLD_PX2} px^2",
        "long_range": f"the anchor and every {LONG_STEP}th frame",
        **dict.fromkeys(("lpips", "distance"), f"{family.perceptual.name}, to the direct edit"),
        "drift": "LPIPS between the generator before and after phase 2, on codes near the clip's",
        "sharpness": "variance of the Laplacian, relative to the direct edit",
        "followed": "the part of the source's motion in the face that the video has too, along Farneback's flow",
        "blinks": "how far the lids close where the source's eyes are closed, relative to the source",
        "motion": "mean length of visible flow, relative to the direct edit",
    }
