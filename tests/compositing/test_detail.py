"""Detail transfer on a sharp source and its soft copy, which stands for the generator's frames."""

from functools import partial

import cv2
import numpy as np
import pytest
from template_face import geometry_of

from tempcons.base.frames import Frames
from tempcons.compositing.image_ops import GRID, load_crop
from tempcons.compositing.replacement.detail import detail_patches, preserves_eyes, removed_stubble_mask
from tempcons.compositing.replacement.paste import paste
from tempcons.compositing.replacement.regions import soften
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import corners

pytestmark = pytest.mark.slow

TOTAL, SIDE, SMALL = 4, 400, 64
QUAD = corners(np.array([SIDE / 2 - 0.5, SIDE / 2 - 0.5]), np.array([SIDE / 2, 0.0]))
FACE = np.array([[200.0, 200], [320, 200], [260, 260], [210, 320], [310, 320]])  # its left eye is in the middle


@pytest.fixture(scope="module")
def source() -> np.ndarray:
    """(SIDE, SIDE, 3): coarse shapes with fine noise on them."""
    random = np.random.default_rng(0)
    shapes = cv2.resize(random.uniform(60, 200, (9, 9, 3)), (SIDE, SIDE), interpolation=cv2.INTER_CUBIC)
    return (shapes + 12 * random.standard_normal((SIDE, SIDE, 1))).clip(0, 255).astype(np.uint8)


def small(image: np.ndarray) -> np.ndarray:
    return cv2.resize(image, (SMALL, SMALL), interpolation=cv2.INTER_AREA)


def aligned_of(frames: np.ndarray):
    count = len(frames)
    points = np.repeat(FACE[None], count, 0)
    quads = np.repeat(QUAD[None], count, 0)
    return geometry_of(Aligned(Frames(frames), np.arange(count), points, quads, np.ones(count, bool), (), "aligned"))


def transfer(
    source: np.ndarray, before: np.ndarray, after: np.ndarray, removes_glasses: bool = False
) -> list[np.ndarray]:
    """Run detail transfer on TOTAL equal frames and return the results (SIDE, SIDE, 3)."""
    crops = np.repeat(small(source)[None], TOTAL, 0)
    old = np.repeat(before[None], TOTAL, 0)
    new = np.repeat(after[None], TOTAL, 0)
    mask = soften(np.ones((GRID, GRID), bool), 0.1)
    renderers = [partial(load_crop, Frames(frames)) for frames in (old, new)]
    keep_eyes = not removes_glasses and preserves_eyes(aligned_of(crops), Frames(old), Frames(new))
    patches = list(
        detail_patches(aligned_of(crops), renderers, GRID, keep_eyes=keep_eyes, removes_glasses=removes_glasses)
    )
    assert len(patches) == TOTAL
    return [paste(source, QUAD, patch.faded(mask)) for patch in patches]


def fine(image: np.ndarray) -> np.ndarray:
    """Return the high frequencies, which the generator doesn't render."""
    return image.astype(np.float32) - cv2.GaussianBlur(image.astype(np.float32), (0, 0), 2)


def test_the_source_is_unchanged_without_an_edit(source) -> None:
    for result in transfer(source, small(source), small(source)):
        np.testing.assert_allclose(result.astype(int), source, atol=1)


def test_a_change_of_light_keeps_the_detail(source) -> None:
    brighter = (small(source).astype(int) + 25).clip(0, 255).astype(np.uint8)
    result = transfer(source, small(source), brighter)[1]
    middle = slice(100, 300), slice(100, 300)
    assert (result[middle].astype(float) - source[middle]).mean() == pytest.approx(25, abs=4)
    assert np.corrcoef(fine(result)[middle].ravel(), fine(source)[middle].ravel())[0, 1] > 0.95


def test_the_source_does_not_show_through_new_content(source) -> None:
    after = small(source)
    after[24:40, 24:40] = 15
    result = transfer(source, small(source), after)[1]
    patch = result[170:230, 170:230].astype(float)
    assert patch.std() < 3
    assert patch.mean() < 40
    np.testing.assert_allclose(result[40:100, 40:100].astype(int), source[40:100, 40:100], atol=3)


