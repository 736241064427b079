"""Measures the source and the composited video with and without the phases, and writes previews in the same pass."""

import math
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd

from tempcons.base.frames import centred_range
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import prefetch
from tempcons.faces.geometry import Geometry
from tempcons.networks.context import Context
from tempcons.run.metrics.delivered import FaceScorer
from tempcons.run.metrics.full_frames import FaceMetrics, Metrics, compare_faces, face_box
from tempcons.run.metrics.kept_motion import AlignedCrops, followed_and_blinks
from tempcons.run.person import Person
from tempcons.run.report.page import write_preview
from tempcons.video.clip_frames import Clip

# The number of compared frames, by default and with ``every_frame``. Each face of each video takes 1 MB of memory.
COMPARED_FRAMES, MAX_COMPARED_FRAMES = 48, 300
MAX_WARP_PAIRS = 16  # E_warp is measured on at most this many pairs, because it needs the flow of each video
PER_FRAME = "per_frame.csv"  # this file next to the previews has a row for each video and frame with a face


def compared_range(clip: Clip, anchor_id: int, every_frame: bool) -> range:
    """Return the positions in the clip of the frames around the anchor, on which composited clips are compared."""
    middle = int(np.searchsorted(clip.frame_ids, anchor_id))
    return centred_range(middle, len(clip.frame_ids), MAX_COMPARED_FRAMES if every_frame else COMPARED_FRAMES)


def compare_composited(person: Person, edits: Mapping[str, Clip], span: range, context: Context) -> dict[Path, Metrics]:
    """Compare composited clips with the source on a :func:`compared_range`; see :func:`compare_full_frames`.

    Args:
        edits: clips by name; each has all frames of the source.
    """
    clips = {name: clip.select(span) for name, clip in {"source": person.clip, **edits}.items()}
    geometry = person.geometry.select(np.flatnonzero(np.isin(person.aligned.frame_ids, clips["source"].frame_ids)))
    videos = {name: clip.frames.stream() for name, clip in clips.items()}
    return compare_full_frames(videos, clips, clips["source"], geometry, context, math.ceil(len(span) / MAX_WARP_PAIRS))


def compare_full_frames(
    videos: Mapping[str, Iterable[np.ndarray]],
    depends: Mapping[str, Any],
    clip: Clip,
    geometry: Geometry,
    context: Context,
    stride: int = 1,
) -> dict[Path, Metrics]:
    """Measure the face in full-frame videos, and write small previews of the frames with a face. Cached.

    Args:
        videos: (H, W, 3) uint8 frames of "source" and then of others, one per frame of ``clip``. They are read once,
            one video after another, and not at all if the result is cached.
        depends: what the videos depend on, for the cache key.
        stride: see :class:`~tempcons.run.metrics.full_frames.FaceMetrics`.

    Returns:
        The face's metrics at full resolution, by the path of the preview.
    """
    family = context.family
    aligned = geometry.aligned
    quads = dict(zip(aligned.frame_ids.tolist(), aligned.quads, strict=True))
    crops = [quads.get(frame_id) for frame_id in clip.frame_ids.tolist()]
    faces = [None if quad is None else face_box(quad, clip.frames.size) for quad in crops]
    cuts = np.searchsorted(clip.frame_ids, aligned.cuts).tolist()

    def make(folder: Path) -> dict[str, Metrics]:
        family.to_device()
        watched = {}
        recorded = {name: AlignedCrops(aligned.quads) for name in videos}
        scorer = FaceScorer(geometry)
        source = None
        for name, frames in videos.items():
            metrics = FaceMetrics(faces, family.measuring_flow, cuts, family.device, stride, source)
            source = source or metrics
            measured = track(metrics.watch(prefetch(frames)), f"measuring full frames, {name}", len(crops))
            with_face = (frame for frame, crop in zip(measured, crops, strict=True) if crop is not None)
            scored = scorer.watch(name, recorded[name].watch(with_face))
            write_preview(folder / f"{name}.mp4", scored, clip.frames.size, clip.fps)
            watched[name] = metrics
        scores = scorer.compute()
        rows = [
            pd.DataFrame({"video": name, "frame_id": aligned.frame_ids, **scores[name].per_frame}) for name in scores
        ]
        pd.concat(rows).to_csv(folder / PER_FRAME, index=False)
        cropped = {name: recording.frames() for name, recording in recorded.items()}
        pairs = [(index, index + 1) for scene in aligned.scenes for index in scene[:-1]]
        kept = followed_and_blinks(cropped, cropped["source"], geometry, pairs[::stride])
        return {name: metrics | scores[name].summary | kept[name] for name, metrics in compare_faces(watched).items()}

    key = {"clip": clip, "geometry": geometry, **depends, **family.cache_key("measuring_flow")}
    folder = context.cache.get("full_frames", key | {"stride": stride}, make)
    return {folder / f"{name}.mp4": metrics for name, metrics in context.cache.info(folder).items()}
