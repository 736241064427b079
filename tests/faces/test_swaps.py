from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

import numpy as np

from tempcons.faces.swaps import FaceThumbnails, find_swaps
from tempcons.faces.track import Detection, Track


def clip(faces: Sequence[np.ndarray]) -> tuple[FaceThumbnails, Track]:
    """Faces at one place of a grey room, which are hardly more than a hundredth of the picture."""
    frames = np.full((len(faces), 360, 640, 3), 128, np.uint8)
    for frame, face in zip(frames, faces, strict=True):
        frame[100:148, 300:348] = face
    box = np.array([300.0, 100, 347, 147])
    track = {index: Detection(box, 1.0, np.full((5, 2), index)) for index in range(len(faces))}
    thumbnails = FaceThumbnails([[face, replace(face, box=box + 20)] for face in track.values()])
    assert len(list(thumbnails.collect(frames))) == len(faces)
    return thumbnails, track


def embed(tracklets: Sequence[Track], changed_at: int) -> np.ndarray:
    return np.stack([np.eye(2)[int(min(tracklet) >= changed_at)] for tracklet in tracklets])


def test_somebody_else_at_the_same_place_begins_a_scene() -> None:
    first, other = np.random.default_rng(0).integers(0, 256, (2, 6, 6, 3), np.uint8).repeat(8, 1).repeat(8, 2)
    thumbnails, track = clip([first] * 12 + [other] * 10)
    assert find_swaps(thumbnails, [track], lambda tracklets: embed(tracklets, 12)) == [12]
    assert find_swaps(thumbnails, [track], lambda tracklets: embed(tracklets, 99)) == [], (
        "another light on the same face"
    )
    passing = {index: replace(face, box=face.box + 20) for index, face in track.items() if index < 12}
    assert find_swaps(thumbnails, [track, passing], lambda tracklets: embed(tracklets, 12)) == []


def test_no_embedding_is_computed_without_an_abrupt_change() -> None:
    face = np.full((48, 48, 3), 90, np.uint8)
    thumbnails, track = clip([face + 2 * index for index in range(20)])
    assert find_swaps(thumbnails, [track], lambda tracklets: (_ for _ in ()).throw(AssertionError)) == []
