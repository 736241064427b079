"""Detect cuts that change only the face: the background stays, and another person is in the same place."""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import numpy as np

from tempcons.faces.people import OTHER_PERSON_DISTANCE, FaceEmbedder
from tempcons.faces.track import MIN_TRACK_FRAMES, OCCLUSION_DISTANCE, Detection, Track
from tempcons.video.cuts import is_cut, thumbnail, unmatched_fraction

WINDOW = 6  # frames before and after a change that are compared


class FaceThumbnails:
    """Thumbnails of all detected faces, collected while the frames are streamed, because decoding twice is slow."""

    def __init__(self, faces: Sequence[Sequence[Detection]]) -> None:
        self.faces, self.thumbnails = faces, dict[tuple[int, bytes], np.ndarray]()

    def collect(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Yield (H, W, 3) uint8 frames unchanged, and store the thumbnails of their faces."""
        for index, (frame, faces) in enumerate(zip(frames, self.faces, strict=True)):
            self.thumbnails |= {(index, face.box.tobytes()): _box_thumbnail(frame, face.box) for face in faces}
            yield frame

    def for_track(self, track: Track) -> list[np.ndarray]:
        """Return the thumbnails of a track, in frame order."""
        return [self.thumbnails[index, track[index].box.tobytes()] for index in sorted(track)]


def find_swaps(thumbnails: FaceThumbnails, tracks: Sequence[Track], embedder: FaceEmbedder) -> list[int]:
    """Return the positions where a track switches person: its thumbnail changes abruptly, and so does its embedding.

    Changes near another face are ignored, because people who pass each other swap places without a cut.
    """
    swaps = set()
    for track in tracks:
        positions = sorted(track)
        changes = [unmatched_fraction(before, after) for before, after in pairwise(thumbnails.for_track(track))]
        sudden = [positions[i + 1] for i in range(len(changes)) if is_cut(changes, i)]
        swaps |= {
            index for index in sudden if _is_alone(track, index, tracks) and _is_other_person(track, index, embedder)
        }
    return sorted(swaps)


def _box_thumbnail(frame: np.ndarray, box: np.ndarray) -> np.ndarray:
    """Return a thumbnail of a box: left, top, right, bottom in px."""
    height, width = frame.shape[:2]
    left, top, right, bottom = np.rint(box).astype(int).clip(0, [width - 1, height - 1] * 2)
    return thumbnail(frame[top : bottom + 1, left : right + 1])


def _is_alone(track: Track, index: int, tracks: Sequence[Track]) -> bool:
    """Return whether no other face is nearby within WINDOW frames of ``index``."""
    nearby = (
        other[t] for other in tracks if other is not track for t in range(index - WINDOW, index + WINDOW) if t in other
    )
    return all(face.distance(track[index]) > OCCLUSION_DISTANCE * track[index].side for face in nearby)


def _is_other_person(track: Track, index: int, embedder: FaceEmbedder) -> bool:
    before, after = sorted(t for t in track if t < index)[-WINDOW:], sorted(t for t in track if t >= index)[:WINDOW]
    if min(len(before), len(after)) < MIN_TRACK_FRAMES:
        return False
    first, second = embedder([{t: track[t] for t in positions} for positions in (before, after)])
    return bool(1 - first @ second > OTHER_PERSON_DISTANCE)
