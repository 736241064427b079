"""Saving the result of ``make_consistent``, and what ``load`` says about folders that it can't read."""

import copy
import json
import pickle
import shutil

import numpy as np
import pytest
import torch
from PIL import Image
from safetensors import safe_open
from safetensors.torch import load_file, save_file
from tiny import ROOT
from tiny_assets import random_weights
from torch import nn

import tempcons
from tempcons.base.frames import to_frames
from tempcons.errors import InputError


def decoder() -> nn.Module:
    frozen = nn.Linear(16, 192).requires_grad_(False)
    layers = nn.Unflatten(1, (3, 8, 8)), nn.Conv2d(3, 3, 1), nn.Upsample((49, 65), mode="bicubic"), nn.Tanh()
    return nn.Sequential(frozen, *layers)


@pytest.fixture(scope="module")
def saved(tmp_path_factory):
    """The original generator, its result, and the folder of that."""
    torch.manual_seed(0)
    folder = tmp_path_factory.mktemp("saved")
    generator = decoder()
    codes = torch.randn(1, 16) + torch.randn(4, 16) / 9
    quick = "phase1.steps=1", "phase2.steps=2", "min_sharpness=0", "flow=dis"
    with random_weights(folder / "weights"):
        result = tempcons.make_consistent(generator, codes, *quick)
    return generator, result, result.save(folder / "new" / "result")


def test_a_saved_result_has_a_runs_files_and_loads_exactly(saved, tmp_path):
    generator, result, folder = saved
    files = {"direct.mp4", "phase1.mp4", "phase2.mp4", "report.html", "metrics.json", "manifest.json", "curves.csv"}
    assert files < {path.name for path in folder.iterdir()}
    assert json.loads((folder / "metrics.json").read_bytes())["phase2"]["e_warp"] == result.metrics["e_warp"]
    weights = [name for name in load_file(folder / "result.safetensors") if name.startswith("weights.")]
    assert sorted(weights) == ["weights.2.bias", "weights.2.weight"], "only what phase 2 has changed"
    before = copy.deepcopy(generator.state_dict())
    loaded = tempcons.load(tempcons.load(folder, generator).save(tmp_path), generator)
    assert loaded.codes.equal(result.codes)
    assert loaded.frames.equal(result.frames)
    assert loaded.metrics == result.metrics
    assert not loaded.generator[2].weight.equal(generator[2].weight)
    assert generator[2].weight.equal(before["2.weight"])


@pytest.mark.slow
@pytest.mark.parametrize("release", ["7295b76", "247d25e", "8173fcd", "b3f7e95e"])
def test_an_earlier_result_of_the_published_generator_renders_its_frames(release):
    """These show real people, and have 6 MB each. ``tests/stored`` has the results of a toy generator."""
    if not (folder := ROOT.parent / "shared" / "stored" / release / "run").is_dir():
        pytest.skip(f"no {folder}")
    result = tempcons.load(folder)
    stored = np.array(Image.open(folder / "last_frame.png"), int)
    assert np.abs(to_frames(result.moved_frames)[-1] - stored).max() <= 2


def test_a_saved_result_goes_into_a_table(saved):
    _, result, folder = saved
    assert tempcons.read_jobs(folder.parent, metrics=True).e_warp.to_dict() == {"result": result.metrics["e_warp"]}


def test_a_result_can_be_pickled(saved):
    assert pickle.loads(pickle.dumps(saved[1])).frames.equal(saved[1].frames)


def test_a_notebook_shows_the_videos_and_the_table(saved):
    generator, result, folder = saved
    for view in (result._repr_html_(), tempcons.load(folder, generator)._repr_html_()):
        assert '<video src="data:video/mp4' in view
        assert "after phase 2" in view
        assert f"{result.metrics['sharpness']:.3f}" in view


@pytest.mark.parametrize(
    ("generator", "message"),
    [
        (lambda: None, "was made with a generator of your own; pass it as generator="),
        (decoder, "another generator: 0.bias has other values"),
        (lambda: decoder()[:1].append(nn.Identity()).append(nn.Conv2d(3, 3, 1)), "another generator"),
        (lambda: nn.Linear(2, 2), "another generator: only one of them has"),
    ],
)
def test_another_generator_is_refused(saved, generator, message):
    torch.manual_seed(1)
    with pytest.raises(InputError, match=message):
        tempcons.load(saved[2], generator())


def with_header(path, **changes):
    with safe_open(path, "pt") as file:
        header = json.loads(file.metadata()["tempcons"]) | changes
    save_file({name: value.clone() for name, value in load_file(path).items()}, path, {"tempcons": json.dumps(header)})


@pytest.mark.parametrize(
    ("damage", "message"),
    [
        (lambda path: path.write_bytes(b""), "is damaged"),
        (lambda path: path.write_bytes(path.read_bytes()[:-9]), "is damaged"),
        (lambda path: path.write_bytes(path.read_bytes()[:-9] + 9 * b"\x07"), "the checksum differs"),
        (lambda path: save_file({"w": torch.ones(2)}, path), "is damaged"),
        (lambda path: with_header(path, generator={"name": "os.system"}), "the checksum differs"),
        (lambda path: with_header(path, format=3), "has format 3, and this version reads format 2; upgrade tempcons"),
        (lambda path: path.unlink(), r"for a run from before 1\.0, tempcons repeat \S+copy gives one that loads"),
        (lambda path: path.with_name("multirun.yaml").touch(), "is the folder of a sweep"),
        (lambda path: shutil.rmtree(path.parent), "is no folder"),
    ],
)
def test_a_folder_that_cannot_be_read_gives_one_error(saved, tmp_path, damage, message):
    damage(shutil.copytree(saved[2], tmp_path / "copy") / "result.safetensors")
    with pytest.raises(InputError, match=message):
        tempcons.load(tmp_path / "copy", saved[0])
