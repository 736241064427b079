"""Apply filters to one video or photo. Decoding, tracking, painting and encoding overlap; no frame is stored."""

import logging
import os
from collections import deque
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

import numpy as np

from tempcons.base.runtime.streams import in_parallel, opencv_in_one_thread, prefetch
from tempcons.compositing.layers.accessory import Glasses
from tempcons.errors import NoFaceError, id_ranges
from tempcons.faces.head import TrackedHead
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.filters.people import PersonFilter, name_of
from tempcons.studio.filters.people_renderer import PeopleRenderer
from tempcons.studio.filters.settings import ApplySettings
from tempcons.video.buffer import FrameBuffer, full_window
from tempcons.video.clip import open_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.output import Targets, write_edited

log = logging.getLogger(__name__)

MAX_THREADS = 4  # at most this many threads restyle frames; each takes about 100 MB
TRACKED_AHEAD = 8  # the tracker may run this many frames ahead, so it needn't wait while layers are fitted


class _Found(NamedTuple):
    """The heads that a filter has in one frame."""

    heads: list[TrackedHead]
    people: Sequence[int]  # the person of each track

    @property
    def scale(self) -> float:
        return max((head.pose.scale for head, _ in self.heads), default=0.0)


def apply_filters(
    filters: Sequence[PersonFilter], source: Path, targets: Targets, settings: ApplySettings
) -> dict[str, Path]:
    """Write a video or a photo with each filter on its faces, in one pass; frames without such a face are unchanged.

    Returns:
        The written files by name: "full", and "layer" if ``render.layer`` is set.

    Raises:
        TempconsError: the source can't be read, shows no such face, or the result can't be written.
    """
    clip = open_clip(replace(settings.clip, path=str(source)))
    amounts = [1.0]
    if len(clip.frames) > 1:
        span = settings.span.within(clip.timestamps_s)
        span.check(clip.timestamps_s)
        amounts = span.weights(clip.timestamps_s).tolist()
    uses = [_FilterUse(chosen, clip, settings) for chosen in filters]

    def track[Frame: FrameBuffer](frames: Iterator[Frame]) -> Iterator[tuple[int, Frame, list[_Found]]]:
        # A frame is passed on once all trackers are done with it, so none of them sees an edit.
        frames = prefetch(frames)
        queues = [deque[_Found]() for _ in uses]
        for use, queue in zip(uses, queues, strict=True):
            frames = use.track(frames, queue.append)
        for index, frame in enumerate(frames):
            yield index, frame, [queue.popleft() for queue in queues]

    def render[Frame: FrameBuffer](
        tracked: tuple[int, Frame, list[_Found]], renderers: Sequence[PeopleRenderer]
    ) -> Frame:
        index, frame, found = tracked
        people = sorted(zip(found, uses, renderers, strict=True), key=lambda person: person[0].scale)
        for heads, _, renderer in people:  # to the unedited frame
            renderer.fit(frame, *heads)
        for heads, use, renderer in people:  # the nearest head is on top
            use.render(renderer, index, frame, heads, amounts[index])
        return frame

    def new_renderers() -> list[PeopleRenderer]:
        return [PeopleRenderer(chosen.filter, chosen.by_person, settings.strength) for chosen in filters]

    def edit[Frame: FrameBuffer](frames: Iterator[Frame]) -> Iterator[Frame]:
        if any(layer.needs_face for chosen in filters for layer in chosen.filter.layers):
            renderers = new_renderers()
            return (render(tracked, renderers) for tracked in prefetch(track(frames), TRACKED_AHEAD))
        threads = min(MAX_THREADS, os.cpu_count() or 1)  # nothing is fitted to a track, so the frames are independent
        return in_parallel(lambda tracked: render(tracked, new_renderers()), track(frames), threads)

    with opencv_in_one_thread():
        files = write_edited(targets, clip, edit, settings.render, f"filter {name_of(filters)}")
    for use in uses:
        use.warn(source.name)
    return files


class _FilterUse:
    """Tracks the faces of one filter, and notes in which frames something is in the filter's way."""

    def __init__(self, chosen: PersonFilter, clip: Clip, settings: ApplySettings) -> None:
        self._filter = chosen.filter
        self._person = chosen.person or settings.person
        self._clip = clip
        self._parser = choose_parser(chosen.filter.commercial_use)
        self._shows_others = list[bool]()
        self._has_face, self._has_glasses, self._is_covered = np.zeros((3, len(clip.frames)), bool)
        self._shows_edit = False

    def track[Frame: FrameBuffer](self, frames: Iterator[Frame], deliver: Callable[[_Found], None]) -> Iterator[Frame]:
        """Yield each frame of one pass over the clip, after its heads have gone to ``deliver``."""
        tracker = Tracker(self._person, self._parser, self._clip.fps)
        self._shows_others = tracker.shows_others
        adds_glasses = any(isinstance(layer, Glasses) for layer in self._filter.layers)
        for index, (frame, heads) in enumerate(tracker(frames)):
            self._has_face[index] = bool(heads)
            self._has_glasses[index] = adds_glasses and any(head.masks.shows_glasses for head, _ in heads)
            self._is_covered[index] = any(head.is_mouth_covered for head, _ in heads)
            deliver(_Found(heads, tracker.people))
            yield frame

    def render(self, renderer: PeopleRenderer, index: int, frame: FrameBuffer, found: _Found, amount: float) -> None:
        """Edit the frame at a position in the clip. Raise NoFaceError at the last one, if none had the face."""
        if index == len(self._has_face) - 1:  # before the last frame is written, so that no file is left behind
            self._check_face()
        # Comparing whole frames is slow, so it stops once the filter has changed one.
        is_watched = (found.heads or not self._filter.needs_face) and amount and not self._shows_edit
        before = frame.read(full_window(frame)).copy() if is_watched else None
        renderer.render(int(self._clip.frame_ids[index]), frame, *found, amount)
        if before is not None and not np.array_equal(before, frame.read(full_window(frame))):
            self._shows_edit = True

    def _check_face(self) -> None:
        if self._has_face.any() or not self._filter.needs_face:
            return
        if self._person.is_named:
            finding = f"{self._clip.source} shows no face for {self._person}"
            raise NoFaceError("apply", finding, "choose another, or align.face=all")
        remedy = "it must be a fortieth of the frame's longer side or more"
        raise NoFaceError("apply", f"no face in {self._clip.source}", remedy)

    def warn(self, name: str) -> None:
        """Log what was in the filter's way, after a pass over the file of this name."""
        frame_ids = self._clip.frame_ids
        needs_face = self._filter.needs_face
        half = self._has_face.sum() / 2
        if not self._shows_edit:
            message = "apply: %s changes no pixel of %s; check its strength and what it covers"
            log.warning(message, self._filter.name, name)
        if needs_face and (missing := id_ranges(frame_ids[~self._has_face].tolist())):
            log.warning("apply: frames %s of %s don't show the face, and stay as they are", missing, name)
            if any(self._shows_others) and self._person.face == "auto" and not self._person.is_named:
                log.warning(
                    "apply: they seem to show somebody else; align.face=largest edits the main face of each scene"
                )
        if needs_face and self._is_covered.sum() > half:
            covered = id_ranges(frame_ids[self._is_covered].tolist())
            log.warning("apply: the face is covered in frames %s of %s; only its visible part is edited", covered, name)
        if self._has_glasses.sum() > half:
            log.warning("apply: %s seems to show glasses already, and only a full run can remove them first", name)
