"""The tracker: people, scenes and heads from a stream of frames, in one pass and without PyTorch.

Faces are followed by their meshes. The detector runs at the start, after a cut, when a face is lost, and now and then
for newcomers. The mesh points are combined with their optical flow over earlier and later frames, which removes jitter
without adding lag. MediaPipe reports at most about 45 degrees of yaw, so the mesh of a profile is rotated further,
until it fits the face's mask.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from functools import partial
from itertools import chain, combinations, takewhile

import numpy as np

from tempcons.base.runtime.streams import with_lookahead
from tempcons.faces.detection import Detection, detect
from tempcons.faces.head import TrackedHead
from tempcons.faces.mesh_detection import MeshDetection, Parser
from tempcons.faces.mesh_tracking import LOST
from tempcons.faces.tracking.appearance import appearance_descriptor, similarity_in_any_light
from tempcons.faces.tracking.head_tracking import HeadTracker
from tempcons.faces.tracking.reidentification import People
from tempcons.faces.tracking.search import CONFIDENT, is_near, search, search_thoroughly, upright_turn
from tempcons.faces.tracking.selection import PersonChoice, Selector
from tempcons.faces.tracking.stillness import STRIDE
from tempcons.faces.tracking.track import Track
from tempcons.video.buffer import FrameBuffer
from tempcons.video.cuts import mark_cuts

LAG = 10  # default delay in frames; optical flow bridges a loss of the face that is shorter than this
SEARCH_INTERVAL = 6  # frames between searches for new faces
GALLERY_INTERVAL = 12  # frames between the appearance descriptors that are stored for a person
# While the person is missing, one in this many searches also looks for small and rotated faces. This is also the number
# of frames between searches while the selected person is alone.
FULL_SEARCH_INTERVAL = 30


@dataclass
class Tracker:
    """Tracks the selected people through the frames of one clip.

    Attributes:
        people, appearances: the person of each track, and their descriptor in its first frame.
        cuts: positions of the frames that begin a new scene.
        shows_others: for each frame, whether it has faces, but no selected one.

    Example:
        >>> import numpy as np, tempcons
        >>> tracker = tempcons.Tracker(tempcons.PersonChoice(), tempcons.choose_parser(commercial_use=True), fps=30)
        >>> black = np.zeros((2, 90, 160, 3), np.uint8)
        >>> [len(heads) for frame, heads in tracker(map(tempcons.RgbBuffer, black))]
        [0, 0]
    """

    choice: PersonChoice
    parser: Callable[[], Parser]
    fps: float
    lag: int = LAG  # later frames that a mesh is smoothed with
    each_scene: bool = False  # "auto" selects the most prominent person of each scene, as "largest" does
    finds_cuts: bool = True
    quarters: int = 0  # counter-clockwise quarter turns that are expected to make the faces upright

    def __post_init__(self) -> None:
        choice = self.choice
        each_scene = self.each_scene or self.choice.face == "largest"
        self.people = list[int]()
        self.appearances = list[np.ndarray]()
        self.cuts = list[int]()
        self.shows_others = list[bool]()
        self._is_numbered = choice.is_named or choice.face == "all"
        similarity: Callable = similarity_in_any_light
        if each_scene or self._is_numbered:
            similarity = np.dot
        self._people = People(similarity, choice.appearances)
        self._selector = Selector(choice, each_scene)
        self._tracks = list[Track]()
        self._failed_searches = 0

    def __call__[Frame: FrameBuffer](self, frames: Iterable[Frame]) -> Iterator[tuple[Frame, list[TrackedHead]]]:
        """Yield each frame with its :meth:`heads`."""
        pending = deque[Frame]()

        def remembered() -> Iterator[Frame]:
            for frame in frames:
                pending.append(frame)
                yield frame

        return ((pending.popleft(), heads) for heads in self.heads(remembered()))

    def heads(self, frames: Iterable[FrameBuffer]) -> Iterator[list[TrackedHead]]:
        """Yield the selected heads of each frame, ``lag`` frames late; to choose among faces, about a second late.

        Raises:
            ConfigError: two faces are equally prominent, and none is chosen.
            WeightsError: a network is missing or damaged.
        """
        pending = deque[list[TrackedHead]]()
        for index, ((frame, is_cut), later) in enumerate(with_lookahead(mark_cuts(frames, self.lag))):
            if (is_cut and self.finds_cuts) or self._follow(frame, index):
                self._start_scene(index)
            if self._add_tracks(frame, index) and self.choice.face != "all":
                faces = {track.person: track.face for track in self._tracks}
                self._selector.update(faces, frame, partial(_rest_of_scene, frame, later))
            pending.append([])
            self._deliver(pending[-1], frame)
            if len(pending) > self.lag:
                yield pending.popleft()
        self._end(self._tracks)
        yield from pending

    def _follow(self, frame: FrameBuffer, index: int) -> bool:
        """Move the tracks on to a frame, and return whether it is a cut that changes only the person."""
        for track in self._tracks:
            track.follow(frame, partial(self._untracked_faces, frame, track))
        pairs = [(a, b) for a, b in combinations(self._tracks, 2) if is_near(a.last, b.face, max_distance=0.8)]
        hidden_tracks = [self._hidden(*pair) for pair in pairs]
        self._end([track for track in hidden_tracks if track])
        self._end([track for track in self._tracks if track.missed >= np.clip(self.lag, 1, LAG)])
        if self.finds_cuts and not pairs and any(track.has_changed_person for track in self._tracks):
            return True
        for track in (track for track in self._tracks if track.last.presence > LOST):
            if not track.output:
                track.person = self._people.reconsider(track.person, track.last)
            elif self.choice.face == "all" and index % GALLERY_INTERVAL == 0:
                track.person = self.people[track.output[0]] = self._people.reconsider(track.person, track.last)
            self._people.in_scene[track.person] = track.last
            if index % GALLERY_INTERVAL == 0 and not any(track in pair for pair in pairs):
                self._people.remember(track.person, track.last)
        if index % STRIDE == 0:
            self._selector.watch(frame)
        return False

    def _hidden(self, *pair: Track) -> Track | None:
        """Return which of two close faces is behind the other, if one is lost or both meshes lie on one face."""
        if not pair[0].last.is_at(pair[1].last):
            return next((track for track in pair if track.missed), None)
        return min(pair, key=lambda track: self._people.likeness(track.person, appearance_descriptor(track.last)))

    def _start_scene(self, index: int) -> None:
        self._end(self._tracks)
        self.cuts.append(index)
        self._people.in_scene.clear()
        self._selector.start_scene()
        self._failed_searches = 0

    def _add_tracks(self, frame: FrameBuffer, index: int) -> bool:
        """Search for untracked faces if that is due, and return whether the selection must be reconsidered."""
        is_missing = not any(track.output for track in self._tracks)
        may_change = self._selector.may_be_portrait or self._selector.person is None
        interval = SEARCH_INTERVAL if may_change or len(self._people.in_scene) > 1 else FULL_SEARCH_INTERVAL
        is_due = index % interval == 0
        if not is_missing and not is_due:
            return False
        faces = self._search(frame, is_missing and self._failed_searches % FULL_SEARCH_INTERVAL == 0)
        self._failed_searches = self._failed_searches + 1 if is_missing else 0
        if faces and not self._tracks:
            self.quarters = upright_turn(faces[0])
        self._tracks += map(
            Track, self._people.identify(faces, [track.person for track in self._tracks]), faces, strict=True
        )
        return bool(faces or (self._tracks and is_due))

    def _search(self, frame: FrameBuffer, is_thorough: bool) -> list[MeshDetection]:
        """Return the untracked faces, the most prominent first."""
        if self._tracks or not is_thorough:
            candidates = search(frame, self.quarters, [track.last for track in self._tracks], small=is_thorough)
        else:
            wants_largest = not self._is_numbered and not self.people and not any(self.shows_others)
            candidates = search(frame, self.quarters) if wants_largest else []
            candidates = candidates or search_thoroughly(frame, self.quarters, CONFIDENT if self.people else 0.0)
        return [candidate.mesh for candidate in candidates]

    def _deliver(self, heads: list[TrackedHead], frame: FrameBuffer) -> None:
        for track in self._tracks:
            if self.choice.face != "all" and track.person != self._selector.person:
                track.flush()
            elif track.output is None and not track.missed:
                track.output = len(self.people), HeadTracker(self.parser(), self.fps, self.lag)
                self.people.append(track.person)
                self.appearances.append(appearance_descriptor(track.last))
            track.deliver(heads, frame, [other.last.measurement for other in self._tracks if other is not track])
        visible = [track for track in self._tracks if not track.missed]
        self.shows_others.append(bool(visible) and not any(track.output for track in visible))

    def _end(self, tracks: list[Track]) -> None:
        for track in tracks:
            track.flush()
        self._tracks = [track for track in self._tracks if track not in tracks]

    def _untracked_faces(self, frame: FrameBuffer, track: Track) -> list[Detection]:
        faces = detect(frame, track.last.image.window, self.quarters)
        others = [other.last for other in self._tracks if other is not track]
        return [face for face in faces if not any(is_near(other, face) for other in others)]


def _rest_of_scene(
    frame: FrameBuffer, later: Callable[[], Iterator[tuple[FrameBuffer, bool]]]
) -> Iterator[FrameBuffer]:
    return chain([frame], (frame for frame, _ in takewhile(lambda marked: not marked[1], later())))
