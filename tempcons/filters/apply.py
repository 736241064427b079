"""Apply a filter to one video or photo. Decoding, tracking, painting and encoding overlap; no frame is stored."""

import logging
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path

import numpy as np

from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.renderer import Renderer
from tempcons.errors import NoFaceError, id_ranges
from tempcons.faces.head import TrackedHead
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.tracking.tracker import Tracker
from tempcons.filters.filter import Filter
from tempcons.filters.settings import ApplySettings
from tempcons.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.video.buffer import Frame, full_window
from tempcons.video.clip import open_clip
from tempcons.video.output import Targets, write_edited

log = logging.getLogger(__name__)

TRACKED_AHEAD = 8  # frames; tracking goes on while the layers are fitted to a new person


def apply_filter(filter_: Filter, source: Path, targets: Targets, settings: ApplySettings) -> dict[str, Path]:
    """Write a video or a photo with a filter on the selected faces; frames without such a face are unchanged.

    Returns:
        The written files by name: "full", and "layer" if ``render.layer`` is set.

    Raises:
        TempconsError: the source can't be read, shows no such face, or the result can't be written.
    """
    clip = open_clip(replace(settings.clip, path=str(source)))
    is_photo, parser = len(clip.frames) == 1, choose_parser(filter_.commercial_use)
    if not is_photo:
        settings.span.check(clip.timestamps_s)
    amounts = [1.0] if is_photo else settings.span.weights(clip.timestamps_s).tolist()
    layers = filter_.scaled(settings.strength).layers
    adds_glasses = any(isinstance(layer, Glasses) for layer in layers)
    has_face, has_glasses, is_covered, shows_edit = np.zeros((4, len(amounts)), bool)

    trackers: list[Tracker] = []  # one for each pass

    def track(frames: Iterator[Frame]) -> Iterator[tuple[int, Frame, list[TrackedHead]]]:
        trackers.append(tracker := Tracker(settings.person, parser, clip.fps))
        for index, (frame, heads) in enumerate(tracker(prefetch(frames))):
            has_face[index] = bool(heads)
            has_glasses[index] = adds_glasses and any(head.masks.shows_glasses for head, _ in heads)
            is_covered[index] = any(head.is_mouth_covered for head, _ in heads)
            yield index, frame, heads

    def edit(frames: Iterator[Frame]) -> Iterator[Frame]:
        renderer = Renderer(layers)
        for index, frame, heads in prefetch(track(frames), TRACKED_AHEAD):
            if index == len(has_face) - 1 and not has_face.any():  # before the last frame, so that no file is left
                if settings.person.is_named:
                    finding = f"{clip.source} shows no face for {settings.person}"
                    raise NoFaceError("apply", finding, "choose another, or align.face=all")
                remedy = "it must be a fortieth of the frame's longer side or more"
                raise NoFaceError("apply", f"no face in {clip.source}", remedy)
            # Reading whole frames is slow, so it ends with the first one that changes.
            before = (
                frame.read(full_window(frame)).copy() if heads and amounts[index] and not shows_edit.any() else None
            )
            renderer.render(int(clip.frame_ids[index]), frame, heads, amounts[index])
            shows_edit[index] = before is not None and not np.array_equal(before, frame.read(full_window(frame)))
            yield frame

    with opencv_in_one_thread():
        files = write_edited(targets, clip, edit, settings.render, f"filter {filter_.name}")
    if not shows_edit.any():
        log.warning(
            "apply: %s changes no pixel of %s; check its strength and what it covers", filter_.name, source.name
        )
    if missing := id_ranges(clip.frame_ids[~has_face].tolist()):
        log.warning("apply: frames %s of %s don't show the face, and stay as they are", missing, source.name)
        if any(trackers[0].shows_others) and settings.person.face == "auto" and not settings.person.is_named:
            log.warning("apply: they seem to show somebody else; align.face=largest edits the main face of each scene")
    if is_covered.sum() > has_face.sum() / 2:
        covered = id_ranges(clip.frame_ids[is_covered].tolist())
        log.warning(
            "apply: the face is covered in frames %s of %s; only its visible part is edited", covered, source.name
        )
    if has_glasses.sum() > has_face.sum() / 2:
        log.warning("apply: %s seems to show glasses already, which only a full run takes off first", source.name)
    return files
