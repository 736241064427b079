"""The commands, as a user types them, among the user's own files."""

import json
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pytest
from command_line import exit_code, train
from lab import write
from sweeps import write_job, write_sweep
from tiny_assets import random_weights
from tiny_family import face_clip
from videos import read_all

from tempcons.commands import metrics, sweep
from tempcons.faces.geometry import Geometry
from tempcons.run.sweep.folders import sweeps_and_runs
from tempcons.video.clip_sets import clips_in_set

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

RUN = [
    "edit=smile",
    "inversion=encoder",
    "phase=direct",
    "logger=csv",
    "trainer=cpu",
    "align.landmarks_path=points.npy",
]


@pytest.fixture(scope="module")
def home(tmp_path_factory) -> Iterator[Path]:
    home = tmp_path_factory.mktemp("users_files")
    face_clip(home, 3)
    with random_weights(home / "weights"):
        yield home


@pytest.fixture
def run(home, tmp_path, capsys):
    def run(*changes: str, folder: Path = tmp_path):
        return train([*RUN, "clip.path=talk.mp4", f"hydra.run.dir={folder}", *changes], capsys, home)

    return run


def everything(folder: Path) -> dict[Path, bytes | None]:
    return {path: path.read_bytes() if path.is_file() else None for path in folder.rglob("*")}


@pytest.mark.parametrize("logging", ["tempcons", "default"])
@pytest.mark.parametrize("name", ["config/config.yaml", "record.json", "csv/metrics.csv", "train.log", "metrics.json"])
def test_a_run_that_needs_a_name_of_the_users_leaves_the_folder_as_it_was(run, tmp_path, name, logging):
    write(tmp_path, {name: "mine"})
    before = everything(tmp_path)
    [error] = run(f"hydra/job_logging={logging}").errors
    assert f"would overwrite {tmp_path / name}" in error
    assert everything(tmp_path) == before


def test_a_copy_of_a_runs_settings_makes_no_file_ours(run, tmp_path):
    assert run(folder=tmp_path / "first").code == 0
    out = tmp_path / "out"
    shutil.copytree(tmp_path / "first/config", out / "config")
    names = ["full.mp4", "metrics.json", "status.json", "wandb/run-old/run.wandb", "phase1/notes.txt"]
    write(out, dict.fromkeys(names, "mine"))
    before = everything(out)
    assert len(run(folder=out).errors) == 1
    assert everything(out) == before


def test_settings_behind_a_link_stay(run, tmp_path):
    write(tmp_path, {"elsewhere/config.yaml": "mine", "out/notes.txt": "mine"})
    (tmp_path / "out/config").symlink_to(tmp_path / "elsewhere")
    before = everything(tmp_path)
    assert len(run(folder=tmp_path / "out").errors) == 1
    assert everything(tmp_path) == before


def test_a_result_that_the_user_has_replaced_stays(run, tmp_path):
    assert run().code == run().code == 0
    write(tmp_path, {"report.html": "mine"})
    before = everything(tmp_path)
    [error] = run().errors
    assert "report.html" in error
    assert everything(tmp_path) == before


def test_a_refused_run_turns_no_folder_of_clips_into_a_result(run, home, tmp_path):
    clips = [tmp_path / "anna/input.mp4", tmp_path / "bob/input.mp4"]
    for clip in clips:
        clip.parent.mkdir()
        shutil.copy(home / "talk.mp4", clip)
    assert run(f"clip.path={clips[0]}", folder=clips[0].parent).code == 1
    assert os.listdir(clips[0].parent) == ["input.mp4"]
    assert clips_in_set(str(tmp_path)) == list(map(str, clips))


