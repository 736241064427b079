"""Apply a filter to one video or photo. Decoding, tracking, painting and encoding overlap; no frame is stored."""

import logging
import os
from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path

import numpy as np

from tempcons.base.runtime.streams import in_parallel, opencv_in_one_thread, prefetch
from tempcons.compositing.layers.accessory import Glasses
from tempcons.errors import NoFaceError, id_ranges
from tempcons.faces.head import TrackedHead
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.filters.filter import Filter
from tempcons.studio.filters.people_renderer import PeopleRenderer
from tempcons.studio.filters.settings import ApplySettings
from tempcons.video.buffer import Frame, full_window
from tempcons.video.clip import open_clip
from tempcons.video.output import Targets, write_edited

log = logging.getLogger(__name__)

MAX_THREADS = 4  # at most this many threads restyle frames; each takes about 100 MB
TRACKED_AHEAD = 8  # the tracker may run this many frames ahead, so it needn't wait while layers are fitted


def apply_filter(
    filter_: Filter,
    source: Path,
    targets: Targets,
    settings: ApplySettings,
    by_person: Mapping[int, Filter] | None = None,
) -> dict[str, Path]:
    """Write a video or a photo with a filter on the selected faces; frames without such a face are unchanged.

    Args:
        by_person: filters for single people, by their number in this clip, which replace ``filter_``.

    Returns:
        The written files by name: "full", and "layer" if ``render.layer`` is set.

    Raises:
        TempconsError: the source can't be read, shows no such face, or the result can't be written.
    """
    clip = open_clip(replace(settings.clip, path=str(source)))
    is_photo = len(clip.frames) == 1
    parser = choose_parser(filter_.commercial_use)
    if not is_photo:
        settings.span.check(clip.timestamps_s)
    amounts = [1.0] if is_photo else settings.span.weights(clip.timestamps_s).tolist()
    layers = filter_.layers
    needs_face = filter_.needs_face
    adds_glasses = any(isinstance(layer, Glasses) for layer in layers)
    has_face, has_glasses, is_covered, shows_edit = np.zeros((4, len(amounts)), bool)

    trackers: list[Tracker] = []  # one tracker for each pass over the clip

    def track(frames: Iterator[Frame]) -> Iterator[tuple[int, Frame, list[TrackedHead]]]:
        tracker = Tracker(settings.person, parser, clip.fps)
        trackers.append(tracker)
        for index, (frame, heads) in enumerate(tracker(prefetch(frames))):
            has_face[index] = bool(heads)
            has_glasses[index] = adds_glasses and any(head.masks.shows_glasses for head, _ in heads)
            is_covered[index] = any(head.is_mouth_covered for head, _ in heads)
            yield index, frame, heads

    def render(tracked: tuple[int, Frame, list[TrackedHead]], renderer: PeopleRenderer) -> Frame:
        index, frame, heads = tracked
        # Raise the error before the last frame is written, so that no file is left behind.
        if needs_face and index == len(has_face) - 1 and not has_face.any():
            if settings.person.is_named:
                finding = f"{clip.source} shows no face for {settings.person}"
                raise NoFaceError("apply", finding, "choose another, or align.face=all")
            remedy = "it must be a fortieth of the frame's longer side or more"
            raise NoFaceError("apply", f"no face in {clip.source}", remedy)
        # Comparing whole frames is slow, so it stops once the filter has changed one.
        is_watched = (heads or not needs_face) and amounts[index] and not shows_edit.any()
        before = frame.read(full_window(frame)).copy() if is_watched else None
        renderer.render(int(clip.frame_ids[index]), frame, heads, trackers[-1].people, amounts[index])
        shows_edit[index] = before is not None and not np.array_equal(before, frame.read(full_window(frame)))
        return frame

    def edit(frames: Iterator[Frame]) -> Iterator[Frame]:
        new_renderer = partial(PeopleRenderer, filter_, by_person or {}, settings.strength)
        if any(layer.needs_face for layer in layers):
            renderer = new_renderer()
            return (render(tracked, renderer) for tracked in prefetch(track(frames), TRACKED_AHEAD))
        threads = min(MAX_THREADS, os.cpu_count() or 1)  # nothing is fitted to a track, so the frames are independent
        return in_parallel(lambda tracked: render(tracked, new_renderer()), track(frames), threads)

    with opencv_in_one_thread():
        files = write_edited(targets, clip, edit, settings.render, f"filter {filter_.name}")
    if not shows_edit.any():
        log.warning(
            "apply: %s changes no pixel of %s; check its strength and what it covers", filter_.name, source.name
        )
    if needs_face and (missing := id_ranges(clip.frame_ids[~has_face].tolist())):
        log.warning("apply: frames %s of %s don't show the face, and stay as they are", missing, source.name)
        if any(trackers[0].shows_others) and settings.person.face == "auto" and not settings.person.is_named:
            log.warning("apply: they seem to show somebody else; align.face=largest edits the main face of each scene")
    if needs_face and is_covered.sum() > has_face.sum() / 2:
        covered = id_ranges(clip.frame_ids[is_covered].tolist())
        log.warning(
            "apply: the face is covered in frames %s of %s; only its visible part is edited", covered, source.name
        )
    if has_glasses.sum() > has_face.sum() / 2:
        log.warning("apply: %s seems to show glasses already, and only a full run can remove them first", source.name)
    return files
