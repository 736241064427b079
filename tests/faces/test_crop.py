"""Quads, crops and the faded padding, by hand and against FFHQ's preparation."""

from pathlib import Path

import numpy as np
import pytest
from hypothesis import given, strategies as st
from oracle_state import cases, load_case
from tiny_family import quad_from_landmarks

from tempcons.faces.crop import (
    corners,
    crop_face,
    crop_to_source,
    outside_fraction,
    sample,
    side_px,
    source_to_crop,
    transform,
)

UPRIGHT = np.array([[40.0, 50], [60, 50], [50, 62], [43, 74], [57, 74]])
NOISE = np.random.default_rng(0).integers(0, 255, (200, 300, 3), dtype=np.uint8)


def square(x: float, y: float, half: float, turn: float = 0.0) -> np.ndarray:
    return corners(np.array([x, y]), half * np.array([np.cos(turn), np.sin(turn)]))


def test_an_upright_face_gets_the_quad_of_the_ffhq_formula() -> None:
    # eye distance 20, eyes to mouth 24: x points right, half side max(2*20, 1.8*24) = 43.2
    quad = quad_from_landmarks(UPRIGHT)
    np.testing.assert_allclose(quad[[0, 2]], [[50 - 43.2, 52.4 - 43.2], [50 + 43.2, 52.4 + 43.2]])
    assert side_px(quad) == pytest.approx(86.4)


def test_68_points_agree_with_5_and_others_are_refused() -> None:
    points = np.zeros((68, 2))
    points[36:42], points[42:48] = UPRIGHT[0], UPRIGHT[1]
    points[48], points[54] = UPRIGHT[3], UPRIGHT[4]
    np.testing.assert_allclose(quad_from_landmarks(points), quad_from_landmarks(UPRIGHT))
    with pytest.raises(ValueError, match="landmarks must be"):
        quad_from_landmarks(np.zeros((7, 2)))


@given(st.floats(-3, 3), st.floats(4, 900), st.floats(-99, 2000), st.integers(8, 1024))
def test_transforms_are_inverse(turn: float, half: float, offset: float, size: int) -> None:
    quad = square(offset, 2 * offset, half, turn)
    there = source_to_crop(quad, size)
    back = crop_to_source(quad, size)
    points = np.array([[0.0, 0], [size - 1, 3], [size / 2, size]])
    np.testing.assert_allclose(transform(there, transform(back, points)), points, atol=1e-6 * size)
    np.testing.assert_allclose(transform(back, np.array([-0.5, -0.5])), quad[0], atol=1e-6)


def test_crop_of_whole_pixels_is_the_image_itself() -> None:
    # Smooth, as each crop pixel is the mean of 2 x 2 samples around its centre.
    y, x = np.mgrid[:40, :60].astype(np.float32)
    image = np.dstack([x - 1.2 * y, x, y])
    np.testing.assert_allclose(sample(image, square(24 - 0.5, 20 - 0.5, 8), 16), image[12:28, 16:32], atol=1e-3)


def test_minified_stripes_turn_gray_instead_of_aliasing() -> None:
    stripes = np.broadcast_to(np.arange(256)[:, None] % 2 * 255, (256, 256, 3)).astype(np.uint8)
    assert abs(crop_face(stripes, square(127.5, 127.5, 96), 24) - 127.5).max() < 6


def test_outside_the_frame_is_its_reflection() -> None:
    got = crop_face(NOISE, square(-0.5, 100, 40), 80).astype(float)
    np.testing.assert_allclose(got[:, 1:40], got[:, :40:-1], atol=1)


def test_the_outside_fraction_is_the_area_beyond_the_frame() -> None:
    quads = np.stack([square(50, 50, 10), square(-0.5, 50, 10), square(-100, 50, 10)])
    np.testing.assert_allclose(outside_fraction(quads, (100, 100)), [0, 0.5, 1], atol=1e-4)


def test_beyond_the_edge_the_image_fades_and_inside_it_stays() -> None:
    inside = square(150, 100, 40)
    leaving = square(20, 100, 60)
    np.testing.assert_array_equal(crop_face(NOISE, inside, 80, fade=True), crop_face(NOISE, inside, 80))
    faded = crop_face(NOISE, leaving, 120, fade=True)
    plain = crop_face(NOISE, leaving, 120)
    np.testing.assert_array_equal(faded[20:100, 60:100], plain[20:100, 60:100])
    assert faded[:, :4].std() < 0.25 * plain[:, :4].std()


def oracle_image(k: int) -> np.ndarray:
    """720 x 1280 test image by the oracle's rule."""
    y, x = np.mgrid[0:720, 0:1280].astype(float)
    planes = [
        127.5
        + 70 * np.sin(x * (0.013 + 0.004 * k + 0.003 * c) + 0.007 * y + c)
        + 45 * np.cos(y * (0.021 - 0.002 * c) - 0.005 * (k + 1) * x)
        for c in range(3)
    ]
    return np.clip(np.rint(np.stack(planes, axis=-1)), 0, 255).astype(np.uint8)


@pytest.mark.parametrize("path", cases("ffhq_align"))
def test_quads_and_crops_match_the_ffhq_oracle(path: Path) -> None:
    case = load_case(path)
    for i, expected in enumerate(case.info["cases"]):
        quad = quad_from_landmarks(case.inputs[f"landmarks_{i}"].double().numpy())
        np.testing.assert_allclose(quad, case.outputs[f"quad_original_{i}"].numpy(), atol=1e-3)
        assert side_px(quad) == pytest.approx(expected["qsize"], abs=1e-3)
        aligned = crop_face(oracle_image(expected["image_k"]), quad, 1024, fade=True)
        wanted = case.outputs[f"aligned_sample_{i}"].numpy().astype(float)
        assert (np.abs(aligned[16::32, 16::32] - wanted) <= 2).mean() >= 0.99
