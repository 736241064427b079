"""The losses that keep a person's blinks, mouth and tone under a style."""

import numpy as np
import pytest
import torch

from experiments.weights.own_colours import cold_loss, lilac_loss, tint_loss
from tempcons.editing.styles.likeness import FaceView, eye_region, fine_grid_loss, structure_loss, tone_loss
from tempcons.faces import mesh


def test_a_closed_eye_may_change_its_tone_but_gets_no_white():
    points = np.zeros((468, 3))
    points[mesh.LEFT_EYE, :2] = 192, 240
    points[mesh.RIGHT_EYE, :2] = 320, 240
    window, lids = eye_region(points)
    skin = torch.zeros(1, 3, 256, 256)
    eye, brow = skin.clone(), skin.clone()
    eye[..., 117:123, 90:102] = 1
    brow[..., 98:102, 85:107] = -1
    tone, white, dark_brow = (
        structure_loss(skin[(..., *window)], image[(..., *window)], lids, 256) for image in (skin - 0.5, eye, brow)
    )
    assert tone == 0
    assert dark_brow < 0.2 * white


def test_only_the_faces_brightness_is_held():
    face = torch.zeros(8, 8)
    face[:4] = 1
    before = torch.zeros(1, 3, 8, 8)
    assert tone_loss(before, before + 0.6 * (1 - face), face) == 0
    assert tone_loss(before, before + 0.6 * face, face).item() == pytest.approx(np.log(0.9 / 0.6), rel=1e-4)


def test_a_face_may_gain_contrast_but_not_lose_it():
    stripes = torch.tensor([-1.0, 1.0]).repeat(1, 3, 8, 4)
    faint, strong = (2 * (0.6 * (contrast * stripes).exp() - 0.1) - 1 for contrast in (0.2, 0.4))
    face = torch.ones(8, 8)
    assert tone_loss(faint, strong, face).item() == pytest.approx(0, abs=1e-4)
    assert tone_loss(strong, faint, face).item() == pytest.approx(np.log(2), rel=0.01)


@pytest.mark.parametrize("size", [256, 512])
def test_a_faint_grid_costs_more_than_a_strong_line(size):
    grid, line = torch.zeros(2, 1, 3, size, size)
    grid[..., :: size // 64] = 0.04
    line[..., size // 2, :] = 1
    assert fine_grid_loss(grid, size) > 5 * fine_grid_loss(line, size)
    assert fine_grid_loss(line, size) < 3 * fine_grid_loss(line / 4, size)  # unclipped, the factor would be 4


def test_a_mask_lies_on_its_contour_in_the_crop():
    points = np.array([[0.5, 0.25], [0.75, 0.25], [0.75, 0.5], [0.5, 0.5]])
    image = torch.zeros(1, 3, 128, 128)
    view = FaceView(image, image, points, (slice(32, 160), slice(96, 224)), 256)
    tight, wide = (view.mask(np.arange(4), margin) for margin in (0, 1 / 16))
    assert (tight[36:92, 36:92] > 0.99).all()
    assert tight[64, 22] < 0.01
    assert wide[64, 22] > 0.99


def test_an_eye_may_turn_white_or_stay_blue_but_not_turn_blue():
    skin, white, blue = torch.tensor([[0.6, 0.2, 0], [1, 1, 1], [0, 0.2, 0.6]])[:, None, :, None, None]
    eye = torch.ones(1, 1)
    assert cold_loss(skin, white, eye) == cold_loss(blue, blue, eye) == 0
    assert cold_loss(skin, blue, eye).item() == pytest.approx(0.6)


def test_lips_may_turn_pink_but_not_lilac():
    plain, pink, lilac = torch.tensor([[0.4, 0, 0], [0.7, -0.3, -0.1], [0.4, 0, 0.3]])[:, None, :, None, None]
    lips = torch.ones(1, 1)
    assert lilac_loss(plain, pink, lips) == lilac_loss(lilac, lilac, lips) == 0
    assert lilac_loss(plain, lilac, lips) > 0.1


def test_skin_may_get_darker_but_not_redder():
    skin, darker, redder = torch.tensor([[0, 0, 0], [-0.4, -0.4, -0.4], [0.4, 0, 0]])[:, None, :, None, None]
    face = torch.ones(1, 1)
    assert tint_loss(skin, darker, face, 256).item() == pytest.approx(0, abs=1e-6)
    assert tint_loss(skin, redder, face, 256) > 0.1
