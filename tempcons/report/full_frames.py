"""Source, direct edit and result as whole frames: measured, and small enough for a page, in one pass."""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.compositing.full_frames import full_frames
from tempcons.compositing.in_front import find_in_front
from tempcons.compositing.settings import StitchConfig
from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.edit import edit
from tempcons.frames import around
from tempcons.metrics.full_frames import FaceMetrics, Metrics, face_box, relative_to_source
from tempcons.progress import track
from tempcons.report.page import write_copy
from tempcons.report.report import StepResults
from tempcons.results import Aligned, Clip, Latents
from tempcons.threads import ahead

COMPARED = 48  # frames at most


def compare_whole(config: Config, steps: StepResults, stitched: Clip, context: Context) -> dict[Path, Metrics]:
    """The result in whole frames, next to the source and the direct edit, which is pasted as the generator drew it.

    With the controls there is the direct edit with the source's detail, smoothed along the motion, too: what the result
    would be without the phases.
    """
    clip, aligned, latents = piece(steps, steps.edited.frame_ids[steps.edited.anchor], COMPARED)
    drawn = steps.edited
    if np.isin(aligned.frame_ids, drawn.frame_ids).all():
        first = int(np.searchsorted(drawn.frame_ids, aligned.frame_ids[0]))
        edited = drawn.excerpt(range(first, first + len(aligned.frame_ids)))
    else:
        edited = edit(latents, aligned, config.edit, context, draws_unedited=False)

    def direct(stitch: StitchConfig) -> Iterator[np.ndarray]:
        hidden = find_in_front(steps.aligned.at(drawn.frame_ids), drawn.unedited.frames.take)
        nearest = abs(aligned.frame_ids[:, None] - drawn.frame_ids).argmin(1).tolist()
        videos = edited.unedited.frames, edited, edited.frames
        yield from full_frames(clip, aligned, *videos, stitch, in_front=lambda at: hidden(nearest[at]))

    videos = {"source": clip.frames.stream(), "direct": direct(replace(config.stitch, detail=False))}
    if config.metrics.controls and config.stitch.detail and edited.domain == "in":
        videos["without_phases"] = direct(config.stitch)
    videos["result"] = stitched.frames.only(np.searchsorted(stitched.frame_ids, clip.frame_ids)).stream()
    depends = {"direct": edited.key, "result": stitched.key, "shown": list(videos)}
    return compare_full_frames(videos, depends, clip, aligned, context)


def piece(steps: StepResults, frame_id: int, length: int) -> tuple[Clip, Aligned, Latents]:
    """``length`` frames of a run around one of them."""
    clip, aligned, latents = steps.clip, steps.aligned, steps.latents
    middle = int(np.searchsorted(clip.frame_ids, frame_id))
    at = around(middle, len(clip.frame_ids), length)
    faces = np.flatnonzero(np.isin(aligned.frame_ids, clip.frame_ids[at]))
    return clip.only(at), aligned.only(faces), latents.only(faces)


def compare_full_frames(
    videos: Mapping[str, Iterable[np.ndarray]],
    depends: Mapping[str, Any],
    clip: Clip,
    aligned: Aligned,
    context: Context,
) -> dict[Path, Metrics]:
    """Make small copies of videos of whole frames, without those that show no face, and measure the face; cached.

    Args:
        videos: (H, W, 3) uint8 frames of "source", "direct" and others, one for each of the clip's. They
            are read once, one after another, and not at all where all of this is in the cache.
        depends: what the videos depend on, for the cache's key.

    Returns:
        Metrics of the face at full size, by small copy.
    """
    family = context.family
    quads = dict(zip(aligned.frame_ids.tolist(), aligned.quads, strict=True))
    crops = [quads.get(frame_id) for frame_id in clip.frame_ids.tolist()]
    faces = [None if quad is None else face_box(quad, clip.frames.size) for quad in crops]
    cuts = np.searchsorted(clip.frame_ids, aligned.cuts).tolist()

    def make(folder: Path) -> dict[str, Metrics]:
        family.to_device()
        found = {}
        for name, frames in videos.items():
            metrics = FaceMetrics(faces, family.measuring_flow, cuts, family.device)
            measured = track(metrics.watch(ahead(frames)), f"measuring full frames, {name}", len(crops))
            with_face = (frame for frame, crop in zip(measured, crops, strict=True) if crop is not None)
            write_copy(folder / f"{name}.mp4", with_face, clip.frames.size, clip.fps)
            found[name] = metrics.compute()
        return relative_to_source(found)

    key = {"clip": clip.key, "aligned": aligned.key, **depends, **family.cache_key("measuring_flow")}
    folder = context.cache.get("full_frames", key, make)
    return {folder / f"{name}.mp4": metrics for name, metrics in context.cache.info(folder).items()}
