"""The levels mapper: its rows, the normalisation across them, and the start near zero."""

import pytest
import torch
from tiny import gradient

from tempcons.networks.mapper import LevelsMapper


def test_start_near_zero_still_passes_gradients_to_every_layer() -> None:
    mapper = LevelsMapper(8, 12, init="zero")
    residual = mapper(torch.randn(3, 12, 8))
    assert residual.abs().max() < 0.05
    residual.square().sum().backward()
    weights = [p for name, p in mapper.named_parameters() if name.endswith("weight")]
    assert len(weights) == 12
    assert all(gradient(p).abs().max() > 0 for p in weights)


def test_levels_read_only_their_own_rows() -> None:
    mapper = LevelsMapper(8, 12)
    w = torch.randn(1, 12, 8)
    changed = w.clone()
    changed[:, 5] += 1
    moved = (mapper(w) - mapper(changed)).abs().amax(dim=(0, 2)) > 0
    assert moved.tolist() == [False] * 4 + [True] * 4 + [False] * 4


def test_each_feature_is_normalised_across_the_rows_of_its_level() -> None:
    """Scaling one feature in all rows of a level changes nothing."""
    mapper = LevelsMapper(8, 12)
    w = torch.randn(1, 12, 8)
    scaled = w.clone()
    scaled[:, :4, 2] *= 3
    torch.testing.assert_close(mapper(scaled), mapper(w), rtol=1e-4, atol=1e-5)


@pytest.mark.parametrize("rows", [4, 6, 9, 18])
def test_any_number_of_rows(rows: int) -> None:
    residual = LevelsMapper(8, rows)(torch.randn(2, rows, 8))
    assert residual.shape == (2, rows, 8)
    assert (residual.abs().amax(dim=(0, 2)) > 0).all()


def test_levels_that_are_off_leave_their_rows() -> None:
    mapper = LevelsMapper(8, 12, ["medium_mapping"])
    moved = mapper(torch.randn(1, 12, 8)).abs().amax(dim=(0, 2)) > 0
    assert moved.tolist() == [False] * 4 + [True] * 4 + [False] * 4
