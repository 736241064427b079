"""Cuts that only a face shows: the room stays as it is, and somebody else is at the same place."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import numpy as np

from tempcons.faces.people import OTHER, Looks
from tempcons.faces.track import BRIEF, NEAR, Detection, Track
from tempcons.video.cuts import is_cut, new_share, thumbnail

SEEN = 6  # frames before and after, by which a person is recognised


class FacePictures:
    """Thumbnails of the faces found in each frame, taken while the frames stream by: decoding them again is slow."""

    def __init__(self, faces: Sequence[Sequence[Detection]]) -> None:
        self.faces, self.taken = faces, dict[tuple[int, bytes], np.ndarray]()

    def watch(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Hand (H, W, 3) uint8 frames on."""
        for at, (frame, faces) in enumerate(zip(frames, self.faces, strict=True)):
            self.taken |= {(at, face.box.tobytes()): _picture(frame, face.box) for face in faces}
            yield frame

    def of(self, track: Track) -> list[np.ndarray]:
        """Those of a track, in order."""
        return [self.taken[at, track[at].box.tobytes()] for at in sorted(track)]


def find_swaps(pictures: FacePictures, tracks: Sequence[Track], looks: Looks) -> list[int]:
    """Positions from which a track shows another person: its picture changes at once, and then it looks different.

    People who pass each other change places without a cut.
    """
    found = set()
    for track in tracks:
        positions = sorted(track)
        changes = [new_share(before, after) for before, after in pairwise(pictures.of(track))]
        sudden = [positions[i + 1] for i in range(len(changes)) if is_cut(changes, i)]
        found |= {at for at in sudden if _is_alone(track, at, tracks) and _is_other(track, at, looks)}
    return sorted(found)


def _picture(frame: np.ndarray, box: np.ndarray) -> np.ndarray:
    """A thumbnail of the inside of a box: left, top, right, bottom in px."""
    height, width = frame.shape[:2]
    left, top, right, bottom = np.rint(box).astype(int).clip(0, [width - 1, height - 1] * 2)
    return thumbnail(frame[top : bottom + 1, left : right + 1])


def _is_alone(track: Track, at: int, tracks: Sequence[Track]) -> bool:
    """Whether no other face comes near around that time."""
    around = (other[t] for other in tracks if other is not track for t in range(at - SEEN, at + SEEN) if t in other)
    return all(face.distance(track[at]) > NEAR * track[at].side for face in around)


def _is_other(track: Track, at: int, looks: Looks) -> bool:
    before, after = sorted(t for t in track if t < at)[-SEEN:], sorted(t for t in track if t >= at)[:SEEN]
    if min(len(before), len(after)) < BRIEF:
        return False
    one, other = looks([{t: track[t] for t in positions} for positions in (before, after)])
    return bool(1 - one @ other > OTHER)