def test_an_eye_that_the_edit_opens_comes_from_the_generator(source) -> None:
    """Nothing is kept of the narrow eye, although its pupil is in the same place."""
    y, x = np.mgrid[:SMALL, :SMALL] - SMALL // 2

    def eye(height: int) -> np.ndarray:
        image = np.full((SMALL, SMALL, 3), 150, np.uint8)
        image[np.hypot(x / 9, y / height) < 1] = 230
        image[(np.hypot(x, y) < 4) & (abs(y) < height)] = 30
        return image

    before = eye(4)
    after = eye(7)
    filmed = cv2.resize(before, (SIDE, SIDE), interpolation=cv2.INTER_CUBIC)
    rendered = cv2.resize(after, (SIDE, SIDE), interpolation=cv2.INTER_CUBIC)
    middle = slice(150, 250), slice(140, 260)
    result = transfer(filmed, before, after)[1][middle].astype(float)
    assert (
        np.abs(result - rendered[middle]).mean() < 0.1 * np.abs(filmed[middle].astype(float) - rendered[middle]).mean()
    )


def test_removed_rims_leave_no_trace(source) -> None:
    """The generator's rims are slightly offset from the source's; neither pair may leave a trace."""
    flat = np.full_like(source, 150)
    rims = flat.copy()
    rendered = flat.copy()
    cv2.rectangle(rims, (160, 160), (360, 250), (40, 40, 40), 5)
    cv2.rectangle(rendered, (164, 163), (364, 253), (60, 60, 60), 5)
    result = transfer(rims, small(rendered), small(flat), removes_glasses=True)[1].astype(int)
    assert np.abs(result - 150).max() < 0.15 * np.abs(rims.astype(int) - 150).max()


def test_removing_glasses_keeps_the_source_eyes(source) -> None:
    flat = np.full_like(source, 150)
    cv2.circle(flat, (200, 200), 14, (30, 30, 30), -1)
    rendered = flat.copy()
    cv2.rectangle(rendered, (120, 150), (280, 250), (40, 40, 40), 5)
    filmed = rendered.copy()
    filmed[195:201, 195:201] = 220  # a catchlight, which the generator doesn't render
    result = transfer(filmed, small(rendered), small(flat), removes_glasses=True)[1]
    assert result[196:200, 196:200].mean() > 180


def test_the_source_gaze_is_kept_unless_an_edit_closes_the_eyes(source) -> None:
    skin = np.full_like(source, 150)
    filmed = skin.copy()
    gaze_before = skin.copy()
    gaze_after = skin.copy()
    cv2.circle(filmed, (196, 200), 12, (30, 30, 30), -1)
    cv2.circle(gaze_before, (204, 200), 12, (30, 30, 30), -1)
    cv2.circle(gaze_after, (206, 200), 12, (30, 30, 30), -1)
    result = transfer(filmed, small(gaze_before), small(gaze_after))[1]
    np.testing.assert_allclose(result[190:210, 180:230].astype(int), filmed[190:210, 180:230], atol=12)
    closed = transfer(filmed, small(gaze_before), small(skin))[1]
    assert closed[190:210, 190:210].mean() > 120


def test_the_whole_beard_is_removed_although_the_generator_renders_only_part() -> None:
    skin = np.full((GRID, GRID, 3), 150, np.float32)
    source = skin + 20 * np.random.default_rng(0).standard_normal((GRID, GRID, 1), np.float32)
    before = skin.copy()
    before[180:230, 100:160] = source[180:230, 100:160]
    removed = removed_stubble_mask(source, before, skin)
    assert removed[160:240, 70:190].min() > 0.95
    assert not removed[:120].any()
    assert not removed_stubble_mask(source, before, before).any()


def test_a_large_generator_keeps_the_detail_of_a_4k_frame() -> None:
    random = np.random.default_rng(0)
    size = 1024
    frame = random.integers(100, 156, (2160, 3840, 3), dtype=np.uint8)
    quad = corners(np.array([1900.0, 1100.0]), np.array([700.0, 60.0]))
    before = np.full((size, size, 3), 128, np.uint8)
    renderers = [partial(load_crop, Frames(image[None])) for image in (before, before + 30)]
    [patch] = detail_patches(aligned_of(before[None]), renderers, size)
    result = paste(frame, quad, patch).astype(int) - frame
    assert np.abs(result[1000:1200, 1800:2000] - 30).max() <= 1  # brighter, with all of its detail
    assert not result[:, :1000].any()
