"""A folder holds one run: the claim on it, with files that stand for a run's."""

import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

from tempcons.base.runtime.folder_claim import claim_folder
from tempcons.base.runtime.run_files import LISTING, REPORT, STATE, VIDEO
from tempcons.errors import ConfigError

FIRST = ("full.mp4", "manifest.json", "report.html", "phase1/checkpoints/best.ckpt", "wandb/run/log")


def write(folder: Path, text: str, *names: str) -> None:
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, encoding="utf-8")


def contents(folder: Path) -> dict[str, str]:
    files = [path for path in folder.rglob("*") if path.is_file() and STATE not in path.parts]
    return {path.relative_to(folder).as_posix(): path.read_text(encoding="utf-8") for path in files}


def run(
    folder: Path, text: str, *names: str, inputs: tuple[Path, ...] = (), error: BaseException | None = None
) -> None:
    with claim_folder(folder, inputs) as claim:
        claim.reserve(*names)
        write(folder, text, *names)
        if error:
            raise error
        claim.remove_earlier_run()


def test_a_second_run_removes_the_first_and_keeps_the_users_files(tmp_path):
    write(tmp_path, "mine", "wandb/mine/log", "config/config.yaml")
    run(tmp_path, "first", *FIRST)
    write(tmp_path, "first", "record.json")
    write(tmp_path, "mine", "layer.png", "input.mp4", "phase1/notes.txt")
    mine = {name: text for name, text in contents(tmp_path).items() if text == "mine"}
    run(tmp_path, "second", "manifest.json")
    assert contents(tmp_path) == mine | {"manifest.json": "second"}
    assert not (tmp_path / "phase1/checkpoints").exists()
    assert os.listdir(tmp_path / STATE) == ["files.json"]


@pytest.mark.parametrize("error", [ValueError(), KeyboardInterrupt(), SystemExit(1)])
def test_a_run_that_fails_leaves_the_earlier_one_whole(tmp_path, error):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    with pytest.raises(type(error)):
        run(tmp_path, "second", "report.html", "direct.mp4", "phase2/checkpoints/last.ckpt", error=error)
    assert contents(tmp_path) == before
    run(tmp_path, "third", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "third"}


def test_the_files_of_a_first_run_that_failed_stay_until_the_next(tmp_path):
    with pytest.raises(KeyboardInterrupt):
        run(tmp_path, "first", "full.mp4", error=KeyboardInterrupt())
    assert contents(tmp_path) == {"full.mp4": "first"}
    run(tmp_path, "second", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "second"}


KILLED = """
import os, pathlib, sys
from tempcons.base.runtime.folder_claim import claim_folder

folder = pathlib.Path(sys.argv[1])
with claim_folder(folder) as claim:
    claim.reserve("direct.mp4")
    (folder / "direct.mp4").write_text("killed")
    os._exit(0)
"""


def test_a_run_that_is_killed_mixes_nothing_and_loses_nothing(tmp_path):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    subprocess.run([sys.executable, "-c", KILLED, tmp_path], check=True)
    assert contents(tmp_path) == {"direct.mp4": "killed"}
    with pytest.raises(OSError, match="third"):
        run(tmp_path, "third", error=OSError("third"))
    assert contents(tmp_path) == before


def test_an_input_stays_and_is_never_overwritten(tmp_path):
    run(tmp_path, "first", *FIRST)
    before = contents(tmp_path)
    video = tmp_path / "full.mp4"
    with pytest.raises(ConfigError, match=r"would overwrite .*full.mp4, which is one of its inputs"):
        run(tmp_path, "second", *VIDEO, inputs=(video,))
    assert contents(tmp_path) == before
    run(tmp_path, "second", "steady.mp4", inputs=(video,))
    assert contents(tmp_path) == {"full.mp4": "first", "steady.mp4": "second"}
    run(tmp_path, "third", "metrics.json")
    assert contents(tmp_path) == {"metrics.json": "third"}


def test_a_users_file_is_never_overwritten(tmp_path):
    write(tmp_path, "mine", "input.mp4")
    with pytest.raises(ConfigError, match=r"input.mp4, which no run has written"), claim_folder(tmp_path) as claim:
        claim.reserve(*REPORT)
    assert os.listdir(tmp_path) == ["input.mp4"]


def test_the_files_of_an_earlier_release_are_known_by_their_names(tmp_path):
    manifest = {"steps": [], "environment": {}, "outputs": {"dvp": "dvp.mp4"}, "settings": {"render": {"layer": False}}}
    write(tmp_path, "old", *FIRST, "dvp.mp4", "direct.mp4", "input.mp4", "csv/metrics.csv", "result_1.safetensors")
    write(tmp_path, json.dumps(manifest), "manifest.json")
    write(tmp_path, "mine", "layer.mov", "csv/table.csv", "full.txt")
    run(tmp_path, "new", "metrics.json")
    assert contents(tmp_path) == {
        "layer.mov": "mine",
        "csv/table.csv": "mine",
        "full.txt": "mine",
        "metrics.json": "new",
    }


def test_a_listing_reaches_no_file_outside_its_folder(tmp_path):
    folder = tmp_path / "run"
    write(tmp_path, "mine", "notes.txt", "linked/notes.txt")
    write(folder, json.dumps({"patterns": ["../notes.txt", "link/*", str(tmp_path / "notes.txt")]}), LISTING)
    (folder / "link").symlink_to(tmp_path / "linked")
    run(folder, "new", "metrics.json")
    assert contents(tmp_path) == {"notes.txt": "mine", "linked/notes.txt": "mine", "run/metrics.json": "new"}


def test_two_runs_at_once_are_refused(tmp_path):
    with claim_folder(tmp_path), ThreadPoolExecutor() as pool, pytest.raises(ConfigError, match="another run is"):
        pool.submit(run, tmp_path, "second").result()
