"""Runs and sweeps on a user's own codes, with one class and one YAML file; and what users of other templates type."""

import json
import shlex
from collections.abc import Iterator
from importlib import import_module
from pathlib import Path

import numpy as np
import pandas as pd
import pytest
import torch
from command_line import train
from composed import parsed
from lab import TOY_FILES, own_folder, write
from safetensors.torch import save_file
from tiny_assets import random_weights
from videos import encode, read_all
from wandb_files import read_run

import tempcons
from tempcons.base.frames import to_frames

pytestmark = pytest.mark.slow

TOY = "--config-dir=lab/conf family=toy debug=default trainer=cpu flow=dis min_sharpness=0 metrics.every_epochs=0"
FRAMES, CALLBACKS = 4, "_target_:pytorch_lightning.callbacks"


@pytest.fixture(scope="module")
def folder(tmp_path_factory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("codes")
    random = torch.Generator().manual_seed(0)
    codes = torch.randn(1, 24, generator=random) + 0.2 * torch.randn(FRAMES, 24, generator=random)
    save_file({"w": codes}, folder / "codes.safetensors")
    np.save(folder / "spatial.npy", codes.view(-1, 2, 3, 4))
    for name, value in {"short": codes[:3], "wide": codes.repeat(1, 2), "nan": codes / 0 * 0, "one": codes[0]}.items():
        torch.save(value, folder / f"{name}.pt")
    (folder / "attack.pt").write_bytes(b"cos\nsystem\n(S'touch it_ran'\ntR.")
    texture = torch.nn.functional.interpolate(torch.randn(1, 3, 6, 8, generator=random), (96, 128), mode="bicubic")
    encode(folder / "source.mp4", to_frames(torch.cat([texture.roll(shift, 3) for shift in range(FRAMES)])))
    encode(folder / "square.mp4", read_all(folder / "source.mp4")[:, :, :96])
    with own_folder(folder), random_weights(folder / "weights"):
        write(folder, TOY_FILES)
        yield folder


@pytest.fixture
def run(folder, capsys):
    def run(arguments: str, code: int = 0) -> str:
        ended = train(shlex.split(f"{TOY} {arguments}"), capsys, folder)
        assert ended.code == code, ended.out + ended.err
        return ended.out + ended.err

    return run


def settings_of(run: Path) -> dict:
    return json.loads((run / "manifest.json").read_bytes())["settings"]


def test_a_sweep_gives_its_table_its_report_and_wandb_runs(folder, run, capsys, monkeypatch):
    monkeypatch.setattr("matplotlib.figure.Figure.savefig", lambda *_, **__: None)  # it takes seconds
    monitor = "+callbacks.lr._target_=pytorch_lightning.callbacks.LearningRateMonitor"
    printed = run(f"-m codes=codes.safetensors lambda_r=1,900 alpha=0.04,0.12 sweep.name=s {monitor}")
    sweep = folder / "outputs" / "sweeps" / "s"
    assert printed.count("phase 1: from the cache") == 2
    assert "<picture>" in (sweep / "report.html").read_text("utf-8")
    results = tempcons.read_metrics(sweep).query("is_result")
    assert results.e_warp.nunique() == 4
    for job in results.itertuples():
        logged = read_run(sweep / job.job)
        assert logged.summary["e_warp"] == job.e_warp
        assert "side_by_side" in logged.history[-1]
    rates = pd.DataFrame(logged.history).dropna(subset="phase2-lr-Muon/pg1")
    assert rates["phase2-step"].tolist() == [1, 2, 3]
    assert logged.axes["phase2-*"] == "phase2-step"

    command, _, header, *_ = train(["sweep", "table", str(sweep)], capsys, folder).out.splitlines()
    assert "lambda_r" in header
    assert command.startswith("`python train.py -m --config-dir=")
    pasted = train(shlex.split(command.strip("`"))[2:], capsys, folder)
    assert pasted.code == 0
    assert pasted.out.count("is already finished") == 4


def test_a_run_with_a_source_loads_and_repeats(folder, run, capsys):
    printed = run("codes=codes.safetensors clip.path=source.mp4 clip.start=1 anchor=3 logger=csv stitch.detail=false")
    latest = (folder / "outputs" / "latest").resolve()
    assert "warning: a run on your own codes ignores stitch.detail" in printed
    assert "_codes_" in latest.name
    assert settings_of(latest)["domain"]["name"] == "in"
    assert read_all(latest / "input.mp4").shape == (3, 48, 64, 3)
    result = tempcons.load(latest, import_module("toy").Toy())
    assert result.frame_ids == [1, 2, 3]
    assert result.metrics["source/e_warp"] > 0
    [stage] = (
        step for step in json.loads((latest / "manifest.json").read_bytes())["steps"] if step["step"] == "phase2"
    )
    assert np.array_equal(to_frames(result.frames), np.load(folder / stage["path"] / "frames.npy")[:, :48])
    assert "phase 2: from the cache" in train(["repeat", str(latest), "--allow-code"], capsys, folder).out


def test_spatial_codes_get_their_defaults_unless_one_is_typed(folder, run):
    run("codes=spatial.npy phase=latent pairs=both logger=csv")
    settings = settings_of(folder / "outputs" / "latest")
    assert (settings["mapper"], settings["pairs"], settings["phase1"]["steps"]) == ("frames", "both", 3)


def test_codes_with_a_batch_axis_get_the_generators_shape_and_are_not_spatial(folder, run):
    torch.save(torch.randn(FRAMES, 1, 4, 16), folder / "stacked.pt")
    run("codes=stacked.pt family=decoder phase=direct logger=csv")
    assert settings_of(folder / "outputs" / "latest")["mapper"] == "motion"


@pytest.mark.parametrize(
    ("arguments", "message"),
    [
        ("codes=wide.pt", "Toy fails on codes (1, 48)"),
        ("codes=wide.pt family=decoder", "has the shape (48,), but family=decoder reads (4, 16)"),
        ("codes=one.pt", "the codes have the shape (24,)"),
        ("codes=nan.pt", "not finite"),
        ("codes=attack.pt", "attack.pt"),
        ("codes=none.npy", "no such file"),
        ("codes=short.pt clip.path=source.mp4", "has 3 codes, but the clip has 4 frames"),
        ("codes=codes.safetensors clip.path=square.mp4", "the clip is 96x96 px, but the generator's images are 64x48"),
        ("codes=codes.safetensors anchor=9", "the frames are 0 to 3"),
        ("codes=codes.safetensors --dry-run", "has no dry run"),
        ("trainer.max_epochs=1", "phase1.epochs and phase2.epochs"),
        ("trainer.gradient_clip_val=1", "needs a plus sign: +trainer.gradient_clip_val="),
        ("tags=[a]", "logger.tags"),
        ("ckpt_path=last.ckpt", "repeat the command to resume"),
        ("codes=codes.safetensors +ckpt_path=last.ckpt", "tempcons.load"),
        (
            f"codes=codes.safetensors +callbacks.stop={{{CALLBACKS}.EarlyStopping,monitor:val/loss}}",
            "val/loss, which the phases don't log; monitor train/loss",
        ),
    ],
)
def test_bad_input_gives_one_error_before_any_work(folder, run, arguments, message, tmp_path):
    [line] = run(f"{arguments} output.cache={tmp_path}", code=1).splitlines()
    assert line.startswith("error: ")
    assert message in line
    assert len(line) < 250
    assert not list(tmp_path.iterdir())
    assert not (folder / "it_ran").exists()


def test_callbacks_monitor_the_documented_keys_and_write_into_the_phases_folder(folder, run):
    callbacks = {
        "stop": "EarlyStopping,monitor:train/loss,patience:1,min_delta:1e9",
        "best": "ModelCheckpoint,monitor:estimate/e_warp",
        "last": "ModelCheckpoint,monitor:step,mode:max",
    }
    added = " ".join(f"+callbacks.{name}={{{CALLBACKS}.{rest}}}" for name, rest in callbacks.items())
    run(f"codes=codes.safetensors phase=generator phase2.epochs=9 phase2.steps=1 logger=csv hydra.run.dir=stop {added}")
    epochs = pd.read_csv(folder / "stop" / "epochs.csv")
    assert len(epochs) == 2
    assert "loss" in epochs
    assert "train/loss" not in epochs
    assert {path.parent for path in (folder / "stop").rglob("*.ckpt")} == {folder / "stop" / "phase2" / "checkpoints"}


@pytest.mark.parametrize(("option", "devices"), [("gpu", 1), ("ddp", 3)])
def test_the_trainers_take_one_gpu_or_all(option, devices, monkeypatch):
    monkeypatch.setattr("tempcons.networks.training.gpu.gpu_problem", lambda: None)
    monkeypatch.setattr(torch.cuda, "device_count", lambda: 3)
    trainer = parsed(f"trainer={option}").trainer
    assert (trainer.accelerator, trainer.device_count) == ("gpu", devices)


def test_debug_shortens_every_inversion_and_recipe():
    joint = parsed("debug=default")
    paper = parsed("debug=default", "recipe=paper", "inversion=optimization")
    assert (joint.clip.num_frames, joint.inversion.codes.steps, joint.mesh_recipe.phase2.steps) == (6, 2, 3)
    assert (paper.inversion.projection.steps, paper.recipe.phase1.epochs, paper.recipe.phase1.steps) == (6, 1, 3)
    assert parsed("debug=default", "family=ffhq", "edit=angry").inversion.pivotal.steps == 16


def test_a_function_is_no_edit():
    with pytest.raises(tempcons.TempconsError, match=r"not a function; .*tempcons\.Editor.*tempcons\.steady"):
        tempcons.edit("demo", edit=lambda frame: frame)
