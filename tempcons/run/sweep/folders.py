"""Finds the runs of a table in the folders that a user names: a sweep, single runs, or folders of them."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from tempcons.base.runtime.run_folder import is_run_folder
from tempcons.base.settings.saved_run import SWEEP_FILE, read_when_written
from tempcons.errors import InputError
from tempcons.run.sweep.job import STATUS_FILES, has_metrics, read_status

Folders = str | Path | Sequence[str | Path]

MAX_DEPTH = 2  # this reaches the runs of all days in output.root, but not the jobs of its sweeps


def as_paths(folders: Folders) -> list[Path]:
    """Return one folder or several as a list; InputError if there is none."""
    names = [folders] if isinstance(folders, str | os.PathLike) else folders
    if not (paths := [Path(name).expanduser() for name in names]):
        raise InputError("sweep", "no folder was given", "give a sweep, or a folder of runs")
    return paths


def root_of(folders: Folders) -> Path:
    """Return the folder that holds all runs. Their names are relative to it, and it gets their report."""
    paths = as_paths(folders)
    if len(paths) == 1 and not is_run_folder(paths[0]):
        return paths[0]
    return Path(os.path.commonpath([run.parent for run in find_runs(paths)]))


def is_sweep(folders: Folders) -> bool:
    """Return whether this is the folder of one sweep. That of a search has no saved command, but only jobs."""
    folder, *others = as_paths(folders)
    if others or (folder / SWEEP_FILE).is_file():
        return not others
    runs = list(filter(is_run_folder, folder.glob("*/")))
    return bool(runs) and all(_is_job(run) and not run.is_symlink() for run in runs)


def find_runs(folders: Folders) -> list[Path]:
    """Return the folder of each run once, in the order of ``folders``, and within each by name.

    Raises:
        InputError: one of the folders has no runs.
    """
    paths = as_paths(folders)
    runs: dict[Path, Path] = {}
    for path in paths:
        if path.is_file() and len(paths) > 1:  # a shell's pattern also matches the report of the runs
            continue
        start = path.resolve() if len(paths) > 1 or is_run_folder(path) else path
        if not (inside := list(_runs_below(start, MAX_DEPTH))):
            raise InputError("sweep", f"no jobs in {path}", "give a sweep's folder, or a folder of finished runs")
        for run in inside:
            runs.setdefault(run.resolve(), run)
    if not runs:
        raise InputError("sweep", f"{paths[0]} is a file", "give the folders of the runs")
    return list(runs.values())


def _runs_below(folder: Path, depth: int) -> Iterator[Path]:
    if is_run_folder(folder):
        overrides = folder / "config" / "overrides.yaml"  # it is empty if the run was killed while Hydra wrote it
        if not overrides.exists() or read_when_written(overrides):
            yield folder
    elif depth:
        for child in sorted(folder.glob("[!.]*/")):
            if not (child.name == "latest" and child.is_symlink()):
                yield from _runs_below(child, depth - 1)


def run_status(run: Path) -> dict[str, Any]:
    """Like :func:`read_status`. A single run records no status, and is done once it has its metrics."""
    if _is_job(run):
        return read_status(run)
    return {"state": "done" if has_metrics(run) else "missing"}


def _is_job(run: Path) -> bool:
    if any((run / name).exists() for name in STATUS_FILES):
        return True
    hydra = run / "config" / "hydra.yaml"
    return hydra.exists() and b"  mode: MULTIRUN" in read_when_written(hydra).splitlines()
