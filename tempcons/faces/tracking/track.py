"""One face, from its detection until it is lost."""

from collections import deque
from collections.abc import Callable, Sequence

import numpy as np

from tempcons.faces.detection import Detection
from tempcons.faces.head import Head, TrackedHead
from tempcons.faces.masks.ownership import find_neighbours
from tempcons.faces.mesh_detection import MeshDetection, detect_mesh, find_mesh
from tempcons.faces.mesh_tracking import LOST, Measurement
from tempcons.faces.tracking.appearance import is_replaced
from tempcons.faces.tracking.frame_edge import follow_past_edge
from tempcons.faces.tracking.head_tracking import HeadTracker
from tempcons.faces.tracking.search import CONFIDENT, MIN_PRESENCE, is_near
from tempcons.video.buffer import FrameBuffer
from tempcons.video.cuts import NEIGHBOURS, PEAK_RATIO

MAX_STEP = 0.75  # a face moves by less than this fraction of its box's side between consecutive frames
MIRROR_INTERVAL = 3  # frames between the mesh network's passes on the mirror image, while it is confident


class Track:
    """Follows a face by its mesh.

    Attributes:
        missed: frames since the face was last seen.
        output: the track's id and its smoother, while the person is selected.
    """

    def __init__(self, person: int, first: MeshDetection) -> None:
        self.person = person
        self.last = first
        self.missed = 0
        self.output: tuple[int, HeadTracker] | None = None
        self._previous = first
        self._shift = np.zeros(3)
        self._age = 0
        self._jumps = deque[float](maxlen=NEIGHBOURS)
        self._missed_at_delivery = 0
        self._pending = deque[list[TrackedHead]]()

    @property
    def face(self) -> Detection:
        return Detection.around(self.last.measurement.points)

    def follow(self, frame: FrameBuffer, faces: Callable[[], list[Detection]]) -> None:
        """Find the face in the next frame; ``faces`` returns the detections that belong to no other track."""
        last = self.last.measurement
        self._age = self._age + 1
        seed = self.output[1].smoother.latest if self.missed and self.output else last.points + self._shift
        skips_mirror = self._age % MIRROR_INTERVAL and last.confidence > CONFIDENT
        new = detect_mesh(frame, seed, recent=last if skips_mirror else None)
        is_seen = new.presence > MIN_PRESENCE
        if new.presence < LOST and (near := [face for face in faces() if is_near(self.last, face, MAX_STEP)]):
            nearest = min(near, key=lambda face: float(np.linalg.norm(face.centre - self.face.centre)))
            new = find_mesh(frame, nearest.points, new)
            is_seen = True
        if new.presence < LOST and not self.missed and (measurement := follow_past_edge(frame, self.last, self._shift)):
            new = MeshDetection(measurement, new.presence, new.image)
            is_seen = True
        if is_seen:
            self._shift = (new.measurement.points - last.points).mean(0) * (not self.missed)
        else:
            new = MeshDetection(Measurement(seed, 0.0), new.presence, new.image)
        self._jumps.append(float((new.measurement.points - last.points).std(0).sum()))
        self._previous = self.last
        self.last = new
        self.missed = 0 if is_seen else self.missed + 1

    @property
    def has_changed_person(self) -> bool:
        """Whether shape and appearance have just changed abruptly: a cut to somebody in the same place."""
        *earlier, jump = self._jumps
        if min(self._previous.presence, self.last.presence) < LOST or jump < PEAK_RATIO * np.median(earlier or [0]):
            return False
        return is_replaced(self._previous, self.last)

    def deliver(self, heads: list[TrackedHead], frame: FrameBuffer, others: Sequence[Measurement]) -> None:
        """Queue the current frame's list ``heads``. This track's head joins it once it is smoothed, maybe later.

        Args:
            others: all other faces in the frame, whether they are selected or not.
        """
        if self.output:
            self._pending.append(heads)
            self._missed_at_delivery = self.missed
            neighbours = find_neighbours(frame, self.last.measurement, others)
            self._emit(self.output[0], self.output[1].add(self.last, neighbours))

    def flush(self) -> None:
        """Deliver the buffered heads, up to the last frame in which the face was seen, and end the output."""
        if self.output:
            heads = self.output[1].finish()
            self._emit(self.output[0], heads[: len(heads) - self._missed_at_delivery])
        self.output = None
        self._pending.clear()

    def _emit(self, track_id: int, heads: list[Head]) -> None:
        for head in heads:
            self._pending.popleft().append(TrackedHead(head, track_id))
