"""Follow faces through a clip: detections of single frames become tracks, smooth over time."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

import numpy as np

from tempcons.errors import ConfigError

MAX_STEP = 0.75  # of the box side; faces move less between neighbouring frames
SURE_STEP = 0.25  # likewise, off its path, next to another face: a larger step may lead to that one
BRIEF = 3  # frames; a face that is seen for less may be none
NEAR = 1.5  # sides between the middles of two faces; nearer ones may hide each other
SIMILAR = 0.75  # two tracks whose prominence differs by less than this need a choice


@dataclass(frozen=True)
class Detection:
    """One face in one frame, in pixels of the frame, pixel centres at whole numbers."""

    box: np.ndarray  # (4,) left, top, right, bottom
    score: float  # certainty in [0, 1]
    # (K, 2), x first; five points: left eye, right eye, nose, left and right mouth corner, left and right as seen in
    # the image
    points: np.ndarray

    @property
    def centre(self) -> np.ndarray:
        return (self.box[:2] + self.box[2:]) / 2

    @property
    def side(self) -> float:
        """Geometric mean of width and height, px."""
        return float(np.sqrt(np.prod(np.maximum(self.box[2:] - self.box[:2], 0))))

    def distance(self, other: Detection) -> float:
        """Px between the middles of two faces."""
        return float(np.linalg.norm(self.centre - other.centre))

    def overlap(self, box: Sequence[float] | np.ndarray) -> float:
        """Intersection over union with a box: left, top, right, bottom."""
        box = np.asarray(box)
        common = np.prod((np.minimum(self.box[2:], box[2:]) - np.maximum(self.box[:2], box[:2])).clip(0))
        return float(common / max(self.side**2 + np.prod(box[2:] - box[:2]) - common, 1e-9))

    def mapped(self, move: Callable[[np.ndarray], np.ndarray]) -> Detection:
        """The same face in an image whose points (..., 2) ``move`` turns, mirrors or scales."""
        corners = move(self.box.reshape(2, 2))
        return Detection(np.concatenate([corners.min(0), corners.max(0)]), self.score, move(self.points))

    def towards(self, other: Detection, share: float) -> Detection:
        """The face on its way to where it is in another frame."""
        box, points = (a + share * (b - a) for a, b in ((self.box, other.box), (self.points, other.points)))
        return Detection(box, min(self.score, other.score), points)


def follow(faces: Sequence[Detection], later: Sequence[Detection]) -> list[tuple[Detection, Detection]] | None:
    """Each face with itself a few frames later; None where one comes, goes, or moves so far that it may be another."""
    near = [[face.distance(one) / min(face.side, one.side) < SURE_STEP for one in later] for face in faces]
    if len(faces) != len(later) or any(sum(row) != 1 for row in [*near, *zip(*near, strict=True)]):
        return None
    return [(face, later[row.index(True)]) for face, row in zip(faces, near, strict=True)]


Track = dict[int, Detection]
"""Position in the clip -> detection; gaps are missing keys."""


def link(frames: Sequence[Sequence[Detection]]) -> list[Track]:
    """Join detections of successive frames: faces seen last first, nearest pairs first, at most MAX_STEP sides apart.

    Next to another face, a track ends where it jumps or has a gap: it may continue as that one.
    """
    tracks: list[Track] = []
    for at, detections in enumerate(frames):
        pairs = sorted(
            (at - max(track), distance, t, d)
            for t, track in enumerate(tracks)
            for d, detection in enumerate(detections)
            if (distance := _distance(track, detection)) < MAX_STEP
        )
        taken: set[int] = set()
        for gap, distance, t, d in pairs:
            if at in tracks[t] or d in taken:
                continue
            others = [track for number, track in enumerate(tracks) if number != t and len(track) >= BRIEF]
            sure = SURE_STEP if at - 2 in tracks[t] else 2 * SURE_STEP  # without a path yet
            if (gap == 1 and distance < sure) or not _is_near(detections[d], others):
                tracks[t][at] = detections[d]
                taken.add(d)
        tracks.extend({at: detections[d]} for d in range(len(detections)) if d not in taken)
    return tracks


def _is_near(detection: Detection, tracks: Sequence[Track]) -> bool:
    """Whether a face of about this size, or a larger one, was last seen next to where another is now."""
    last = [face for track in tracks if (face := track[max(track)]).side > detection.side / 2]
    return any(face.distance(detection) < NEAR * max(face.side, detection.side) for face in last)


def _distance(track: Track, detection: Detection) -> float:
    """From where a face is expected next, in sides of the larger box; infinite for boxes of very different sizes."""
    at = max(track)
    last = track[at]
    expected = 2 * last.centre - track[at - 1].centre if at - 1 in track else last.centre
    small, large = sorted((last.side, detection.side))
    if small < 0.5 * large:
        return float("inf")
    return float(np.linalg.norm(expected - detection.centre)) / large


def prominence(track: Track) -> float:
    """How much of the clip a track fills: the sum of side times score."""
    return sum(detection.side * detection.score for detection in track.values())


def choose(tracks: Sequence[Track], face: str, box: Sequence[float] | None = None) -> Track:
    """The track to edit.

    Args:
        face: "auto" (the only prominent one), "largest", or a number: 0 is the most prominent.
        box: left, top, right, bottom in pixels around the face in its first frame; overrides ``face``.
            Where it touches none, the returned track is empty.

    Raises:
        ConfigError: two faces are alike and none is chosen, or the choice doesn't exist.
    """
    ordered = sorted(tracks, key=prominence, reverse=True)
    if box is not None:
        overlaps = np.array([track[min(track)].overlap(box) for track in ordered])
        fitting = [track for track, overlap in zip(ordered, overlaps, strict=True) if overlap > overlaps.max() / 2]
        return min(fitting, key=min, default={})  # a later face may be at the same place
    if face == "auto" and len(ordered) > 1 and prominence(ordered[1]) > SIMILAR * prominence(ordered[0]):
        places = " and ".join(box_text(track) for track in ordered[:2])
        remedy = "set align.face=0, align.face=1 or align.face_box=[left,top,right,bottom]"
        raise ConfigError("align", f"two faces are equally prominent: {places}", remedy)
    if face in ("auto", "largest"):
        return ordered[0]
    if not face.isdigit() or int(face) >= len(ordered):
        known = f"auto, largest, or a number from 0 to {len(ordered) - 1}"
        raise ConfigError("align", f"align.face={face}", known)
    return ordered[int(face)]


def box_text(track: Track) -> str:
    """The face's box where it is first seen, as a setting: [left,top,right,bottom]."""
    return f"[{','.join(str(round(float(v))) for v in track[min(track)].box)}]"


