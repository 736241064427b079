"""The command line: near names, one line for each error, exit codes, and what a bad run leaves behind."""

import errno
import io
import os
import re
import shlex
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path
from types import SimpleNamespace

import pytest
import torch
from command_line import Ended, own_logging, train
from pytorch_lightning import LightningModule
from tiny import ROOT
from tiny_assets import random_weights
from tiny_family import face_clip

from tempcons.__main__ import main
from tempcons.base.settings.cli import report_errors
from tempcons.base.settings.hydra_internals import expand_jobs
from tempcons.errors import ConfigError, InputError, TempconsError, near_names
from tempcons.networks.device import explain_memory
from tempcons.run.arguments import compose, expand_arguments

pytestmark = pytest.mark.slow

CONF = ROOT / "conf"
Run = Callable[..., Ended]


def test_near_names():
    assert near_names("paperr", ["paper", "tempcons"]) == "did you mean paper?"
    assert near_names("q", ["b", "a"]) == "known: a, b"


def test_flags():
    assert expand_arguments(["--cfg", "job"])[-1] == "--resolve"
    assert expand_arguments(["seed=0", "-m", "alpha=1,2"])[0] == "-m"
    assert "edit=stack" in expand_arguments(["edit.stack=[smile,beard]"])
    assert expand_arguments(["edit=stack", "edit.stack=[smile]"]).count("edit=stack") == 1
    with pytest.raises(ConfigError, match="edit=smile conflicts with"):
        expand_arguments(["edit=smile", "edit.stack=[beard]"])
    with pytest.raises(ConfigError, match="a sweep has no --dry-run"):
        expand_arguments(["-m", "--dry-run"])


@pytest.mark.parametrize(
    ("typed", "read"),
    [
        ("edit=a man's big, red hat", ["edit.target='a man\\'s big, red hat'", "edit=words"]),
        ("edit=bald", ["edit.target=bald", "edit=words"]),
        ("edit.target=bald", ["edit.target=bald", "edit=words"]),
        ("edit=eyeglases", ["edit=eyeglases"]),  # misspelt
        ("edit=glasses off", ["edit=glasses_off"]),
        ("edit=smile,beard", ["edit=smile,beard"]),  # a sweep without -m
        ("edit=nada_text edit.target=oil painting", ["edit=nada_text", "edit.target=oil painting"]),
        ("edit=[smile, a man's hat]", ["edit.stack=['smile','a man\\'s hat']", "edit=stack"]),
        ("-m edit=curly hair,a hat", ["-m", "edit.target=curly hair,a hat", "edit=words"]),
        ("-m edit=smile,a hat", ["-m", "edit.stack=['smile'],['a hat']", "edit=stack"]),
    ],
)
def test_what_is_no_edits_name_is_a_text(typed, read):
    arguments = re.split(r" (?=edit)", typed)
    assert expand_arguments(arguments) == read


@pytest.mark.parametrize(
    ("error", "code", "shown"),
    [
        (
            InputError("clip", "no such file: x.mp4", "check clip.path"),
            1,
            "error: clip: no such file: x.mp4; check",
        ),
        (OSError(errno.ENOSPC, "No space left", "x.npy"), 1, "error: output: No space left (x.npy); free some space"),
        (PermissionError(errno.EACCES, "Permission denied", "x"), 1, "output: Permission denied (x); ask its owner"),
        (KeyboardInterrupt(), 130, "the same command"),
    ],
)
def test_errors_that_a_user_can_mend_are_one_line(capsys, error, code, shown):
    with pytest.raises(SystemExit) as stop, report_errors():
        raise error
    message = capsys.readouterr().err
    assert stop.value.code == code
    assert shown in message
    assert message.count("\n") == 1


@pytest.mark.parametrize("error", [OSError(errno.EIO, "bad"), ValueError("a fault of the program")])
def test_faults_keep_their_traceback(error):
    with pytest.raises(type(error)), report_errors():
        raise error


