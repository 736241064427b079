"""Losses for tuning a generator, checked on small cases with known results."""

import pytest
import torch
from tiny import gradient

from tempcons.networks.training import losses


def test_nearby_codes_lie_at_the_distance():
    codes = torch.zeros(1, 2, 2)
    sampled = torch.tensor([[[3.0, 0.0], [0.0, 4.0]]])
    moved = losses.nearby_codes(codes, sampled, distance=10)
    assert moved.flatten().tolist() == pytest.approx([6, 0, 0, 8])


def test_local_regularisation_loss():
    old = torch.zeros(2, 3, 4, 4)
    new = torch.full((2, 3, 4, 4), 0.5)
    loss = losses.local_regularisation_loss(torch.tensor([0.2, 0.4]), old, new)
    assert loss.item() == pytest.approx(0.1 * (0.3 + 0.25))


def test_laplacian():
    image = torch.arange(9.0).view(1, 1, 3, 3).expand(1, 3, 3, 3).clone()
    assert not losses.laplacian(image).any()
    image[:, 0, 1, 1] += 1
    assert losses.laplacian(image).flatten().tolist() == [-4, 0, 0]


def test_sharpness_loss_counts_missing_detail_alone():
    sharp = torch.rand(1, 3, 18, 18)
    assert losses.sharpness_loss(sharp, sharp).item() == pytest.approx(0, abs=1e-4)
    assert losses.sharpness_loss(2 * sharp, sharp).item() == 0
    assert losses.sharpness_loss(sharp / 4, sharp).item() == pytest.approx(0.75, abs=1e-3)


def test_gradients_are_finite_where_nothing_differs():
    images = torch.zeros(1, 3, 18, 18, requires_grad=True)
    losses.sharpness_loss(images, torch.rand(1, 3, 18, 18)).backward()
    codes = torch.zeros(1, 2, 2, requires_grad=True)
    losses.nearby_codes(codes, codes.detach(), 1.0).sum().backward()
    assert gradient(images).isfinite().all()
    assert gradient(codes).isfinite().all()


def test_checkerboard_does_not_count_as_detail():
    sharp = torch.rand(1, 3, 18, 18)
    flat = torch.zeros(1, 3, 18, 18)
    stripes = torch.arange(18) % 2 - 0.5
    for grid in (stripes, stripes[:, None], 2 * stripes * stripes[:, None]):
        assert losses.sharpness_loss(flat + grid, sharp).item() == pytest.approx(1, abs=1e-3)


def test_a_repeating_pattern_makes_up_for_no_lost_detail():
    textured = 0.1 * torch.randn(1, 3, 99, 99)
    axis = torch.arange(99)
    hatched = 0.07 * torch.sin(torch.pi / 2 * (axis + axis[:, None]) + 0.5).expand(1, 3, -1, -1)
    assert losses.sharpness_loss(hatched, textured) < 0.5 < 0.75 < losses.sharpness_loss(hatched, textured, period=4)
