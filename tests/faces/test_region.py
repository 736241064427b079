"""The face region by landmarks, and soft masks."""

import numpy as np
import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tiny_family import quad_from_landmarks

from tempcons.faces.crop import corners, source_to_crop, transform
from tempcons.faces.region import (
    around_eyes,
    dilated,
    face_region,
    fit_outline,
    region_of,
    soften,
    with_hair,
)
from tempcons.frames import Frames
from tempcons.results import Aligned

FIVE = np.array([[40.0, 40], [60, 40], [50, 52], [43, 64], [57, 64]])
QUAD = corners(np.array([50.0, 50]), np.array([40.0, 0]))


def sixty_eight() -> np.ndarray:
    """A face in dlib's order: jaw, brows, nose, eyes, mouth."""
    jaw = [(50 + 22 * np.cos(a), 48 + 26 * np.sin(a)) for a in np.linspace(np.pi, 0, 17)]
    brows = [(x, 33.0) for x in np.linspace(34, 66, 10)]
    nose = [(50.0, y) for y in np.linspace(40, 54, 9)]
    eyes = [(40.0, 40.0)] * 6 + [(60.0, 40.0)] * 6
    mouth = [(x, 64.0) for x in np.linspace(43, 57, 7)] + [(50.0, 66.0)] * 13
    return np.array(jaw + brows + nose + eyes + mouth)


@pytest.mark.parametrize("points", [FIVE, sixty_eight()], ids=["5", "68"])
def test_the_region_holds_the_face_and_not_the_corners(points) -> None:
    region = face_region(points, QUAD, 64)
    x, y = transform(source_to_crop(QUAD, 64), points).round().astype(int).T
    assert region[y, x].all()
    assert not region[[0, 0, -1, -1], [0, -1, 0, -1]].any()
    assert region[: y.min() - 3].any()  # some of the forehead


def test_the_head_reaches_above_the_face_and_ends_at_its_chin() -> None:
    face = face_region(FIVE, quad_from_landmarks(FIVE), 64)
    head = with_hair(face)
    (top, bottom), (hair, chin) = (np.flatnonzero(region.any(1))[[0, -1]] for region in (face, head))
    assert not (face & ~head).any()
    assert hair < top - 5 and chin == bottom


@pytest.mark.parametrize("points", [FIVE, sixty_eight()], ids=["5", "68"])
def test_what_is_around_the_eyes_holds_glasses_from_ear_to_ear(points) -> None:
    face, glasses = (part(points, QUAD, 64) for part in (face_region, around_eyes))
    eyes, mouth = transform(source_to_crop(QUAD, 64), FIVE[[0, 3]]).round().astype(int)[:, 1]
    assert (glasses[eyes] | ~face[eyes]).all() and glasses[eyes].sum() > face[eyes].sum()
    assert not glasses[mouth - 3 :].any() and not glasses[0].any()


def test_glasses_on_a_turned_face_have_an_arm_and_a_lens_that_stands_out() -> None:
    turned = FIVE.copy()
    turned[2, 0] += 4  # the nose points to the right
    face = face_region(FIVE, QUAD, 64)
    front, side = (around_eyes(points, QUAD, 64, "arms on") for points in (FIVE, turned))
    assert front.any() and not (front & ~face).any()
    farther = (side & ~front).any(0)
    assert farther[:32].sum() > 5, "the left ear"
    assert side[:, :32].any(1).sum() == front.any(1).sum() < side[:, 32:].any(1).sum(), "all of the right lens"


def test_the_region_of_a_turned_face_leaves_the_background_beyond_the_nose() -> None:
    turned = FIVE.copy()
    turned[2, 0] += 5
    ahead, aside = (np.flatnonzero(face_region(points, QUAD, 64)[32]) for points in (FIVE, turned))
    assert aside[0] < ahead[0] and aside[-1] < ahead[-1]


def test_the_region_of_a_face_from_the_side_holds_its_nose() -> None:
    points = np.array([[46.0, 40], [54, 40], [61, 52], [49, 64], [55, 64]])  # turned by 65 degrees
    x, y = transform(source_to_crop(QUAD, 64), points).round().astype(int).T
    assert face_region(points, QUAD, 64)[y, x].all()


@given(st.floats(-3.1, 3.1), st.floats(0.5, 3), st.floats(-40, 40), st.floats(-40, 40))
@settings(deadline=None, max_examples=30)
def test_the_region_moves_with_the_face(turn: float, scale: float, dx: float, dy: float) -> None:
    spin = scale * np.array([[np.cos(turn), -np.sin(turn)], [np.sin(turn), np.cos(turn)]])
    moved = FIVE @ spin.T + [dx, dy]
    here, there = (face_region(points, quad_from_landmarks(points), 64) for points in (FIVE, moved))
    assert (here != there).mean() < 0.01  # pixels on the very border


@given(st.integers(0, 2**32 - 1), st.floats(0, 0.4))
@settings(deadline=None, max_examples=30)
def test_soft_masks_stay_within_their_region(seed: int, feather: float) -> None:
    region = dilated(np.random.default_rng(seed).random((24, 24)) > 0.97, 0.15)
    mask = soften(region, feather)
    assert mask.min() >= 0 and mask.max() <= 1 and not mask[~region].any()
    if feather == 0:
        np.testing.assert_array_equal(mask, region)


def test_the_edge_of_the_crop_is_a_border_too() -> None:
    mask = soften(np.ones((32, 32), bool), 0.25)
    assert mask[0].max() < 0.05 and mask[16, 16] == 1


def test_a_rough_mask_moves_to_the_outline() -> None:
    y, x = np.mgrid[:128, :128]
    disc = np.hypot(x - 64, y - 64) < 40
    image = np.where(disc[..., None], [200, 150, 130], [90, 100, 120]) + np.random.default_rng(0).normal(
        0, 4, (128, 128, 3)
    )
    rough = np.hypot((x - 64) / 37, (y - 64) / 44) < 1
    fitted = fit_outline(rough, image.clip(0, 255).astype(np.uint8))
    assert np.abs(fitted - disc).mean() < 0.3 * (rough != disc).mean()
    plain = fit_outline(rough, np.full((128, 128, 3), 90, np.uint8))
    assert ((plain > 0.5) != rough).mean() < 0.02


@pytest.fixture
def aligned() -> Aligned:
    noise = np.random.default_rng(0).integers(0, 255, (2, 64, 64, 3), dtype=np.uint8)
    ids = np.arange(2)
    quads, points = np.stack([QUAD, QUAD]), np.stack([FIVE, FIVE])
    return Aligned(Frames(noise), ids, points, quads, np.ones(2, bool), (), "aligned")


def test_the_whole_crop_or_the_face(aligned) -> None:
    np.testing.assert_array_equal(region_of(aligned, 0, 64, "face"), face_region(FIVE, QUAD, 64))
    assert region_of(aligned, 0, 64, "crop").all()
