"""Every mask and loss, checked on small cases with known results."""

import math

import pytest
import torch
from torch import Tensor

from tempcons.consistency import losses


def rows(*values: list[float]) -> Tensor:
    """(B, 1, 1, W): one row of pixels for each image."""
    return torch.tensor(values)[:, None, None]


def test_masked_mean_is_computed_per_sample():
    values = rows([1, 3], [10, 20])
    mask = rows([1, 0], [0.5, 0.5])
    assert losses.masked_mean(values, mask).item() == pytest.approx((1 + 15) / 2)
    assert losses.masked_mean(values, torch.zeros_like(mask)).item() == 0


def test_visibility_mask():
    visible = losses.visibility_mask(rows([0, 0.1, 1])).flatten().tolist()
    assert visible == pytest.approx([1, math.exp(-1), math.exp(-10)])
    assert losses.visibility_mask(rows([0.1]), k=5).item() == pytest.approx(math.exp(-0.5))


def test_fused_mask():
    difference = losses.difference_mask(rows([0.3, 0.3, 1.7]))
    assert difference.flatten().tolist() == pytest.approx([0.3, 0.3, 1])
    fused = losses.fuse_masks(rows([0.2, 0.9, 0]), difference)
    assert fused.flatten().tolist() == pytest.approx([0.5, 1, 1])


def test_fused_mask_out_of_domain_is_visibility():
    visible = rows([0.2, 0.9])
    assert torch.equal(losses.fuse_masks(visible, None), visible)


def test_photometric_loss_sums_both_directions():
    distance = rows([1, 2], [4, 8])
    mask = rows([1, 1], [0, 0.5])
    assert losses.photometric_loss(distance, mask).item() == pytest.approx(1.5 + 8)


def test_cycle_loss_is_weighted_by_visibility():
    error = rows([2, 4], [1, 1])
    visible = rows([1, 0.5], [1, 1])
    assert losses.cycle_loss(error, visible).item() == pytest.approx((2 + 2) / 1.5 + 1)


def test_cycle_loss_cannot_be_lowered_by_hiding_pixels():
    error = rows([2.0, 4.0]).requires_grad_()
    visible = rows([1, 0.5]).requires_grad_()
    losses.cycle_loss(error, visible).backward()
    assert error.grad.all()
    assert visible.grad is None


def test_code_update_and_residual_loss():
    codes = torch.ones(2, 1, 2)
    residual = torch.tensor([[[1.0, -2.0]], [[0.0, 3.0]]])
    assert losses.update_codes(codes, residual, 0.1).flatten().tolist() == pytest.approx([1.1, 0.8, 1, 1.3])
    assert losses.residual_loss(residual).item() == pytest.approx((1 + 2) / 2 + 3 / 2)


@pytest.mark.parametrize("power", [1, 4])
def test_outside_mask_loss(power):
    distance = rows([0.4, 0.8], [7, 0.2])
    difference = rows([0.5, 0], [1, 0])
    expected = (0.5**power * 0.4 + 0.8) / (0.5**power + 1) + 0.2
    assert losses.outside_mask_loss(distance, difference, power).item() == pytest.approx(expected)
