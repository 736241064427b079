"""A folder holds one run: the claim on it, with files that stand for a run's."""

import json
import os
import random
import shutil
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from pathlib import Path

import filelock
import pytest

from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.own_files import STATE, write_own
from tempcons.base.runtime.run_files import REPORT, STAGING, VIDEO, record_of_run
from tempcons.errors import ConfigError

FIRST = ("full.mp4", "manifest.json", "report.html", "phase1/checkpoints/best.ckpt", "wandb/run/log")


def write(folder: Path, text: str, *names: str) -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def contents(folder: Path) -> dict[str, str]:
    files = [path for path in folder.rglob("*") if path.is_file() and STATE not in path.parts]
    return {path.relative_to(folder).as_posix(): path.read_text(encoding="utf-8") for path in files}


def run(folder: Path, text: str, *names: str, inputs=(), error: BaseException | None = None) -> None:
    with claim_folder(folder, inputs) as claim:
        claim.reserve(*names)
        write(claim.staging, text, *names)
        if error:
            raise error


def test_a_second_run_removes_the_first_and_keeps_the_users_files(tmp_path):
    write(tmp_path, "mine", "wandb/mine/log", "config/config.yaml")
    run(tmp_path, "first", *FIRST)
    write(tmp_path, "mine", "record.json", "input.mp4", "phase1/notes.txt", "report.html")
    mine = {name: text for name, text in contents(tmp_path).items() if text == "mine"}
    run(tmp_path, "second", "manifest.json")
    assert contents(tmp_path) == mine | {"manifest.json": "second"}
    assert not (tmp_path / "phase1/checkpoints").exists()
    assert list((tmp_path / STATE).iterdir()) == [record_of_run(tmp_path).path]


def test_a_file_of_a_removed_run_that_the_user_has_put_back_stays(tmp_path):
    run(tmp_path, "first", "full.mp4")
    run(tmp_path, "second", "metrics.json")
    write(tmp_path, "first", "full.mp4")
    run(tmp_path, "third", "metrics.json")
    assert contents(tmp_path) == {"full.mp4": "first", "metrics.json": "third"}


@pytest.mark.parametrize("error", [ValueError(), KeyboardInterrupt(), SystemExit(1)])
def test_a_run_that_fails_leaves_the_earlier_one_whole(tmp_path, error):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    with pytest.raises(type(error)):
        run(tmp_path, "second", "report.html", "direct.mp4", "phase2/checkpoints/last.ckpt", error=error)
    assert contents(tmp_path) == before
    run(tmp_path, "third", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "third"}


def test_a_run_that_fails_in_an_empty_folder_leaves_its_log_until_the_next(tmp_path):
    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, "first", "train.log", error=KeyboardInterrupt())
    assert contents(tmp_path) == {"train.log": "first"}
    run(tmp_path, "second", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "second"}


KILLED = """
import os, pathlib, sys
from tempcons.base.runtime.folder_claim import claim_folder

with claim_folder(pathlib.Path(sys.argv[1])) as claim:
    claim.reserve("input.mp4", "report.html")
    (claim.staging / "input.mp4").write_text("killed")
    os._exit(0)
"""


def test_a_run_that_is_killed_leaves_only_its_subfolder_and_has_no_hold_on_its_names(tmp_path):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    subprocess.run([sys.executable, "-c", KILLED, tmp_path], check=True)
    assert contents(tmp_path) == before
    with pytest.raises(ConfigError, match="holds one of the run's inputs"):
        run(tmp_path, "second", inputs=[tmp_path / STAGING / "input.mp4"])
    write(tmp_path, "mine", "input.mp4", "report.html")
    with pytest.raises(ConfigError, match=r"input\.mp4, which is one of the run's inputs"):
        run(tmp_path, "second", *REPORT, inputs=[tmp_path / "input.mp4"])
    assert contents(tmp_path) == before | {"input.mp4": "mine", "report.html": "mine"}
    assert not (tmp_path / STAGING).exists()


def test_an_input_stays_and_is_never_overwritten(tmp_path):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    video = tmp_path / "full.mp4"
    with pytest.raises(ConfigError, match=r"would overwrite .*full.mp4, which is one of the run's inputs"):
        run(tmp_path, "second", *VIDEO, inputs=(video,))
    assert contents(tmp_path) == before
    run(tmp_path, "second", "steady.mp4", inputs=(video,))
    assert contents(tmp_path) == {"full.mp4": "first", "steady.mp4": "second"}
    run(tmp_path, "third", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "third"}


@pytest.mark.parametrize("mine", ["input.mp4", "input.mp4/notes.txt", "config"])
def test_a_users_file_is_never_overwritten(tmp_path, mine):
    write(tmp_path, "mine", mine)
    with pytest.raises(ConfigError, match="which tempcons hasn't written"):
        run(tmp_path, "new", "input.mp4", "config/config.yaml")
    assert os.listdir(tmp_path) == [mine.partition("/")[0]]


def test_a_file_that_the_user_saves_during_the_run_stays(tmp_path):
    with pytest.raises(ConfigError, match=r"report\.html"), claim_folder(tmp_path) as claim:
        claim.reserve("report.html")
        write(claim.staging, "new", "report.html")
        write(tmp_path, "mine", "report.html")
    assert contents(tmp_path) == {"report.html": "mine"}


