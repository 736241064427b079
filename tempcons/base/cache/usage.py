"""Records when a cache's stages were last used, and removes old ones.

A stage's folder has the time of its last use. Each run holds a lock on a file in ``ROOT/.runs``, which has the time of
the run's start. So a stage that is older than all locked files is not in use.
"""

import json
import os
import re
import secrets
import shutil
import weakref
from contextlib import suppress
from pathlib import Path

from filelock import FileLock, Timeout

MANIFEST = "manifest.json"
RUNS = ".runs"
STAGE_NAME = re.compile(r"[0-9a-f]{16}(\.partial|\.removed)?")
LOCK_MODE = 0o666  # several users may share a cache


class CacheUser:
    """Protects the stages of one run from :func:`remove_unused`, for as long as this object lives."""

    def __init__(self) -> None:
        self._is_registered = False

    def use(self, folder: Path) -> None:
        """Mark the stage ``ROOT/STAGE/KEY`` as used now, whether it is finished, interrupted or missing."""
        root = folder.parents[1]
        with suppress(OSError), _usage_lock(root):  # a cache that is read-only can still be reused
            if not self._is_registered:
                self._register(root)
            for path in (folder, folder.with_suffix(".partial")):
                if path.exists():
                    os.utime(path)

    def _register(self, root: Path) -> None:
        # A failed attempt at the lock could change its file's time, so another file keeps the start.
        start = root / RUNS / f"{secrets.token_hex(8)}.start"
        lock = _run_lock(start)
        lock.acquire()
        start.touch()
        weakref.finalize(self, _unregister, start, lock, os.getpid())
        self._is_registered = True


def list_stages(root: Path) -> list[Path]:
    """Return the folders of a cache's finished and interrupted stages."""
    return sorted(filter(_is_stage, root.glob("*/*/")))


def size_in_bytes(stage: Path) -> int:
    """Return the size of a stage's files."""
    size = 0
    for parent, _, names in os.walk(stage):
        for name in names:
            with suppress(FileNotFoundError):  # a run may be working on it
                size += Path(parent, name).lstat().st_size
    return size


def remove_unused(stage: Path, before: float) -> bool:
    """Remove a stage that was last used before a Unix time, unless a run may be using it. Return whether it was."""
    root = stage.parents[1]
    removed = stage.with_name(f"{secrets.token_hex(8)}.removed")
    with _usage_lock(root):
        try:
            if stage.stat().st_mtime >= min([before, *starts_of_runs(root)]):
                return False
        except FileNotFoundError:  # a run has just finished it
            return False
        stage.rename(removed)  # no run ever sees half of a stage
        stage.with_suffix(".lock").unlink(missing_ok=True)
    shutil.rmtree(removed)
    return True


def starts_of_runs(root: Path) -> list[float]:
    """Return the Unix times at which the runs that are using a cache began."""
    starts = []
    for start in root.glob(f"{RUNS}/*.start"):
        lock = _run_lock(start)
        try:
            lock.acquire(timeout=0)
        except Timeout:
            with suppress(FileNotFoundError):  # the run has just ended
                starts.append(start.stat().st_mtime)
        else:  # the run was killed
            _unregister(start, lock, os.getpid())
    return starts


def _is_stage(folder: Path) -> bool:
    if folder.is_symlink() or not STAGE_NAME.fullmatch(folder.name):
        return False
    if folder.suffix:
        return True
    try:  # a sweep's job has such a name and a manifest too
        return "depends" in json.loads((folder / MANIFEST).read_bytes())
    except OSError, ValueError, TypeError:
        return False


def _usage_lock(root: Path) -> FileLock:
    return FileLock(root / RUNS / "usage.lock", mode=LOCK_MODE)


def _run_lock(start: Path) -> FileLock:
    return FileLock(start.with_suffix(".lock"), mode=LOCK_MODE, thread_local=False)


def _unregister(start: Path, lock: FileLock, owner: int) -> None:
    if os.getpid() != owner:  # a data loader's worker has inherited the lock
        return
    lock.release()
    for path in (start, Path(lock.lock_file)):
        with suppress(OSError):
            path.unlink()
