"""Official layouts at small sizes: recognised, read, and the same images and codes come out."""

import argparse
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import numpy as np
import pytest
import torch
from safetensors.torch import save_file
from snapshots import install_names, tiny_generator, write_module, write_snapshot
from torch import Tensor, nn
from torchvision.models.optical_flow import raft_small

from tempcons.errors import WeightsError
from tempcons.networks.encoders import E4EEncoder, ReStyleEncoder
from tempcons.networks.latent_transformer import LatentTransformerNetwork
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.weights.load import (
    inspect,
    load_clip,
    load_encoder,
    load_generator,
    load_latent_transformer,
    load_mapper,
    load_raft,
    load_tensor,
)

pytestmark = pytest.mark.slow


@pytest.fixture(autouse=True)
def _no_grad():
    with torch.no_grad():
        yield


def codes(g: Generator) -> Tensor:
    return torch.randn(2, g.n_latent, g.style_dim, generator=torch.Generator().manual_seed(1))


def prefixed(prefix: str, network: nn.Module) -> dict[str, Tensor]:
    return {f"{prefix}.{key}": value for key, value in network.state_dict().items()}


@pytest.mark.parametrize(
    ("protocol", "sizes"),
    [(2, {"size": 8}), (3, {"size": 64}), (4, {"size": 16, "z_dim": 5, "style_dim": 8, "n_mlp": 4})],
)
def test_nvidias_snapshot_gives_the_same_image(protocol, sizes, tmp_path, monkeypatch):
    install_names(monkeypatch)
    g = tiny_generator(**sizes)
    mean = torch.randn(g.style_dim)
    loaded = load_generator(write_snapshot(tmp_path / "g.pkl", g, mean, protocol), sizes["size"])
    assert loaded.generator.conv_clamp == 256
    assert loaded.latent_avg is not None
    assert torch.equal(loaded.latent_avg, mean)
    assert torch.equal(loaded.generator.synthesis(codes(g)), g.synthesis(codes(g)))
    z = torch.randn(2, g.z_dim)
    assert torch.equal(loaded.generator.mapping(z), g.mapping(z))


@pytest.mark.parametrize("legacy", [False, True])
def test_a_whole_module_gives_the_same_image(legacy, tmp_path, monkeypatch):
    install_names(monkeypatch)
    g = tiny_generator(16)
    loaded = load_generator(write_module(tmp_path / "model_x_multi_id.pt", g, torch.zeros(16), legacy))
    assert torch.equal(loaded.generator.synthesis(codes(g)), g.synthesis(codes(g)))


def port_file(kind: str, path: Path, g: Generator) -> Path:
    state = g.state_dict()
    if kind == "safetensors":
        save_file({k: v.contiguous() for k, v in state.items()}, path.with_suffix(".safetensors"))
        return path.with_suffix(".safetensors")
    contents = {
        "port": {"g_ema": state, "latent_avg": torch.full((g.style_dim,), 0.5)},
        "nada": {"g_ema": state, "g_optim": {"state": {}, "param_groups": [{"lr": 0.002}]}},
        "training": {"g": state, "g_ema": state, "args": argparse.Namespace(size=16, path=Path("x"))},
        "bare": state,
        "half": {"g_ema": {k: v.half() for k, v in state.items()}},
        "parallel": {f"module.{k}": v for k, v in state.items()},
        "numpy": {"g_ema": state, "best": np.float64(0.25), "latent_avg": np.full(g.style_dim, 0.5)},
    }[kind]
    torch.save(contents, path)
    return path


@pytest.mark.parametrize("kind", ["port", "nada", "training", "bare", "safetensors", "half", "parallel", "numpy"])
def test_generator_files_of_the_port(kind, tmp_path):
    g = tiny_generator(16)
    loaded = load_generator(port_file(kind, tmp_path / "g.pt", g), 16)
    if kind in ("port", "numpy"):
        assert loaded.latent_avg is not None
        assert (loaded.latent_avg == 0.5).all()
    assert {p.dtype for p in loaded.generator.parameters()} == {torch.float32}
    tolerance = 2e-2 if kind == "half" else 0.0
    images = loaded.generator.synthesis(codes(g))
    torch.testing.assert_close(images, g.synthesis(codes(g)), rtol=tolerance, atol=tolerance)


