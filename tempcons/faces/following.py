"""Follow the chosen people through a stream of frames, in one pass and without PyTorch.

A face is followed by its mesh. It is searched for at the start, after a cut, and when it has been lost; where it may
then be somebody else's, its appearance decides.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, TypeVar

import numpy as np

from tempcons.errors import ConfigError
from tempcons.faces.appearance import SAME_PERSON, appearance_descriptor
from tempcons.faces.detection import detect, detect_small
from tempcons.faces.head import Head
from tempcons.faces.head_tracking import HeadTracker, MeshDetection, Parser, detect_mesh, find_mesh
from tempcons.faces.mesh_tracking import LOST, Measurement
from tempcons.faces.track import MAX_STEP, Detection, choose
from tempcons.video.buffer import FrameBuffer, full_window
from tempcons.video.cuts import NEIGHBOURS, THUMBNAIL, is_cut, thumbnail, unmatched_fraction

LAG = 10  # frames that are held; a face that is lost for fewer is bridged by the flow
PRESENT = 0.5  # presence from which the mesh network confirms a face
REVISIT = 6  # frames between two searches for newcomers, and between two looks at a person's appearance
THOROUGH = 30  # frames between two searches for small and turned faces, while nobody is found
TURNS = (1, 3, 2)  # quarters, counter-clockwise; the likely ones first
RIVAL = 0.5  # of the chosen face's side; smaller faces are passers-by
GALLERY = 24  # appearances that are kept of a person

Frame = TypeVar("Frame", bound=FrameBuffer)


@dataclass(frozen=True)
class PersonChoice:
    """Whom to follow, as ``align.face`` and ``align.face_box`` say."""

    face: str = "auto"  # "auto", "largest", "all", or a number by prominence in the first frame that shows so many
    box: Sequence[float] | None = None  # left, top, right, bottom around the face where it is first seen

    def __post_init__(self) -> None:
        if self.face not in ("auto", "largest", "all") and not self.face.isdecimal():
            raise ConfigError("config", f"align.face={self.face}", "auto, largest, all, or a number from 0")

    @property
    def is_named(self) -> bool:
        """Whether it is one person in the whole clip, and not the most prominent one of each scene."""
        return self.box is not None or self.face.isdecimal()


class TrackedHead(NamedTuple):
    """A head in one frame."""

    head: Head
    track: int  # the same for as long as one face is followed without a cut or a loss


class _Track:
    """One face from where it is found until it is lost; it puts its heads into the lists of their frames."""

    def __init__(self, number: int, tracker: HeadTracker, first: MeshDetection, heads: list[TrackedHead]) -> None:
        self.number, self.tracker, self.last = number, tracker, first
        self.shift, self.missed, self._lists = np.zeros(3), 0, deque([heads])
        self._deliver(tracker.add(first))

    @property
    def centre(self) -> np.ndarray:
        return self.last.measurement.points[:, :2].mean(0)

    def holds(self, face: Detection, reach: float = 0.5) -> bool:
        """Whether a face is within ``reach`` of its side from this one."""
        return bool(np.linalg.norm(face.centre - self.centre) < reach * face.side)

    def follow(self, frame: FrameBuffer, heads: list[TrackedHead], faces: Callable[[], list[Detection]]) -> None:
        """Find the face in the next frame; ``faces`` gives those in it that no other track follows."""
        seed = self.tracker.prediction if self.missed else self.last.measurement.points + self.shift
        sighting = detect_mesh(frame, seed)
        is_seen = sighting.presence > PRESENT
        if sighting.presence < LOST and (near := [face for face in faces() if self.holds(face, MAX_STEP)]):
            nearest = min(near, key=lambda face: float(np.linalg.norm(face.centre - self.centre)))
            sighting, is_seen = find_mesh(frame, nearest.points, sighting), True
        if is_seen:
            self.shift = (sighting.measurement.points - self.last.measurement.points).mean(0) * (not self.missed)
        else:
            sighting = MeshDetection(Measurement(seed, 0.0), sighting.presence, sighting.image)
        self.last, self.missed = sighting, 0 if is_seen else self.missed + 1
        self._lists.append(heads)
        self._deliver(self.tracker.add(sighting))

    def end(self) -> None:
        """Deliver the heads that wait, up to the last frame in which the face was seen."""
        heads = self.tracker.finish()
        self._deliver(heads[: len(heads) - self.missed])

    def _deliver(self, heads: list[Head]) -> None:
        for head in heads:
            self._lists.popleft().append(TrackedHead(head, self.number))


class Follower:
    """Follows the chosen people through the frames of one clip.

    Attributes:
        had_rivals: whether a face was chosen among several of about its size.
        people: for each track, a number that it shares with those in which its person was recognised.
    """

    def __init__(self, choice: PersonChoice, parser: Callable[[], Parser], fps: float, lag: int = LAG) -> None:
        self.choice, self.parser, self.fps, self.lag = choice, parser, fps, lag
        self.had_rivals, self.people = False, list[int]()
        self._tracks: list[_Track] = []
        self._person, self._vain_searches, self._quarters = 0, 0, 0
        self._gallery = deque[np.ndarray](maxlen=GALLERY)  # of the chosen person
        self._others = deque[np.ndarray](maxlen=GALLERY)  # of those who were seen next to them
        self._is_in_company = False  # in this scene

    def __call__(self, frames: Iterable[Frame]) -> Iterator[tuple[Frame, list[TrackedHead]]]:
        """Each frame with the heads in it, ``lag`` frames after it was read.

        Raises:
            ConfigError: two faces are equally prominent, and none is chosen.
            WeightsError: a network is missing or damaged.
        """
        pending = deque[tuple[Frame, list[TrackedHead]]]()
        for index, (frame, starts_scene) in enumerate(_with_cuts(frames)):
            if starts_scene:
                self._end(self._tracks)
                self._vain_searches, self._is_in_company = 0, False
            pending.append((frame, []))
            self._follow(*pending[-1], index % REVISIT == 0)
            if len(pending) > self.lag:
                yield pending.popleft()
        self._end(self._tracks)
        yield from pending

    def _follow(self, frame: FrameBuffer, heads: list[TrackedHead], revisits: bool) -> None:
        for track in self._tracks:
            track.follow(frame, heads, lambda track=track: self._free_faces(frame, track))  # type: ignore[misc]
        self._end([track for track in self._tracks if track.missed >= max(self.lag, 1)])
        if not self._tracks or (revisits and self.choice.face == "all"):
            for sighting in self._choose(self._search(frame)):
                tracker = HeadTracker(self.parser(), self.fps, self.lag)
                self._tracks.append(_Track(len(self.people), tracker, sighting, heads))
                self.people.append(len(self.people) if self.choice.face == "all" else self._person)
            self._vain_searches = 0 if self._tracks else self._vain_searches + 1
        elif revisits and self._tracks[0].last.presence > LOST:
            self._gallery.append(appearance_descriptor(self._tracks[0].last))

    def _end(self, tracks: list[_Track]) -> None:
        for track in tracks:
            track.end()
        self._tracks = [track for track in self._tracks if track not in tracks]

    def _free_faces(self, frame: FrameBuffer, track: _Track) -> list[Detection]:
        faces = detect(frame, track.last.image.window, self._quarters)
        return [face for face in faces if not any(other.holds(face) for other in self._tracks if other is not track)]

    def _search(self, frame: FrameBuffer) -> list[tuple[Detection, MeshDetection]]:
        """Faces that no track follows and that the mesh network confirms, the most prominent first."""

        def confirmed(faces: list[Detection]) -> list[tuple[Detection, MeshDetection]]:
            known, new = [track.last for track in self._tracks], []
            for face in (face for face in faces if not any(track.holds(face) for track in self._tracks)):
                sighting = find_mesh(frame, face.points)
                # A box around a part of a face leads to the same mesh as the surer box before it.
                if sighting.presence > PRESENT and not any(map(sighting.is_at, known)):
                    known.append(sighting)
                    new.append((face, sighting))
            return sorted(new, key=lambda one: -one[0].side * one[0].score)

        if self._tracks or self._vain_searches % THOROUGH:
            return confirmed(detect(frame, quarters=self._quarters))
        if faces := confirmed(detect(frame, quarters=self._quarters) if self._quarters else detect_small(frame)):
            return faces
        for quarters in () if self.people else TURNS:
            if faces := [one for one in confirmed(detect(frame, quarters=quarters)) if one[1].presence > LOST]:
                self._quarters = quarters
                return faces
        return []

    def _choose(self, candidates: list[tuple[Detection, MeshDetection]]) -> list[MeshDetection]:
        """Those to follow from now on."""
        if not candidates or self.choice.face == "all":
            return [sighting for _, sighting in candidates]
        faces, appearances = (
            [face for face, _ in candidates],
            [appearance_descriptor(sighting) for _, sighting in candidates],
        )
        chosen = self._recognise(appearances)
        if not self._gallery or (chosen is None and not self.choice.is_named and not self._is_in_company):
            chosen, self._person = self._rank(faces), len(self.people)
            self._gallery.clear()
        if chosen is None:
            return []
        rivals = [i for i, face in enumerate(faces) if i != chosen and face.side > RIVAL * faces[chosen].side]
        self._gallery.append(appearances[chosen])
        self._others.extend(appearances[index] for index in rivals)
        self._is_in_company |= bool(rivals)
        self.had_rivals |= bool(rivals)
        return [candidates[chosen][1]]

    def _recognise(self, appearances: list[np.ndarray]) -> int | None:
        """The index of the person who was followed before, if they are there."""
        own, others = (
            np.array([max((float(one @ known) for known in gallery), default=0) for one in appearances])
            for gallery in (self._gallery, self._others)
        )
        likeness = np.where(own > others, own, 0)
        return int(likeness.argmax()) if likeness.max() > SAME_PERSON else None

    def _rank(self, faces: list[Detection]) -> int | None:
        """The index of the face that the choice names, if it is there."""
        if self.choice.box is None and self.choice.face.isdecimal():
            return int(self.choice.face) if int(self.choice.face) < len(faces) else None
        track = choose([{0: face} for face in faces], self.choice.face, self.choice.box)
        return next((index for index, face in enumerate(faces) if face is track.get(0)), None)


def _with_cuts(frames: Iterable[Frame]) -> Iterator[tuple[Frame, bool]]:
    """Each frame, and whether it differs from the one before as at a cut; only earlier frames are compared."""
    changes, before = deque[float](maxlen=NEIGHBOURS + 1), None
    for frame in frames:
        step = int(np.clip(max(frame.size) // (2 * THUMBNAIL[0]), 1, min(frame.size)))
        after = thumbnail(frame.read(full_window(frame), step))
        if before is not None:
            changes.append(unmatched_fraction(before, after))
        yield frame, bool(changes) and is_cut(list(changes), len(changes) - 1)
        before = after
