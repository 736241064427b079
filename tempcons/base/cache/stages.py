"""Stage results on disk: keyed by their inputs, written atomically, and verified before they are reused.

A result is a folder ``ROOT/STAGE/KEY``. It is computed in ``KEY.partial`` under a lock, and renamed once its
``manifest.json`` is written. The manifest lists every file with its size and hash, and includes its own hash.
"""

import gc
import hashlib
import json
import logging
import secrets
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import numpy as np
from filelock import FileLock, Timeout

from tempcons.base.cache.code_hash import hash_target
from tempcons.base.cache.installation import installation_key
from tempcons.base.cache.keys import describe, hash_file, make_key
from tempcons.base.cache.loaded_code import has_changed_since
from tempcons.base.cache.usage import MANIFEST, CacheUser
from tempcons.base.runtime.allocator import release_freed_memory
from tempcons.base.runtime.events import StageReused, emit, running
from tempcons.base.runtime.new_files import write_json
from tempcons.errors import NotCachedError

log = logging.getLogger(__name__)

# The subfolder for a stage's checkpoints. It is deleted when the stage finishes.
CHECKPOINT = "checkpoint"
# Files up to this size are hashed in full; larger ones are sampled.
WHOLE_BYTES, SAMPLE_BYTES, SAMPLES = 256 << 20, 1 << 16, 64


@dataclass
class CachedStage:
    """What :meth:`Cache.stage` yields."""

    folder: Path  # has the result, or is to receive it; once the context is left, it is the finished one
    is_missing: bool
    info: dict[str, Any] = field(default_factory=dict)  # plain values to store with a new result


@dataclass
class Cache:
    """A folder of finished stages, shared by all runs and jobs."""

    root: Path
    dry_run: bool = False  # raise NotCachedError instead of computing a stage
    # one entry per requested stage: step, key, path, reused, seconds
    records: list[dict[str, Any]] = field(default_factory=list)
    user: CacheUser = field(default_factory=CacheUser, compare=False, repr=False)

    def get(
        self,
        stage: str,
        depends: dict[str, Any],
        make: Callable[[Path], dict[str, Any] | None],
        resumable: bool = False,
    ) -> Path:
        """Return the folder of a stage's result; see :meth:`stage`.

        Args:
            make: computes the result into the given folder, unless it is cached. Its return value is stored as
                ``info``, and its module's code is part of the key.
        """
        with self.stage(stage, depends, getattr(make, "func", make).__module__, resumable) as cached:
            if cached.is_missing:
                cached.info = make(cached.folder) or {}
        return cached.folder

    @contextmanager
    def stage(self, name: str, depends: dict[str, Any], module: str, resumable: bool = False) -> Iterator[CachedStage]:
        """Find a stage's result. If there is no undamaged one, the block must compute it.

        Args:
            name: of the stage and of its folder.
            depends: everything that the block reads: settings, the seed, and the frames, codes and networks themselves.
                The key is a digest of their contents; see :func:`.keys.describe`. The versions of the libraries and of
                the bundled weights are added.
            module: the name of the block's module. Its code, and that of the modules it imports, is part of the key.
            resumable: keep the files of an interrupted block, so that it can resume from its checkpoints.

        Raises:
            NotCachedError: a dry run would have to compute the stage.
        """
        began_ns = time.time_ns()
        depends = {"inputs": describe(depends), "code": hash_target(module), "installation": installation_key()}
        folder = self.root / name / make_key(name, depends)
        if not self.dry_run or folder.exists():
            self.user.use(folder)
        if self._reusable(name, folder, remove=False):
            yield CachedStage(folder, is_missing=False)
            return
        if self.dry_run:
            raise NotCachedError(name)
        folder.parent.mkdir(parents=True, exist_ok=True)
        with locked(folder.with_suffix(".lock"), name):
            if self._reusable(name, folder, remove=True):
                yield CachedStage(folder, is_missing=False)
                return
            partial = folder.with_suffix(".partial")
            if partial.exists() and not resumable:
                shutil.rmtree(partial)
            partial.mkdir(exist_ok=True)
            cached = CachedStage(partial, is_missing=True)
            began = time.perf_counter()
            try:
                with running(name):
                    yield cached
            except BaseException:
                if not resumable or has_changed_since(began_ns):  # its files are of no use, and may fill the disk
                    shutil.rmtree(partial, ignore_errors=True)
                raise
            if resumable:
                gc.collect()  # a trainer, its module and its optimiser form a reference cycle
            release_freed_memory()
            seconds = round(time.perf_counter() - began, 2)
            _seal(partial, {"seconds": seconds, "depends": depends, "info": cached.info})
            if has_changed_since(began_ns):  # a module may have been imported after that change
                log.warning("%s: code has changed while the stage ran, so no other run will reuse it", name)
                folder = folder.with_name(secrets.token_hex(8))
            cached.folder = partial.rename(folder)
        self._record(name, folder, reused=False, seconds=seconds)
        log.info("%s: done in %.1f s", name, seconds)

    def _record(self, stage: str, folder: Path, reused: bool, seconds: float) -> None:
        key = folder.name
        self.records.append({"step": stage, "key": key, "path": str(folder), "reused": reused, "seconds": seconds})

    @staticmethod
    def info(folder: Path) -> dict[str, Any]:
        """Read the value that the stage's ``make`` returned."""
        return json.loads((folder / MANIFEST).read_text(encoding="utf-8"))["info"]

    def _reusable(self, stage: str, folder: Path, remove: bool) -> bool:
        """Whether an undamaged result exists. With ``remove``, which needs the lock, a damaged one is deleted."""
        if not folder.exists():
            return False
        if any(record["path"] == str(folder) for record in self.records):
            return True
        damage = find_damage(folder)
        if damage and remove:
            log.warning("%s: %s in %s is missing or damaged, computing the stage again", stage, damage, folder)
            shutil.rmtree(folder)
        if not damage:
            self._record(stage, folder, reused=True, seconds=0.0)
            log.info("%s: reused", stage)
            emit(StageReused(stage))
        return not damage


