"""Warping: identity, whole-pixel shifts, validity, gradients and visibility."""

import pytest
import torch
from tiny import gradient
from torch import Tensor

from tempcons.base.warp import downscale, motion_boundary, round_trip_error, visible_lai, visible_xu, warp


def constant_flow(x: float, y: float, size: tuple[int, int] = (9, 13)) -> Tensor:
    return torch.tensor([float(x), float(y)]).view(1, 2, 1, 1).expand(1, 2, *size).clone()


@pytest.mark.parametrize("size", [(1, 1), (7, 5), (16, 16), (100, 127)])
@pytest.mark.parametrize("padding", ["zeros", "border"])
def test_zero_flow_is_the_identity(size, padding):
    image = torch.randn(2, 3, *size)
    warped, valid = warp(image, torch.zeros(2, 2, *size), padding)
    torch.testing.assert_close(warped, image, rtol=0, atol=1e-4)
    assert torch.equal(valid, torch.ones(2, 1, *size))


def test_a_whole_pixel_shift_moves_the_image():
    image = torch.randn(1, 3, 9, 13)
    warped, valid = warp(image, constant_flow(3, -2))
    torch.testing.assert_close(warped[..., 2:, :-3], image[..., :-2, 3:])
    assert warped[..., :2, :].abs().max() < 1e-5
    assert valid[0, 0, 2:, :-3].all()
    assert valid.sum() == 70


def test_half_a_pixel_is_the_mean_of_two():
    image = torch.arange(4.0).view(1, 1, 1, 4)
    warped, valid = warp(image, constant_flow(0.5, 0, (1, 4)))
    assert warped.flatten().tolist() == [0.5, 1.5, 2.5, 1.5]
    assert valid.flatten().tolist() == [1, 1, 1, 0]


def test_the_border_may_be_repeated():
    warped, _ = warp(torch.arange(4.0).view(1, 1, 1, 4), constant_flow(2, 5, (1, 4)), padding="border")
    assert warped.flatten().tolist() == [2, 3, 3, 3]


def test_warp_agrees_with_grid_sample():
    image = torch.randn(2, 3, 11, 14)
    flow = 4 * torch.randn(2, 2, 11, 14)
    y, x = torch.meshgrid(torch.arange(11.0), torch.arange(14.0), indexing="ij")
    grid = torch.stack([(x + flow[:, 0]) * 2 / 13 - 1, (y + flow[:, 1]) * 2 / 10 - 1], -1)
    expected = torch.nn.functional.grid_sample(image, grid, align_corners=True)
    torch.testing.assert_close(warp(image, flow)[0], expected, rtol=1e-4, atol=1e-4)


@pytest.mark.parametrize("padding", ["zeros", "border"])
def test_gradients(padding):
    image = torch.randn(1, 2, 5, 6, dtype=torch.float64, requires_grad=True)
    # Bilinear interpolation has kinks at whole pixels: stay away from them.
    flow = (torch.randint(-2, 3, (1, 2, 5, 6)) + 0.2 + 0.6 * torch.rand(1, 2, 5, 6)).double().requires_grad_()
    assert torch.autograd.gradcheck(lambda i, f: warp(i, f, padding)[0], (image, flow))
    back = torch.randn(1, 2, 5, 6, dtype=torch.float64, requires_grad=True)
    assert torch.autograd.gradcheck(round_trip_error, (flow, back))


def test_mismatched_shapes_are_rejected():
    with pytest.raises(ValueError, match="flow must be"):
        warp(torch.zeros(1, 3, 8, 8), torch.zeros(1, 2, 8, 9))


def test_round_trip_error():
    forward = constant_flow(1, 0, (1, 4))
    backward = constant_flow(-1, 0.5, (1, 4))
    # The last pixel leaves the image, where the backward flow counts as zero: |(1, 0)| = 1.
    assert round_trip_error(forward, backward).flatten().tolist() == pytest.approx([0.5, 0.5, 0.5, 1])
    still = torch.zeros(1, 2, 4, 4, requires_grad=True)
    round_trip_error(still, -still).sum().backward()
    assert gradient(still).isfinite().all()


def test_visibility():
    forward = constant_flow(3, 0)
    backward = constant_flow(-3, 0)
    expected = torch.ones(1, 1, 9, 13)
    expected[..., -3:] = 0
    assert torch.equal(visible_xu(forward, backward), expected)
    assert visible_lai(forward, backward).all()
    assert not visible_xu(forward, forward).any()
    assert not visible_lai(forward, forward).any()


def test_motion_boundary_marks_the_step():
    flow = torch.zeros(1, 2, 4, 6)
    flow[:, 0, :, 3:] = 1
    assert motion_boundary(flow).nonzero()[:, 3].tolist() == [2] * 4


@pytest.mark.parametrize("padding", ["zeros", "border"])
def test_the_flow_of_a_diverged_fit_does_not_crash_the_backward_pass(padding):
    image = torch.randn(2, 3, 64, 64, requires_grad=True)
    flow = torch.full((2, 2, 64, 64), torch.nan, requires_grad=True)
    warped, valid = warp(image, flow, padding)
    warped.sum().backward()
    assert not valid.any()
    assert gradient(image).shape == image.shape


def test_downscaling_gives_the_size_that_was_asked_for():
    assert {downscale(torch.zeros(1, 1, side, side), 128).shape[2:] for side in range(128, 300)} == {(128, 128)}
