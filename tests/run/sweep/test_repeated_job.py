"""A sweep's job that runs again, after an interruption or a change of the code: W&B gets each point once."""

from collections.abc import Iterator
from pathlib import Path
from unittest.mock import Mock

import pandas as pd
import pytest
import wandb
from command_line import train
from tiny_assets import random_weights
from tiny_family import face_clip
from wandb_files import read_run

from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.errors import ConfigError
from tempcons.networks.weights import registry
from tempcons.run.sweep import job
from tempcons.run.sweep.results import read_jobs

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]


@pytest.fixture(scope="module")
def sweep(tmp_path_factory) -> Iterator[list[str]]:
    folder = tmp_path_factory.mktemp("repeated")
    clip, points = face_clip(folder, 3)
    with random_weights(folder / "weights"):
        yield [
            *("-m", "sweep.name=s", f"clip.path={clip}", f"align.landmarks_path={points}", "edit=smile"),
            *("phase=both", "inversion=encoder", "trainer=cpu", f"output.cache={folder}/cache"),
            *("phase1.epochs=2", "phase1.steps=2", "phase2.epochs=3", "phase2.steps=2"),
            "residual_motion=false",
        ]


def interrupt(arguments: list[str], capsys: pytest.CaptureFixture[str], folder: Path) -> None:
    """Run a sweep until the middle of the second epoch of phase 2."""
    step = GeneratorTunePhase.training_step

    def stopping_step(self, *arguments):
        if self.global_step == 3:
            raise KeyboardInterrupt
        return step(self, *arguments)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(GeneratorTunePhase, "training_step", stopping_step)
        assert train(arguments, capsys, folder).code == 130


def assert_each_point_once(rows: list[dict]) -> None:
    history = pd.DataFrame(rows)
    assert history.dropna(subset="train/loss").step.tolist() == list(range(10))
    assert not history.dropna(subset="train/phase").duplicated(["train/phase", "step"]).any()
    assert history["phase1-epoch"].dropna().tolist() == [0, 1]
    assert history["phase2-epoch"].dropna().tolist() == [0, 1, 2]
    assert history["phase2-step"].dropna().tolist() == [2, 4, 6]


def test_offline_a_job_leaves_one_log_with_the_whole_curves(sweep, tmp_path, capsys, monkeypatch):
    interrupt(sweep, capsys, tmp_path)
    [folder] = (path.parent for path in tmp_path.glob("outputs/sweeps/s/*/wandb"))
    stopped = read_run(folder)
    assert train(sweep, capsys, tmp_path).code == 0
    resumed = read_run(folder)
    assert resumed.info.run_id == stopped.info.run_id
    assert_each_point_once(resumed.history)

    monkeypatch.setattr(job, "code_key", lambda config, folders: "changed")
    assert train(sweep, capsys, tmp_path).code == 0
    changed = read_run(folder)
    assert changed.info.run_id != resumed.info.run_id
    assert_each_point_once(changed.history)
    assert len(list(folder.glob("wandb/superseded/*/run-*.wandb"))) == 2


def test_online_a_job_adds_what_its_run_lacks(sweep, tmp_path, capsys, monkeypatch):
    """The last rows of a job that is killed may never arrive."""
    server: dict[str, list[dict]] = {}

    def init(**settings) -> Mock:
        rows = server.setdefault(settings["id"], [])
        summary = {key: value for row in rows for key, value in row.items()}
        return Mock(log=rows.append, summary=summary, resumed=bool(rows) and settings["resume"] == "allow")

    monkeypatch.setattr(wandb, "init", init)
    for media in ("Image", "Video"):
        monkeypatch.setattr(wandb, media, Mock())
    arguments = [*sweep, "logger.wandb=online", "lambda_r=4"]  # a phase 2 that isn't cached
    interrupt(arguments, capsys, tmp_path)
    [rows] = server.values()
    del rows[-3:]
    assert train(arguments, capsys, tmp_path).code == 0
    assert len(server) == 1
    assert_each_point_once(rows)


def test_a_finished_job_is_logged_from_the_cache_when_it_gets_a_logger(sweep, tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("WANDB_TAGS", "a,b")
    assert train([*sweep, "logger.wandb=disabled"], capsys, tmp_path).code == 0
    monkeypatch.setattr(GeneratorTunePhase, "training_step", None)
    assert train([*sweep, "logger.tags=[c]"], capsys, tmp_path).code == 0
    [logs] = tmp_path.glob("outputs/sweeps/s/*/wandb")
    run = read_run(logs.parent)
    assert_each_point_once(run.history)
    assert set(run.info.tags) == {"a", "b", "c"}
    monkeypatch.setattr(job, "run", None)
    for mode in ("disabled", "offline"):
        assert train([*sweep, f"logger.wandb={mode}"], capsys, tmp_path).code == 0
    monkeypatch.setattr(job, "run", Mock(side_effect=ConfigError("logger", "W&B needs an account", "log in")))
    ended = train([*sweep, "logger.wandb=online"], capsys, tmp_path)
    assert ended.code == 1
    assert "needs an account" in ended.errors[0]
    assert job.read_status(logs.parent)["state"] == "done"


def test_one_more_job_has_a_short_name_and_the_others_show_their_values(sweep, tmp_path, capsys):
    assert train([*sweep, "logger.wandb=disabled"], capsys, tmp_path).code == 0
    assert train([*sweep, "lambda_r=200", "budget=quick"], capsys, tmp_path).code == 0
    folder = tmp_path / "outputs" / "sweeps" / "s"
    jobs = read_jobs(folder)
    assert jobs[["lambda_r", "budget"]].to_numpy().tolist() == [["20", "standard"], ["200", "quick"]]
    assert read_run(folder / jobs.index[1]).info.display_name == "lambda_r=200,budget=quick"


def test_a_sweep_that_skips_every_job_does_not_advise_to_repeat_it(sweep, tmp_path, capsys, monkeypatch):
    monkeypatch.setattr(job, "run", lambda config, folder: registry.require(["styleclip-beard"]))
    ended = train(sweep, capsys, tmp_path)
    assert ended.code == 1
    assert "all jobs were skipped" in ended.err
    assert "again" not in ended.err