def test_loaded_weights_are_trainable_and_own_their_memory(tmp_path):
    file = port_file("safetensors", tmp_path / "g.pt", tiny_generator(8))
    before = file.read_bytes()
    for parameter in load_generator(file).generator.parameters():
        assert parameter.requires_grad
        parameter.zero_()
    assert file.read_bytes() == before


def encoder_file(path: Path, encoder: nn.Module, g: Generator, kind: str, **changes: Any) -> Path:
    mean = torch.randn(g.n_latent, g.style_dim, generator=torch.Generator().manual_seed(2))
    contents = {
        "state_dict": prefixed("encoder", encoder) | prefixed("decoder", g),
        "opts": {"encoder_type": kind, "stylegan_size": g.size, "n_iters_per_batch": 3},
        "latent_avg": mean,
    }
    torch.save({k: v for k, v in (contents | changes).items() if v is not None}, path)
    return path


def test_e4e_gives_offsets_to_the_mean_code(tmp_path):
    g = tiny_generator(16)
    encoder = E4EEncoder(16, dim=16).eval()
    path = encoder_file(tmp_path / "e4e.pt", encoder, g, "Encoder4Editing")
    loaded = load_encoder(path, 16)
    x = torch.rand(1, 3, 256, 256) * 2 - 1
    torch.testing.assert_close(loaded(x), encoder(x) + loaded.latent_avg)
    assert torch.equal(load_generator(path).generator.synthesis(codes(g)), g.synthesis(codes(g)))


@pytest.mark.parametrize("kind", ["BackboneEncoder", "ProgressiveBackboneEncoder"])
def test_restyle_refines_step_by_step_and_may_have_more_tensors(kind, tmp_path):
    g = tiny_generator(16)
    encoder = ReStyleEncoder(g.n_latent, kind.startswith("Progressive"), dim=16).eval()
    state = prefixed("encoder", encoder) | prefixed("decoder", g) | {"encoder.unused": torch.zeros(1)}
    loaded = load_encoder(encoder_file(tmp_path / "r.pt", encoder, g, kind, state_dict=state))
    x = torch.rand(1, 3, 256, 256) * 2 - 1
    expected, shown = loaded.latent_avg[None], loaded.latent_avg[None]  # the first step sees the average image
    for _ in range(3):
        image = torch.nn.functional.adaptive_avg_pool2d(g.synthesis(shown), 256)
        expected = shown = expected + encoder(torch.cat([x, image], dim=1))
    torch.testing.assert_close(loaded(x), expected)


@pytest.mark.parametrize(
    ("changes", "message"),
    [({"latent_avg": None}, "no latent_avg"), ({"opts": {"encoder_type": "ResNet"}}, "no supported network")],
)
def test_an_encoder_that_lacks_something_is_refused(changes, message, tmp_path):
    g = tiny_generator(16)
    encoder = ReStyleEncoder(g.n_latent, dim=16)
    with pytest.raises(WeightsError, match=message):
        load_encoder(encoder_file(tmp_path / "r.pt", encoder, g, "BackboneEncoder", **changes))


def test_a_mapper_without_one_level(tmp_path):
    g = tiny_generator(64)
    mapper = LevelsMapper(16, g.n_latent, ["course_mapping", "medium_mapping"])
    state = prefixed("mapper", mapper) | prefixed("decoder", g)
    opts = argparse.Namespace(stylegan_size=64)
    torch.save({"state_dict": state, "opts": opts}, tmp_path / "m.pt")
    residual = load_mapper(tmp_path / "m.pt", g.n_latent)(codes(g))
    assert torch.equal(residual, mapper(codes(g)))
    assert residual[:, 8:].abs().max() == 0 < residual[:, :8].abs().min()
    with pytest.raises(WeightsError, match="made for 64 px, this run needs 1024 px"):
        load_mapper(tmp_path / "m.pt", 18)


def test_latent_transformer_and_raft(tmp_path):
    network = LatentTransformerNetwork(6, 16)
    raft = raft_small(weights=None)
    torch.save(network.state_dict(), tmp_path / "tnet_15.pth.tar")
    torch.save(raft.state_dict(), tmp_path / "raft.pth")
    w = torch.randn(2, 6, 16)
    amount = torch.tensor([1.0, -0.5])
    assert torch.equal(load_latent_transformer(tmp_path / "tnet_15.pth.tar")(w, amount), network(w, amount))
    loaded = load_raft(tmp_path / "raft.pth").state_dict()
    assert all(torch.equal(loaded[key], value) for key, value in raft.state_dict().items())


