"""The mix from which phase 1 starts on spatial codes."""

import pytest
import torch

from tempcons.consistency.additions.solved_residuals import spatial_change

TO_MEAN = -torch.eye(6)


def test_a_moving_texture_loses_its_flicker_and_keeps_its_contrast():
    texture = torch.randn(4, 24, 24)
    moving = torch.stack([texture.roll(3 * t, 2) for t in range(6)])
    codes = moving + torch.randn(6, 4, 1, 1)
    mixed = codes + spatial_change(TO_MEAN, codes)
    assert mixed.mean((2, 3)).std(0).max() < 0.02
    assert (mixed * moving).mean().item() == pytest.approx(1, abs=0.2)  # the plain mean has a sixth


def test_the_detail_of_a_still_scene_is_averaged_too():
    codes = torch.randn(4, 24, 24) + 0.1 * torch.randn(6, 4, 24, 24)
    assert (codes + spatial_change(TO_MEAN, codes)).std(0).mean() < 0.005


def test_codes_without_detail_get_the_plain_mix():
    codes = torch.randn(6, 4, 1, 1)
    torch.testing.assert_close(spatial_change(TO_MEAN, codes), codes.mean(0) - codes)
