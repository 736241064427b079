"""Generators and codes as files: they come back as they were, and what repeats is left out."""

import pytest
import torch
from tiny import same_state, tiny_codes, tiny_generator, tiny_mobile

from tempcons.networks.weights.assets import load_state
from tempcons.networks.weights.stored import save_codes, save_generator, saved_codes, saved_generator


@torch.no_grad()
@pytest.mark.parametrize("make", [tiny_generator, tiny_mobile])
def test_a_generator_comes_back_as_it_was(make, tmp_path):
    base = make(seed=2).requires_grad_(True).train()
    generator = make(seed=3)
    save_generator(tmp_path / "generator.safetensors", generator, base)
    loaded = saved_generator(tmp_path / "generator.safetensors", base)
    assert type(loaded) is type(generator)
    assert same_state(loaded, generator.state_dict())
    assert not loaded.training
    assert not any(parameter.requires_grad for parameter in loaded.parameters())
    codes = tiny_codes(generator)
    assert torch.equal(loaded.synthesis(codes), generator.synthesis(codes))


@torch.no_grad()
def test_only_the_changed_weights_of_a_tuned_generator_are_written(tmp_path):
    base = tiny_mobile(seed=3)
    tuned = tiny_mobile(seed=3)
    path = tmp_path / "generator.safetensors"
    tuned.conv1.bias += 1
    save_generator(path, tuned, base)
    assert list(load_state(path)[0]) == ["conv1.bias"]
    assert same_state(saved_generator(path, base), tuned.state_dict())
    assert same_state(base, tiny_mobile(seed=3).state_dict())


@pytest.mark.parametrize("frames", [1, 200])
def test_only_the_varying_entries_of_codes_are_written_for_each_frame(frames, tmp_path):
    random = torch.Generator().manual_seed(0)
    path = tmp_path / "codes.safetensors"
    codes = 10 * torch.randn(1, 18, 64, generator=random).repeat(frames, 1, 1)
    codes[:, :8] += 0.1 * torch.randn(frames, 8, 64, generator=random)
    save_codes(path, codes)
    assert saved_codes(path).equal(codes)
    assert path.stat().st_size < codes.nbytes / 2 + 2 * codes[0].nbytes


def test_codes_that_have_diverged_stay_so(tmp_path):
    codes = torch.zeros(3, 2, 4)
    codes[1, 0, 0] = torch.nan
    save_codes(tmp_path / "codes.safetensors", codes)
    assert saved_codes(tmp_path / "codes.safetensors").isnan().equal(codes.isnan())
