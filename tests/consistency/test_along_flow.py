"""The gradient of the warping error along a fixed flow."""

from types import SimpleNamespace

import torch

from tempcons.consistency.along_flow import PairsAlongFlow


def test_the_gradients_are_those_of_the_weighted_squared_error():
    video, flow = torch.rand(3, 3, 12, 12), torch.rand(2, 2, 12, 12)
    pairs = PairsAlongFlow(video, video / 10, [(0, 1), (1, 2)], SimpleNamespace(pair=lambda *_: (flow, -flow)))
    first, second = (frames.clone().requires_grad_(True) for frames in (video[:2], video[1:]))
    error = ((first - pairs.to_first(second)) * pairs.weight_first).square().sum()
    error += ((second - pairs.to_second(first)) * pairs.weight_second).square().sum()
    assert error > 1
    torch.testing.assert_close(pairs.gradients(video), torch.autograd.grad(error, (first, second)))
