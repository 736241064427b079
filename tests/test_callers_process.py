"""The Python API inside another program: it leaves W&B, Hydra and the rest of the process as it found them."""

import logging
import os
import random
import signal
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from functools import partial
from unittest.mock import Mock

import cv2
import hydra
import numpy as np
import pytest
import torch
import wandb
from command_line import own_logging
from hydra.core.config_store import ConfigStore
from hydra.core.hydra_config import HydraConfig
from tiny_assets import random_weights
from tiny_family import face_clip
from wandb_files import read_run

import tempcons
from tempcons.base.settings.hydra_internals import lazy_help_allowed
from tempcons.errors import TempconsError
from tempcons.run.saved.repeat import repeat_arguments

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def edit(tmp_path_factory) -> Iterator[Callable[..., tempcons.Result]]:
    folder = tmp_path_factory.mktemp("caller")
    clip, points = face_clip(folder, 3)
    paths = f"align.landmarks_path={points}", f"output.cache={folder}/cache", f"output.root={folder}"
    quick = "phase=both", "inversion=encoder", "trainer=cpu", "phase1.steps=1", "phase2.steps=1"
    with random_weights(folder / "weights"):
        yield partial(tempcons.edit, clip, *paths, *quick, "metrics.every_epochs=0", "residual_motion=false")


def process_state() -> dict:
    loggers = [logging.getLogger(name) for name in (None, "tempcons", "pytorch_lightning")]
    return {
        "random": (random.getstate(), np.random.get_state()[1].tobytes(), torch.get_rng_state().tolist()),
        "threads": (torch.get_num_threads(), cv2.getNumThreads()),
        "modes": (torch.is_grad_enabled(), torch.is_inference_mode_enabled(), torch.is_autocast_enabled("cpu")),
        "logging": [(logger.level, list(logger.handlers), logger.manager.disable) for logger in loggers],
        "signals": [signal.getsignal(number) for number in (signal.SIGINT, signal.SIGTERM)],
        "hooks": (sys.excepthook, sys.exit, sys.stdout, sys.stderr),
        "environment": dict(os.environ),
        "folder": os.getcwd(),
    }


@pytest.mark.parametrize("error", [None, KeyboardInterrupt])
def test_edit_restores_the_process(edit, error, monkeypatch, tmp_path, caplog, request):
    monkeypatch.delenv("WANDB_SILENT")
    caplog.set_level(logging.ERROR, "pytorch_lightning")
    if error:
        monkeypatch.setattr("tempcons.consistency.generator_phase.photometric_loss", Mock(side_effect=error))
    request.addfinalizer(partial(torch.set_num_threads, torch.get_num_threads()))
    torch.set_num_threads(2)  # the run takes one; with two, its threads would spin while other tests use the cores
    with torch.inference_mode(), torch.autocast("cpu"):
        before = process_state()
        threads = set(threading.enumerate())
        with pytest.raises(error) if error else nullcontext():
            assert edit("trainer.num_threads=1", f"output.cache={tmp_path}").metrics["lpips"] > 0
        assert process_state() == before
    assert set(threading.enumerate()) <= threads


def test_the_other_functions_restore_the_process(edit, tmp_path):
    clip = edit.args[0]
    root = f"output.root={tmp_path}"
    before = process_state()
    assert tempcons.steady(clip, root, f"output.cache={tmp_path}").video.exists()
    for call in (partial(tempcons.frame, "none.mp4"), partial(tempcons.paint, clip, "none.png")):
        with pytest.raises(TempconsError):
            call(root)
    with pytest.raises(TempconsError):
        tempcons.apply("none", clip, root)
    assert process_state() == before


@pytest.mark.parametrize("variables", [{}, {"WANDB_SWEEP_ID": "sweep", "WANDB_RUN_ID": "trial"}])
def test_the_callers_wandb_run_stays_open_and_its_own(edit, variables, tmp_path, monkeypatch):
    wandb.teardown()
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    try:
        mine = wandb.init(mode="offline", project="mine", dir=tmp_path)
        result = edit()
        assert wandb.run is mine
        wandb.log({"mine": 1})
    finally:
        wandb.teardown()
    assert [key for row in read_run(tmp_path).history for key in row if not key.startswith("_")] == ["mine"]
    assert read_run(result.folder).summary["e_warp"] == result.metrics["e_warp"]


def test_edit_runs_inside_a_hydra_application(edit, tmp_path, monkeypatch):
    store = ConfigStore.instance()
    results = []
    monkeypatch.setattr(store, "repo", dict(store.repo))
    store.store("config", {"own": 1})
    monkeypatch.setattr(sys, "argv", ["own.py", f"hydra.run.dir={tmp_path}"])

    @hydra.main(version_base=None, config_path=str(tmp_path), config_name="config")
    def main(_: object) -> None:
        results.append(edit("phase=direct", "logger.wandb=disabled"))
        assert hydra.compose("config") == {"own": 1}
        assert HydraConfig.get().runtime.output_dir == str(tmp_path)

    with own_logging(), lazy_help_allowed():  # no application of Hydra 1.3 starts without it
        main()
    assert "phase=direct" in repeat_arguments(results[0].folder, [])
