"""Decide which of the faces in a stream belongs to the person who is edited."""

import logging
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field

import numpy as np

from tempcons.errors import AmbiguousFaceError, ConfigError
from tempcons.faces.detection import Detection
from tempcons.faces.tracking.stillness import STILL, Deformation, deformations, without_portraits
from tempcons.video.buffer import FrameBuffer

log = logging.getLogger(__name__)

AMBIGUOUS_SIZE = 0.75  # above this ratio of two faces' sides, the user has to choose


@dataclass(frozen=True)
class PersonChoice:
    """Which people to track, from ``align.face`` and ``align.face_box``.

    Example:
        >>> import tempcons
        >>> tempcons.PersonChoice(face="1").is_named, tempcons.PersonChoice(face="all").is_named
        (True, False)
    """

    # "auto" (the most prominent person of the first scene), "largest" (that of each scene), "all", or the number of a
    # person; see :class:`~.reidentification.People`
    face: str = "auto"
    box: Sequence[float] | None = None  # left, top, right, bottom around the face where it is first seen
    # appearance descriptors from an earlier pass; if there are any, only faces that match one are tracked
    appearances: tuple[np.ndarray, ...] = field(default=(), repr=False, compare=False)

    def __post_init__(self) -> None:
        if self.face not in ("auto", "largest", "all") and not self.face.isdecimal():
            raise ConfigError("config", f"align.face={self.face}", "use auto, largest, all, or a number from 0")

    def __str__(self) -> str:
        return f"align.face_box={self.box}" if self.box else f"align.face={self.face}"

    @property
    def is_named(self) -> bool:
        """Whether the user has pointed out one person, by a box or a number."""
        return self.box is not None or self.face.isdecimal()


def choose(faces: Mapping[int, Detection], choice: PersonChoice) -> int | None:
    """Return the person whom the settings select among the faces of one frame, by person; None if they are absent.

    Raises:
        ConfigError: two faces are equally prominent, and none is chosen.
    """
    if (box := choice.box) is not None:
        overlap, person = max((face.overlap(box), person) for person, face in faces.items())
        return person if overlap else None
    if choice.face.isdecimal():
        return int(choice.face) if int(choice.face) in faces else None
    first, *others = sorted(faces, key=lambda person: -faces[person].side)
    if choice.face == "auto" and others and faces[others[0]].side > AMBIGUOUS_SIZE * faces[first].side:
        finding = f"two faces are equally prominent: {faces[first]} and {faces[others[0]]}"
        remedy = "set align.face=0, align.face=1 or align.face_box=[left,top,right,bottom]"
        raise AmbiguousFaceError("align", finding, remedy)
    return first


class Selector:
    """Selects one person, and keeps to them unless they turn out to be a portrait on the wall.

    Args:
        each_scene: in a scene without that person, select another one.

    Attributes:
        may_be_portrait: the face was selected for its prominence, and hasn't moved since.
    """

    def __init__(self, choice: PersonChoice, each_scene: bool) -> None:
        self.person: int | None = 0 if choice.appearances else None
        self.may_be_portrait = False
        self._choice = choice
        self._each_scene = each_scene and not choice.is_named
        self._watched: Deformation | None = None  # the selected face, once this scene has shown it

    def start_scene(self) -> None:
        """Stop watching the previous scene's face for movement."""
        self._watched = None

    def watch(self, frame: FrameBuffer) -> None:
        """Check whether the selected face has moved."""
        if self.may_be_portrait and self._watched is not None:
            self._watched.update(frame)
            self.may_be_portrait = self._watched.amount <= STILL

    def update(
        self, faces: Mapping[int, Detection], frame: FrameBuffer, upcoming_frames: Callable[[], Iterable[FrameBuffer]]
    ) -> None:
        """Reconsider the selection, given all faces of a frame by person. Raises as :func:`choose` does.

        Args:
            upcoming_frames: yields this frame and the rest of its scene; they are read only to choose among faces.
        """
        is_absent = self._watched is None and self.person not in faces
        is_vacant = self.person is None or (is_absent and self._each_scene)
        if is_vacant or self.may_be_portrait:
            people: list[int | None] = [*faces] if is_vacant or self.person in faces else [*faces, self.person]
            if len(people) > 1 and not self._choice.is_named:
                amounts = [
                    *deformations(list(faces.values()), upcoming_frames()),
                    0.0,
                    # The final 0 stands for the selected face if it is absent from this frame; that face hasn't moved.
                ]
                people = [people[index] for index in without_portraits(amounts[: len(people)])]
            if is_vacant or self.person not in people:
                alive = {person: face for person, face in faces.items() if person in people}
                for portrait in faces.keys() - alive.keys():
                    message = "align: a face that doesn't move is left out; align.face_box=%s selects it"
                    log.info(message, faces[portrait])
                self.person = choose(alive, self._choice)
                self._watched = None
                self.may_be_portrait = not self._choice.is_named
        if self._watched is None and self.person is not None and self.person in faces:
            self._watched = Deformation(frame, faces[self.person])
