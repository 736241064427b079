"""Every kind of edit, from its file to the edited clip, and stacks of edits."""

import shutil
from pathlib import Path

import numpy as np
import pytest
import torch
from small_family import colour_model, one_edit, small_clip, small_context, small_family, stand_in_for_clip
from tiny import STYLE_DIM, tiny_generator

from tempcons.base.cache import Cache
from tempcons.editing.config import EditConfig
from tempcons.editing.directions import sefa_direction, style_std
from tempcons.editing.edit import edit
from tempcons.errors import ConfigError, WeightsError
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.latent_transformer import LatentTransformerNetwork
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.weights import assets

CODES = small_clip(small_family())[0].codes
BIAS = "conv1.conv.modulation.bias"


@pytest.fixture
def cache(tmp_path, monkeypatch) -> Cache:
    stand_in_for_clip(tmp_path, monkeypatch)
    return Cache(tmp_path / "cache")


@pytest.fixture
def own_assets(tmp_path, monkeypatch) -> None:
    for name in ("encoder", "attributes"):
        shutil.copy(assets.ASSETS / f"{name}.safetensors", tmp_path)
    monkeypatch.setattr(assets, "ASSETS", tmp_path)


def run(config: EditConfig, cache: Cache, family: str = "ffhq", anchor: int | None = None) -> EditedCrops:
    networks = small_family(family)
    return edit(*small_clip(networks), config, small_context(cache, networks), anchor)


def saved(path: Path, contents: object) -> str:
    """Save a user's weights file and return its path."""
    torch.save(contents, path)
    return str(path)


def test_a_users_direction_moves_the_codes_and_is_recorded(cache, tmp_path):
    np.save(tmp_path / "own.npy", np.arange(STYLE_DIM))
    config = one_edit("direction", file=str(tmp_path / "own.npy"), rows=[2], strength=-0.5)
    result = run(config, cache, "mobile")
    torch.testing.assert_close((result.codes - CODES)[:, 2], -0.5 * torch.arange(16.0).expand(5, -1))
    assert torch.equal(result.codes[:, 3:], CODES[:, 3:])
    assert result.domain == "in"
    assert cache.info(result.folder)["weights"][0]["name"] == "own.npy"
    np.save(tmp_path / "own.npy", np.ones(STYLE_DIM))
    assert run(config, cache, "mobile").key != result.key


def test_directions_that_come_with_the_package_are_found_by_name(cache, tmp_path, own_assets):
    assets.save_asset(tmp_path / "directions.safetensors", {"smile": torch.ones(8, STYLE_DIM)}, "directions", {})
    result = run(one_edit("direction", "smile", strength=1.5), cache, "mobile")
    torch.testing.assert_close(result.codes, CODES + 1.5)
    with pytest.raises(WeightsError, match="'smil'; did you mean smile"):
        run(one_edit("direction", "smil"), cache, "mobile")


def test_sefa_and_ganspace_take_the_component_asked_for(cache, tmp_path):
    sefa = run(one_edit("sefa", component=2, rows=[1]), cache).codes - CODES
    torch.testing.assert_close(sefa[0, 1:2], sefa_direction(tiny_generator(), 2, [1]), atol=1e-5, rtol=0)
    state = {"comp": torch.eye(STYLE_DIM)[:3], "std": torch.tensor([1.0, 2.0, 4.0])}
    pca = run(one_edit("ganspace", file=saved(tmp_path / "pca.pt", state), component=1, rows=[0]), cache)
    assert (pca.codes - CODES)[:, 0, 1].tolist() == pytest.approx([2.0] * 5, abs=1e-5)


@torch.no_grad()
def test_a_latent_transformer_moves_codes_by_its_coefficient(cache, tmp_path):
    network = LatentTransformerNetwork(8, STYLE_DIM)
    file = saved(tmp_path / "net.pt", network.state_dict())
    result = run(one_edit("transformer", file=file, strength=0.5), cache)
    torch.testing.assert_close(result.codes, network(CODES, torch.full((5,), 0.5)))


