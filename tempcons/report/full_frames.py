"""Source, direct edit and result as whole frames: measured, and small enough for a page, in one pass."""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.config import Config
from tempcons.context import Context
from tempcons.editing.edit import edit
from tempcons.editing.plan import PlannedLayer
from tempcons.faces.geometry import Geometry
from tempcons.frames import around
from tempcons.metrics.delivered import FaceScorer
from tempcons.metrics.full_frames import FaceMetrics, Metrics, face_box, relative_to_source
from tempcons.person import Rendered, edit_person, keyframes_of
from tempcons.progress import track
from tempcons.report.page import write_copy
from tempcons.report.report import StepResults
from tempcons.results import Clip
from tempcons.threads import ahead

COMPARED = 48  # frames at most


def compare_whole(
    config: Config, steps: StepResults, rendered: Sequence[Rendered], stitched: Clip, context: Context
) -> dict[Path, Metrics]:
    """The delivered video next to the source and the direct edit, which is pasted as the generator rendered it.

    With the controls there are the result's own layers without the phases, too.

    Args:
        rendered: the keyframes of the result's layers.
    """
    whole = steps.person
    middle = int(np.searchsorted(whole.clip.frame_ids, steps.edited.frame_ids[steps.edited.anchor]))
    piece = around(middle, len(whole.clip.frame_ids), COMPARED)
    clip = whole.clip.only(piece)
    person = whole.only(np.flatnonzero(np.isin(whole.aligned.frame_ids, clip.frame_ids)))

    def every_frame(layer: PlannedLayer) -> Rendered:
        direct, ids = rendered[0].edited, person.aligned.frame_ids
        if len(rendered) > 1 or not np.isin(ids, direct.frame_ids).all():
            return Rendered(edit(person.latents, person.aligned, layer.edit, context, draws_unedited=False), {})
        first = int(np.searchsorted(direct.frame_ids, ids[0]))
        return Rendered(direct.excerpt(range(first, first + len(ids))), {})

    def without_phases(layer: PlannedLayer) -> Rendered:
        indices = keyframes_of(whole, layer.spec, config)
        keyframes = whole.latents.only(indices), whole.aligned.only(indices)
        return Rendered(edit(*keyframes, layer.edit, context, config.anchor, config.anchor_window), {})

    pasted = replace(config.stitch, detail=False, tuning=None)
    clips = {"source": clip, "direct": edit_person(person, config.edit, pasted, every_frame, clip, context, memory={})}
    if config.metrics.controls and config.stitch.detail and config.edit.domain == "in":
        clips["without_phases"] = edit_person(whole, config.edit, config.stitch, without_phases, clip, context)
    clips["result"] = stitched.only(piece)
    videos = {name: one.frames.stream() for name, one in clips.items()}
    return compare_full_frames(videos, {name: one.key for name, one in clips.items()}, clip, person.geometry, context)


def compare_full_frames(
    videos: Mapping[str, Iterable[np.ndarray]],
    depends: Mapping[str, Any],
    clip: Clip,
    geometry: Geometry,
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
    family, aligned = context.family, geometry.aligned
    quads = dict(zip(aligned.frame_ids.tolist(), aligned.quads, strict=True))
    crops = [quads.get(frame_id) for frame_id in clip.frame_ids.tolist()]
    faces = [None if quad is None else face_box(quad, clip.frames.size) for quad in crops]
    cuts = np.searchsorted(clip.frame_ids, aligned.cuts).tolist()

    def make(folder: Path) -> dict[str, Metrics]:
        family.to_device()
        found, scorer = {}, FaceScorer(geometry)
        for name, frames in videos.items():
            metrics = FaceMetrics(faces, family.measuring_flow, cuts, family.device)
            measured = track(metrics.watch(ahead(frames)), f"measuring full frames, {name}", len(crops))
            with_face = (frame for frame, crop in zip(measured, crops, strict=True) if crop is not None)
            write_copy(folder / f"{name}.mp4", scorer.watch(name, with_face), clip.frames.size, clip.fps)
            found[name] = metrics.compute()
        scores = scorer.compute()
        return {name: metrics | scores[name].summary for name, metrics in relative_to_source(found).items()}

    key = {"clip": clip.key, "geometry": geometry.key, **depends, **family.cache_key("measuring_flow")}
    folder = context.cache.get("full_frames", key, make)
    return {folder / f"{name}.mp4": metrics for name, metrics in context.cache.info(folder).items()}
