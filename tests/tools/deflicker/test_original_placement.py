"""Where an edit shows its original, after a tool has cropped, padded or stretched the frames."""

import cv2
import numpy as np
import pytest
from per_frame import error, flickering, panning

from tempcons.base.frames import Frames
from tempcons.tools.placement import find_placement

ORIGINAL = panning(3)


@pytest.mark.parametrize(
    ("change", "description"),
    [
        (lambda frame: frame[:, 6:102], "cropped"),
        (lambda frame: cv2.resize(frame, None, fx=2, fy=2)[:96, :192], "cropped"),
        (lambda frame: np.pad(frame, ((0, 32), (0, 0), (0, 0))), "padded"),
        (lambda frame: cv2.resize(frame, (128, 64)), "stretched"),
        (lambda frame: np.hstack([frame, frame]), "several views side by side"),
    ],
)
def test_the_original_is_placed_as_the_edit_shows_it(change, description):
    expected = np.stack([change(frame) for frame in ORIGINAL])
    placement = find_placement(Frames(flickering(expected)), Frames(ORIGINAL))
    assert placement.describe() == description
    assert error(np.stack([placement.apply(frame, expected.shape[1:3]) for frame in ORIGINAL]), expected).max() < 1
