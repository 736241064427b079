"""Parity with the reference implementations, on the cases that tests/oracles/README.md describes."""

from dataclasses import replace
from pathlib import Path

import pytest
import torch
from oracle_state import (
    Case,
    cases,
    fill_by_rule,
    filled,
    images,
    load_case,
    manifest_state,
)
from torch import Tensor, nn

from tempcons.base.frames import to_frames
from tempcons.networks.encoders import E4EEncoder, IRBackbone, ReStyleEncoder
from tempcons.networks.latent_transformer import EDITED_ROWS, LatentTransformerNetwork
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.raft import RaftFlow
from tempcons.networks.stylegan2 import CHANNELS, Generator
from tempcons.networks.training.losses import nearby_codes
from tempcons.networks.weights.layouts import generator_settings, recognise
from tempcons.networks.weights.load import build_generator, inspect, load_generator, load_raft

pytestmark = pytest.mark.filterwarnings("ignore::UserWarning")


@pytest.fixture(autouse=True)
def _no_grad():
    with torch.no_grad():
        yield


@pytest.mark.parametrize("path", cases("rosinality_generator"))
def test_oracle_rosinality_generator(path: Path) -> None:
    case = load_case(path)
    constructor = case.info["constructor"]
    channels = {size: min(512, 16384 * constructor["channel_multiplier"] // size) for size in CHANNELS}
    g = filled(
        Generator(constructor["size"], constructor["style_dim"], constructor["n_mlp"], channels),
        case.info["state_rule"],
    )
    case.close("image_w_plus", g.synthesis(case.inputs["w_plus"]))
    noise = [case.inputs[f"noise_{i}"] for i in range(len(g.const_noises()))]
    case.close("image_w_plus_noise_given", g.synthesis(case.inputs["w_plus"], noise))
    case.close("w_of_z", g.style(case.inputs["z"]))
    codes = g.mapping(case.inputs["z"], 0.7, case.inputs["truncation_latent"])
    case.close("latents_z_trunc07", codes)
    case.close("image_z_trunc07", g.synthesis(codes))
    row = case.number_in_calls("inject_index")
    mixed = torch.cat([g.mapping(case.inputs["z"])[:, :row], g.mapping(case.inputs["z_mix"])[:, row:]], 1)
    case.close("latents_mix", mixed)
    case.close("image_mix", g.synthesis(mixed))


@pytest.mark.slow
@pytest.mark.parametrize("path", cases("e4e_encoder"))
def test_oracle_e4e_encoder(path: Path) -> None:
    case = load_case(path)
    constructor = case.info["constructor"]
    encoder = E4EEncoder(constructor["stylegan_size"])
    _check_encoder(case, filled(encoder, case.info["state_rule"]))


@pytest.mark.slow
@pytest.mark.parametrize("path", cases("restyle_psp_encoder"))
def test_oracle_restyle_psp_encoder(path: Path) -> None:
    _check_restyle(load_case(path), progressive=False)


@pytest.mark.parametrize("path", cases("restyle_e4e_encoder"))
def test_oracle_restyle_e4e_encoder(path: Path) -> None:
    _check_restyle(load_case(path), progressive=True)


def _check_restyle(case: Case, progressive: bool) -> None:
    constructor = case.info["constructor"]
    encoder = ReStyleEncoder(constructor["n_styles"], progressive)
    _check_encoder(case, filled(encoder, case.info["state_rule"]))


def _check_encoder(case: Case, encoder: IRBackbone) -> None:
    x = images(case.inputs["image_uint8"])
    case.close("body", encoder.body(encoder.input_layer(x))[:, ::32, ::4, ::4])
    case.close("codes", encoder(x))


@pytest.mark.parametrize("path", cases("styleclip_levels_mapper"))
def test_oracle_styleclip_levels_mapper(path: Path) -> None:
    case = load_case(path)
    constructor = case.info["constructor"]
    w = case.inputs["w"]
    used = {"course_mapping": "coarse", "medium_mapping": "medium", "fine_mapping": "fine"}
    levels = [name for name, level in used.items() if not constructor[f"no_{level}_mapper"]]
    mapper = LevelsMapper(w.shape[2], w.shape[1], levels)
    mapper = filled(mapper, case.info["state_rule"])
    delta = mapper(w)
    case.close("delta", delta)
    case.close("edited", w + 0.1 * delta)
    if "first_group_after_pixel_norm" in case.outputs and "course_mapping" in levels:
        first_group = mapper.get_submodule("course_mapping.mapping.0")
        case.close("first_group_after_pixel_norm", first_group(w[:, :4]))


@pytest.mark.parametrize("path", cases("latent_transformer"))
def test_oracle_latent_transformer(path: Path) -> None:
    case = load_case(path)
    w, coefficient = case.inputs["w"], case.inputs["coeff"]
    network = filled(LatentTransformerNetwork(w.shape[1], w.shape[2]), case.info["state_rule"])
    case.close("w_edited", network(w, coefficient))
    case.close("w_edited_first_11_rows", network(w, coefficient, rows=EDITED_ROWS))


@pytest.mark.parametrize("path", cases("nvlabs_generator"))
def test_oracle_nvlabs_generator(path: Path) -> None:
    case = load_case(path)
    constructor = case.info["constructor"]
    clamp = constructor["synthesis_kwargs"].get("conv_clamp")
    checkpoint = recognise(case.state)
    g = build_generator(replace(checkpoint, options=constructor))
    mean = checkpoint.latent_avg
    assert (g.size, g.style_dim, g.z_dim) == (constructor["img_resolution"], constructor["w_dim"], constructor["z_dim"])
    assert g.conv_clamp == clamp
    z, cutoff = case.inputs["z"], case.info["truncation_cutoff"]
    _check_synthesis(case, g)
    case.close("ws", g.mapping(z))
    codes = g.mapping(z, 0.5, mean)
    case.close("ws_psi05", codes)
    truncated = torch.cat([g.mapping(z, 0.7, mean)[:, :cutoff], g.mapping(z)[:, cutoff:]], 1)
    case.close("ws_psi07_cutoff", truncated)
    case.close("image_z_psi05_const", g.synthesis(codes))


def _check_synthesis(case: Case, g: Generator) -> None:
    case.close("image_const", g.synthesis(case.inputs["ws"]))
    case.close("image_none", g.synthesis(case.inputs["ws"], noise="none"))


@pytest.mark.parametrize("path", cases("nvlabs_tiny"))
def test_oracle_nvlabs_tiny_snapshot(path: Path) -> None:
    case = load_case(path)
    file = path.parent / case.info["pickle_file"]
    loaded = load_generator(file)
    _check_state(inspect(file).state, case)
    _check_synthesis(case, loaded.generator)
    case.close("ws_psi05", loaded.generator.mapping(case.inputs["z"], 0.5, loaded.latent_avg))


@pytest.mark.parametrize("path", cases("pti_tiny"))
def test_oracle_pti_tiny_module(path: Path) -> None:
    case = load_case(path)
    file = path.parent / case.info["pt_file"]
    _check_state(inspect(file).state, case)
    _check_synthesis(case, load_generator(file).generator)


def _check_state(state: dict[str, Tensor], case: Case) -> None:
    """Assert that a state dict equals the recorded one."""
    expected = recognise(case.state).state
    assert set(state) == set(expected)
    assert all(torch.equal(state[key], value) for key, value in expected.items())


@pytest.mark.parametrize("path", [*cases("raft_large"), *cases("raft_small")])
def test_oracle_raft(path: Path, tmp_path: Path) -> None:
    case = load_case(path)
    size = "large" if "large" in path.name else "small"
    state = fill_by_rule(manifest_state(f"manifest_raft_{size}_original"), case.info["state_rule"])
    torch.save(state, tmp_path / "raft.pth")
    network = load_raft(tmp_path / "raft.pth")
    first = images(case.inputs["image1_uint8"])
    second = images(case.inputs["image2_uint8"])
    updates = case.number_in_calls("iters")
    flows = network(first, second, num_flow_updates=updates)
    case.close("flow_up", flows[-1])
    case.close("flow_up_iter1", flows[0])
    case.close("flow_up", RaftFlow(network, updates).pair(first, second)[0])


@pytest.mark.parametrize("path", cases("locality_code"))
def test_oracle_locality_code(path: Path) -> None:
    case = load_case(path)
    moved = nearby_codes(case.inputs["fixed_w"], case.inputs["new_w"], case.info["alpha"])
    torch.testing.assert_close(moved, case.outputs["moved"], rtol=1e-5, atol=1e-6)
    frame = to_frames(case.inputs["image"])[0]
    assert (frame == case.outputs["image_uint8_final"].numpy()).all()


def on_meta(make) -> nn.Module:
    with torch.device("meta"):
        return make()


MANIFESTS = {
    "manifest_rosinality_1024": lambda: Generator(1024),
    "manifest_e4e_encoder_1024": lambda: E4EEncoder(1024),
    "manifest_restyle_psp_encoder_1024": lambda: ReStyleEncoder(18),
    "manifest_restyle_e4e_encoder_1024": lambda: ReStyleEncoder(18, progressive=True),
    "manifest_styleclip_levels_mapper": lambda: LevelsMapper(),
    "manifest_latent_transformer": lambda: LatentTransformerNetwork(),
}


@pytest.mark.parametrize("name", sorted(MANIFESTS))
def test_oracle_manifest_loads_at_full_size(name: str) -> None:
    state = manifest_state(name, device="meta")
    network = on_meta(MANIFESTS[name])
    assert list(network.load_state_dict(state, assign=True)) == [[], []]
    assert {k: v.dtype for k, v in network.state_dict().items()} == {k: v.dtype for k, v in state.items()}


def test_oracle_manifest_nvlabs_1024_fits_the_generator() -> None:
    checkpoint = recognise(manifest_state("manifest_nvlabs_1024", device="meta"))
    assert checkpoint.latent_avg is not None
    assert checkpoint.latent_avg.shape == (512,)
    network = on_meta(lambda: Generator(**generator_settings(checkpoint.generator)))
    assert (network.size, network.channels) == (1024, CHANNELS)
    assert list(network.load_state_dict(checkpoint.generator, assign=True)) == [[], []]
