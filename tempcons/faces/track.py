"""Face tracking: link per-frame detections into tracks, and smooth them over time."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

import numpy as np

from tempcons.errors import AmbiguousFaceError, ConfigError

MAX_STEP = 0.75  # in box sides; a face moves less than this between consecutive frames
CONFIDENT_STEP = 0.25  # the same limit next to another face, where a larger step may lead to that face
MIN_TRACK_FRAMES = 3  # a face seen in fewer frames may be a false detection
OCCLUSION_DISTANCE = 1.5  # in box sides between centres; closer faces may occlude each other
AMBIGUOUS_PROMINENCE = 0.75  # above this ratio of two tracks' prominence, the user has to choose


@dataclass(frozen=True)
class Detection:
    """One face in one frame, in the frame's pixels, with pixel centres at integer coordinates."""

    box: np.ndarray  # (4,) left, top, right, bottom
    score: float  # confidence in [0, 1]
    # (K, 2), x first; five points: left eye, right eye, nose, left and right mouth corner, left and right as seen in
    # the image
    points: np.ndarray

    @property
    def centre(self) -> np.ndarray:
        return (self.box[:2] + self.box[2:]) / 2

    @property
    def side(self) -> float:
        """The geometric mean of the box's width and height, in px."""
        return float(np.sqrt(np.prod(np.maximum(self.box[2:] - self.box[:2], 0))))

    def distance(self, other: Detection) -> float:
        """Return the distance in px between the centres of two faces."""
        return float(np.linalg.norm(self.centre - other.centre))

    def overlap(self, box: Sequence[float] | np.ndarray) -> float:
        """Return the intersection over union with a box: left, top, right, bottom."""
        box = np.asarray(box)
        intersection = np.prod((np.minimum(self.box[2:], box[2:]) - np.maximum(self.box[:2], box[:2])).clip(0))
        return float(intersection / max(self.side**2 + np.prod(box[2:] - box[:2]) - intersection, 1e-9))

    def mapped(self, transform: Callable[[np.ndarray], np.ndarray]) -> Detection:
        """Return the detection after ``transform``, which rotates, mirrors or scales points (..., 2)."""
        corners = transform(self.box.reshape(2, 2))
        return Detection(np.concatenate([corners.min(0), corners.max(0)]), self.score, transform(self.points))

    def interpolate(self, other: Detection, fraction: float) -> Detection:
        """Interpolate linearly between this detection (``fraction`` 0) and ``other`` (1)."""
        box, points = (a + fraction * (b - a) for a, b in ((self.box, other.box), (self.points, other.points)))
        return Detection(box, min(self.score, other.score), points)


def match_detections(
    faces: Sequence[Detection], later: Sequence[Detection]
) -> list[tuple[Detection, Detection]] | None:
    """Match faces one to one with those a few frames later; None if any appears, disappears or moves too far."""
    near = [
        [face.distance(candidate) / min(face.side, candidate.side) < CONFIDENT_STEP for candidate in later]
        for face in faces
    ]
    if len(faces) != len(later) or any(sum(row) != 1 for row in [*near, *zip(*near, strict=True)]):
        return None
    return [(face, later[row.index(True)]) for face, row in zip(faces, near, strict=True)]


Track = dict[int, Detection]
"""Position in the clip -> detection; gaps are missing keys."""


def link(frames: Sequence[Sequence[Detection]]) -> list[Track]:
    """Link the detections of consecutive frames into tracks.

    Matching is greedy: the most recently seen tracks first, then the nearest pairs, up to MAX_STEP box sides apart.
    Next to another face, a track ends at a jump or a gap, because it might otherwise continue on that face.
    """
    tracks: list[Track] = []
    for index, detections in enumerate(frames):
        pairs = sorted(
            (index - max(track), distance, t, d)
            for t, track in enumerate(tracks)
            for d, detection in enumerate(detections)
            if (distance := _distance(track, detection)) < MAX_STEP
        )
        assigned: set[int] = set()
        for gap, distance, t, d in pairs:
            if index in tracks[t] or d in assigned:
                continue
            others = [track for number, track in enumerate(tracks) if number != t and len(track) >= MIN_TRACK_FRAMES]
            # A track that has no velocity yet is allowed a larger step.
            confident_step = CONFIDENT_STEP if index - 2 in tracks[t] else 2 * CONFIDENT_STEP
            if (gap == 1 and distance < confident_step) or not _is_near(detections[d], others):
                tracks[t][index] = detections[d]
                assigned.add(d)
        tracks.extend({index: detections[d]} for d in range(len(detections)) if d not in assigned)
    return tracks


