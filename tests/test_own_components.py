"""The examples of docs/develop.md, from a folder of their own, through ``train.py``: one process, two, and a sweep."""

import json
import struct
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import command_line
import pandas as pd
import pytest
from joblib.externals.loky import get_reusable_executor
from lab import own_folder
from tensorboardX.proto.event_pb2 import Event

OWN = "--config-dir=lab/conf family=decoder edit=average losses=l1 +callbacks.norm._target_=weight_norm.WeightNorm"
QUICK = "phase=both clip.num_frames=3 inversion.projection.steps=4 phase1.steps=2 phase2.steps=3"


@pytest.fixture
def folder(tmp_path) -> Iterator[Path]:
    with own_folder(tmp_path):
        yield tmp_path


@pytest.fixture
def train(capsys):
    def run(folder: Path, arguments: str, code: int = 0) -> str:
        ended = command_line.train(arguments.split(), capsys, folder)
        assert ended.code == code, ended.out + ended.err
        return ended.out + ended.err

    return run


def scalars(path: Path) -> pd.DataFrame:
    """Read a TensorBoard file: each record is a length, a checksum, an event and another checksum."""
    data = path.read_bytes()
    rows = []
    while data:
        [length] = struct.unpack("<Q", data[:8])
        event = Event.FromString(data[12 : 12 + length])
        data = data[16 + length :]
        rows += [{"step": event.step, value.tag: value.simple_value} for value in event.summary.value]
    return pd.DataFrame(rows)


@pytest.mark.slow
def test_a_run_uses_them_all_and_every_logger_gets_the_same(folder, train):
    baseline = "+baselines.damped._target_=damped.Damped +baselines.damped.weight=0.5"
    lightning = "logger=[csv,tensorboard] +trainer.profiler=simple +trainer.gradient_clip_val=1"
    printed = train(folder, f"{OWN} {QUICK} {baseline} {lightning} trainer.precision=bf16-mixed hydra.run.dir=run")
    assert printed.count("FIT Profiler Report") == 2
    assert not (folder / "run" / "wandb").exists()
    metrics = json.loads((folder / "run" / "metrics.json").read_bytes())
    assert metrics["phase2"]["distance"] > 0
    assert metrics["damped"]["e_warp"] < metrics["direct"]["e_warp"]
    curves = pd.read_csv(folder / "run" / "curves.csv")
    assert set(curves.dropna(subset="train/loss_l1")["train/phase"]) == {2}
    [events] = (folder / "run" / "tensorboard").glob("events.*")
    for logged in (pd.read_csv(folder / "run" / "csv" / "metrics.csv"), scalars(events)):
        assert logged["train/loss"].dropna().tolist() == pytest.approx(curves["train/loss"].dropna().tolist())
        assert logged["e_warp"].dropna().tolist() == pytest.approx([metrics["moved"]["e_warp"]])
        assert [logged[f"phase{phase}-weight_norm"].count() for phase in (1, 2)] == [2, 1]

    refused = train(folder, "repeat run", code=1)
    assert "average.Average, damped.Damped, decoder.Decoder, warped_l1.WarpedL1, weight_norm.WeightNorm" in refused
    command = printed.partition("For the whole video, run: python train.py ")[2].splitlines()[0]
    assert "phase 2: from the cache" in train(folder, command.replace("phase=full", "phase=both"))


@pytest.mark.slow
def test_they_reach_other_processes(folder, train):
    train(folder, f"{OWN} {QUICK} phase=generator logger=csv trainer=cpu trainer.devices=2 hydra.run.dir=two")
    logged = pd.read_csv(folder / "two" / "csv" / "metrics.csv")
    assert logged["train/loss_l1"].count() == 3
    assert logged["phase2-weight_norm"].count() == 1


@pytest.mark.slow
@pytest.mark.usefixtures("without_plots")
@pytest.mark.filterwarnings(r"ignore:\s*'hydra/launcher/")  # as run/sweep/names.py does
def test_a_sweep_runs_again_what_a_changed_loss_affects(folder, train):
    sweep = f"-m {OWN} {QUICK} logger=csv losses.l1.weight=1,100 sweep.name=l1 metrics.every_epochs=0 trainer=cpu"
    train(folder, f"{sweep} hydra/launcher=joblib")
    get_reusable_executor(reuse=True).shutdown()  # joblib would keep its processes for minutes
    logs = [path.read_text(encoding="utf-8") for path in folder.glob("outputs/sweeps/l1/*/train.log")]
    assert sorted(log.count("phase1: done") for log in logs) == [0, 1]
    path = folder / "lab" / "warped_l1.py"
    path.write_text(path.read_text(encoding="utf-8").replace("return ", "return 2 * "), encoding="utf-8")
    # This process is older than the user's files, so it would share no results with the workers.
    command = [sys.executable, command_line.PROGRAM, *sweep.split()]
    ended = subprocess.run(command, cwd=folder, capture_output=True, text=True, check=True)
    printed = ended.stdout + ended.stderr
    assert [printed.count(text) for text in ("phase 1: from the cache", "phase 2: done", "2 done")] == [2, 2, 1]
