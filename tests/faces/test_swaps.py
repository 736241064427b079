from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from tempcons.faces.swaps import FacePictures, find_swaps
from tempcons.faces.track import Detection, Track


def clip(faces: Sequence[np.ndarray]) -> tuple[FacePictures, Track]:
    """Faces at one place of a grey room, which are hardly more than a hundredth of the picture."""
    frames = np.full((len(faces), 360, 640, 3), 128, np.uint8)
    for frame, face in zip(frames, faces, strict=True):
        frame[100:148, 300:348] = face
    box = np.array([300.0, 100, 347, 147])
    track = {at: Detection(box, 1.0, np.full((5, 2), at)) for at in range(len(faces))}
    pictures = FacePictures([[face, replace(face, box=box + 20)] for face in track.values()])
    assert len(list(pictures.watch(frames))) == len(faces)
    return pictures, track


def look(pieces: Sequence[Track], changed_at: int) -> np.ndarray:
    return np.stack([np.eye(2)[int(min(piece) >= changed_at)] for piece in pieces])


def test_somebody_else_at_the_same_place_begins_a_scene() -> None:
    one, other = np.random.default_rng(0).integers(0, 256, (2, 6, 6, 3), np.uint8).repeat(8, 1).repeat(8, 2)
    pictures, track = clip([one] * 12 + [other] * 10)
    assert find_swaps(pictures, [track], lambda pieces: look(pieces, 12)) == [12]
    assert find_swaps(pictures, [track], lambda pieces: look(pieces, 99)) == [], "another light on the same face"
    passing = {at: replace(face, box=face.box + 20) for at, face in track.items() if at < 12}
    assert find_swaps(pictures, [track, passing], lambda pieces: look(pieces, 12)) == []


def test_nobody_is_looked_at_where_nothing_changes_at_once() -> None:
    face = np.full((48, 48, 3), 90, np.uint8)
    pictures, track = clip([face + 2 * at for at in range(20)])
    assert find_swaps(pictures, [track], lambda pieces: (_ for _ in ()).throw(AssertionError)) == []
