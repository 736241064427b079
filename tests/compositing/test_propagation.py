"""A replacement that is propagated from its reference frames."""

import cv2
import numpy as np
import pytest

from tempcons.base.frames import Frames
from tempcons.compositing.replacement.paste import Patch
from tempcons.compositing.replacement.propagation import dense_references, propagate
from tempcons.faces.aligned import Aligned
from tempcons.faces.region import MOUTH, rectangle

SIDE, TOTAL = 256, 13


def aligned_of(frames: np.ndarray, cuts: tuple[int, ...] = ()) -> Aligned:
    count = len(frames)
    zeros = np.zeros((count, 5, 2))
    return Aligned(Frames(frames), np.arange(count) + 40, zeros, zeros[:, :4], np.ones(count, bool), cuts, "aligned")


@pytest.fixture(scope="module")
def texture() -> np.ndarray:
    coarse = np.random.default_rng(0).integers(40, 216, (33, 33, 3), dtype=np.uint8)
    return cv2.resize(coarse, (SIDE + 32, SIDE + 32), interpolation=cv2.INTER_CUBIC)


def test_every_third_frame_is_a_reference_frame_and_more_where_the_mouth_moves(texture):
    still = np.repeat(texture[None, :SIDE, :SIDE], TOTAL, 0)
    assert dense_references(aligned_of(still), 25).tolist() == [0, 3, 6, 9, 12]
    assert dense_references(aligned_of(still), 25, sparser=3).tolist() == [0, 9, 12]
    assert dense_references(aligned_of(still, cuts=(45,)), 25).tolist() == [0, 3, 4, 5, 8, 11, 12]
    speaking = still.copy()
    speaking[5:8:2, *rectangle(MOUTH, SIDE)] = 255 - speaking[5:8:2, *rectangle(MOUTH, SIDE)]
    assert set(dense_references(aligned_of(speaking), 25).tolist()) >= {4, 5, 6, 7, 8}


def test_a_change_moves_with_the_face_between_two_reference_frames(texture):
    """A face that moves by two px a frame, with a mark on it."""
    moving = np.stack([texture[:SIDE, 2 * t : 2 * t + SIDE] for t in range(4)])

    def mark(t: int) -> Patch:
        keep = np.ones((SIDE, SIDE), np.float32)
        keep[100:140, 100 - 2 * t : 140 - 2 * t] = 0
        return Patch(keep, 80 * (1 - keep[..., None]).repeat(3, 2))

    aligned = aligned_of(moving)
    patches = list(propagate([mark(0), mark(3)], aligned.select([0, 3]), aligned))
    assert len(patches) == 4
    for t in (1, 2):
        expected = mark(t)
        assert np.abs(patches[t].keep - expected.keep).mean() < 0.1 * (1 - expected.keep).mean()
        assert np.abs(patches[t].add - expected.add).mean() < 0.1 * expected.add.mean()


def test_patches_pass_through_when_every_frame_is_a_reference_frame(texture):
    aligned = aligned_of(np.repeat(texture[None, :SIDE, :SIDE], 3, 0))
    patches = [Patch(np.full((SIDE, SIDE), t / 4), np.full((SIDE, SIDE, 3), t)) for t in range(3)]
    assert all(a is b for a, b in zip(propagate(patches, aligned, aligned), patches, strict=True))
