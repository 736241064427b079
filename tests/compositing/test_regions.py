"""Regions from the mesh, and soft masks."""

from itertools import pairwise

import numpy as np
from hypothesis import given, settings, strategies as st
from template_face import geometry_of

from tempcons.base.frames import Frames
from tempcons.compositing.replacement.regions import dilated, region_mask, snap_to_edges, soften
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import corners, source_to_crop, transform

FIVE = np.array([[40.0, 40], [60, 40], [50, 52], [43, 61], [57, 61]])
QUAD = corners(np.array([50.0, 50]), np.array([40.0, 0]))


@given(st.integers(0, 2**32 - 1), st.floats(0, 0.4))
@settings(deadline=None, max_examples=30)
def test_soft_masks_stay_within_their_region(seed: int, feather: float) -> None:
    region = dilated(np.random.default_rng(seed).random((24, 24)) > 0.97, 0.15)
    mask = soften(region, feather)
    assert mask.min() >= 0
    assert mask.max() <= 1
    assert not mask[~region].any()
    if feather == 0:
        np.testing.assert_array_equal(mask, region)


def test_the_edge_of_the_crop_is_a_border_too() -> None:
    mask = soften(np.ones((32, 32), bool), 0.25)
    assert mask[0].max() < 0.05
    assert mask[16, 16] == 1


def test_a_rough_mask_snaps_to_the_edge() -> None:
    y, x = np.mgrid[:128, :128]
    disc = np.hypot(x - 64, y - 64) < 40
    image = np.where(disc[..., None], [200, 150, 130], [90, 100, 120]) + np.random.default_rng(0).normal(
        0, 4, (128, 128, 3)
    )
    rough = np.hypot((x - 64) / 37, (y - 64) / 44) < 1
    fitted = snap_to_edges(rough, image.clip(0, 255).astype(np.uint8))
    assert np.abs(fitted - disc).mean() < 0.3 * (rough != disc).mean()
    plain = snap_to_edges(rough, np.full((128, 128, 3), 90, np.uint8))
    assert ((plain > 0.5) != rough).mean() < 0.02


def test_regions_are_nested_and_contain_their_landmarks() -> None:
    crop = Frames(np.zeros((1, 64, 64, 3), np.uint8))
    geometry = geometry_of(Aligned(crop, np.arange(1), FIVE[None], QUAD[None], np.ones(1, bool), (), "aligned"))
    names = "both eyes", "below hat", "face", "head", "crop"
    regions = [region_mask(geometry, 0, 128, name) for name in names]
    assert all((inner <= outer).all() and inner.sum() < outer.sum() for inner, outer in pairwise(regions))
    x, y = transform(source_to_crop(QUAD, 128), FIVE).round().astype(int).T
    assert regions[2][y, x].all()
    assert region_mask(geometry, 0, 128, "eyes")[y, x].tolist() == [True] * 3 + [False] * 2