@pytest.mark.parametrize(("name", "hint"), [("default", "12gb|24gb"), ("24gb", "12gb"), ("8gb", "family.flow.size")])
def test_out_of_memory_names_a_smaller_trainer(name, hint):
    with pytest.raises(TempconsError, match=f"memory: CUDA is full; set .*({hint})"), explain_memory(name):
        raise torch.cuda.OutOfMemoryError("CUDA is full\nmuch advice")


def test_checking_the_command_line_does_not_wait_for_torch():
    code = "import sys, tempcons.base.settings.cli; sys.exit('torch' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], cwd=ROOT).returncode == 0


def test_help_lists_edits_and_phases(capsys):
    ended = train(["--help"], capsys)
    assert ended.code == 0
    for name in [*(path.stem for path in (CONF / "edit").glob("*.yaml")), "latent", "generator", "mobile"]:
        assert name in ended.out


def test_help_names_the_command_that_was_called(capsys, monkeypatch):
    monkeypatch.setattr(sys, "argv", ["/usr/bin/tempcons", "--help"])
    with pytest.raises(SystemExit), own_logging():
        main()
    assert "tempcons edit=surprised" in capsys.readouterr().out
    assert "python train.py edit=surprised" in train(["--help"], capsys).out


def test_experiments_are_choices(tmp_path, monkeypatch):
    shutil.copytree(CONF, tmp_path / "conf")
    monkeypatch.setattr("tempcons.base.settings.hydra_internals.CONF", tmp_path / "conf")
    mine = tmp_path / "conf/experiment/mine.yaml"
    mine.write_text("defaults:\n  - override /recipe: paper\nphase: latent\n", encoding="utf-8")
    config = compose(["experiment=mine", "seed=3"])
    assert (config.recipe, config.phase, config.seed) == ("paper", "latent", 3)
    mine.write_text("phase: [latent", encoding="utf-8")
    with pytest.raises(ConfigError, match=r"mine\.yaml, line 1: "):
        compose(["experiment=mine"])


@pytest.fixture(scope="module")
def clip(tmp_path_factory) -> Iterator[Path]:
    folder = tmp_path_factory.mktemp("clip")
    face_clip(folder)
    with random_weights(folder / "weights"):
        yield folder


@pytest.fixture
def run(clip, tmp_path, capsys) -> Run:
    """``python train.py`` with a small clip, networks that take no time, and more arguments."""
    given = [f"clip.path={clip}/talk.mp4", f"align.landmarks_path={clip}/points.npy", "phase=direct"]
    quick = ["inversion=encoder", "trainer=cpu", "logger.wandb=disabled"]
    places = [f"output.root={tmp_path}/outputs", f"output.cache={tmp_path}/cache"]
    return lambda *arguments: train([*given, *quick, *places, *arguments], capsys)


def test_a_missing_gpu_is_said(run, monkeypatch):
    monkeypatch.setattr("torch.cuda.is_available", lambda: False)
    assert "needs a GPU" in run("trainer.accelerator=gpu").errors[0]


def test_a_full_disk_leaves_nothing_that_is_trusted(run, tmp_path, monkeypatch):
    def full(*_: object) -> None:
        raise OSError(errno.ENOSPC, "No space left on device", "frames.npy")

    with monkeypatch.context() as patch:
        patch.setattr("tempcons.editing.edit.render_frames", full)
        assert "No space left on device (frames.npy)" in run().errors[0]
    assert not list(tmp_path.glob("cache/edit/*/manifest.json"))
    assert run().code == 0


def test_others_can_use_what_a_run_left_in_a_shared_folder(run, tmp_path):
    before = os.umask(0o002)
    try:
        assert run().code == 0
    finally:
        os.umask(before)
    files = [path for path in tmp_path.rglob("*") if path.is_file()]
    assert any(path.suffix == ".safetensors" for path in files)
    assert not [path for path in files if path.stat().st_mode & 0o664 != 0o664]


def test_a_nearly_full_disk_is_refused_at_once(run, monkeypatch):
    monkeypatch.setattr("shutil.disk_usage", lambda path: SimpleNamespace(free=5_000_000))
    assert "5 MB free" in run().errors[0]