def _is_near(detection: Detection, tracks: Sequence[Track]) -> bool:
    """Return whether a track of a similar or larger face was last seen near the detection."""
    last = [face for track in tracks if (face := track[max(track)]).side > detection.side / 2]
    return any(face.distance(detection) < OCCLUSION_DISTANCE * max(face.side, detection.side) for face in last)


def _distance(track: Track, detection: Detection) -> float:
    """Return the distance from the predicted position in sides of the larger box; infinite if sizes differ much."""
    index = max(track)
    last = track[index]
    expected = 2 * last.centre - track[index - 1].centre if index - 1 in track else last.centre
    small, large = sorted((last.side, detection.side))
    if small < 0.5 * large:
        return float("inf")
    return float(np.linalg.norm(expected - detection.centre)) / large


def prominence(track: Track) -> float:
    """Return how prominent a track is in the clip: the sum of box side times score."""
    return sum(detection.side * detection.score for detection in track.values())


def choose(tracks: Sequence[Track], face: str, box: Sequence[float] | None = None) -> Track:
    """Select the track to edit.

    Args:
        face: "auto" (the only prominent one), "largest", or a number: 0 is the most prominent.
        box: left, top, right, bottom in pixels around the face in its first frame; overrides ``face``.
            If it overlaps no face, the returned track is empty.

    Raises:
        ConfigError: two faces are equally prominent and none is chosen, or the chosen face doesn't exist.
    """
    ordered = sorted(tracks, key=prominence, reverse=True)
    if box is not None:
        overlaps = np.array([track[min(track)].overlap(box) for track in ordered])
        matching = [track for track, overlap in zip(ordered, overlaps, strict=True) if overlap > overlaps.max() / 2]
        return min(matching, key=min, default={})  # the earliest, since a later face may be in the same place
    if face == "auto" and len(ordered) > 1 and prominence(ordered[1]) > AMBIGUOUS_PROMINENCE * prominence(ordered[0]):
        boxes = " and ".join(format_box(track) for track in ordered[:2])
        remedy = "set align.face=0, align.face=1 or align.face_box=[left,top,right,bottom]"
        raise AmbiguousFaceError("align", f"two faces are equally prominent: {boxes}", remedy)
    if face in ("auto", "largest"):
        return ordered[0]
    if not face.isdigit() or int(face) >= len(ordered):
        known = f"auto, largest, or a number from 0 to {len(ordered) - 1}"
        raise ConfigError("align", f"align.face={face}", known)
    return ordered[int(face)]


def format_box(track: Track) -> str:
    """Format a track's first box as a value for ``align.face_box``: [left,top,right,bottom]."""
    return f"[{','.join(str(round(float(v))) for v in track[min(track)].box)}]"


def smooth(values: np.ndarray, times_s: np.ndarray, sigma_s: float) -> np.ndarray:
    """Smooth values (T, ...) at times (T,) by local linear regression with Gaussian weights of ``sigma_s`` seconds.

    Inside a clip of constant frame rate this equals a Gaussian filter; at the ends, the linear fit keeps a moving face
    from lagging. Constant values are preserved, and ``sigma_s`` 0 disables smoothing.
    """
    if sigma_s <= 0 or len(values) < 2:
        return values.copy()
    flat = values.reshape(len(values), -1)
    return np.stack([_local_linear_fit(flat, times_s, t, sigma_s) for t in range(len(flat))]).reshape(values.shape)


def _local_linear_fit(values: np.ndarray, times_s: np.ndarray, index: int, sigma_s: float) -> np.ndarray:
    first, last = np.searchsorted(times_s, times_s[index] + np.array([-4, 4]) * sigma_s)
    offset = (times_s[first:last] - times_s[index]) / sigma_s
    weights = np.exp(-0.5 * offset**2)
    weights /= weights.sum()
    mean = weights @ offset
    variance = weights @ (offset - mean) ** 2
    if variance > 1e-12:
        weights = weights * (1 - mean * (offset - mean) / variance)
    centre = values[index]
    return centre + weights @ (values[first:last] - centre)
