"""Track the selected people through a stream of frames, in one pass and without PyTorch.

A face is tracked by its mesh. The detector runs at the start, after a cut, and when the face is lost. If the face that
it finds could be somebody else's, the appearance descriptor decides.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, TypeVar

import cv2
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

LAG = 10  # frames of delay; shorter losses of the face are bridged by optical flow
MIN_PRESENCE = 0.5  # presence score above which the mesh network confirms a face
CONFIDENT = 0.9  # confidence from which the mesh network sees an image and its mirror image alike
MIRROR_INTERVAL = 3  # frames between its passes on the mirror image, while it is that confident
SEARCH_INTERVAL = 6  # frames between searches for new faces
GALLERY_INTERVAL = 12  # frames between updates of the gallery
FULL_SEARCH_INTERVAL = 30  # frames between searches for small and rotated faces, while nobody is tracked
TURNS = (1, 3, 2)  # counter-clockwise quarter turns, the most likely first
MIN_RIVAL_SIZE = 0.5  # relative to the selected face's side; smaller faces are passers-by
GALLERY_SIZE = 24  # appearance descriptors that are kept of a person

Frame = TypeVar("Frame", bound=FrameBuffer)


@dataclass(frozen=True)
class PersonChoice:
    """Which people to track, from ``align.face`` and ``align.face_box``."""

    # "auto", "largest", "all", or a rank by prominence in the first frame that shows enough faces
    face: str = "auto"
    box: Sequence[float] | None = None  # left, top, right, bottom around the face where it is first seen

    def __post_init__(self) -> None:
        if self.face not in ("auto", "largest", "all") and not self.face.isdecimal():
            raise ConfigError("config", f"align.face={self.face}", "auto, largest, all, or a number from 0")

    @property
    def is_named(self) -> bool:
        """Whether one person is selected for the whole clip, rather than the most prominent one of each scene."""
        return self.box is not None or self.face.isdecimal()


class TrackedHead(NamedTuple):
    """A head in one frame."""

    head: Head
    track: int  # track id; it changes at a cut, and when the face is lost


class _Track:
    """One face from its detection until it is lost. It appends each finished head to the list of its frame."""

    def __init__(self, number: int, tracker: HeadTracker, first: MeshDetection, heads: list[TrackedHead]) -> None:
        self.number, self.tracker, self.last = number, tracker, first
        self.shift, self.missed, self._pending_lists = np.zeros(3), 0, deque([heads])
        self._age = 0  # in frames
        self._emit(tracker.add(first))

    @property
    def centre(self) -> np.ndarray:
        return self.last.measurement.points[:, :2].mean(0)

    def is_near(self, face: Detection, max_distance: float = 0.5) -> bool:
        """Return whether a detection lies within ``max_distance`` box sides of this track's face."""
        return bool(np.linalg.norm(face.centre - self.centre) < max_distance * face.side)

    def follow(self, frame: FrameBuffer, heads: list[TrackedHead], faces: Callable[[], list[Detection]]) -> None:
        """Track the face into the next frame; ``faces`` returns the detections that belong to no other track."""
        seed = self.tracker.prediction if self.missed else self.last.measurement.points + self.shift
        self._age += 1
        skips_mirror = self._age % MIRROR_INTERVAL and self.last.measurement.confidence > CONFIDENT
        mesh_detection = detect_mesh(frame, seed, recent=self.last.measurement if skips_mirror else None)
        is_seen = mesh_detection.presence > MIN_PRESENCE
        if mesh_detection.presence < LOST and (near := [face for face in faces() if self.is_near(face, MAX_STEP)]):
            nearest = min(near, key=lambda face: float(np.linalg.norm(face.centre - self.centre)))
            mesh_detection, is_seen = find_mesh(frame, nearest.points, mesh_detection), True
        if is_seen:
            self.shift = (mesh_detection.measurement.points - self.last.measurement.points).mean(0) * (not self.missed)
        else:
            mesh_detection = MeshDetection(Measurement(seed, 0.0), mesh_detection.presence, mesh_detection.image)
        self.last, self.missed = mesh_detection, 0 if is_seen else self.missed + 1
        self._pending_lists.append(heads)
        self._emit(self.tracker.add(mesh_detection))

    def end(self) -> None:
        """Flush the buffered heads, up to the last frame in which the face was seen."""
        heads = self.tracker.finish()
        self._emit(heads[: len(heads) - self.missed])

    def _emit(self, heads: list[Head]) -> None:
        for head in heads:
            self._pending_lists.popleft().append(TrackedHead(head, self.number))


