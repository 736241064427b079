"""The manual's study of three clips; and with the real networks, the reconstruction and reusing a finished run."""

import json
import re
import shlex
import shutil
from contextlib import chdir
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
import torch
from command_line import ROOT, train
from PIL import Image
from scipy import stats
from tiny_assets import random_weights
from torchmetrics.functional.image import peak_signal_noise_ratio

import tempcons
from tempcons.base.frames import to_frames
from tempcons.errors import TempconsError
from tempcons.networks.family import load_generator_file
from tempcons.networks.weights.load import load_mapper
from tempcons.networks.weights.registry import require_file
from tempcons.studio.app.time_left import run_stages

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots", "shared_renderings")]

SHARED = ROOT.parent / "shared"
QUIET = "metrics.every_epochs=0 logger.wandb=disabled"
DIRECT = f"clip.num_frames=2 inversion=encoder phase=direct edit=smile {QUIET}"
RESULT = "pti/result.safetensors"
needs_shared = pytest.mark.skipif(not SHARED.exists(), reason="needs real clips, and the results of earlier releases")


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    """A working directory with the run "pti", whose few steps of pivotal tuning leave another person."""
    folder = tmp_path_factory.mktemp("studies")
    shutil.copy(require_file("demo-clip"), folder / "talk.mp4")
    settings = "clip.num_frames=4 inversion=pti inversion.pivotal.steps=4 phase=direct logger=csv"
    with chdir(folder):
        tempcons.edit("talk.mp4", *settings.split(), folder="pti")
        yield folder


@pytest.fixture
def command(folder, capsys):
    def run(line, code=0, cwd=folder):
        ended = train(shlex.split(line), capsys, cwd)
        assert ended.code == code, ended.out + ended.err
        return ended.out + ended.err

    return run


def metrics_in(run):
    return json.loads(Path(run, "metrics.json").read_bytes())


@needs_shared
def test_the_manuals_study_agrees_with_scipy(command, tmp_path, monkeypatch):
    """The statistics don't depend on the networks, so these are small and random."""
    for limit in "POOR_LPIPS", "POOR_FACE_LPIPS":  # a random LPIPS has another scale
        monkeypatch.setattr(f"tempcons.run.metrics.reconstruction.{limit}", 0)
    Path("clips").mkdir()
    for name in ("ravdess_sad", "ravdess_surprised", "slow_blink"):
        shutil.copy(SHARED / "data" / "whole" / f"{name}.mp4", "clips")
    manual = (ROOT / "docs" / "sweeps.md").read_text(encoding="utf-8")
    sweep, table = re.findall(r"^(?:python train\.py|tempcons) (.*study.*)$", manual, re.MULTILINE)
    short = "clip.num_frames=2 inversion=encoder phase1.steps=1 phase2.steps=2 min_sharpness=0"
    with random_weights(tmp_path / "weights"):
        printed = command(f"{sweep} {short} {QUIET}")
    latex = command(table)

    errors = {}
    for path in Path("outputs/sweeps/study").glob("*/manifest.json"):
        settings = json.loads(path.read_bytes())["settings"]
        errors[settings["lambda_r"], settings["clip"]["path"]] = 1e4 * metrics_in(path.parent)["moved"]["e_warp"]
    first, second = pd.Series(errors).unstack().sort_index().to_numpy()
    assert len(first) == 3
    assert (first != second).all()
    cells = re.findall(r"(\((\S+) ± (\S+)\)e-4( \*)?)", latex)
    for (cell, mean, deviation, _), values in zip(cells, (first, second, second - first), strict=True):
        assert cell in printed
        rounding = 0.51 * 10 ** -len(mean.partition(".")[2])
        assert [float(mean), float(deviation)] == pytest.approx([stats.tmean(values), stats.tstd(values)], abs=rounding)
    assert bool(cells[-1][-1]) == (stats.ttest_rel(first, second).pvalue < 0.05)
    assert "Differences from lambda_r=20, clip by clip" in printed
    assert "The reconstruction is poor in" in latex


def test_a_poor_reconstruction_is_reported_and_can_be_watched(command):
    printed = command("repeat pti edit.strength=0 phase=direct hydra.run.dir=watched")
    measured = metrics_in("pti")["reconstruction"]
    source, rendered = np.split(np.array(Image.open("pti/reconstruction.png"), float), 2)
    expected = peak_signal_noise_ratio(torch.tensor(rendered), torch.tensor(source), 255)
    assert measured["psnr"] == pytest.approx(expected.item(), abs=0.01)
    assert np.abs(np.hstack(to_frames(tempcons.load("watched").frames)) - rendered).mean() < 0.5
    sentence = f"a PSNR of {measured['psnr']:.1f} dB and an LPIPS of {measured['lpips']:.3f}. That is poor"
    assert re.search(f"warning: .*{sentence}.*inversion.pivotal.steps.*edit.strength=0 phase=direct", printed)
    assert sentence in printed.partition("E_warp")[2]
    assert sentence in Path("pti/report.html").read_text(encoding="utf-8")
    [log] = Path("pti/csv").rglob("metrics.csv")
    assert pd.read_csv(log)["reconstruction/lpips"].iloc[-1] == pytest.approx(measured["lpips"])


