"""The fetched weights, style files and results of earlier releases load with their values."""

import shutil
from pathlib import Path

import numpy as np
import pytest
import torch
from PIL import Image
from torch import nn

import tempcons
from tempcons.base.frames import to_frames
from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.file import read_style
from tempcons.networks.family import load_published
from tempcons.networks.weights import registry
from tempcons.networks.weights.fetch import OFFLINE_VARIABLE, fetch, fetch_packaged
from tempcons.networks.weights.load import load_tensor
from tempcons.networks.weights.settings import MOBILE

STORED = Path(__file__).parent


def test_weights_are_expected_under_their_old_file_names_and_hashes():
    lines = (STORED / "20c94c1" / "weights_files.txt").read_text(encoding="utf-8").splitlines()
    assert len(lines) == 28
    for name, file, sha256 in map(str.split, lines):
        entry = registry.entry(name)
        assert entry.path == registry.weights_folder() / file
        assert sha256 == "-" or sha256.startswith(entry.sha256 or "")


def test_a_fetched_file_is_used_without_another_download(tmp_path, monkeypatch):
    shutil.copytree(STORED / "20c94c1" / "weights", tmp_path / "weights")
    monkeypatch.setenv(registry.CACHE_VARIABLE, str(tmp_path))
    monkeypatch.setenv(OFFLINE_VARIABLE, "1")
    fetch(["interfacegan-smile"])
    direction = load_tensor(registry.verified_file("interfacegan-smile"))
    torch.testing.assert_close(direction.flatten(), torch.linspace(-1, 1, 512))


@pytest.fixture(scope="module")
def generator():
    fetch_packaged([MOBILE])
    return load_published(MOBILE, 256).generator


@pytest.mark.parametrize(("release", "size", "sharpening"), [("98f08d4", 256, 1.7), ("604e33f", 512, 0.7)])
def test_a_style_file_changes_the_generator_by_its_differences(generator, release, size, sharpening):
    style = read_style(STORED / release / "style.safetensors", "mobile")
    assert style.size == size
    assert style.frame_filter == FrameFilter(
        smoothing=0.1, saturation=1.2, shading=0.3, lines=0.4, hatching=0.5, sharpening=sharpening
    )
    before = generator.state_dict()
    after = add_difference(generator, style, 1.0).state_dict()
    changes = {name: after[name] - value for name, value in before.items() if not after[name].equal(value)}
    kernel = torch.outer(torch.linspace(0.1, 1, 128), torch.linspace(-1, 1, 64))
    expected = {"blocks.5.conv1.weight": kernel[..., None, None], "blocks.5.conv1.bias": torch.linspace(-0.5, 0.5, 128)}
    torch.testing.assert_close(changes, expected, rtol=0, atol=0.005)  # the kernel is stored in 8 bits


def decoder() -> nn.Module:
    """Return the generator that the stored results started from. It enlarges codes (B, 3, 8, 8) to 64 px."""
    tuned = nn.Conv2d(3, 3, 3, padding=1)
    frozen = nn.Conv2d(3, 3, 1, bias=False).requires_grad_(False)
    nn.init.dirac_(tuned.weight)
    nn.init.zeros_(tuned.bias)
    nn.init.dirac_(frozen.weight)
    return nn.Sequential(tuned, frozen, nn.Upsample(scale_factor=8, mode="bilinear"), nn.Tanh())


@pytest.mark.parametrize(
    ("release", "frame_ids", "e_warp", "has_flows"),
    [("7295b76", [0, 1, 2], 1.6174396932910895e-05, False), ("8173fcd", [0, 1], 2.8308215405559167e-05, True)],
)
def test_a_result_keeps_its_metrics_and_renders_its_frames(release, frame_ids, e_warp, has_flows):
    folder = STORED / release / "result"
    result = tempcons.load(folder, decoder())
    assert result.frame_ids == frame_ids
    assert result.metrics["e_warp"] == e_warp
    assert (result.flows is not None) == has_flows
    every_fourth_pixel = np.hstack(to_frames(result.moved_frames)[:, ::4, ::4])
    assert np.abs(every_fourth_pixel - np.array(Image.open(folder / "frames.png"), int)).max() <= 1
