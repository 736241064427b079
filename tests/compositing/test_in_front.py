"""What hides a face for a while."""

import numpy as np
import pytest

from tempcons.compositing.in_front import find_in_front
from tempcons.faces.crop import corners
from tempcons.frames import Frames
from tempcons.results import Aligned


def aligned_of(shown: np.ndarray) -> Aligned:
    count = len(shown)
    points = np.repeat(np.array([[24.0, 24], [40, 24], [32, 34], [26, 44], [38, 44]])[None], count, 0)
    quads = np.repeat(corners(np.array([31.5, 31.5]), np.array([32.0, 0]))[None], count, 0)
    return Aligned(Frames(shown), np.arange(count), points, quads, np.ones(count, bool), (), "aligned")


@pytest.mark.parametrize("hand", [(220, 190, 120), (148, 168, 150)], ids=["bright", "tinted"])
def test_what_hides_the_face_for_a_while_stays_in_front(hand) -> None:
    """A hand crosses a face that the generator draws without it."""
    count, face = 9, np.full((64, 64, 3), 150, np.uint8)
    shown = np.repeat(face[None], count, 0)
    shown[4, 20:44, 16:40] = hand
    aligned = aligned_of(shown)
    in_front = find_in_front(aligned, lambda at: face)
    assert not in_front(3).any() and not in_front(5).any()
    hidden = in_front(4)
    assert hidden[48:80, 40:72].min() > 0.9 and hidden[48:80, 100:].max() < 0.1
    assert not find_in_front(aligned, lambda at: face + 50 * (at == 2))(2).any(), "a frame that is drawn badly"


def test_a_hand_that_covers_only_the_edge_of_the_face_is_found() -> None:
    shown = np.full((9, 64, 64, 3), 150, np.uint8)
    shown[4, 24:44, :19] = 220, 190, 120
    assert find_in_front(aligned_of(shown), lambda at: shown[0])(4)[56:72, 34:38].min() > 0.9


def test_a_mouth_that_opens_wide_hides_nothing_and_a_microphone_before_it_does() -> None:
    shown = np.full((9, 64, 64, 3), 150, np.uint8)
    shown[3, 42:54, 26:38] = shown[5, 42:, 26:38] = 30
    in_front = find_in_front(aligned_of(shown), lambda at: shown[0])
    assert not in_front(3).any() and in_front(5)[88:104, 56:72].min() > 0.9
