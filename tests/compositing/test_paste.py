import numpy as np
import pytest
from hypothesis import given, settings, strategies as st
from scipy.ndimage import gaussian_filter

from tempcons.compositing.replacement.paste import Patch, paste, paste_feathered, paste_poisson, unalign
from tempcons.compositing.replacement.regions import soften
from tempcons.faces.crop import corners, crop_face


def natural(height: int, width: int) -> np.ndarray:
    """Return noise that is about as smooth as a natural image."""
    noise = gaussian_filter(np.random.default_rng(0).standard_normal((height, width, 3)), [2, 2, 0])
    return np.clip(127 + 250 * noise, 0, 255).astype(np.uint8)


def square(x: float, y: float, half: float, angle: float = 0.0) -> np.ndarray:
    return corners(np.array([x, y]), half * np.array([np.cos(angle), np.sin(angle)]))


def within(quad: np.ndarray, size: tuple[int, int], margin: float) -> np.ndarray:
    """Return a mask (H, W) bool of the quad, grown by a margin in px."""
    centre = quad.mean(0)
    axis = (quad[3] - quad[0]) / 2
    half = float(np.linalg.norm(axis))
    y, x = np.mgrid[: size[0], : size[1]]
    offset = np.stack([x, y], axis=-1) - centre
    rotated = np.stack([offset @ axis, offset @ np.array([-axis[1], axis[0]])]) / half
    return np.all(np.abs(rotated) <= half + margin, axis=0)


@settings(deadline=None, max_examples=25)
@given(
    st.floats(-20, 110),
    st.floats(-20, 110),
    st.floats(6, 60),
    st.floats(-3.1, 3.1),
    st.sampled_from([16, 33, 64]),
)
def test_pixels_outside_the_quad_are_unchanged(x: float, y: float, half: float, angle: float, size: int) -> None:
    frame = natural(70, 90)
    quad = square(x, y, half, angle)
    image = np.full((size, size, 3), 250, np.float32)
    mask = soften(np.ones((size, size), bool), 0.2)
    outside = ~within(quad, (70, 90), 3 + 4 * half / size)
    for result in (
        paste_feathered(frame, quad, image, mask),
        paste(frame, quad, Patch(np.ones_like(mask), 0 * image).faded(mask)),
        paste_poisson(frame, quad, image, mask),
    ):
        np.testing.assert_array_equal(result[outside], frame[outside])


@settings(deadline=None, max_examples=20)
@given(st.floats(0, 95), st.floats(0, 80), st.floats(8, 40), st.floats(-3.1, 3.1), st.sampled_from([96, 512]))
def test_pasting_an_unedited_crop_restores_the_frame(x: float, y: float, half: float, angle: float, size: int) -> None:
    frame = natural(80, 96)
    quad = square(x, y, half, angle)
    image = crop_face(frame, quad, size).astype(np.float32)
    result = paste_feathered(frame, quad, image, np.ones((size, size), np.float32))
    inside = within(quad, (80, 96), -2)
    assert np.abs(result[inside].astype(float) - frame[inside]).mean() < 4 if inside.any() else True


def test_the_image_is_placed_at_its_quad() -> None:
    image = np.zeros((32, 32, 3), np.float32)
    image[:16, :, 0] = 255  # red above
    frame = np.full((60, 80, 3), 9, np.uint8)
    hard = np.ones((32, 32), np.float32)
    result = paste_feathered(frame, square(40, 30, 16), image, hard)
    assert result[20, 40].tolist() == [255, 0, 0]
    assert result[40, 40].tolist() == [0, 0, 0]
    assert result[5, 40].tolist() == [9, 9, 9]


@pytest.mark.parametrize("mode", ["feather", "poisson"])
def test_blending_hides_the_border(mode: str) -> None:
    frame = natural(120, 160)
    quad = square(80, 60, 30)
    image = crop_face(frame, quad, 128).astype(np.float32) * 0.8 + 40
    hard = np.ones((128, 128), np.float32)
    plain = paste_feathered(frame, quad, image, hard)
    soft = soften(hard > 0, 0.2)
    blended = paste_poisson(frame, quad, image, hard)
    if mode == "feather":
        blended = paste_feathered(frame, quad, image, soft)

    def step(result: np.ndarray) -> float:
        """Mean jump that the paste adds across the left border."""
        added = result.astype(float) - frame
        return float(np.abs(np.diff(added[35:85, 48:53], axis=1)).max(1).mean())

    assert step(blended) < 0.5 * step(plain)


# OpenCV 4 rounds positions to 1/32 px. In the second case, a pixel of the frame is a step of (10, 4) / 32 px in the
# crop, so the window doesn't affect the rounding.
@pytest.mark.parametrize(("half", "angle"), [(12.0, 0.4), (32 * 32 / np.hypot(10, 4), np.arctan2(4, 10))])
def test_pasting_only_the_changed_window_equals_pasting_the_whole_crop(half: float, angle: float) -> None:
    frame = natural(240, 260)
    quad = square(130, 120, half, angle)
    mask = np.zeros((64, 64), np.float32)
    patch = Patch(np.zeros_like(mask), np.full((64, 64, 3), 250, np.float32))
    np.testing.assert_array_equal(paste(frame, quad, patch.faded(mask)), frame)
    mask[20:30, 8:40] = 1
    opacity = unalign(mask, quad, np.s_[0:240, 0:260])[..., None]
    expected = ((1 - opacity.clip(0, 1)) * frame + 250 * opacity).clip(0, 255)
    np.testing.assert_allclose(paste(frame, quad, patch.faded(mask)), expected, atol=1)


def test_a_patch_round_trips_within_half_an_intensity_step() -> None:
    random = np.random.default_rng(0)
    patch = Patch(random.random((16, 16), np.float32), random.uniform(-300, 300, (16, 16, 3)).astype(np.float32))
    stored = Patch.from_bytes(patch.to_bytes())
    np.testing.assert_allclose(stored.keep, patch.keep, atol=0.51 / 255)
    np.testing.assert_allclose(stored.add, patch.add, atol=0.51)
