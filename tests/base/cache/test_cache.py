"""Finished steps: made once, whole or not there, found damaged, and keyed by what they depend on."""

import json
import logging
import multiprocessing
import os
import signal
import threading
import time
from collections.abc import Callable
from pathlib import Path

import numpy as np
import pytest
from filelock import FileLock

from tempcons.base.cache import Cache, hash_array, hash_file, locked, make_key, stages as module, write_json
from tempcons.errors import NotCachedError

DEPENDS = {"settings": {"lr": 0.1, "size": [32, 32]}, "seed": 0}


class Maker:
    """Fills a folder and counts how often it was asked to."""

    def __init__(self) -> None:
        self.calls = 0
        self.found = []

    def __call__(self, folder: Path) -> dict:
        self.calls += 1
        self.found = sorted(path.name for path in folder.iterdir())
        (folder / "parts").mkdir(exist_ok=True)
        (folder / "parts" / "frames.npy").write_bytes(bytes(range(256)) * 40)
        return {"answer": 42}


def fail(folder: Path) -> None:
    (folder / "half.txt").write_text("half", encoding="utf-8")
    raise RuntimeError("stopped")


def test_a_run_that_waits_for_another_says_so(tmp_path, caplog):
    held = threading.Event()

    def hold() -> None:
        with FileLock(tmp_path / "a.lock"):
            held.set()
            time.sleep(0.3)

    threading.Thread(target=hold).start()
    held.wait()
    with locked(tmp_path / "a.lock", "clip"):
        assert "clip: another run is computing this stage; waiting for it" in caplog.text


def test_a_step_is_made_once(tmp_path):
    make = Maker()
    cache = Cache(tmp_path)
    folder = cache.get("step", DEPENDS, make)
    later = Cache(tmp_path)
    assert cache.get("step", DEPENDS, make) == later.get("step", DEPENDS, make) == folder
    assert make.calls == 1
    assert cache.info(folder) == {"answer": 42}
    assert [record["reused"] for record in cache.records + later.records] == [False, True]


@pytest.mark.parametrize("change", [{"settings": {"lr": 0.2, "size": [32, 32]}}, {"seed": 1}, {"more": None}])
def test_the_key_holds_everything_a_step_depends_on(change):
    assert make_key("step", DEPENDS | change) != make_key("step", DEPENDS) != make_key("other", DEPENDS)
    assert make_key("step", dict(reversed(DEPENDS.items()))) == make_key("step", DEPENDS)


def truncate(path: Path) -> None:
    path.write_bytes(path.read_bytes()[:-1])


