"""Each way to run into a folder that has a run: afterwards it holds one run, and the user's files."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import numpy as np
import pytest
import torch
from command_line import train
from lab import TOY_FILES, own_folder, write
from PIL import Image
from tiny_assets import random_weights
from tiny_family import face_clip, face_frames

import tempcons
from tempcons.base.runtime.own_files import STATE
from tempcons.errors import ConfigError, InputError
from tempcons.networks.weights.run_result import ResultFile

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("without_plots")]

QUICK = "inversion=encoder trainer=cpu phase1.epochs=1 phase1.steps=1 phase2.steps=1 metrics.every_epochs=0"
SETTINGS = {"config/config.yaml", "config/hydra.yaml", "config/overrides.yaml"}
DRAFT = {"full.mp4", "filter.safetensors", "manifest.json"}
NOTES = {"notes.txt", "csv/notes.txt"}
CHECKPOINTS = "+callbacks.best._target_=pytorch_lightning.callbacks.ModelCheckpoint"


@pytest.fixture(scope="module")
def home(tmp_path_factory) -> Iterator[Path]:
    """The working directory, with a clip, and a finished run in first/ that has all kinds of files."""
    home = tmp_path_factory.mktemp("reused")
    face_clip(home, 3)
    with own_folder(home), random_weights(home / "weights"), pytest.MonkeyPatch.context() as patch:
        patch.chdir(home)
        write(home, TOY_FILES)
        tempcons.edit("talk.mp4", *settings("logger=[csv,tensorboard]", CHECKPOINTS), folder="first")
        yield home


@pytest.fixture
def folder(home, tmp_path) -> Path:
    folder = shutil.copytree(home / "first", tmp_path / "run")
    assert {"full.mp4", "result.safetensors", "csv/metrics.csv"} <= contents(folder).keys()
    assert list(folder.glob("phase2/checkpoints/*.ckpt"))
    write(folder, dict.fromkeys(NOTES, "mine"))
    return folder


def settings(*changes: str) -> list[str]:
    logger = [] if any(change.startswith("logger=") for change in changes) else ["logger.wandb=disabled"]
    return [*QUICK.split(), "align.landmarks_path=points.npy", "output.cache=cache", *logger, *changes]


def contents(folder: Path) -> dict[str, bytes]:
    files = [path for path in folder.rglob("*") if path.is_file() and STATE not in path.parts]
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in files}


def names(folder: Path) -> set[str]:
    """The names of the files, apart from the record that only some callers write."""
    return contents(folder).keys() - {"record.json"}


def test_a_stored_run_is_moved_aside_and_still_opens(folder):
    shutil.rmtree(folder / STATE)
    stored = set(contents(folder).values())
    tempcons.edit("talk.mp4", *settings("draft=true"), folder=folder)
    assert stored <= set(contents(folder).values())
    assert len(tempcons.load(folder / "earlier").codes)
    assert not (folder / "report.html").exists()


def test_a_draft_names_and_leaves_only_its_own_files(folder):
    result = tempcons.edit("talk.mp4", *settings("draft=true"), folder=folder)
    assert (result.video, result.report) == (folder / "full.mp4", None)
    assert names(folder) == DRAFT | SETTINGS | NOTES
    with pytest.raises(InputError, match=r"has no result\.safetensors"):
        tempcons.load(folder)


def test_a_photo_has_no_report(folder, tmp_path):
    frames, points = face_frames(1)
    Image.fromarray(frames[0]).save(folder / "photo.png")
    np.save(tmp_path / "point.npy", points)
    result = tempcons.edit(folder / "photo.png", *settings(f"align.landmarks_path={tmp_path}/point.npy"), folder=folder)
    assert (result.video, result.report) == (folder / "full.png", None)
    assert names(folder) == DRAFT - {"full.mp4"} | {"photo.png", "full.png"} | SETTINGS | NOTES


def test_a_dry_run_writes_nothing(folder, tmp_path):
    before = contents(folder)
    for target in (folder, tmp_path / "new"):
        result = tempcons.edit("talk.mp4", *settings("dry_run=true", CHECKPOINTS), folder=target)
        assert (result.video, result.report) == (None, None)
        assert "phase2" in result.reused
    assert contents(folder) == before
    assert not list(tmp_path.glob("new/*"))


def test_run_pipeline_leaves_no_earlier_settings(folder):
    tempcons.run_pipeline(tempcons.compose("clip.path=talk.mp4", "edit=smile", *settings("draft=true")), folder)
    assert names(folder) == DRAFT | NOTES


@pytest.mark.filterwarnings("ignore:Experiment logs directory")  # it has the user's notes
@pytest.mark.parametrize("wrong", ["clip.path=missing.mp4", "align.landmarks_path=null", "phase=wrong"])
def test_bad_input_leaves_the_earlier_run_whole(folder, home, wrong, capsys):
    before = contents(folder)
    with pytest.raises(tempcons.errors.TempconsError):
        tempcons.edit("talk.mp4", *settings("logger=csv", wrong), folder=folder)
    assert contents(folder) == before
    ended = train(["clip.path=talk.mp4", *settings("logger=csv", wrong), f"hydra.run.dir={folder}"], capsys, home)
    assert (ended.code, len(ended.errors)) == (1, 1)
    assert contents(folder) == before


def test_a_failure_after_the_video_keeps_that_and_nothing_of_the_earlier_run(folder, monkeypatch):
    def stop(*_):
        raise KeyboardInterrupt

    video = (folder / "full.mp4").read_bytes()
    monkeypatch.setattr("tempcons.run.pipeline.evaluate", stop)
    with pytest.raises(KeyboardInterrupt):
        tempcons.edit("talk.mp4", *settings("render.crf=40", CHECKPOINTS), folder=folder)
    assert names(folder) == {"full.mp4", "filter.safetensors"} | NOTES
    assert (folder / "full.mp4").read_bytes() != video


def test_hydras_folder_gets_the_new_settings_and_log(folder, home, capsys):
    for seed in (71, 72):
        command = ["clip.path=talk.mp4", *settings("draft=true", f"seed={seed}"), f"hydra.run.dir={folder}"]
        assert train(command, capsys, home).code == 0
    assert names(folder) == DRAFT | SETTINGS | NOTES | {"train.log"}
    assert "seed=72" in (folder / "config/overrides.yaml").read_text(encoding="utf-8")
    assert (folder / "train.log").read_text(encoding="utf-8").count("device: ") == 1
    tempcons.edit("talk.mp4", *settings("draft=true"), folder=folder)
    assert "train.log" not in names(folder)


def test_a_run_on_codes_replaces_the_run_but_never_its_own_input(folder, home, capsys):
    before = contents(folder)
    command = ["trainer=cpu", "phase=direct", "logger.wandb=disabled", f"hydra.run.dir={folder}"]
    [error] = train(["codes=first", *command], capsys, home).errors
    assert "only with the tuned generator of their run; add family.generator=first/result.safetensors" in error
    command += ["family.generator=first/result.safetensors"]
    [error] = train([f"codes={folder}", *command], capsys, home).errors
    assert "result.safetensors, which is one of the run's inputs" in error
    assert contents(folder) == before
    assert train(["codes=first", *command], capsys, home).code == 0
    assert NOTES | SETTINGS | {"result.safetensors"} <= names(folder)
    assert not names(folder) & {"full.mp4", "phase2.mp4", "csv/metrics.csv", "curves.csv"}


@pytest.mark.parametrize("frame_ids", [[0, 1, 7], [0, 5, 10]])
def test_a_run_on_codes_of_distant_frames_is_refused(folder, home, capsys, monkeypatch, frame_ids):
    read = ResultFile.read

    def with_ids(*arguments, **options):
        result = read(*arguments, **options)
        result.header["frame_ids"] = frame_ids
        return result

    monkeypatch.setattr(ResultFile, "read", with_ids)
    command = [f"codes={folder}", f"family.generator={folder}/result.safetensors", "trainer=cpu"]
    [error] = train(command, capsys, home).errors
    assert "aren't neighbours; repeat that run with phase=both" in error


def test_steady_keeps_its_input_and_says_what_it_reuses(folder, capsys):
    results = [tempcons.steady(folder / "full.mp4", f"output.cache={folder.parent}/c", folder=folder) for _ in range(2)]
    assert names(folder) == {"full.mp4", "steady.mp4", "report.html", "metrics.json", "manifest.json"} | NOTES
    assert [result.reused for result in results] == [(), ("steady_edit", "steady_frames")]
    assert capsys.readouterr().out.count("from the cache: steady_edit, steady_frames\n") == 1


def test_saving_a_result_replaces_the_run(folder, home):
    loaded = tempcons.load(folder)
    generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
    result = tempcons.make_consistent(generator, torch.randn(3, 4, 8, 8), "phase=direct", "flow=dis")
    result.save(folder)
    assert names(folder) == names(result.save(folder.parent / "new")) | NOTES
    with pytest.raises(InputError, match="no longer holds the run"):
        loaded.save(folder.parent / "copy")
    write(folder.parent / "new", {"notes.txt": "mine"})
    tempcons.load(home / "first").save(folder.parent / "new")
    assert contents(folder.parent / "new") == contents(home / "first") | {"notes.txt": b"mine"}


def test_a_job_that_runs_again_keeps_what_its_sweep_manages(home, tmp_path, capsys):
    sweep = ["-m", "sweep.name=s", "clip.path=talk.mp4", *settings("logger=csv", "phase=direct")]
    sweep += [f"output.root={tmp_path}"]
    assert train(sweep, capsys, home).code == 0
    [job] = (path.parent for path in tmp_path.glob("sweeps/s/*/status.json"))
    write(job, {"notes.txt": "mine", "wandb/offline-run-1/log": "earlier"})
    before = names(job)
    with (job / "csv/metrics.csv").open("a", encoding="utf-8") as log:
        log.write("earlier")
    shutil.rmtree(job / STATE)  # as an earlier release has left it
    write(job, {"phase2.mp4": "earlier", "status.json": json.dumps({"state": "failed"})})
    assert train(sweep, capsys, home).code == 0
    aside = {name for name in names(job) if name.startswith("earlier/")}
    assert names(job) - aside == before >= {"status.json", "wandb_run.json", *SETTINGS}
    assert contents(job)["earlier/phase2.mp4"] == b"earlier"
    assert b"earlier" not in contents(job)["csv/metrics.csv"]


def test_an_edit_that_is_given_twice_is_refused():
    for setting in ("edit=smile", "smile", "edit.stack=[smile,beard]"):
        with pytest.raises(ConfigError, match="the edit is given twice"):
            tempcons.edit("talk.mp4", setting, edit="older")