@torch.no_grad()
def test_style_directions_change_the_generator_and_leave_the_codes(cache, tmp_path, monkeypatch):
    generator = tiny_generator()
    channels = sum(len(layer.bias) for layer in generator.style_space(with_rgb=False))
    np.save(tmp_path / "s.npy", np.ones(channels))
    result = run(one_edit("style", file=str(tmp_path / "s.npy"), strength=0.5), cache)
    assert torch.equal(result.codes, CODES)
    torch.testing.assert_close(result.generator.state_dict()[BIAS], generator.state_dict()[BIAS] + 0.5)

    relevance = np.zeros((channels, 6), np.float32)
    relevance[3] = colour_model().text("red") - colour_model().text("green")
    np.save(tmp_path / "relevance.npy", relevance)
    texts = {"source": "green", "target": "red"}
    result = run(one_edit("style_text", file=str(tmp_path / "relevance.npy"), **texts, strength=2.0), cache)
    change = result.generator.state_dict()[BIAS] - generator.state_dict()[BIAS]
    assert change.nonzero().tolist() == [[3]]  # the one channel that matters to the texts
    assert change[3] == pytest.approx(2 * style_std(generator)[3].item(), rel=1e-4)


@torch.no_grad()
def test_a_checkpoint_replaces_the_generator(cache, tmp_path):
    base = tiny_generator()
    adapted = tiny_generator(seed=3)
    file = saved(tmp_path / "elf.pt", {"g_ema": adapted.state_dict()})
    result = run(one_edit("checkpoint", file=file), cache)
    assert result.domain == "out"
    assert torch.equal(result.codes, CODES)
    assert torch.equal(result.generator.synthesis(CODES), adapted.synthesis(CODES))
    half = run(one_edit("checkpoint", file=file, strength=0.5), cache).generator
    torch.testing.assert_close(half.conv1.conv.weight, (base.conv1.conv.weight + adapted.conv1.conv.weight) / 2)


def test_a_generator_difference_is_added_to_the_clips_generator(cache, tmp_path, own_assets):
    state = tiny_generator().state_dict()
    name = "conv1.conv.weight"
    tensors = {name: torch.ones_like(state[name])}
    assets.save_asset(tmp_path / "style.safetensors", tensors, "generator_difference", {}, half=False)
    edited = run(one_edit("generator", "style", strength=0.5), cache, "mobile").generator.state_dict()
    torch.testing.assert_close(edited[name], state[name] + 0.5)
    assert torch.equal(edited[BIAS], state[BIAS])


def test_a_mapper_for_other_codes_is_refused(cache, tmp_path):
    torch.save({"state_dict": LevelsMapper(8, 8).state_dict()}, tmp_path / "mapper.pt")
    with pytest.raises(WeightsError):
        run(one_edit("mapper", file=str(tmp_path / "mapper.pt")), cache)


def test_several_edits_are_applied_one_after_the_other(cache, tmp_path):
    parts = []
    for name, value in {"a": 1.0, "b": 10.0}.items():
        np.save(tmp_path / f"{name}.npy", np.full(STYLE_DIM, value))
        parts.append(one_edit("direction", name=name, file=str(tmp_path / f"{name}.npy"), strength=0.5))
    both = run(EditConfig("a+b", "", strength=2.0, stack=parts), cache)
    torch.testing.assert_close(both.codes, CODES + 11)
    keys = {run(config, cache).key for config in (*parts, EditConfig("a+b", "", stack=parts))}
    assert len(keys | {both.key}) == 4


def test_the_anchor_is_a_frame_of_the_clip(cache):
    assert run(one_edit("sefa"), cache).anchor == 2
    assert run(one_edit("sefa"), cache, anchor=4).anchor == 4
    with pytest.raises(ConfigError, match=r"anchor = 9.*0 to 4"):
        run(one_edit("sefa"), cache, anchor=9)


def test_settings_are_in_the_cache_key_and_results_are_reused(cache):
    configs = [one_edit("sefa", **changes) for changes in ({}, {"component": 1}, {"rows": [1]}, {"strength": 2})]
    assert len({run(config, cache).key for config in configs}) == len(configs)
    records = list(cache.records)
    run(configs[0], cache)
    assert cache.records == records
