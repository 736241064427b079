"""Mix, modulation, shift and activation in one step against the plain formula."""

import pytest
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.networks.generator import LEAKY_SLOPE
from tempcons.networks.matmul import MIN_ROWS
from tempcons.networks.styled_mix import styled_mix

NOISES = pytest.mark.parametrize(
    "noise_shape",
    [None, (1, 1, 4, 3), (1, 5, 4, 3), (2, 5, 4, 3)],
    ids=["no noise", "shared", "channels", "images"],
)


def inputs(noise_shape: tuple[int, ...] | None) -> list[Tensor | None]:
    """Features of 4 x 3 pixels, weight, style, bias and noise."""
    shapes = [(2, 6, 4, 3), (5, 6), (2, 6), (5,), noise_shape]
    return [shape and torch.randn(shape, dtype=torch.float64, requires_grad=True) for shape in shapes]


@NOISES
def test_it_is_the_plain_formula(noise_shape):
    x, weight, style, bias, noise = inputs(noise_shape)
    mixed = torch.einsum("oc,bc,bchw->bohw", weight, style, x) + bias[:, None, None]
    plain = F.leaky_relu(mixed if noise is None else mixed + noise, LEAKY_SLOPE)
    torch.testing.assert_close(styled_mix(x, weight, style, bias, noise), plain)


@NOISES
@pytest.mark.parametrize("frozen", [(), (1, 3)], ids=["all learn", "frozen weights"])
def test_its_gradients(noise_shape, frozen):
    values = inputs(noise_shape)
    for index in frozen:
        values[index].requires_grad_(False)
    assert torch.autograd.gradcheck(styled_mix, values)


@pytest.mark.parametrize("batch", [1, 2])
def test_large_features_in_single_precision_agree_with_double_precision(batch):
    """Only these go through oneDNN."""
    shapes = (batch, 6, MIN_ROWS, 3), (5, 6), (batch, 6), (5,), (1, 5, MIN_ROWS, 3)
    values = [torch.randn(shape, requires_grad=True) for shape in shapes]
    results = []
    for dtype in (torch.float32, torch.float64):
        mixed = styled_mix(*(value.to(dtype) for value in values))
        results.append([mixed.float(), *torch.autograd.grad(mixed.square().mean(), values)])
    torch.testing.assert_close(*results, rtol=1e-4, atol=1e-5)
