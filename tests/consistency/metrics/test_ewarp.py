"""Warping errors and motion: small cases with known results, and averages over pairs."""

import math

import pytest
import torch
from torch import Tensor

from tempcons.consistency.metrics.ewarp import OwnFlow, SourceFlow, e_warp, known_mean


def still(batch: int = 1) -> tuple[Tensor, Tensor]:
    """Flow and mask of pairs in which nothing moves and everything is visible."""
    return torch.zeros(batch, 2, 4, 6), torch.ones(batch, 1, 4, 6)


def noise(batch: int, seed: int = 0) -> Tensor:
    return torch.rand(batch, 3, 4, 6, generator=torch.Generator().manual_seed(seed)) * 2 - 1


def test_e_warp_by_hand():
    # A row of gray pixels on [0, 1]: a = 0 .1 .2 .3, and b is a moved one pixel to the right, 0.1 brighter.
    a = torch.tensor([0.0, 0.1, 0.2, 0.3]).expand(1, 3, 1, 4) * 2 - 1
    b = torch.tensor([1.0, 0.1, 0.2, 0.3]).expand(1, 3, 1, 4) * 2 - 1
    flow = torch.tensor([1.0, 0.0]).view(1, 2, 1, 1).expand(1, 2, 1, 4)
    mask = torch.tensor([1.0, 1, 1, 0]).view(1, 1, 1, 4)
    torch.testing.assert_close(e_warp(a, b, flow, mask), torch.tensor([3 * 0.01]))
    # The last pixel leaves the image, so it doesn't count.
    everywhere = e_warp(a, b, flow, torch.ones_like(mask))
    torch.testing.assert_close(everywhere, torch.tensor([3 * 0.01]))


def test_a_pixel_that_the_next_frame_covers_is_no_flicker():
    # A white pixel moves two places to the right, over a still black row.
    a = torch.tensor([-1.0, 1, -1, -1, -1]).expand(1, 3, 1, 5)
    b = a.roll(2, dims=3)
    forward = torch.zeros(1, 2, 1, 5)
    forward[0, 0, 0, 1] = 2
    backward = -forward.roll(2, dims=3)
    pair = OwnFlow(a, b, forward, backward)
    assert pair.e_warp.item() == pytest.approx(0, abs=1e-6)
    assert pair.motion_px.item() == pytest.approx(2 / 4)


def test_lai2018_averages_over_channels():
    a = torch.full((1, 3, 4, 6), -1.0)
    b = torch.full((1, 3, 4, 6), -1.0)
    b[:, 0] += 0.4
    flow, mask = still()
    torch.testing.assert_close(e_warp(a, b, flow, mask), torch.tensor([0.04]))
    torch.testing.assert_close(SourceFlow(flow, flow).error(a, b), torch.tensor([0.04 / 3]))


def test_pairs_without_a_visible_pixel_are_left_out():
    a = noise(2)
    b = noise(2, seed=1)
    flow, mask = still(2)
    mask[1] = 0
    errors = e_warp(a, b, flow, mask).tolist()
    assert math.isnan(errors[1])
    assert known_mean(errors) == errors[0]


def test_motion_counts_only_visible_pixels():
    forward, _ = still()
    forward[:, 0] = 2
    backward = -forward
    assert OwnFlow(noise(1), noise(1), forward, backward).motion_px.item() == 2
    forward[:, 0, :2] = 1  # the backward flow contradicts these rows
    assert OwnFlow(noise(1), noise(1), forward, backward).motion_px.item() == 2
    backward[:, 0, :2] = -1
    assert 1 < OwnFlow(noise(1), noise(1), forward, backward).motion_px.item() < 2


def test_bad_input_is_refused():
    image = noise(1)
    flow, mask = still()
    with pytest.raises(ValueError, match="mask must be"):
        e_warp(image, image, flow, mask[..., :3])
    with pytest.raises(ValueError, match="b must be"):
        e_warp(image, image[..., :3], flow, mask)


def test_half_precision_does_not_overflow():
    a = torch.zeros(1, 3, 256, 256).half()
    assert e_warp(a, a + 0.1, a[:, :2], a[:, :1] + 1).item() == pytest.approx(0.0075, rel=1e-3)


def test_images_in_the_unit_range_get_a_warning_unless_the_range_is_given():
    a = noise(1)
    b = noise(1, seed=1)
    unit = (a + 1) / 2, (b + 1) / 2
    with pytest.warns(UserWarning, match=r"value_range=\(0, 1\)"):
        e_warp(*unit, *still())
    torch.testing.assert_close(e_warp(*unit, *still(), value_range=(0, 1)), e_warp(a, b, *still()))


def test_the_loss_warns_but_goes_on_when_a_model_leaves_the_range():
    image = noise(1)
    rendered = (3 * image).requires_grad_()
    with pytest.warns(UserWarning, match="value_range"):
        e_warp(rendered, image, *still()).backward()
    assert (rendered.grad * image).sum() > 0, "the gradient leads back into the range"
    with pytest.warns(UserWarning, match="value_range"):
        e_warp(image, image * math.nan, *still())
