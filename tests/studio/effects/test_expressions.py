"""Expressions on the mesh, regions of a surface, and the background of a bald head."""

import numpy as np
import pytest

from tempcons.compositing.baking.bake import _region_weights
from tempcons.compositing.image_ops import fill_holes
from tempcons.faces import mesh
from tempcons.faces.template import load_template
from tempcons.studio.effects.retouch import Retouch

INNER_BROWS = [107, 336]


@pytest.mark.parametrize(("name", "down", "opening"), [("angry", 1, 0.85), ("surprised", -1, 1.3)])
def test_brows_move_and_lids_keep_the_ratio_of_their_gap(name, down, opening):
    shape = load_template().shape.astype(np.float64)
    moved = shape + Retouch(name).layer().displacement.of(shape)
    assert (down * (moved - shape)[INNER_BROWS, 1] > 0.06).all()
    for contour, ratio in ((mesh.LEFT_EYE, opening), (mesh.INNER_LIPS, 1.0)):
        upper, lower = mesh.opposite_points(contour)
        assert moved[lower] - moved[upper] == pytest.approx(ratio * (shape[lower] - shape[upper]), abs=1e-4)


def test_a_confined_displacement_moves_nothing_outside_its_region():
    shape = load_template().shape.astype(np.float64)
    lips = _region_weights("lips")[: mesh.POINTS]
    offsets = np.abs(Retouch("angry").layer().displacement.confined(lips).of(shape)).max(1)
    assert offsets[shape[:, 1] < 0.2].max() < 0.005
    assert offsets[mesh.OUTER_LIPS].max() > 0.04


def test_holes_are_filled_from_their_surroundings_alone():
    image = np.full((45, 60, 3), 90, np.float32)
    known = np.ones((45, 60), np.float32)
    image[10:35, 10:50], known[10:35, 10:50] = 255, 0
    assert fill_holes(image, known) == pytest.approx(np.full_like(image, 90), abs=0.1)
