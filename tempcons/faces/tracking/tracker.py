"""Track the selected people through a stream of frames, in one pass and without PyTorch.

A face is tracked by its mesh. The detector runs at the start, after a cut, and when the face is lost. :mod:`.selection`
decides whether a face that it finds is the person's.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from itertools import count, islice
from typing import TypeVar

import cv2
import numpy as np

from tempcons.faces.head import Head, TrackedHead
from tempcons.faces.track import MAX_STEP, Detection
from tempcons.faces.tracking.appearance import appearance_descriptor
from tempcons.faces.tracking.detection import detect
from tempcons.faces.tracking.frame_edge import follow_past_edge
from tempcons.faces.tracking.head_tracking import HeadTracker, MeshDetection, Parser, detect_mesh, find_mesh
from tempcons.faces.tracking.mesh_tracking import LOST, Measurement
from tempcons.faces.tracking.search import (
    CONFIDENT,
    MIN_PRESENCE,
    Candidate,
    is_near,
    search,
    search_thoroughly,
    upright_turn,
)
from tempcons.faces.tracking.selection import PersonChoice, Selector
from tempcons.faces.tracking.stillness import STRIDE
from tempcons.video.buffer import FrameBuffer, full_window
from tempcons.video.cuts import NEIGHBOURS, THUMBNAIL, is_cut, thumbnail, unmatched_fraction

LAG = 10  # frames of delay; shorter losses of the face are bridged by optical flow
MIRROR_INTERVAL = 3  # frames between the mesh network's passes on the mirror image, while it is confident
SEARCH_INTERVAL = 6  # frames between searches for new faces
GALLERY_INTERVAL = 12  # frames between updates of the gallery
FULL_SEARCH_INTERVAL = 30  # frames between searches for small and rotated faces, while nobody is tracked

Frame = TypeVar("Frame", bound=FrameBuffer)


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

    def follow(self, frame: FrameBuffer, heads: list[TrackedHead], faces: Callable[[], list[Detection]]) -> None:
        """Track the face into the next frame; ``faces`` returns the detections that belong to no other track."""
        seed = self.tracker.prediction if self.missed else self.last.measurement.points + self.shift
        self._age += 1
        skips_mirror = self._age % MIRROR_INTERVAL and self.last.measurement.confidence > CONFIDENT
        mesh_detection = detect_mesh(frame, seed, recent=self.last.measurement if skips_mirror else None)
        is_seen = mesh_detection.presence > MIN_PRESENCE
        if mesh_detection.presence < LOST and (
            near := [face for face in faces() if is_near(self.last, face, MAX_STEP)]
        ):
            nearest = min(near, key=lambda face: float(np.linalg.norm(face.centre - self.centre)))
            mesh_detection, is_seen = find_mesh(frame, nearest.points, mesh_detection), True
        is_doubtful = mesh_detection.presence < LOST and not self.missed
        if is_doubtful and (measurement := follow_past_edge(frame, self.last, self.shift)):
            mesh_detection, is_seen = MeshDetection(measurement, mesh_detection.presence, mesh_detection.image), True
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


class Tracker:
    """Tracks the selected people through the frames of one clip.

    Args:
        each_scene: "auto" selects the most prominent person of each scene, as "largest" does.

    Attributes:
        people: the person id of each track; tracks in which a person was re-identified have the same id.
        appearances: the descriptor of each track's first frame; none if everybody is tracked.
    """

    def __init__(
        self, choice: PersonChoice, parser: Callable[[], Parser], fps: float, lag: int = LAG, each_scene: bool = False
    ) -> None:
        self.choice, self.parser, self.fps, self.lag = choice, parser, fps, lag
        self.selector = Selector(choice, each_scene or choice.face == "largest")
        self.people, self.appearances = list[int](), list[np.ndarray]()
        self._tracks: list[_Track] = []
        self._failed_searches, self._quarters = 0, 0

    def __call__(self, frames: Iterable[Frame]) -> Iterator[tuple[Frame, list[TrackedHead]]]:
        """Yield each frame with its tracked heads, ``lag`` frames after it was read.

        To choose among several faces, it reads about a second ahead.

        Raises:
            ConfigError: two faces are equally prominent, and none is chosen.
            WeightsError: a network is missing or damaged.
        """
        pending = deque[tuple[Frame, list[TrackedHead]]]()
        for index, (frame, starts_scene, coming) in enumerate(_with_lookahead(_mark_cuts(frames))):
            if starts_scene:
                self._end(self._tracks)
                self._failed_searches = 0
                self.selector.start_scene()
            pending.append((frame, []))
            self._follow(*pending[-1], index, coming)
            if len(pending) > self.lag:
                yield pending.popleft()
        self._end(self._tracks)
        yield from pending

    def _follow(
        self, frame: FrameBuffer, heads: list[TrackedHead], index: int, coming: Callable[[], Iterator[FrameBuffer]]
    ) -> None:
        if self._tracks and self._is_outranked_portrait(frame, index, coming):
            self._end(self._tracks)
        for track in self._tracks:
            track.follow(frame, heads, lambda track=track: self._untracked_faces(frame, track))  # type: ignore[misc]
        self._end([track for track in self._tracks if track.missed >= max(self.lag, 1)])
        if not self._tracks or (index % SEARCH_INTERVAL == 0 and self.choice.face == "all"):
            candidates = self._search(frame)
            for candidate in (
                candidates if self.choice.face == "all" else self.selector.select(candidates, frame, coming())
            ):
                self._start(candidate.mesh, heads)
            self._failed_searches = 0 if self._tracks else self._failed_searches + 1
        elif index % GALLERY_INTERVAL == 0 and self._tracks[0].last.presence > LOST:
            self.selector.remember(self._tracks[0].last)

    def _is_outranked_portrait(
        self, frame: FrameBuffer, index: int, coming: Callable[[], Iterator[FrameBuffer]]
    ) -> bool:
        """Return whether the tracked face has never moved, and a living one has appeared."""
        if index % STRIDE or not self.selector.watch(frame) or index % GALLERY_INTERVAL:
            return False
        return self.selector.drop_portrait(self._search(frame), coming())

    def _start(self, first: MeshDetection, heads: list[TrackedHead]) -> None:
        if not self._tracks:
            self._quarters = upright_turn(first)
        self._tracks.append(_Track(len(self.people), HeadTracker(self.parser(), self.fps, self.lag), first, heads))
        if self.choice.face == "all":
            self.people.append(len(self.people))
        else:
            self.people.append(self.selector.person)
            self.appearances.append(appearance_descriptor(first))

    def _end(self, tracks: list[_Track]) -> None:
        for track in tracks:
            track.end()
        self._tracks = [track for track in self._tracks if track not in tracks]

    def _untracked_faces(self, frame: FrameBuffer, track: _Track) -> list[Detection]:
        faces = detect(frame, track.last.image.window, self._quarters)
        others = [other.last for other in self._tracks if other is not track]
        return [face for face in faces if not any(is_near(other, face) for other in others)]

    def _search(self, frame: FrameBuffer) -> list[Candidate]:
        """Return the untracked faces, the most prominent first."""
        if self._tracks or self._failed_searches % FULL_SEARCH_INTERVAL:
            return search(frame, self._quarters, [track.last for track in self._tracks])
        wants_largest = self.choice.face != "all" and not self.choice.is_named and not self.people
        if wants_largest and not self.selector.passed_over and (candidates := search(frame, 0)):
            return candidates  # smaller faces don't matter
        return search_thoroughly(frame, self._quarters, CONFIDENT if self.people else 0.0)


def _with_lookahead(
    marked: Iterator[tuple[Frame, bool]],
) -> Iterator[tuple[Frame, bool, Callable[[], Iterator[Frame]]]]:
    """Add a function to each item of :func:`_mark_cuts` that yields its frame and the rest of its scene on demand."""
    buffered = deque(islice(marked, 1))

    def coming() -> Iterator[Frame]:
        for index in count():
            if index == len(buffered):
                buffered.extend(islice(marked, 1))
            if index == len(buffered) or (index and buffered[index][1]):
                return
            yield buffered[index][0]

    while buffered:
        yield *buffered[0], coming
        buffered.popleft()
        if not buffered:
            buffered.extend(islice(marked, 1))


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