def test_a_joint_inversion_is_good_and_its_generator_needs_its_codes(command):
    steps = "inversion.codes.steps=10"
    printed = command(f"clip.num_frames=2 phase=direct {steps} hydra.run.dir=joint {QUIET}")
    assert "The reconstruction has a PSNR" in printed
    assert "poor" not in printed
    generator = "family.generator=joint/result.safetensors"
    assert "result.safetensors as codes" in command(f"{DIRECT} {generator}", code=1)
    command(f"codes=joint {generator} phase=direct hydra.run.dir=joint_again {QUIET}")
    torch.testing.assert_close(tempcons.load("joint_again").frames, tempcons.load("joint").frames)


def test_the_countdown_passes_the_stages_in_order(folder):
    steps = [step["step"] for step in json.loads((folder / "pti" / "manifest.json").read_bytes())["steps"]]
    expected = [stage.name for stage in run_stages([1])]
    positions = [expected.index(name) for name in steps if name in expected]
    assert {"invert", "edit", "metrics"} <= set(steps)
    assert positions == sorted(positions)


def test_a_repeat_from_another_folder_uses_the_cache(command, folder, tmp_path):
    assert "all stages are in the cache" in command(f"repeat {folder / 'pti'} --dry-run", cwd=tmp_path)


def test_compare_takes_the_folder_of_a_run(command, monkeypatch):
    error = command("compare talk.mp4 pti", code=1)
    assert "tempcons repeat pti phase=full" in error
    assert "1 done" in command(error.rpartition("tempcons ")[2])
    shutil.copy("talk.mp4", Path(shutil.copytree("pti", "whole"), "full.mp4"))
    compared = {}
    monkeypatch.setattr("tempcons.tools.comparison.run.run", lambda config, paths, folder: compared.update(paths))
    command("compare talk.mp4 whole")
    assert compared == {"whole": "whole/full.mp4"}


@pytest.mark.parametrize("file", [RESULT, "tuned.pt"])
def test_a_tuned_generator_edits_other_frames(command, file, tmp_path):
    tuned = tempcons.load("pti").generator.state_dict()
    torch.save(tuned, "tuned.pt")
    command(f"{DIRECT} clip.start=40 hydra.run.dir=untuned")
    command(f"{DIRECT} clip.start=40 family.generator={file} hydra.run.dir={tmp_path}")
    assert metrics_in(tmp_path)["reconstruction"]["psnr"] > metrics_in("untuned")["reconstruction"]["psnr"] + 0.5
    torch.testing.assert_close(tempcons.load(tmp_path).generator.state_dict(), tuned)
    weights = json.loads((tmp_path / "manifest.json").read_bytes())["weights"]
    assert "mobilestylegan-ffhq" in [record["name"] for record in weights]


def test_a_result_gives_its_codes(command):
    assert f"add family.generator={RESULT}" in command(f"codes=pti phase=direct {QUIET}", code=1)
    printed = command(f"codes={RESULT} family.generator={RESULT} phase=direct hydra.run.dir=again {QUIET}")
    assert "warning: codes" not in printed
    torch.testing.assert_close(tempcons.load("again").frames, tempcons.load("pti").frames)


@needs_shared
def test_a_result_that_does_not_suit_says_what_it_is_for(command):
    assert f"give {RESULT}" in command("family.generator=pti", code=1)
    with pytest.raises(TempconsError, match=r"a generator of your own; tempcons\.load"):
        load_generator_file(SHARED / "stored" / "7295b76" / "own" / "result.safetensors")
    with pytest.raises(TempconsError, match="tuned at 256 px"):
        load_generator_file(Path(RESULT), 512)
    with pytest.raises(TempconsError, match=r"holds a run's result.* as family\.generator"):
        load_mapper(Path(RESULT), 18)


def test_paths_may_be_strings(folder):
    logged = tempcons.run_pipeline(tempcons.compose(*DIRECT.split()), "python")
    jobs = tempcons.read_jobs(["pti", "python"], metrics=True)
    assert list(jobs.inversion) == ["pti", "encoder"]
    assert jobs.e_warp["python"] == logged["e_warp"]
    result = tempcons.load("python")
    frames = tempcons.render_frames(result.generator, result.codes, "frames.npy", torch.device("cpu"))
    assert np.array_equal(np.load("frames.npy"), frames.take(slice(None)))