def test_tensors_and_arrays(tmp_path):
    torch.save(torch.zeros(1, 18, 512), tmp_path / "0.pt")
    np.save(tmp_path / "0.npy", np.zeros((1, 18, 512)))
    for name in ("0.pt", "0.npy"):
        assert inspect(tmp_path / name).kind == "tensor"
        assert load_tensor(tmp_path / name).shape == (1, 18, 512)


def test_files_for_something_else_say_what_they_hold(tmp_path):
    torch.save({"g_ema": tiny_generator(16).state_dict()}, tmp_path / "g.pt")
    with pytest.raises(WeightsError, match="made for 16 px, this run needs 32 px"):
        load_generator(tmp_path / "g.pt", 32)
    torch.save(LatentTransformerNetwork(6, 16).state_dict(), tmp_path / "t.pt")
    with pytest.raises(WeightsError, match="holds latent-transformer, not stylegan2"):
        load_generator(tmp_path / "t.pt")
    torch.save({"some.weight": torch.zeros(4)}, tmp_path / "u.pt")
    with pytest.raises(WeightsError, match=r"no supported network \(some\.weight"):
        inspect(tmp_path / "u.pt")


@pytest.mark.parametrize("change", ["missing", "unexpected", "misshapen"])
def test_incomplete_states_name_the_tensor(change, tmp_path):
    state = tiny_generator(8).state_dict()
    if change == "missing":
        del state["to_rgb1.bias"]
    else:
        state["to_rgb1.bias" if change == "misshapen" else "to_rgb1.bias2"] = torch.zeros(1, 4, 1, 1)
    torch.save({"g_ema": state}, tmp_path / "g.pt")
    with pytest.raises(WeightsError, match=r"to_rgb1\.bias"):
        load_generator(tmp_path / "g.pt")


def test_clip_is_recognised_and_needs_its_package(tmp_path, monkeypatch):
    state = {"visual.conv1.weight": torch.zeros(64, 3, 8, 8), "token_embedding.weight": torch.zeros(9, 64)}
    torch.save(state, tmp_path / "clip.pt")
    assert inspect(tmp_path / "clip.pt").kind == "clip"
    if find_spec("open_clip") is None:
        with pytest.raises(WeightsError, match=r"tempcons\[clip\]"):
            load_clip(tmp_path / "clip.pt")


@pytest.mark.parametrize(
    "layout",
    [
        lambda g: {"g": g.state_dict(), "d": {}, "step": 3},
        lambda g: {"g": tiny_generator(8).state_dict(), "g_ema": g.state_dict()},
        lambda g: {"model": prefixed("_orig_mod.module", g)},
        lambda g: {"state_dict": g.state_dict()},
        lambda g: {"state_dict": prefixed("generator", g) | {"discriminator.weight": torch.ones(2)}, "epoch": 1},
    ],
)
def test_generators_load_as_training_scripts_save_them(layout, tmp_path):
    g = tiny_generator(16)
    torch.save(layout(g), tmp_path / "own.pt")
    assert torch.equal(load_generator(tmp_path / "own.pt").generator.synthesis(codes(g)), g.synthesis(codes(g)))


def test_a_direction_may_have_a_name_in_its_file(tmp_path):
    direction = torch.randn(1, 18, 8)
    np.savez_compressed(tmp_path / "w.npz", w=direction.double().numpy(), steps=3, note="smile")
    torch.save({"boundary": direction, "note": "smile"}, tmp_path / "w.pt")
    save_file({"w": direction}, tmp_path / "w.safetensors")
    assert [torch.equal(load_tensor(path), direction) for path in tmp_path.iterdir()] == 3 * [True]
    np.savez(tmp_path / "two.npz", age=direction, pose=direction)
    with pytest.raises(WeightsError, match=r"2 arrays \(age, pose\)"):
        load_tensor(tmp_path / "two.npz")


def test_a_users_pickled_network_gets_advice_on_saving_it(tmp_path):
    torch.save(nn.Linear(2, 2), tmp_path / "own.pt")
    with pytest.raises(WeightsError, match=r"save only the tensors, with torch\.save"):
        load_generator(tmp_path / "own.pt")
