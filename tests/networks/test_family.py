"""Loading the networks of a family."""

import pytest
import torch
from composed import parsed
from safetensors.torch import save_file
from tiny import tiny_generator
from tiny_assets import random_weights

from tempcons.errors import WeightsError
from tempcons.networks.family import load_family, load_lpips


def test_changing_the_flow_network_keeps_the_key_of_the_inversion(tmp_path):
    with random_weights(tmp_path):
        families = [
            load_family(parsed(f"family.flow._target_=tempcons.{name}").family, torch.device("cpu"))
            for name in ("DISFlow", "FarnebackFlow")
        ]
    first, second = ([family.cache_key(part) for part in ("networks", "flow")] for family in families)
    assert first[0] == second[0]
    assert first[1] != second[1]


def test_lpips_rejects_weights_of_another_network(tmp_path):
    with random_weights(tmp_path) as folder:
        save_file({"some.weight": torch.zeros(1)}, folder / "alexnet.safetensors")
        with pytest.raises(WeightsError, match="no supported network"):
            load_lpips()


def test_the_generator_may_be_a_checkpoint_of_any_size_without_a_mean_code(tmp_path):
    def loaded(seed: int):
        path = tmp_path / "mine.pt"
        torch.save({"g_ema": tiny_generator(seed).state_dict()}, path)
        return load_family(parsed(f"family.generator={path}").family, torch.device("cpu"))

    with random_weights(tmp_path / "weights"):
        first = loaded(1)
        second = loaded(2)
    assert first.size == 32
    assert first.records[0]["name"] == "mine.pt"
    assert first.thumbnail_head is None
    torch.testing.assert_close(first.mean_code[0], tiny_generator(1).mean_code())
    assert first.cache_key("networks") != second.cache_key("networks")
