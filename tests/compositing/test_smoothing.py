"""Temporal smoothing of an edit on a moving face."""

from collections.abc import Callable

import cv2
import numpy as np
import pytest

from tempcons.compositing.replacement.smoothing import DIS, CropValues, Motion, smooth_along_motion, warp_image

SIDE, TOTAL, STEP = 64, 16, 1


@pytest.fixture(scope="module")
def texture() -> np.ndarray:
    """A texture (SIDE, SIDE) uint8 that optical flow can track."""
    noise = np.random.default_rng(0).uniform(0, 255, (SIDE, SIDE)).astype(np.float32)
    return cv2.normalize(cv2.GaussianBlur(noise, (0, 0), 2), None, 0, 255, cv2.NORM_MINMAX).astype(np.uint8)


def estimate_motion(gray: Callable[[int], np.ndarray]) -> Motion:
    return lambda source, target: DIS.estimate(gray(source), gray(target))


def test_a_single_flicker_is_spread_and_the_order_stays(texture) -> None:
    flicker = 0.01  # intensity; a strong flicker would count as different content
    values = [np.full((SIDE, SIDE, 1), flicker * (index == 8), np.float32) for index in range(17)]
    frames = list(
        smooth_along_motion(map(CropValues, values, range(17), strict=True), estimate_motion(lambda index: texture))
    )
    assert [frame.position for frame in frames] == list(range(17))
    means = np.array([frame.values.mean() for frame in frames]) / flicker
    np.testing.assert_allclose(means[4:13], np.array([0, 1, 2, 3, 4, 3, 2, 1, 0]) / 16, atol=1e-6)
    assert means.sum() == pytest.approx(1)


def test_content_that_moves_with_the_face_stays_sharp(texture) -> None:
    """A square that moves with the source, and noise that doesn't."""
    random = np.random.default_rng(1)
    square = np.zeros((SIDE, SIDE, 1), np.float32)
    square[24:40, 8:24] = 100
    clean = [np.roll(square, STEP * index, axis=1) for index in range(TOTAL)]
    noisy = [image + 10 * random.standard_normal(image.shape).astype(np.float32) for image in clean]
    sources = [np.roll(texture, STEP * index, axis=1) for index in range(TOTAL)]
    smoothed = list(
        smooth_along_motion(map(CropValues, noisy, range(TOTAL), strict=True), estimate_motion(sources.__getitem__))
    )
    inner = slice(4, -4)
    errors = [np.abs(frame.values - image)[inner, inner].mean() for frame, image in zip(smoothed, clean, strict=True)]
    before = [np.abs(image - true)[inner, inner].mean() for image, true in zip(noisy, clean, strict=True)]
    assert max(errors) < 0.6 * min(before)


def test_a_sudden_change_is_not_blurred(texture) -> None:
    """A mouth that opens while the source is still."""
    values = [np.full((SIDE, SIDE, 1), 100 * (index >= 8), np.float32) for index in range(16)]
    smoothed = list(
        smooth_along_motion(map(CropValues, values, range(16), strict=True), estimate_motion(lambda index: texture))
    )
    for frame, value in zip(smoothed, values, strict=True):
        np.testing.assert_allclose(frame.values, value, atol=1e-3)


def test_a_single_frame_is_unchanged(texture) -> None:
    image = np.random.default_rng(0).standard_normal((SIDE, SIDE, 7)).astype(np.float32)
    [alone] = smooth_along_motion([CropValues(image, 0)], estimate_motion(lambda index: texture))
    np.testing.assert_allclose(alone.values, image, rtol=1e-6)


def test_any_number_of_channels_can_be_warped() -> None:
    image = np.random.default_rng(0).standard_normal((8, 8, 9)).astype(np.float32)
    right = np.dstack([np.ones((8, 8), np.float32), np.zeros((8, 8), np.float32)])
    np.testing.assert_allclose(warp_image(image, right)[:, :-1], image[:, 1:], atol=1e-5)
