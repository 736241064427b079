"""Decide which of the faces in a stream belongs to the person who is edited."""

import logging
from collections import deque
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

import numpy as np

from tempcons.errors import ConfigError
from tempcons.faces.track import choose, format_box
from tempcons.faces.tracking.appearance import SAME_PERSON, appearance_descriptor, similarity_in_any_light
from tempcons.faces.tracking.head_tracking import MeshDetection
from tempcons.faces.tracking.search import Candidate
from tempcons.faces.tracking.stillness import LEFT_OUT, STILL, Deformation, deformations, without_portraits
from tempcons.video.buffer import FrameBuffer

log = logging.getLogger(__name__)

MIN_RIVAL_SIZE = 0.5  # relative to the selected face's side; smaller faces are passers-by
GALLERY_SIZE = 24  # appearance descriptors that are kept of a person


@dataclass(frozen=True)
class PersonChoice:
    """Which people to track, from ``align.face`` and ``align.face_box``."""

    # "auto" (the most prominent person of the first scene), "largest" (that of each scene), "all", or a rank by
    # prominence in the first frame that shows enough faces
    face: str = "auto"
    box: Sequence[float] | None = None  # left, top, right, bottom around the face where it is first seen
    # appearance descriptors from an earlier pass; if there are any, only faces that match one are tracked
    appearances: tuple[np.ndarray, ...] = field(default=(), repr=False, compare=False)

    def __post_init__(self) -> None:
        if self.face not in ("auto", "largest", "all") and not self.face.isdecimal():
            raise ConfigError("config", f"align.face={self.face}", "auto, largest, all, or a number from 0")

    @property
    def is_named(self) -> bool:
        """Whether the user has pointed out one person, by a box or a rank."""
        return self.box is not None or self.face.isdecimal()


class Selector:
    """Selects one person, and recognises them when their face is found again.

    Args:
        each_scene: in a scene without that person, select another one.

    Attributes:
        person: the id of the selected person; it changes when another one is selected.
        had_rivals: whether a face was selected among several of similar size.
        passed_over: whether a frame had faces, but none that was recognised.
    """

    def __init__(self, choice: PersonChoice, each_scene: bool) -> None:
        self.person, self.had_rivals, self.passed_over = -1, False, False
        self._choice, self._each_scene = choice, each_scene
        self._gallery = deque[np.ndarray](maxlen=GALLERY_SIZE)  # descriptors of the selected person
        self._rival_gallery = deque[np.ndarray](maxlen=GALLERY_SIZE)  # descriptors of people seen next to them
        self._may_be_portrait = False  # the face was selected for its prominence, and hasn't moved since
        self.start_scene()

    def start_scene(self) -> None:
        """Forget what holds only until a cut."""
        self._is_in_scene = self._scene_has_rivals = False
        self._portraits: list[np.ndarray] = []  # descriptors
        self._watched: tuple[Candidate, Deformation] | None = None

    def remember(self, detection: MeshDetection) -> None:
        """Add a view of the selected person."""
        self._gallery.append(appearance_descriptor(detection))

    def watch(self, frame: FrameBuffer) -> bool:
        """Look at a frame in which the selected face is tracked, and return whether it may still be a portrait."""
        if self._may_be_portrait and self._watched is not None:
            self._watched[1].update(frame)
            self._may_be_portrait = self._watched[1].amount <= STILL
        return self._may_be_portrait

    def drop_portrait(self, others: list[Candidate], frames: Iterable[FrameBuffer]) -> bool:
        """Give up the selected face if it stays still in the coming frames while another moves; return if so."""
        if not others or self._watched is None:
            return False
        own, deformation = self._watched
        if 0 in without_portraits(deformations([deformation.face, *(other.face for other in others)], frames)):
            return False
        self._add_portrait(own)
        self._gallery.clear()
        self._scene_has_rivals = False
        return True

    def select(self, candidates: list[Candidate], frame: FrameBuffer, frames: Iterable[FrameBuffer]) -> list[Candidate]:
        """Return the person among the faces of a frame, or nothing.

        Args:
            frames: this frame and the rest of its scene; they are read only to choose among several faces.

        Raises:
            ConfigError: two faces are equally prominent, and none is chosen.
        """
        if self._portraits:
            candidates = [candidate for candidate in candidates if not self._is_portrait(candidate)]
        if not candidates:
            return []
        appearances = [appearance_descriptor(candidate.mesh) for candidate in candidates]
        if (chosen := self._reidentify(appearances)) is None and self._may_choose:
            chosen = self._choose(candidates, frames)
        if chosen is None:
            self.passed_over = True
            return []
        least_side = MIN_RIVAL_SIZE * candidates[chosen].face.side
        rivals = [index for index, (face, _) in enumerate(candidates) if index != chosen and face.side > least_side]
        self._gallery.append(appearances[chosen])
        self._rival_gallery.extend(appearances[index] for index in rivals)
        self._scene_has_rivals |= bool(rivals)
        self.had_rivals |= bool(rivals)
        self._is_in_scene, self._watched = True, (candidates[chosen], Deformation(frame, candidates[chosen].face))
        return [candidates[chosen]]

    @property
    def _may_choose(self) -> bool:
        """Whether a face that isn't recognised may be selected."""
        if not self._gallery and not self._choice.appearances:
            return True
        if self._choice.is_named or self._scene_has_rivals:
            return False
        # Somebody who is alone in a scene often comes back in a pose that the gallery lacks.
        return self._is_in_scene or self._each_scene or self._may_be_portrait

    def _reidentify(self, appearances: list[np.ndarray]) -> int | None:
        """Return the index of the previously tracked person, or None if no descriptor matches."""
        similarity = np.dot if self._each_scene or self._choice.is_named else similarity_in_any_light
        to_person, to_others = (
            np.array([max((similarity(new, known) for known in gallery), default=0) for new in appearances])
            for gallery in ([*self._gallery, *self._choice.appearances], self._rival_gallery)
        )
        scores = np.where(to_person > to_others, to_person, 0)
        return int(scores.argmax()) if scores.max() > SAME_PERSON else None

    def _choose(self, candidates: list[Candidate], frames: Iterable[FrameBuffer]) -> int | None:
        """Return the index of the face that the settings select, or None if it is absent."""
        choice, faces = self._choice, [candidate.face for candidate in candidates]
        self.person += 1
        if self._each_scene or not self._is_in_scene:
            self._gallery.clear()
        self._may_be_portrait = not (self._gallery or choice.is_named or choice.appearances)
        if choice.box is None and choice.face.isdecimal():
            return int(choice.face) if int(choice.face) < len(faces) else None
        alive = list(range(len(faces)))
        if len(faces) > 1 and not choice.is_named:
            alive = without_portraits(deformations(faces, frames))
            for index in sorted(set(range(len(faces))) - set(alive)):
                self._add_portrait(candidates[index])
        track = choose([{0: faces[index]} for index in alive], choice.face, choice.box)
        return next((index for index in alive if faces[index] is track.get(0)), None)

    def _add_portrait(self, candidate: Candidate) -> None:
        self._portraits.append(appearance_descriptor(candidate.mesh))
        self.had_rivals = True
        log.info(LEFT_OUT, format_box({0: candidate.face}))

    def _is_portrait(self, candidate: Candidate) -> bool:
        """Return whether a face is more like a known portrait than like the person, whom that may show."""
        descriptor = appearance_descriptor(candidate.mesh)
        to_person = max((descriptor @ known for known in self._gallery), default=np.inf)
        return max(descriptor @ known for known in self._portraits) > max(SAME_PERSON, to_person)