def locked(path: Path, stage: str) -> AbstractContextManager:
    """Acquire a file lock, with a warning if another run holds it."""
    lock = FileLock(path)
    try:
        return lock.acquire(timeout=0)
    except Timeout:
        log.warning("%s: another run is computing this stage; waiting for it", stage)
        return lock.acquire()


def _seal(folder: Path, entries: dict[str, Any]) -> None:
    """Write the manifest of a finished result, and remove its checkpoints."""
    manifest = entries | {"files": _describe(folder)}
    write_json(folder / MANIFEST, manifest | {"hash": _hash_manifest(manifest)})
    for checkpoint in list(folder.rglob(CHECKPOINT)):
        shutil.rmtree(checkpoint)


def find_damage(folder: Path) -> str | None:
    """Return the name of a missing or damaged file in a stage's result, or None."""
    try:
        manifest = json.loads((folder / MANIFEST).read_text(encoding="utf-8"))
        if manifest.pop("hash") != _hash_manifest(manifest):
            return MANIFEST
    except OSError, ValueError, KeyError, TypeError, AttributeError:
        return MANIFEST
    actual = _describe(folder)
    return next((name for name, expected in manifest["files"].items() if actual.get(name) != expected), None)


def _describe(folder: Path) -> dict[str, dict[str, Any]]:
    """Return the size and hash of each file of a result."""
    files = {}
    for path in sorted(folder.rglob("*")):
        name = path.relative_to(folder)
        # An attempt that was interrupted just before the rename may have left a manifest.
        if path.is_file() and CHECKPOINT not in name.parts and str(name) != MANIFEST:
            files[str(name)] = {"size": path.stat().st_size, "sampled": _sampled_hash(path)}
    return files


def _hash_manifest(manifest: dict[str, Any]) -> str:
    """Hash the manifest as it is read back from JSON, where tuples are lists and keys are strings."""
    return make_key(MANIFEST, json.loads(json.dumps(manifest, default=str)))


def _sampled_hash(path: Path) -> str:
    """Return the SHA-256 of a file, or of ``SAMPLES`` pieces spread over a large one."""
    size = path.stat().st_size
    if size <= WHOLE_BYTES:
        return hash_file(path)
    digest = hashlib.sha256()
    with path.open("rb") as file:
        for offset in np.linspace(0, size - SAMPLE_BYTES, SAMPLES).astype(int).tolist():
            file.seek(offset)
            digest.update(file.read(SAMPLE_BYTES))
    return digest.hexdigest()
