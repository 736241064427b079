"""A run's record of its phases agrees with what their optimisers did, and reaches the report and all loggers."""

import json
import logging
import math

import pandas as pd
import pytest
import tiny
import yaml
from composed import parsed
from tiny_assets import random_weights
from tiny_family import face_clip
from wandb_files import read_run

from tempcons.run import pipeline

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("fork_server")]

JOINT = "inversion.codes.steps=2"
SKETCH = f"edit=nada_sketch phase=both {JOINT}"
CURVES = {"lr": "", "kernel_lr": "_kernel"}
ROOT_2 = math.sqrt(2)
# Three frames have six pairs, and two in the paper's recipe. Each phase has its steps and its rates.
CASES = {
    "calm codes": (SKETCH, (12, {"lr": 0.6}), (6, {"lr": 1e-3, "kernel_lr": 0.012})),
    "typed values": (
        f"{SKETCH} phase1.steps=1 phase2.steps=9 phase2.lr=1e-5",
        (2, {"lr": 0.6}),
        (9, {"lr": 1e-5, "kernel_lr": 1.2e-4}),
    ),
    "a layer on the mesh": ("edit=beard inversion=encoder", None, (6, {"lr": 1e-3, "kernel_lr": 0.02})),
    "the paper's recipe": (
        "recipe=paper edit=smile phase=both inversion=encoder",
        (20, {"lr": 0.05}),
        (10, {"lr": 1e-3}),
    ),
    "two devices": (
        f"{SKETCH} trainer.devices=2",
        (12, {"lr": 0.6}),
        (3, {"lr": 1e-3 * ROOT_2, "kernel_lr": 0.012 * ROOT_2}),
    ),
}


@pytest.fixture(scope="module")
def run(tmp_path_factory):
    shared = tmp_path_factory.mktemp("plan")
    clip, points = face_clip(shared, 3)

    def run_once(folder, settings):
        spy = f"+callbacks.spy={{_target_:optimiser_spy.OptimiserSpy,folder:{folder}}}"
        files = f"clip.path={clip} align.landmarks_path={points} output.root={shared} output.cache={shared}/cache"
        quick = "trainer=cpu trainer.precision=32-true metrics.every_epochs=0 family.flow.updates=1"
        pipeline.run_pipeline(parsed(*f"{spy} {files} {quick} {settings}".split()), folder)
        return json.loads((folder / "manifest.json").read_bytes())["settings"]

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(tiny, "CHANNELS", dict.fromkeys(tiny.CHANNELS, 16))  # Muon leaves narrower kernels to Adam
        with random_weights(shared / "weights"):
            yield run_once


@pytest.mark.parametrize("case", CASES)
def test_the_record_has_the_steps_and_the_rates_of_the_optimiser(run, case, tmp_path, caplog):
    caplog.set_level(logging.INFO)
    settings, *expected = CASES[case]
    recorded = run(tmp_path, f"{settings} logger.wandb=disabled")
    curves = pd.read_csv(tmp_path / "curves.csv")
    for phase, known in zip(("phase1", "phase2"), expected, strict=True):
        plan = recorded["plan"][phase]
        seen = json.loads((tmp_path / f"{phase}.json").read_bytes())
        rates = {name: plan[name] for name in CURVES if name in plan}
        assert (len(seen["rates"]), seen["devices"]) == (plan["steps"], plan["devices"])
        assert seen["rates"][0] == pytest.approx({name: rate / plan["warm_up_steps"] for name, rate in rates.items()})
        for name in rates:
            curve = curves[f"lr/{phase}{CURVES[name]}"].dropna()
            assert curve.tolist() == pytest.approx([step[name] for step in seen["rates"]])
        assert f"{phase} ({recorded['recipe']}): {plan['steps']} steps in " in caplog.text
        if known:
            assert (plan["steps"], rates) == (known[0], pytest.approx(known[1]))
    assert recorded["plan"]["phase1"]["start"] == recorded["mapper_init"]
    assert recorded["plan"]["motion_step"] == recorded["residual_motion"] == (tmp_path / "moved.mp4").exists()


def test_the_report_and_each_logger_have_the_record(run, tmp_path):
    plan = run(tmp_path, f"{SKETCH} phase1.steps=1 phase2.steps=1 logger=[wandb,csv,tensorboard]")["plan"]
    assert read_run(tmp_path).config["plan"] == plan
    for logger in ("csv", "tensorboard"):
        assert yaml.safe_load((tmp_path / logger / "hparams.yaml").read_bytes())["plan"] == plan
    assert "What the phases trained with" in (tmp_path / "report.html").read_text(encoding="utf-8")
