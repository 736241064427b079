"""Fading between two frames."""

import cv2
import numpy as np

from tempcons.compositing.replacement.morph import morph


def lips(row):
    frame = np.full((96, 96, 3), 200, np.uint8)
    return cv2.GaussianBlur(cv2.ellipse(frame, (48, row), (20, 4), 0, 0, 360, (40, 40, 40), -1), (0, 0), 1.5)


def test_lips_move_instead_of_showing_twice():
    source = lips(45)
    edited = lips(51)
    middle = morph(source, edited, 0.5).astype(int)
    blend = cv2.addWeighted(source, 0.5, edited, 0.5, 0).astype(int)
    assert np.abs(middle - lips(48)).sum() < 0.5 * np.abs(blend - lips(48)).sum()
    np.testing.assert_array_equal(middle[:30], source[:30])
    np.testing.assert_array_equal(morph(source, source, 0.5), source)
