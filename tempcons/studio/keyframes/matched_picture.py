"""A picture in its frame: who is in it, and what of them it has changed."""

import logging
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property
from itertools import islice

import numpy as np

from tempcons.base.frames import reduced_size
from tempcons.base.runtime.progress import track
from tempcons.compositing.viewport import Viewport
from tempcons.errors import InputError, first_few
from tempcons.faces.head import Head
from tempcons.faces.tracking.selection import AMBIGUOUS_SIZE
from tempcons.faces.tracking.tracker import Tracker
from tempcons.studio.filters.portrait.restyled import Restyled
from tempcons.studio.filters.portrait.restyled_frames import resized_frame, view_of
from tempcons.studio.keyframes.extraction import PaintFilm
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.keyframe import OVERVIEW_PX, Keyframe
from tempcons.studio.keyframes.matching import Match
from tempcons.studio.keyframes.picture import Picture
from tempcons.studio.keyframes.restyled_keyframe import bake_restyled
from tempcons.studio.keyframes.restyling import Change
from tempcons.tools.registration import homogeneous, resize_matrix
from tempcons.video.buffer import RgbBuffer

log = logging.getLogger(__name__)

MIN_PAINTED_AREA = 2e-4  # a person counts as painted from this area on, in squared eye distances
RESTYLED_PX = 1280  # longest side at which a restyled picture is kept


@dataclass(frozen=True)
class MatchedPicture:
    """A picture, its frame, and the frame's heads by person number."""

    picture: Picture
    match: Match
    frame_id: int
    frame: np.ndarray  # (H, W, 3) uint8
    heads: dict[int, Head]

    @cached_property
    def change(self) -> Change:
        """How the picture differs from its frame, at a low resolution."""
        size = reduced_size(self.frame.shape[:2], OVERVIEW_PX)
        frame, heads = resized_frame(self.frame, list(self.heads.values()), size)
        picture, is_shown = self._registered(size)
        picture = PaintFilm.of_layer(picture).over(frame) if self.picture.is_layer else picture
        return Change(np.where(is_shown[..., None], picture, frame), frame.astype(np.float32), is_shown, heads)

    def as_restyled(self) -> Restyled:
        """Bake the picture as a restyled frame; raise InputError if it is a layer, or shows another face."""
        if self.picture.is_layer:
            finding = f"{self.picture.path} is a transparent layer, not a restyled frame"
            raise InputError("paint", finding, "flatten it onto the picture that it belongs to")
        if self.change.has_other_face:
            raise self._other_face()
        hint = "restyled=false takes only its edits of the person"
        log.info("paint: %s is frame %d, restyled as a whole; %s", self.picture.path.name, self.frame_id, hint)
        size = reduced_size(self.frame.shape[:2], RESTYLED_PX)
        return bake_restyled(*self._registered(size), view_of(self.frame, list(self.heads.values()), size))

    def as_paint(self) -> tuple[dict[int, Keyframe], list[str]]:
        """Return a keyframe for each painted person, and the locations of the paint that is left out.

        Raises:
            InputError: there is no face, another face, or no paint on anybody.
        """
        path = self.picture.path
        frame = RgbBuffer(self.frame)
        if not self.heads:
            finding = f"{path} is frame {self.frame_id}, in which the face isn't found"
            raise InputError("paint", finding, "paint on what tempcons frame writes; check align.face")
        largest = max(head.pose.scale for head in self.heads.values())
        keyframes = {}
        for (person, head), small in zip(self.heads.items(), self.change.heads, strict=True):
            if head.pose.scale < largest and not self.change.touches(small):
                continue
            others = tuple(other for other in self.heads.values() if other is not head)
            keyframe = Keyframe(self.picture, self.match.to_frame, frame, head, others)
            if keyframe.likeness.is_own_face:
                keyframes[person] = keyframe
            elif head.pose.scale > AMBIGUOUS_SIZE * largest:  # image models garble a small bystander, who is left out
                raise self._other_face()
        painted = {
            person: keyframe
            for person, keyframe in keyframes.items()
            if keyframe.painted_area > MIN_PAINTED_AREA or keyframe.separation.regions
        }
        first, *rest = (painted or keyframes).values()
        locations = first.left_out(rest)
        if not painted:
            finding = f"{path} has no paint on the person in frame {self.frame_id}"
            remedy = "edit the face, hair or clothes; restyled=true takes the whole picture, with a new background"
            if locations:
                finding += f" (only {first_few(locations)})"
            raise InputError("paint", finding, remedy)
        log.info("paint: %s is frame %d", path.name, self.frame_id)
        if locations:
            log.warning("paint: these edits of %s are left out: %s", path.name, first_few(locations))
            log.info("paint: restyled=true takes the whole picture, with its background")
        if overlays := [location for keyframe in painted.values() for location in keyframe.overlays()]:
            finding = f"an edit of {path.name} runs from the background across the person, and moves with them"
            hint = "If it is a player's controls or a caption, paint on what tempcons frame writes"
            log.warning("paint: %s (%s). %s", finding, first_few(overlays), hint)
        return painted, locations

    def _registered(self, size: tuple[int, int]) -> tuple[np.ndarray, np.ndarray]:
        to_frame = resize_matrix(self.frame.shape, size)[:2] @ homogeneous(self.match.to_frame)
        return self.picture.on_grid(to_frame, Viewport(0, 0, size))

    def _other_face(self) -> InputError:
        finding = f"the face in {self.picture.path} is not that of frame {self.frame_id}, or is painted over entirely"
        return InputError("paint", finding, "tempcons doesn't swap faces: keep the person's own eyes, nose and mouth")


def with_heads(footage: Footage, matches: Sequence[tuple[Picture, Match]]) -> tuple[list[MatchedPicture], Tracker]:
    """Track the people up to the last matched frame. Everybody is tracked, unless the user has chosen a person."""
    tracker = footage.tracker()
    clip = footage.clip
    if tracker.choice.face == "auto" and not tracker.choice.is_named:
        tracker = replace(tracker, choice=replace(tracker.choice, face="all"))
    positions = [match.position for _, match in matches]
    followed = track(islice(tracker(footage.frames()), max(positions) + 1), "following the face", max(positions) + 1)
    heads = {
        position: {tracker.people[number]: head for head, number in tracked}
        for position, (_, tracked) in enumerate(followed)
        if position in positions
    }
    return [
        MatchedPicture(picture, match, int(clip.frame_ids[position]), clip.frames.take(position), heads[position])
        for (picture, match), position in zip(matches, positions, strict=True)
    ], tracker
