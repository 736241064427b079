"""The checkpoints of RAFT's authors: wherever a flow is named, and with their real weights if those are at hand."""

import math
import zipfile
from pathlib import Path

import numpy as np
import pytest
import torch
from command_line import exit_code
from composed import parsed
from oracle_state import manifest, manifest_state
from PIL import Image
from tiny import ROOT, gradient, same_state, tiny_codes, tiny_generator
from torchvision.models.optical_flow import raft_small

import tempcons
from tempcons.base.cache import hash_file
from tempcons.commands import metrics
from tempcons.errors import WeightsError
from tempcons.networks.family import load_flow
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import fetch
from tempcons.networks.weights.load import load_raft
from tempcons.run.metrics import files

PUBLISHED = ROOT.parent / "shared" / "data" / "weights" / "raft-small.pth"


def save_checkpoint(path: Path, size: str = "small") -> dict[str, torch.Tensor]:
    """Write random weights as the authors' training does, and return them without its prefix."""
    shapes = manifest_state(f"manifest_raft_{size}_original")
    state = {name: (0.01 * torch.rand(tensor.shape)).to(tensor.dtype) for name, tensor in shapes.items()}
    torch.save({f"module.{name}": tensor for name, tensor in state.items()}, path)
    return state


@pytest.fixture
def no_downloads(tmp_path, monkeypatch) -> None:
    monkeypatch.setenv(registry.CACHE_VARIABLE, str(tmp_path / "cache"))
    monkeypatch.setenv("TEMPCONS_OFFLINE", "1")


@pytest.mark.parametrize("size", ["small", "large"])
def test_each_tensor_gets_its_name_in_torchvision(tmp_path, size):
    state = save_checkpoint(tmp_path / "raft.pth", size)
    names = manifest("raft_key_mapping")["sizes"][size]["map"]
    assert same_state(load_raft(tmp_path / "raft.pth"), {new: state[old] for old, new in names.items()})


def prefixed(prefix: str, state: dict[str, torch.Tensor]) -> dict[str, torch.Tensor]:
    return {prefix + name: tensor for name, tensor in state.items()}


def test_the_forms_of_other_training_scripts_load(tmp_path):
    path = tmp_path / "raft.ckpt"
    authors = save_checkpoint(path)
    vision = load_raft(path).state_dict()
    forms = [
        {"state_dict": prefixed("model.", vision), "epoch": 1, "hyper_parameters": {}},
        {"state_dict": prefixed("raft.", authors) | {"loss.weight": torch.ones(1)}, "epoch": 1},
        {"params": authors},
        prefixed("flow.module.", authors),
    ]
    for form in forms:
        torch.save(form, path)
        assert same_state(load_raft(path), vision)
    torch.save({"state_dict": prefixed("student.", vision) | prefixed("teacher.", vision)}, path)
    with pytest.raises(WeightsError, match=r"several RAFT networks \(student\., teacher\.\)"):
        load_raft(path)


def test_the_authors_archive_names_the_files_to_take(tmp_path):
    with zipfile.ZipFile(tmp_path / "models.zip", "w") as archive:
        for name in ("chairs", "kitti", "sintel", "small", "things"):
            archive.writestr(f"models/raft-{name}.pth", b"")
    remedy = "unpack it, and give models/raft-things.pth for RAFT-large, or models/raft-small.pth for RAFT-small"
    with pytest.raises(WeightsError, match=remedy):
        load_raft(tmp_path / "models.zip")


def write_frames(folder: Path, height: int, width: int) -> str:
    folder.mkdir()
    for t in range(2):
        Image.fromarray(np.full((height, width, 3), t, np.uint8)).save(folder / f"{t}.png")
    return str(folder)


def test_weights_that_are_not_finite_are_refused(tmp_path, capsys):
    state = save_checkpoint(tmp_path / "raft.pth")
    state["update_block.flow_head.conv2.bias"][0] = math.nan
    torch.save(state, tmp_path / "raft.pth")
    assert exit_code(metrics.main, [write_frames(tmp_path / "a", 16, 16), "--flow", f"{tmp_path}/raft.pth"]) == 1
    assert "raft.pth: update_block.flow_head.conv2.bias has numbers that are not finite" in capsys.readouterr().err