def flip(path: Path) -> None:
    content = bytearray(path.read_bytes())
    content[len(content) // 2] ^= 1
    path.write_bytes(content)


@pytest.mark.parametrize("large", [False, True])
@pytest.mark.parametrize(
    ("file", "harm", "is_found"),
    [
        ("parts/frames.npy", truncate, True),
        ("parts/frames.npy", flip, True),
        ("parts/frames.npy", Path.unlink, True),
        ("manifest.json", truncate, False),
        ("manifest.json", lambda path: path.write_text("", encoding="utf-8"), True),
        ("manifest.json", lambda path: path.write_text("{}", encoding="utf-8"), True),
        (
            "manifest.json",
            lambda path: path.write_text(path.read_text(encoding="utf-8").replace("42", "43"), encoding="utf-8"),
            True,
        ),
        ("manifest.json", Path.unlink, True),
    ],
)
def test_a_damaged_step_is_done_again(
    tmp_path, caplog, monkeypatch, large: bool, file: str, harm: Callable, is_found: bool
):
    if large:  # files that are read in places
        monkeypatch.setattr(module, "WHOLE_BYTES", 100)
        monkeypatch.setattr(module, "SAMPLE_BYTES", 200)
    folder = Cache(tmp_path).get("step", DEPENDS, Maker())
    again = Maker()
    harm(folder / file)
    assert Cache(tmp_path).get("step", DEPENDS, again) == folder
    assert again.calls == is_found
    assert again.found == []
    if is_found:
        [warning] = [record.getMessage() for record in caplog.records if record.levelno == logging.WARNING]
        assert warning.startswith(f"step: {file} in ")
        assert "again" in warning
    assert len((folder / "parts" / "frames.npy").read_bytes()) == 256 * 40
    Cache(tmp_path).get("step", DEPENDS, fail)


@pytest.mark.parametrize("resumable", [False, True])
def test_a_failed_step_leaves_nothing_that_is_trusted(tmp_path, resumable):
    cache = Cache(tmp_path)
    again = Maker()
    with pytest.raises(RuntimeError, match="stopped"):
        cache.get("step", DEPENDS, fail, resumable)
    assert cache.records == []
    assert [path.suffix for path in tmp_path.glob("step/*/")] == [".partial"] * resumable
    cache.get("step", DEPENDS, again, resumable)
    assert again.found == (["half.txt"] if resumable else [])
    assert not list(tmp_path.rglob("*.partial"))


def test_what_a_step_resumes_from_is_no_part_of_its_result(tmp_path, monkeypatch):
    def make(folder: Path) -> None:
        (folder / "smile" / "checkpoint").mkdir(parents=True, exist_ok=True)
        (folder / "smile" / "checkpoint" / "last.ckpt").touch()

    with monkeypatch.context() as patch:
        patch.setattr("shutil.rmtree", fail)  # stopped when all but the new name is there
        with pytest.raises(RuntimeError, match="stopped"):
            Cache(tmp_path).get("step", DEPENDS, make, resumable=True)
    folder = Cache(tmp_path).get("step", DEPENDS, make, resumable=True)
    assert module.find_damage(folder) is None
    assert not list(folder.rglob("checkpoint"))


def make_slowly(root: Path, killed: bool = False) -> None:
    """In a process of its own: adds a line to made.txt for each time that the step is made."""

    def make(folder: Path) -> None:
        with (root / "made.txt").open("a", encoding="utf-8") as file:
            file.write(f"{os.getpid()}\n")
        (folder / "half.txt").touch()
        if killed:
            os.kill(os.getpid(), signal.SIGKILL)
        time.sleep(0.3)

    Cache(root).get("step", DEPENDS, make)


def run(*processes: multiprocessing.Process) -> list[int | None]:
    for process in processes:
        process.start()
    for process in processes:
        process.join()
    return [process.exitcode for process in processes]


def test_processes_that_need_a_step_at_once_make_it_once(tmp_path):
    context = multiprocessing.get_context("fork")
    assert run(*(context.Process(target=make_slowly, args=(tmp_path,)) for _ in range(4))) == [0] * 4
    assert len((tmp_path / "made.txt").read_text(encoding="utf-8").split()) == 1


def test_a_killed_process_leaves_nothing_that_is_trusted_and_no_lock(tmp_path):
    process = multiprocessing.get_context("fork").Process(target=make_slowly, args=(tmp_path, True))
    assert run(process) == [-signal.SIGKILL]
    again = Maker()
    folder = Cache(tmp_path).get("step", DEPENDS, again)
    assert again.calls == 1
    assert not (folder / "half.txt").exists()


def test_a_dry_run_makes_nothing(tmp_path):
    with pytest.raises(NotCachedError, match="step"):
        Cache(tmp_path, dry_run=True).get("step", DEPENDS, Maker())
    assert not list(tmp_path.iterdir())
    folder = Cache(tmp_path).get("step", DEPENDS, Maker())
    assert Cache(tmp_path, dry_run=True).get("step", DEPENDS, fail) == folder


def test_hashes_and_json(tmp_path):
    path = tmp_path / "abc"
    path.write_bytes(b"abc")
    assert hash_file(path) == "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    assert hash_array(np.frombuffer(b"abc", np.uint8)) == hash_file(path)
    write_json(tmp_path / "a.json", {"a": 1})
    write_json(tmp_path / "a.json", {"a": Path("x")})
    assert json.loads((tmp_path / "a.json").read_text(encoding="utf-8")) == {"a": "x"}
    assert sorted(p.name for p in tmp_path.iterdir()) == ["a.json", "abc"]