def test_a_run_without_a_record_is_moved_aside_whole(tmp_path):
    manifest = json.dumps({"steps": [], "environment": {}, "outputs": {"dvp": "dvp.mp4"}})
    old = ("full.mp4", "report.html", "dvp.mp4", "input.mp4", "csv/metrics.csv", "result_1.safetensors")
    write(tmp_path, "old", *old)
    write(tmp_path, manifest, "manifest.json")
    write(tmp_path, "mine", "csv/table.csv", "earlier/full.mp4")
    run(tmp_path, "new", "report.html")
    aside = {f"earlier_2/{name}": "old" for name in old} | {"earlier_2/manifest.json": manifest}
    assert contents(tmp_path) == aside | {"csv/table.csv": "mine", "earlier/full.mp4": "mine", "report.html": "new"}


def test_a_record_reaches_no_file_outside_its_folder(tmp_path):
    folder = tmp_path / "run"
    run(folder, "first", "config/config.yaml")
    [digest] = record_of_run(folder).unchanged().values()
    (folder / "config").rename(tmp_path / "kept")
    (folder / "config").symlink_to(tmp_path / "kept")
    names = ["config/config.yaml", "../kept/config.yaml", str(tmp_path / "kept/config.yaml")]
    record_of_run(folder).write(dict.fromkeys(names, digest))
    with pytest.raises(ConfigError, match=r"config\.yaml"):
        run(folder, "second", "config/config.yaml")
    run(folder, "second", "metrics.json")
    assert contents(tmp_path / "kept") == {"config.yaml": "first"}


def test_two_runs_at_once_are_refused(tmp_path):
    with claim_folder(tmp_path), ThreadPoolExecutor() as pool, pytest.raises(ConfigError, match="another run is"):
        pool.submit(run, tmp_path, "second").result()


def test_the_lock_is_removed_while_it_is_held(tmp_path, monkeypatch):
    release = filelock.FileLock.release
    existed = []

    def watched(lock, force=False):
        existed.extend([os.path.exists(lock.lock_file)] if lock.is_locked else [])
        release(lock, force)

    monkeypatch.setattr(filelock.FileLock, "release", watched)
    run(tmp_path, "first", "metrics.json")
    assert existed == [False]


def test_a_lock_on_a_file_that_was_removed_meanwhile_is_void(tmp_path, monkeypatch):
    acquire = filelock.FileLock.acquire

    def late(lock, *arguments, **options):
        os.unlink(lock.lock_file)  # as its holder does
        return acquire(lock, *arguments, **options)

    monkeypatch.setattr(filelock.FileLock, "acquire", late)
    with pytest.raises(ConfigError, match="another run is"):
        run(tmp_path, "second")


def test_a_single_file_replaces_only_our_own(tmp_path):
    for text in (b"first", b"second"):
        assert write_own(tmp_path, "report.html", text).read_bytes() == text
    write(tmp_path, "mine", "report.html")
    with pytest.raises(ConfigError, match=r"report\.html"):
        write_own(tmp_path, "report.html", b"third")
    write_own(tmp_path, "report.html", b"third", makes_room=True)
    assert contents(tmp_path) == {"earlier/report.html": "mine", "report.html": "third"}


NAMES = (*FIRST, "input.mp4", "train.log", "record.json", "config/config.yaml", "csv/metrics.csv", "status.json")
CHANGES = ("mkdir", "replace", "rmdir", "unlink")  # all the ways in which a claim changes a folder


def attempt(folder: Path, rng: random.Random, inputs: list[Path]) -> None:
    """Do one of the things that write into a folder: a run, a job or a report. It may be refused, or fail."""
    text = f"ours {rng.random()}"
    makes_room = rng.random() < 0.25
    if rng.random() < 0.2:
        write_own(folder, rng.choice(NAMES), text.encode(), makes_room)
        return
    with claim_folder(folder, inputs, makes_room) as claim:
        for names in (rng.sample(NAMES, 2), rng.sample(NAMES, 2)):
            claim.reserve(*names[:1])  # a user's callback declares no names
            write(claim.staging, text, *names)
            if rng.random() < 0.2:
                raise ConfigError("test", "bad input", "none")
            claim.publish()


def killed_copy(folder: Path, rng: random.Random, inputs: list[Path], target: Path) -> Path:
    """Return a copy of the folder as a kill would leave it, before a random one of the changes of an attempt."""
    remaining = [rng.randrange(25)]

    def counted(function):
        def change(*arguments, **options):
            remaining[0] -= 1
            if remaining[0] == -1:
                shutil.copytree(folder, target)
            return function(*arguments, **options)

        return change

    with pytest.MonkeyPatch.context() as patch, suppress(ConfigError):
        for name in CHANGES:
            patch.setattr(os, name, counted(getattr(os, name)))
        attempt(folder, rng, inputs)
    return target if target.exists() else folder


@pytest.mark.parametrize("seed", range(20))
def test_no_mix_of_runs_refusals_and_kills_loses_a_byte_of_the_users(tmp_path, seed):
    rng = random.Random(seed)
    folder = tmp_path / "out"
    folder.mkdir()
    mine = set()
    for step in range(40):
        before = contents(folder)
        name = rng.choice(NAMES)
        inputs = [folder / name] if name in before and rng.random() < 0.3 else []
        action = rng.choice(["save", "delete", "run", "run", "kill", "kill"])
        if action in ("save", "delete"):
            mine.discard(before.get(name))
            (folder / name).unlink(missing_ok=True)
        if action == "save":  # the text is a manifest too
            text = json.dumps({"environment": f"mine {step}"})
            write(folder, text, name)
            mine.add(text)
        elif action == "kill":
            folder = killed_copy(folder, rng, inputs, tmp_path / f"killed_{step}")
        elif action == "run":
            with suppress(ConfigError):
                attempt(folder, rng, inputs)
        after = contents(folder)
        assert mine <= set(after.values()), f"step {step}: {action}"
        moved = [path for path, text in after.items() if text in mine and before.get(path, text) != text]
        assert action == "save" or not moved
