"""``tempcons doctor``: runs every stage for one step and reports which one failed."""

import runpy
import sys

import pytest
import torch
from command_line import train
from composed import parsed
from test_machines import machine_with
from tiny_assets import random_weights
from tiny_family import face_clip

from tempcons.commands.doctor import one_step
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.run import pipeline

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def small_settings(tmp_path_factory):
    folder = tmp_path_factory.mktemp("doctor")
    clip, points = face_clip(folder)
    with random_weights(folder / "weights"):
        yield [f"clip.path={clip}", f"align.landmarks_path={points}", "trainer=cpu"]


@pytest.mark.journey
def test_all_stages_run_and_leave_no_files(small_settings, tmp_path, capsys):
    ended = train(["doctor", *small_settings], capsys, tmp_path)
    assert ended.code == 0, ended.out + ended.err
    stages = [line.split()[1] for line in ended.out.splitlines() if line.startswith("  ok ")]
    assert {"clip", "align", "codes", "geometry", "edit", "phase1", "phase2", "stitch", "metrics"} <= set(stages)
    assert "torch " in ended.out
    assert "GPU" in ended.out
    assert "all stages work" in ended.out
    assert not list(tmp_path.iterdir())


def test_a_failure_names_its_stage_with_the_traceback(small_settings, tmp_path, capsys, monkeypatch):
    def fail(*arguments):
        raise RuntimeError("no kernel image")

    monkeypatch.setattr(GeneratorTunePhase, "training_step", fail)
    ended = train(["doctor", *small_settings], capsys, tmp_path)
    assert ended.code == 1
    assert "bug report" in ended.errors[0]
    assert "  ok     phase1" in ended.out
    assert "  FAILED phase2" in ended.out
    assert "RuntimeError: no kernel image" in ended.out
    assert "all stages work" not in ended.out


@pytest.mark.parametrize("settings", [[], ["family=ffhq", "stitch=tuned"], ["edit=nada_text"]])
def test_each_fit_gets_one_step(settings):
    config = parsed(*settings, *one_step(parsed(*settings).composed))
    fits = config.recipe.phase1, config.recipe.phase2, config.stitch.tuning, vars(config.edit.editor).get("training")
    fits += tuple(vars(config.inversion).get(name) for name in ("codes", "pivotal"))
    assert {fit.steps for fit in fits if fit is not None} == {1}
    assert config.recipe.phase2.epochs == 1


def test_the_command_names_each_gpu(capsys, monkeypatch):
    machine_with(monkeypatch, "NVIDIA GeForce RTX 4090", "8.9")
    monkeypatch.setattr(torch.cuda.get_device_properties(0), "total_memory", 24 << 30, raising=False)
    monkeypatch.setattr(pipeline, "run_pipeline", lambda config, folder: {})
    monkeypatch.setattr(sys, "argv", ["tempcons", "doctor", "trainer=24gb"])
    runpy.run_module("tempcons", run_name="__main__")
    out = capsys.readouterr().out
    assert "GPU 0: NVIDIA GeForce RTX 4090, sm_89, 24 GB; CUDA 13.0" in out
    assert "stages: GPU, 32-true" in out