def test_frames_that_dont_fit_the_memory_are_refused_before_any_video_is_measured(tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(files, "free_memory", lambda: 6 * 10**9)
    arguments = [
        write_frames(tmp_path / "small", 16, 16),
        write_frames(tmp_path / "large", 1080, 1920),
        "--flow",
        "raft",
    ]
    assert exit_code(metrics.main, arguments) == 1
    [line] = capsys.readouterr().err.splitlines()  # a blank video that is measured gets a line too
    assert "large at 1920x1080, and 6.0 GB are free" in line
    assert exit_code(metrics.main, [*arguments, *line[line.index("--size") :].split()]) == 0


@pytest.mark.parametrize(
    ("settings", "updates"),
    [
        ("", 2),
        ("family.flow.weights=raft-small", 12),
        ("family.flow.weights=raft-small family.flow.updates=2", 2),
        ("flow=raft_large", 12),
        ("flow=raft_large family.flow.updates=5", 5),
        ("family=ffhq family.flow.weights=raft-small", 20),
        ("family=ffhq flow=raft_large", 20),
        ("family=ffhq flow=raft_large flow.updates=12", 12),
    ],
)
def test_the_updates_suit_the_weights_unless_they_are_typed(settings, updates):
    assert parsed(*settings.split()).family.flow.network.values["updates"] == updates


def test_weights_that_the_chosen_flow_doesnt_take_get_a_warning(caplog):
    parsed("flow=dis", "family.flow.size=64")
    assert not caplog.records
    assert not parsed("flow=dis", "family.flow.weights=mine.pth").family.flow.weights
    assert "family.flow.weights has no effect" in caplog.text


@pytest.mark.parametrize(
    "settings",
    ["family.flow.weights={}", "flow=raft_small|flow.weights={}", "flow=raft_large|family.flow.weights={}"],
)
def test_a_run_reads_and_records_a_file(tmp_path, settings):
    path = tmp_path / "my raft (1).pth"
    save_checkpoint(path)
    config = parsed(*settings.format(f"'{path}'").split("|"))
    network, [record] = load_flow(config.family.flow)
    assert network.name.startswith("raft-small-")
    assert record["sha256"] == hash_file(path)
    assert not [name for name in config.official_weights() if name.startswith("raft")]


@pytest.mark.parametrize("size", ["small", "large"])
def test_a_registered_checkpoint_replaces_torchvisions(tmp_path, no_downloads, size):
    config = parsed(f"flow=raft_{size}")
    assert f"raft-{size}" in config.official_weights()
    save_checkpoint(tmp_path / "raft.pth", size)
    fetch([f"raft-{size}={tmp_path}/raft.pth"])
    network, [record] = load_flow(config.family.flow)
    assert network.name == f"raft-{size}-12"
    assert record["sha256"] == hash_file(tmp_path / "raft.pth")


def test_other_files_cant_be_registered(tmp_path, no_downloads):
    save_checkpoint(tmp_path / "small.pth")
    with pytest.raises(WeightsError, match="not raft-large: it holds raft-small-original"):
        fetch([f"raft-large={tmp_path}/small.pth"])
    torch.save(raft_small().state_dict(), tmp_path / "untrained.pth")
    with pytest.raises(WeightsError, match="ad48884c expected"):
        fetch([f"raft-small={tmp_path}/untrained.pth"])
    assert not list(registry.weights_folder().glob("*.pth"))


def test_the_metric_takes_a_file(tmp_path):
    save_checkpoint(tmp_path / "raft.pth")
    assert tempcons.WarpError(tmp_path / "raft.pth").flow.name == "raft-small-20"
    with pytest.raises(WeightsError, match=r"no file missing\.pth"):
        tempcons.WarpError("missing.pth")


def test_the_command_names_the_flows_that_it_knows(capsys):
    assert exit_code(metrics.main, ["video.mp4", "--flow", "rafts"]) == 2
    assert "raft-large, or the path of a RAFT checkpoint" in capsys.readouterr().err


@pytest.fixture
def published() -> Path:
    if not PUBLISHED.is_file():
        pytest.skip("the checkpoint of RAFT's authors isn't beside the checkout")
    return PUBLISHED


def shifted_pair(shift: int) -> tuple[torch.Tensor, torch.Tensor]:
    """A texture (1, 3, 128, 128), and the same one moved to the right by ``shift`` px."""
    noise = torch.randn(1, 3, 32, 40, generator=torch.Generator().manual_seed(0))
    texture = torch.nn.functional.interpolate(noise / 3, scale_factor=4, mode="bicubic").clamp(-1, 1)
    return texture[..., shift : shift + 128].clone(), texture[..., :128].clone()


@pytest.mark.parametrize("shift", [1, 3, 10])
@pytest.mark.parametrize("in_bfloat16", [False, True])
def test_the_real_weights_find_a_shift_and_pass_gradients(published, shift, in_bfloat16):
    images = [image.requires_grad_() for image in shifted_pair(shift)]
    with torch.autocast("cpu", torch.bfloat16, enabled=in_bfloat16):
        forward, backward = tempcons.pretrained_raft(published).pair(*images)
    truth = torch.tensor([shift, 0.0]).view(1, 2, 1, 1)
    for error in (forward - truth, backward + truth):
        assert error[..., 16:-16, 16:-16].norm(dim=1).mean() < 0.5  # 0.2 to 0.3 px on this texture
    (forward + backward).abs().mean().backward()
    assert all(0 < gradient(image).abs().sum() < math.inf for image in images)


@pytest.mark.slow
def test_the_real_weights_train_both_phases_by_the_flows_error_alone(published):
    generator = tiny_generator()
    codes = tiny_codes(generator)[:3]
    flow = "flow=raft_small", f"flow.weights={published}"
    losses = "lambda_photo=0", "lambda_rf=0", "lambda_r=0", "phase1.epochs=1", "phase2.epochs=1"
    result = tempcons.make_consistent(generator, codes, "recipe=paper_literal", *flow, *losses)
    assert result.frames.isfinite().all()
    assert not torch.equal(result.codes, codes)
    assert not same_state(result.generator, generator.state_dict())
