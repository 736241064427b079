"""Results of steps on disk: keyed by their inputs, written atomically, and verified before they are reused.

A result is a folder ``ROOT/STEP/KEY``. It is made in ``KEY.partial`` under a lock, and renamed when its
``manifest.json`` is written, which lists every file with its size and hash, and has a hash of its own.
"""

import gc
import hashlib
import json
import logging
import shutil
import time
from collections.abc import Callable
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np
from filelock import FileLock, Timeout

from tempcons.cache.code_hash import PACKAGE, hash_code
from tempcons.errors import NotCachedError
from tempcons.runtime.allocator import release_freed_memory
from tempcons.runtime.json_file import write_json

log = logging.getLogger(__name__)

MANIFEST = "manifest.json"
# A folder in which a step keeps what it resumes from; it goes when the step is done.
CHECKPOINT = "checkpoint"
# Files up to this size are hashed whole, larger ones in a few places.
WHOLE_BYTES, SAMPLE_BYTES, SAMPLES = 256 << 20, 1 << 16, 64


def make_key(step: str, depends: dict[str, Any]) -> str:
    """16 hex digits that change when anything in ``depends`` (plain JSON types) changes."""
    text = json.dumps([step, depends], sort_keys=True, default=str)
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def hash_file(path: Path) -> str:
    """SHA-256 of a file."""
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def hash_array(array: np.ndarray) -> str:
    """SHA-256 of an array's numbers."""
    return hashlib.sha256(np.ascontiguousarray(array).data).hexdigest()


@dataclass
class Cache:
    """A folder of finished steps, shared by all runs and jobs."""

    root: Path
    dry_run: bool = False  # make nothing: raise NotCachedError instead
    # one entry for each step asked for: step, key, path, reused, seconds
    records: list[dict[str, Any]] = field(default_factory=list)

    def get(
        self,
        step: str,
        depends: dict[str, Any],
        make: Callable[[Path], dict[str, Any] | None],
        resumable: bool = False,
    ) -> Path:
        """The finished folder of a step: reused if it is there and undamaged, else made.

        Args:
            step: name of the step, also of the folder.
            depends: everything the result depends on (plain JSON types): settings, keys of the steps read, hashes of
                input files and weights, seed.
            make: fills the folder it is given; what it returns is kept as ``info``. Its code counts too, where it
                is the package's own.
            resumable: keep what an interrupted ``make`` left, so that it can resume from its folders ``checkpoint``.
        """
        if make.__module__.startswith(f"{PACKAGE}."):
            depends = {**depends, "code": hash_code(make.__module__)}
        key = make_key(step, depends)
        folder = self.root / step / key
        if self._reusable(step, folder, remove=False):
            return folder
        if self.dry_run:
            raise NotCachedError(step)
        folder.parent.mkdir(parents=True, exist_ok=True)
        with locked(folder.with_name(f"{key}.lock"), step):
            if self._reusable(step, folder, remove=True):
                return folder
            partial = folder.with_name(f"{key}.partial")
            if partial.exists() and not resumable:
                shutil.rmtree(partial)
            partial.mkdir(exist_ok=True)
            began = time.perf_counter()
            info = make(partial) or {}
            if resumable:
                gc.collect()  # a trainer, its module and its optimiser refer to each other
            release_freed_memory()
            seconds = round(time.perf_counter() - began, 2)
            manifest = {"seconds": seconds, "depends": depends, "info": info, "files": _describe(partial)}
            write_json(partial / MANIFEST, manifest | {"hash": _hash_manifest(manifest)})
            for left in list(partial.rglob(CHECKPOINT)):
                shutil.rmtree(left)
            partial.rename(folder)
        self.records.append({"step": step, "key": key, "path": str(folder), "reused": False, "seconds": seconds})
        log.info("%s: done in %.1f s", step, seconds)
        return folder

    @property
    def reused(self) -> set[Path]:
        """Folders of the steps that were in the cache already."""
        return {Path(record["path"]) for record in self.records if record["reused"]}

    @staticmethod
    def info(folder: Path) -> dict[str, Any]:
        """What ``make`` returned."""
        return json.loads((folder / MANIFEST).read_text(encoding="utf-8"))["info"]

    def _reusable(self, step: str, folder: Path, remove: bool) -> bool:
        """Whether a finished folder is there; a damaged one is removed under the lock, and said so."""
        if not folder.exists():
            return False
        if any(record["path"] == str(folder) for record in self.records):
            return True
        damage = find_damage(folder)
        if damage and remove:
            log.warning("%s: %s in %s is missing or damaged, doing the step again", step, damage, folder)
            shutil.rmtree(folder)
        if not damage:
            self.records.append({"step": step, "key": folder.name, "path": str(folder), "reused": True, "seconds": 0.0})
            log.info("%s: reused", step)
        return not damage


def locked(path: Path, step: str) -> AbstractContextManager:
    """Hold a lock; a run that has to wait for another one says so."""
    lock = FileLock(path)
    try:
        return lock.acquire(timeout=0)
    except Timeout:
        log.warning("%s: another run is making the same; waiting for it", step)
        return lock.acquire()


def find_damage(folder: Path) -> str | None:
    """Name of a file of a finished step that is missing or damaged, or None."""
    try:
        manifest = json.loads((folder / MANIFEST).read_text(encoding="utf-8"))
        if manifest.pop("hash") != _hash_manifest(manifest):
            return MANIFEST
    except (OSError, ValueError, KeyError, TypeError, AttributeError):
        return MANIFEST
    found = _describe(folder)
    return next((name for name, known in manifest["files"].items() if found.get(name) != known), None)


def _describe(folder: Path) -> dict[str, dict[str, Any]]:
    """Size and hash of each file of a result."""
    found = {}
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder)
        # An attempt that was stopped before the renaming has left a manifest.
        if path.is_file() and CHECKPOINT not in name.parts and str(name) != MANIFEST:
            found[str(name)] = {"size": path.stat().st_size, "sampled": _sampled_hash(path)}
    return found


def _hash_manifest(manifest: dict[str, Any]) -> str:
    """Of the manifest as it is read back from JSON, where tuples are lists and keys are strings."""
    return make_key(MANIFEST, json.loads(json.dumps(manifest, default=str)))


def _sampled_hash(path: Path) -> str:
    """SHA-256 of a file, or of ``SAMPLES`` pieces spread over a large one."""
    size = path.stat().st_size
    if size <= WHOLE_BYTES:
        return hash_file(path)
    digest = hashlib.sha256()
    with path.open("rb") as file:
        for at in np.linspace(0, size - SAMPLE_BYTES, SAMPLES).astype(int).tolist():
            file.seek(at)
            digest.update(file.read(SAMPLE_BYTES))
    return digest.hexdigest()
