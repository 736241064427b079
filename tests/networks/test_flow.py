"""OpenCV's flow estimators: convention, known shifts, names."""

import cv2
import numpy as np
import pytest
import torch

from tempcons.base.warp import warp
from tempcons.networks.flow import DISFlow, FarnebackFlow

NETWORKS = [DISFlow(), DISFlow(1), FarnebackFlow()]
INNER = (..., slice(12, -12), slice(12, -12))


def shifted_pair(x: int, y: int, size: int = 64) -> tuple[torch.Tensor, torch.Tensor]:
    """Images a and b with b(p + (x, y)) = a(p)."""
    noise = np.random.default_rng(0).standard_normal((size + 16, size + 16, 3)).astype(np.float32)
    smooth = cv2.GaussianBlur(noise, (0, 0), 2)
    whole = torch.from_numpy(smooth / np.abs(smooth).max()).permute(2, 0, 1)[None]
    return whole[..., 8 : 8 + size, 8 : 8 + size], whole[..., 8 - y : 8 - y + size, 8 - x : 8 - x + size]


@pytest.mark.parametrize("network", NETWORKS, ids=lambda network: network.name)
def test_finds_a_known_shift_both_ways(network):
    a, b = shifted_pair(2, -3)
    forward, backward = network.pair(a, b)
    shift = torch.tensor([2.0, -3.0]).view(1, 2, 1, 1)
    assert (forward[INNER] - shift).abs().median() < 0.15
    assert (backward[INNER] + shift).abs().median() < 0.15
    assert (warp(b, forward)[0] - a)[INNER].abs().mean() < 0.2 * (b - a)[INNER].abs().mean()


@pytest.mark.parametrize("network", NETWORKS, ids=lambda network: network.name)
def test_rows_of_a_batch_are_separate_pairs(network):
    a, b = shifted_pair(1, 2)
    flow, _ = network.pair(torch.cat([a, a]).double(), torch.cat([b, a]).double())
    assert flow.dtype == torch.float64
    assert flow.shape == (2, 2, 64, 64)
    assert flow[0].abs().mean() > 0.5
    assert flow[1].abs().mean() < 0.05


def test_dis_does_not_depend_on_the_number_of_threads():
    a, b = shifted_pair(3, 1)
    threads = cv2.getNumThreads()
    try:
        flows = []
        for count in (1, 4):
            cv2.setNumThreads(count)
            flows.append(DISFlow().pair(a, b)[0])
            assert cv2.getNumThreads() == count
    finally:
        cv2.setNumThreads(threads)
    assert torch.equal(*flows)
