"""``tempcons cache`` shows sizes, and removes old stages that no run is using."""

import os
import time
from pathlib import Path

import pytest
from composed import parsed

from tempcons.base.cache import Cache
from tempcons.commands.cache import DEFAULT_FOLDER, SECONDS_PER_DAY, main
from tempcons.errors import TempconsError


def make(folder):
    (folder / "data").write_bytes(bytes(200_000))


def aged(path, days):
    os.utime(path, (time.time() - days * SECONDS_PER_DAY,) * 2)
    return path


def stage(root, name, days):
    return aged(Cache(root).get(name, {"days": days}, make), days)


def test_sizes_are_listed_by_stage(tmp_path, capsys):
    stages = [stage(tmp_path, "edit", 1), stage(tmp_path, "phase1", 2), stage(tmp_path, "phase1", 3)]
    main([str(tmp_path)])
    rows = [line.split() for line in capsys.readouterr().out.splitlines()]
    assert rows[1:] == [["phase1", "2", "0.4"], ["edit", "1", "0.2"], ["total", "3", "0.6"]]
    assert all(folder.exists() for folder in stages)


def test_age_counts_from_the_last_use(tmp_path):
    stage(tmp_path, "edit", 40)
    new = stage(tmp_path, "edit", 20)
    reused = stage(tmp_path, "edit", 50)
    Cache(tmp_path).get("edit", {"days": 50}, make)
    interrupted = stage(tmp_path, "edit", 60)
    aged(interrupted.rename(interrupted.with_suffix(".partial")), 60)
    main([str(tmp_path), "--prune", "30"])
    assert set(tmp_path.glob("edit/*/")) == {new, reused}


def test_a_running_job_keeps_what_it_has_read_and_what_it_is_writing(tmp_path):
    unused = stage(tmp_path, "edit", 40)
    stage(tmp_path, "edit", 50)
    cache = Cache(tmp_path)
    read = cache.get("edit", {"days": 50}, make)
    written = cache.get("phase1", {}, lambda folder: main([str(tmp_path), "--prune", "0"]))
    assert [folder.exists() for folder in (unused, read, written)] == [False, True, True]
    del cache
    main([str(tmp_path), "--prune", "0"])
    assert list(tmp_path.glob("*/*/")) == []


def test_a_killed_run_protects_nothing(tmp_path):
    folder = stage(tmp_path, "edit", 40)
    start = tmp_path / ".runs" / "killed.start"
    start.touch()
    aged(start, 50)
    main([str(tmp_path), "--prune", "30"])
    assert not folder.exists()


def test_a_sweeps_jobs_are_no_stages(tmp_path):
    job = tmp_path / "sweep" / ("0" * 16)
    job.mkdir(parents=True)
    (job / "manifest.json").write_bytes(b'{"settings": {}}')
    main([str(tmp_path), "--prune", "0"])
    assert job.exists()


@pytest.mark.parametrize("arguments", ["missing", ". --prune=-1", ". --prune=nan"])
def test_wrong_arguments_are_refused(tmp_path, monkeypatch, arguments):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(TempconsError):
        main(arguments.split())


def test_the_default_folder_is_that_of_a_run():
    assert Path(parsed().output.cache) == DEFAULT_FOLDER