def test_a_sweep_into_the_users_folders_moves_their_files_aside(run, tmp_path):
    in_job = ["config/config.yaml", "train.log", "status.json", "wandb_run.json", "metrics.json", "record.json"]
    mine = {name: f"mine: {name}" for name in ("multirun.yaml", "0/notes.txt", *(f"0/{name}" for name in in_job))}
    write(tmp_path, mine)
    for _ in range(2):
        assert run("-m", f"hydra.sweep.dir={tmp_path}", "hydra.sweep.subdir=0").code == 0
    assert {text.encode() for text in mine.values()} <= set(everything(tmp_path).values())
    assert (tmp_path / "0/notes.txt").exists()
    assert not list(tmp_path.rglob("earlier_*"))
    assert "already finished" in (tmp_path / "0/train.log").read_text(encoding="utf-8")


def test_an_edit_that_finds_nothing_to_take_off_delivers_the_sources_frames(run, home, tmp_path, monkeypatch):
    monkeypatch.setattr(Geometry, "wears", lambda *_: False)
    ended = run("edit=glasses_off", "phase=full", "render.lossless=true", "clip.reader=pyav")
    assert "edit.force=true" in ended.out + ended.err
    np.testing.assert_array_equal(read_all(tmp_path / "full.mp4"), read_all(home / "talk.mp4"))


def test_a_long_name_of_a_sweep_is_named_as_the_cause(run, tmp_path):
    [error] = run("-m", f"sweep.name={'x' * 300}", f"output.root={tmp_path}").errors
    assert "shorten sweep.name" in error


@pytest.mark.parametrize(("action", "name"), [("report", "report.html"), ("plot", "runs.png"), ("table", "runs.csv")])
def test_reading_runs_overwrites_nothing_beside_them(tmp_path, capsys, action, name):
    folder = tmp_path / "runs"
    runs = [write_job(folder / f"r{value}", f"lambda_r={value}") for value in (1, 2)]
    for run in runs:
        (run / "status.json").unlink()
    command = [action, *map(str, runs), *(["--out", str(folder)] if action == "table" else [])]
    assert exit_code(sweep.main, command) == exit_code(sweep.main, command) == 0
    write(folder, {name: "mine"})
    assert exit_code(sweep.main, command) == 1
    assert f"would overwrite {folder / name}" in capsys.readouterr().err
    assert (folder / name).read_bytes() == b"mine"


def test_the_report_of_a_stored_sweep_is_moved_aside(tmp_path):
    write(write_sweep(tmp_path), {"report.html": "stored"})
    assert exit_code(sweep.main, ["report", str(tmp_path)]) == 0
    assert (tmp_path / "earlier/report.html").read_bytes() == b"stored"
    assert b"Sweep" in (tmp_path / "report.html").read_bytes()


def test_measuring_overwrites_nothing(home, tmp_path):
    write(tmp_path, {"metrics.json": "mine"})
    assert exit_code(metrics.main, [str(home / "talk.mp4"), "--out", str(tmp_path)]) == 1
    assert everything(tmp_path) == {tmp_path / "metrics.json": b"mine"}


@pytest.mark.parametrize("record", [{"a": 1}, [1], {"format": 1}, {"format": "1"}])
def test_a_record_with_other_entries_is_called_damaged(tmp_path, capsys, record):
    write(write_job(tmp_path / "job", "seed=0"), {"record.json": json.dumps(record)})
    assert exit_code(sweep.main, ["table", str(tmp_path)]) == 1
    assert "record.json is damaged" in capsys.readouterr().err


def test_a_junction_called_latest_is_no_further_run(tmp_path, monkeypatch):
    run = write_job(tmp_path / "elsewhere/run", "seed=0")
    own = write_job(tmp_path / "outputs/day/run", "seed=1")
    (own / "status.json").unlink()
    (tmp_path / "outputs/latest").symlink_to(run)
    monkeypatch.setattr(Path, "is_junction", Path.is_symlink)
    monkeypatch.setattr(Path, "is_symlink", lambda _: False)  # as for a junction
    assert list(sweeps_and_runs(tmp_path / "outputs")) == [own]
