"""Both phases as on a machine with several GPUs: two processes, each with a data loader's worker, on a long clip."""

import json
import logging
import pickle
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace

import numpy as np
import pandas as pd
import pytest
import torch
from composed import parsed
from faulty_loss import FaultyLoss
from file_limit import few_open_files
from small_family import small_context
from tiny import CPU, tiny_edited, tiny_recipe
from tiny_assets import random_weights
from tiny_family import face_frames
from videos import encode

from tempcons.base.frames import PACKED
from tempcons.consistency.driver import Phases
from tempcons.consistency.settings import LossConfig, PhaseSettings
from tempcons.errors import ConfigError
from tempcons.networks.training.processes import SpawnedDDP, TrainingProcessError
from tempcons.run import pipeline

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("fork_server")]

FRAMES, STEPS = 14, 3


def test_two_processes_with_workers_run_both_phases_on_packed_frames(tmp_path, caplog, monkeypatch):
    monkeypatch.setattr("tempcons.base.frames.PACKED_LONGER", FRAMES - 4)  # the frames are stored as a long clip's are
    caplog.set_level(logging.INFO)
    frames, points = face_frames(6)
    order = np.resize([0, 1, 2, 3, 4, 5, 4, 3, 2, 1], FRAMES)
    np.save(tmp_path / "points.npy", points[order])
    settings = (
        f"clip.path={encode(tmp_path / 'long.mp4', frames[order])}",
        f"align.landmarks_path={tmp_path}/points.npy",
        f"output.root={tmp_path}",
        f"output.cache={tmp_path}/cache",
        *("align.steady_s=0", "inversion=encoder", "edit=smile", "phase=both", "logger.wandb=disabled"),
        *(f"phase{phase}.{length}" for phase in (1, 2) for length in ("epochs=2", f"steps={STEPS}")),
        *("trainer=cpu", "trainer.precision=32-true", "trainer.devices=2", "trainer.workers=1"),
        "min_sharpness=0",  # the guard would undo both phases of these random networks
    )
    with random_weights(tmp_path / "weights"), few_open_files():
        folder = tmp_path / "run"
        pipeline.run_pipeline(parsed(*settings), folder)
    steps = {step["step"]: Path(step["path"]) for step in json.loads((folder / "manifest.json").read_bytes())["steps"]}
    assert all(any(steps[name].glob(f"*{PACKED}")) for name in ("align", "edit", "target")), "workers had to decode"
    epochs = pd.read_csv(folder / "epochs.csv")
    expected = [[phase, STEPS * epoch] for phase in ("phase1", "phase2") for epoch in (1, 2)]
    assert epochs[["phase", "step"]].to_numpy().tolist() == expected, "one process writes"
    assert np.isfinite(epochs[["loss", "e_warp"]]).all(axis=None)
    assert [caplog.text.count(f"phase{phase} (tempcons): epoch 2 of 2") for phase in (1, 2)] == [1, 1]
    metrics = json.loads((folder / "metrics.json").read_bytes())
    assert metrics["conditions"]["frames"] == FRAMES
    assert 0 < metrics["phase1"]["distance"] != metrics["phase2"]["distance"], (
        "the weights of both phases reached the main process"
    )


def test_an_error_in_a_worker_process_keeps_its_type_and_message(tmp_path):
    edited = tiny_edited()
    recipe = tiny_recipe(phase2=PhaseSettings(1e30, 1, steps=1))
    with pytest.raises(ConfigError, match="training diverged in epoch 1"):
        Phases.of(edited, recipe, small_context(tmp_path, trainer=replace(CPU, devices=2))).run("generator")


def test_an_unexpected_error_in_a_worker_process_is_named_in_one_line(tmp_path):
    recipe = tiny_recipe(losses={"faulty": LossConfig.of(FaultyLoss, 1.0)})
    context = small_context(tmp_path, trainer=replace(CPU, devices=2))
    with pytest.raises(TrainingProcessError, match=r"^ZeroDivisionError: only on the second device$"):
        Phases.of(tiny_edited(), recipe, context).run("generator")


def test_what_the_processes_hand_back_at_their_end_does_not_grow_with_the_metrics():
    trainer = SimpleNamespace(callback_metrics={f"loss/{number}": torch.zeros(()) for number in range(100)})
    strategy = SpawnedDDP([])
    strategy._configure_launcher()
    extra = strategy.launcher.get_extra_results(trainer)
    assert len(pickle.dumps(extra)) < 1000  # a pipe on Windows holds 8,192 bytes
    strategy.launcher.update_main_process_results(trainer, extra)
