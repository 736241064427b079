"""Finds the runs of a table in the folders that a user names: a sweep, single runs, or folders of them."""

import os
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from tempcons.base.runtime.latest import is_link
from tempcons.base.runtime.own_files import FileRecord, write_own
from tempcons.base.runtime.run_files import is_run_folder
from tempcons.base.settings.saved_run import SWEEP_FILE, read_when_written
from tempcons.errors import InputError
from tempcons.run.sweep.history import COMMANDS
from tempcons.run.sweep.job import STATUS, has_metrics, read_status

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
    parents = [part if is_whole else part.parent for part, is_whole in sweeps_and_runs(paths).items()]
    return Path(os.path.commonpath(parents))


def is_sweep(folders: Folders) -> bool:
    """Return whether this is the folder of one sweep. A search of an earlier release has only its jobs."""
    folder, *others = as_paths(folders)
    if others or any((folder / name).is_file() for name in (SWEEP_FILE, COMMANDS)):
        return not others
    runs = list(filter(is_run_folder, folder.glob("*/")))
    return bool(runs) and all(is_job(run) and not is_link(run) for run in runs)


def write_in_sweep(folder: Path, name: str, content: bytes) -> Path:
    """Write a report, a table or a plot into any folder. In a stored sweep, the one without a record is moved aside.

    Raises:
        ConfigError: a file of the user's has that name.
    """
    is_stored = is_sweep(folder) and not FileRecord(folder, name).path.exists()
    return write_own(folder, name, content, makes_room=is_stored)


def sweeps_and_runs(folders: Folders) -> dict[Path, bool]:
    """Return each sweep and each other run once, in the order of ``folders``, with whether it is a sweep.

    Raises:
        InputError: one of the folders has no runs.
    """
    paths = as_paths(folders)
    parts: dict[Path, tuple[Path, bool]] = {}
    for path in paths:
        if path.is_file() and len(paths) > 1:  # a shell's pattern also matches the report of the runs
            continue
        start = path.resolve() if len(paths) > 1 or is_run_folder(path) else path
        if not (inside := list(_parts_below(start, MAX_DEPTH))):
            raise InputError("sweep", f"no jobs in {path}", "give a sweep's folder, or a folder of finished runs")
        for part in inside:
            parts.setdefault(part.resolve(), (part, not is_run_folder(part)))
    if not parts:
        raise InputError("sweep", f"{paths[0]} is a file", "give the folders of the runs")
    return dict(part for real, part in parts.items() if real.parent not in parts)


def find_runs(sweep: Path) -> list[Path]:
    """Return the folders of a sweep's jobs, by name."""
    return list(filter(_was_started, sorted(sweep.glob("[!.]*/"))))


def _parts_below(folder: Path, depth: int) -> Iterator[Path]:
    if is_run_folder(folder):
        yield from filter(_was_started, [folder])
    elif depth and is_sweep(folder):
        yield folder
    elif depth:
        for child in sorted(folder.glob("[!.]*/")):
            if not (child.name == "latest" and is_link(child)):
                yield from _parts_below(child, depth - 1)


def _was_started(folder: Path) -> bool:
    overrides = folder / "config" / "overrides.yaml"  # it is empty if the run was killed while Hydra wrote it
    return is_run_folder(folder) and (not overrides.exists() or bool(read_when_written(overrides)))


def run_status(run: Path) -> dict[str, Any]:
    """Like :func:`read_status`. A single run records no status, and is done once it has its metrics."""
    if is_job(run):
        return read_status(run)
    return {"state": "done" if has_metrics(run) else "missing"}


def is_job(run: Path) -> bool:
    """Return whether a run's folder is that of a sweep's job."""
    if (run / STATUS).exists():
        return True
    hydra = run / "config" / "hydra.yaml"
    return hydra.exists() and b"  mode: MULTIRUN" in read_when_written(hydra).splitlines()
