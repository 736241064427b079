"""``experiments/paper/memory.py``: what it counts, at a small size."""

import pytest
import torch
from composed import parsed
from torchvision.models.optical_flow import raft_small

from experiments.paper.memory import calculate, without_numbers
from tempcons.networks.weights.settings import SIZES

pytestmark = pytest.mark.slow


def test_tensors_count_once_and_until_they_are_gone():
    with without_numbers() as memory:
        kept = torch.zeros(1000)
        view = kept[:10]
        other = torch.zeros(500)
        assert memory.now == 6000
        del other
        assert (memory.now, memory.peak) == (4000, 6000)
        del kept
        assert memory.now == 4000  # the view needs it
        del view
        assert memory.now == 0


def test_checkpointing_keeps_less(monkeypatch):
    monkeypatch.setitem(SIZES, "stylegan2-ada-ffhq", (32,))
    monkeypatch.setattr("experiments.paper.memory.raft_large", raft_small)
    small = ("family=ffhq", "edit=angry", "recipe=tempcons", "family.size=32", "family.flow={size: 32, updates: 1}")
    usual = calculate(parsed(*small))
    less = calculate(parsed(*small, "trainer.checkpointing=true"))
    assert less["phase 2"] < usual["phase 2"]
    assert less["measuring an epoch"] == usual["measuring an epoch"]
