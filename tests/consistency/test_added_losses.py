"""The losses that the default recipe adds to the paper's."""

import pytest
import torch
from tiny import SIZE, tiny_lpips

from tempcons.consistency.added_losses import GRAIN_WEIGHT, PART_WEIGHT, SharpnessLoss, TargetLoss
from tempcons.consistency.flow_masks import RenderedPair


def test_an_error_counts_more_within_eyes_and_lips():
    pair = RenderedPair(torch.full((2, 3, SIZE, SIZE), 0.5), SIZE, tiny_lpips())
    batch = {"target": torch.zeros(1, 2, 3, SIZE, SIZE)}
    parts = torch.zeros(1, 2, 1, SIZE, SIZE)
    parts[..., : SIZE // 4] = 1
    plain = TargetLoss()(pair, None, batch)
    weighted = TargetLoss()(pair, None, batch | {"parts": parts})
    assert (weighted - plain).item() == pytest.approx(PART_WEIGHT * 0.5 / 4)


@pytest.mark.parametrize(("contrast", "expected"), [(0.5, 0.5), (1, 0), (1.5, 0.5 * GRAIN_WEIGHT)])
def test_lost_detail_costs_more_than_added_detail(contrast, expected):
    direct = torch.rand(2, 3, SIZE, SIZE) - 0.5
    pair = RenderedPair(contrast * direct, SIZE, tiny_lpips())
    assert SharpnessLoss()(pair, None, {"direct": direct[None]}).item() == pytest.approx(expected, abs=1e-4)