def smooth(values: np.ndarray, times_s: np.ndarray, sigma_s: float) -> np.ndarray:
    """(T, ...) values at times (T,) smoothed by lines that are fitted with Gaussian weights, ``sigma_s`` seconds wide.

    Inside a clip of constant rate this is the Gaussian mean; at its ends the line keeps a moving
    face from lagging. Constant values stay; ``sigma_s`` 0 changes nothing.
    """
    if sigma_s <= 0 or len(values) < 2:
        return values.copy()
    flat = values.reshape(len(values), -1)
    return np.stack([_local_line(flat, times_s, t, sigma_s) for t in range(len(flat))]).reshape(values.shape)


def _local_line(values: np.ndarray, times_s: np.ndarray, at: int, sigma_s: float) -> np.ndarray:
    first, last = np.searchsorted(times_s, times_s[at] + np.array([-4, 4]) * sigma_s)
    offset = (times_s[first:last] - times_s[at]) / sigma_s
    weights = np.exp(-0.5 * offset**2)
    weights /= weights.sum()
    mean = weights @ offset
    spread = weights @ (offset - mean) ** 2
    if spread > 1e-12:
        weights = weights * (1 - mean * (offset - mean) / spread)
    here = values[at]
    return here + weights @ (values[first:last] - here)