class Follower:
    """Tracks the selected people through the frames of one clip.

    Attributes:
        had_rivals: whether a face was selected among several of similar size.
        people: the person id of each track; tracks in which a person was re-identified have the same id.
    """

    def __init__(self, choice: PersonChoice, parser: Callable[[], Parser], fps: float, lag: int = LAG) -> None:
        self.choice, self.parser, self.fps, self.lag = choice, parser, fps, lag
        self.had_rivals, self.people = False, list[int]()
        self._tracks: list[_Track] = []
        self._person, self._failed_searches, self._quarters = 0, 0, 0
        self._gallery = deque[np.ndarray](maxlen=GALLERY_SIZE)  # descriptors of the selected person
        self._rival_gallery = deque[np.ndarray](maxlen=GALLERY_SIZE)  # descriptors of people seen next to them
        self._scene_has_rivals = False  # in the current scene

    def __call__(self, frames: Iterable[Frame]) -> Iterator[tuple[Frame, list[TrackedHead]]]:
        """Yield each frame with its tracked heads, ``lag`` frames after it was read.

        Raises:
            ConfigError: two faces are equally prominent, and none is chosen.
            WeightsError: a network is missing or damaged.
        """
        pending = deque[tuple[Frame, list[TrackedHead]]]()
        for index, (frame, starts_scene) in enumerate(_mark_cuts(frames)):
            if starts_scene:
                self._end(self._tracks)
                self._failed_searches, self._scene_has_rivals = 0, False
            pending.append((frame, []))
            self._follow(*pending[-1], index)
            if len(pending) > self.lag:
                yield pending.popleft()
        self._end(self._tracks)
        yield from pending

    def _follow(self, frame: FrameBuffer, heads: list[TrackedHead], index: int) -> None:
        for track in self._tracks:
            track.follow(frame, heads, lambda track=track: self._untracked_faces(frame, track))  # type: ignore[misc]
        self._end([track for track in self._tracks if track.missed >= max(self.lag, 1)])
        if not self._tracks or (index % SEARCH_INTERVAL == 0 and self.choice.face == "all"):
            for mesh_detection in self._choose(self._search(frame)):
                tracker = HeadTracker(self.parser(), self.fps, self.lag)
                self._tracks.append(_Track(len(self.people), tracker, mesh_detection, heads))
                self.people.append(len(self.people) if self.choice.face == "all" else self._person)
            self._failed_searches = 0 if self._tracks else self._failed_searches + 1
        elif index % GALLERY_INTERVAL == 0 and self._tracks[0].last.presence > LOST:
            self._gallery.append(appearance_descriptor(self._tracks[0].last))

    def _end(self, tracks: list[_Track]) -> None:
        for track in tracks:
            track.end()
        self._tracks = [track for track in self._tracks if track not in tracks]

    def _untracked_faces(self, frame: FrameBuffer, track: _Track) -> list[Detection]:
        faces = detect(frame, track.last.image.window, self._quarters)
        return [face for face in faces if not any(other.is_near(face) for other in self._tracks if other is not track)]

    def _search(self, frame: FrameBuffer) -> list[tuple[Detection, MeshDetection]]:
        """Return the untracked faces that the mesh network confirms, the most prominent first."""

        def confirm(faces: list[Detection]) -> list[tuple[Detection, MeshDetection]]:
            known, new = [track.last for track in self._tracks], []
            for face in (face for face in faces if not any(track.is_near(face) for track in self._tracks)):
                mesh_detection = find_mesh(frame, face.points)
                # A box around part of a face gives the same mesh as the higher-scoring box before it.
                if mesh_detection.presence > MIN_PRESENCE and not any(map(mesh_detection.is_at, known)):
                    known.append(mesh_detection)
                    new.append((face, mesh_detection))
            return sorted(new, key=lambda candidate: -candidate[0].side * candidate[0].score)

        if self._tracks or self._failed_searches % FULL_SEARCH_INTERVAL:
            return confirm(detect(frame, quarters=self._quarters))
        wants_largest = self.choice.face != "all" and not self.choice.is_named and not self.people
        if wants_largest and (faces := confirm(detect(frame))):  # then smaller faces don't matter
            return faces
        if faces := confirm(detect(frame, quarters=self._quarters) if self._quarters else detect_small(frame)):
            return faces
        for quarters in () if self.people else TURNS:
            if faces := [
                candidate for candidate in confirm(detect(frame, quarters=quarters)) if candidate[1].presence > LOST
            ]:
                self._quarters = quarters
                return faces
        return []

    def _choose(self, candidates: list[tuple[Detection, MeshDetection]]) -> list[MeshDetection]:
        """Return the candidates to track from now on."""
        if not candidates or self.choice.face == "all":
            return [mesh_detection for _, mesh_detection in candidates]
        faces, appearances = (
            [face for face, _ in candidates],
            [appearance_descriptor(mesh_detection) for _, mesh_detection in candidates],
        )
        chosen = self._reidentify(appearances)
        if not self._gallery or (chosen is None and not self.choice.is_named and not self._scene_has_rivals):
            chosen, self._person = self._select_by_choice(faces), len(self.people)
            self._gallery.clear()
        if chosen is None:
            return []
        rivals = [i for i, face in enumerate(faces) if i != chosen and face.side > MIN_RIVAL_SIZE * faces[chosen].side]
        self._gallery.append(appearances[chosen])
        self._rival_gallery.extend(appearances[index] for index in rivals)
        self._scene_has_rivals |= bool(rivals)
        self.had_rivals |= bool(rivals)
        return [candidates[chosen][1]]

    def _reidentify(self, appearances: list[np.ndarray]) -> int | None:
        """Return the index of the previously tracked person, or None if no descriptor matches."""
        to_person, to_others = (
            np.array([max((float(descriptor @ known) for known in gallery), default=0) for descriptor in appearances])
            for gallery in (self._gallery, self._rival_gallery)
        )
        similarity = np.where(to_person > to_others, to_person, 0)
        return int(similarity.argmax()) if similarity.max() > SAME_PERSON else None

    def _select_by_choice(self, faces: list[Detection]) -> int | None:
        """Return the index of the face that ``self.choice`` selects, or None if it is absent."""
        if self.choice.box is None and self.choice.face.isdecimal():
            return int(self.choice.face) if int(self.choice.face) < len(faces) else None
        track = choose([{0: face} for face in faces], self.choice.face, self.choice.box)
        return next((index for index, face in enumerate(faces) if face is track.get(0)), None)


def _mark_cuts(frames: Iterable[Frame]) -> Iterator[tuple[Frame, bool]]:
    """Yield each frame and whether it starts a new scene, judged from earlier frames only."""
    changes, before = deque[float](maxlen=NEIGHBOURS + 1), None
    for frame in frames:
        step = int(np.clip(max(frame.size) // (2 * THUMBNAIL[0]), 1, min(frame.size)))
        reduced = frame.read(full_window(frame), step)
        after = thumbnail(cv2.resize(reduced, (2 * THUMBNAIL[0], 2 * THUMBNAIL[1])))  # fast at a whole factor
        if before is not None:
            changes.append(unmatched_fraction(before, after))
        yield frame, bool(changes) and is_cut(list(changes), len(changes) - 1)
        before = after