def test_a_dry_run_names_the_first_step_to_make(run, tmp_path):
    assert "clip: not in the cache" in run("--dry-run").out
    assert run().code == 0
    before = sorted(tmp_path.rglob("*"))
    assert "all stages are in the cache" in run("--dry-run").out
    assert "edit: not in the cache" in run("--dry-run", "edit=beard").out
    assert sorted(tmp_path.rglob("*")) == before


def test_a_phase_takes_zero_steps_or_more(run, monkeypatch):
    [error] = run("phase=latent", "phase1.steps=-1").errors
    assert "phase1.steps = -1" in error
    trained = []
    monkeypatch.setattr(LightningModule, "on_train_batch_start", lambda self, *_: trained.append(self.phase_name))
    assert run("phase=both", "phase1.steps=0", "phase2.steps=1").code == 0
    assert set(trained) == {"phase2"}


NAMES = ["Vidéo.mp4", "视频.mp4", "Recording at 3.14.15\u202fPM.mov", "Tom's clip.mp4", "a (1).mp4", "a=b.mp4"]
NAMES += ["[a], b.mp4", "0012", "true", "${a}.mp4", "50 % off!.mp4", "it's \\'x.mp4", 'say "hi".mp4', "#1 & 2;.mp4"]


@pytest.mark.parametrize("name", NAMES)
@pytest.mark.parametrize("is_there", [True, False])
def test_a_file_is_named_as_it_is(tmp_path, monkeypatch, name, is_there):
    monkeypatch.chdir(tmp_path)
    if is_there:
        (tmp_path / name).touch()
    elif name in ("true", "[a], b.mp4", "${a}.mp4"):
        pytest.skip("a missing file may be a value, several, or another setting's")
    assert str(compose([f"clip.path={name}"]).clip.path) == name


TEXT = "oil painting, thick strokes"


@pytest.mark.parametrize(
    ("typed", "texts"),
    [
        (TEXT, [TEXT]),
        (f"'{TEXT}'", [TEXT]),
        (f"{TEXT},sketch", [TEXT, "sketch"]),
        ("red,blue", ["red", "blue"]),
        ("it's (odd)", ["it's (odd)"]),
    ],
)
def test_a_text_is_one_value_in_a_sweep_too(typed, texts):
    arguments = expand_arguments(["-m", "edit=nada_text", f"edit.target={typed}"])[1:]
    assert [compose(job).edit.target for job in expand_jobs(arguments)] == texts
    assert compose(["edit=nada_text", f"edit.target={typed}"]).edit.target == typed.strip("'")


@pytest.mark.parametrize("argument", ["output.root=a,b", "output.root=[a]b", "output.root=it's"])
def test_an_offered_remedy_can_be_pasted(argument):
    with pytest.raises(ConfigError) as error:
        compose([argument])
    [pasted] = re.findall(r"quote[^:]*: (.+?)(?:, or add --multirun.*)?$", error.value.hint)
    assert compose(shlex.split(pasted)).output.root == argument.partition("=")[2]


def test_settings_are_printed_in_a_terminal_that_knows_few_letters(capsys, monkeypatch):
    with monkeypatch.context() as patch:
        terminal = io.TextIOWrapper(io.BytesIO(), "ascii")
        patch.setattr(sys, "stdout", terminal)
        patch.setattr(sys, "argv", ["train.py", "--cfg", "job", "clip.path=Zoë.mp4"])
        with own_logging():
            main()
        terminal.seek(0)
        assert r"path: Zo\xeb.mp4" in terminal.read()


def test_the_home_folder_and_quoted_names(tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))
    assert compose(["clip.path=~/talk.mp4"]).clip.path == str(tmp_path / "talk.mp4")
    assert compose(["clip.path='a=b.mp4'"]).clip.path == "a=b.mp4"
    assert expand_arguments(["-m", "clip.path=a.mp4,b.mp4"])[-1] == "clip.path=a.mp4,b.mp4"
    assert expand_arguments(["-m", "clip.path=é.mp4,b.mp4"])[-1] == "clip.path='é.mp4','b.mp4'"
