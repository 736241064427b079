"""A folder holds one run. A new run moves the earlier one aside, and removes it once it has a result of its own.

If the new run fails before that, its files are removed and the earlier run is moved back. If it is killed, the next run
in the folder does so first. The user's files and the run's inputs are never moved.
"""

import glob
import logging
import os
import shutil
import sys
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path

from tempcons.base.runtime import run_files
from tempcons.base.runtime.new_files import check_folder
from tempcons.base.runtime.run_files import LISTING, MANIFEST, STATE, Listing, files_of_run, find_files
from tempcons.errors import ConfigError

log = logging.getLogger(__name__)

EARLIER = f"{STATE}/earlier"
# Holds the claim that Hydra's callback makes. Hydra calls no callback when a run exits, so the command closes it.
HYDRA_RUN = ExitStack()

_current: ContextVar["Claim | None"] = ContextVar("claim", default=None)


class Claim:
    """A run's hold on its folder, from :func:`claim_folder`."""

    def __init__(self, folder: Path, inputs: Iterable[Path]) -> None:
        self.folder = folder
        _restore(folder)
        killed = Listing.read(folder)
        if killed and not killed.has_ended:
            killed.ended(killed.files(folder)).write(folder)
        managed = _managed_by_hydra(folder)
        earlier = files_of_run(folder) - find_files(folder, managed)
        self._inputs = _among(earlier, folder, inputs)
        self._listing = Listing([], sorted(self._inputs), managed)
        self._earlier = earlier - self._inputs

    @property
    def files(self) -> set[str]:
        """The names of the files that the run has written."""
        return self._listing.files(self.folder)

    def reserve(self, *patterns: str) -> None:
        """Declare the names that the run is going to write; see :mod:`.run_files`.

        Raises:
            ConfigError: an input or a file of the user's has such a name.
        """
        if taken := self._taken(patterns):
            owner = "is one of its inputs" if taken[0] in self._inputs else "no run has written"
            finding = f"the run would overwrite {self.folder / taken[0]}, which {owner}"
            raise ConfigError("output", finding, "rename that file, or choose another folder")
        self.add(*patterns)

    def add(self, *patterns: str) -> None:
        """Count the files with these names as the run's, except for those that are there already."""
        self._listing.others += self._taken(patterns)
        self._listing.patterns += patterns
        self._listing.write(self.folder)

    def remove_earlier_run(self) -> None:
        """Give up the earlier run, because this one has written a result."""
        removed = self.folder / STATE / "removed"
        if (self.folder / EARLIER).exists():
            shutil.rmtree(removed, ignore_errors=True)
            (self.folder / EARLIER).rename(removed)  # no half of it may ever be restored
            shutil.rmtree(removed)

    def _taken(self, patterns: Iterable[str]) -> list[str]:
        own = self.files | find_files(self.folder, self._listing.managed)
        return sorted(find_files(self.folder, patterns) - own)

    def _begin(self) -> None:
        if self._earlier:
            # The manifest goes first, so that what is left of the run never looks finished.
            names = sorted(self._earlier, key=lambda name: name != MANIFEST)
            _move([*names, *find_files(self.folder, [LISTING])], self.folder, self.folder / EARLIER)
        self.add(*run_files.BY_PRODUCTS)

    def _end(self) -> None:
        if _restore(self.folder):
            log.warning("%s keeps its earlier run", self.folder)
            return
        names = self.files | self._inputs
        if not names and not self._listing.managed:
            (self.folder / LISTING).unlink(missing_ok=True)
            return
        if run_files.RECORD not in self._listing.others:  # it is written after the run has returned
            names.add(run_files.RECORD)
        with suppress(OSError):  # on a full disk, the listing of the running run stays, which names the same files
            self._listing.ended(names).write(self.folder)


@contextmanager
def claim_folder(folder: Path, inputs: Iterable[Path] = ()) -> Iterator[Claim]:
    """Clear a folder of its earlier run, which returns at the end unless :meth:`Claim.remove_earlier_run` was called.

    Within a claim on the same folder, this yields that claim.

    Args:
        inputs: the files and folders that the run reads. They stay, even if the earlier run has written them.

    Raises:
        TempconsError: the folder can't be written to, or another run is writing to it.
    """
    if claim := current_claim(folder):
        yield claim
        return
    folder = folder.absolute()
    with _locked(folder):
        claim = Claim(folder, inputs)
        outer = _current.get()
        _current.set(claim)
        try:
            claim._begin()
            yield claim
        finally:
            _current.set(outer)
            claim._end()


def current_claim(folder: Path) -> Claim | None:
    """Return this thread's claim on a folder, if it has one."""
    claim = _current.get()
    return claim if claim and claim.folder.resolve() == folder.resolve() else None


def claim_subfolder(folder: Path, subfolder: Path) -> None:
    """Count what a logger is going to write to a subfolder as files of the run in ``folder``."""
    claim = current_claim(folder)
    if claim and folder.resolve() in subfolder.resolve().parents:
        name = subfolder.resolve().relative_to(folder.resolve()).as_posix()
        claim.add(f"{glob.escape(name)}/**")


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Create a folder and lock it. A run that writes nothing leaves nothing behind."""
    from filelock import FileLock, Timeout  # slow to import, and every command imports this module

    is_new = not folder.exists()
    check_folder(folder)
    lock = folder / STATE / "lock"
    try:
        held = FileLock(lock).acquire(timeout=0)
    except Timeout as error:
        remedy = "wait for it, or choose another folder"
        raise ConfigError("output", f"another run is writing to {folder}", remedy) from error
    try:
        with held:
            yield
    finally:
        with suppress(OSError):  # the folders aren't empty
            lock.unlink(missing_ok=True)
            lock.parent.rmdir()
            if is_new:
                folder.rmdir()


def _managed_by_hydra(folder: Path) -> list[str]:
    """Return the patterns of the files that belong to the Hydra job which is running in this folder, if one is."""
    module = sys.modules.get("hydra.core.hydra_config")  # the tools start without Hydra
    if module is None or not module.HydraConfig.initialized():
        return []
    hydra = module.HydraConfig.get()
    if Path(hydra.runtime.get("output_dir", os.devnull)).resolve() != folder.resolve():
        return []
    patterns = [*run_files.SETTINGS] if hydra.output_subdir == "config" else []
    if hydra.job.name == "train":
        patterns += [run_files.LOG]
        if hydra.mode.name == "MULTIRUN":  # a job that runs again continues its W&B run
            patterns += [*run_files.JOB_STATE, "wandb/**"]
    return patterns


def _among(names: set[str], folder: Path, inputs: Iterable[Path]) -> set[str]:
    """Return those names that are inputs, or lie in a subfolder that is one."""
    if not names:
        return set()
    root = folder.resolve()
    inside = [path for path in map(Path.resolve, inputs) if root in path.parents]
    return {name for name in names if any((root / name).is_relative_to(path) for path in inside)}


def _restore(folder: Path) -> bool:
    """Replace the files of an unfinished run with the run that it has moved aside; return whether there was one."""
    earlier = folder / EARLIER
    names = find_files(folder, [f"{EARLIER}/**"])
    if not names:
        return False
    listing = Listing.read(folder)
    if listing and not listing.has_ended:  # or else the run was stopped while it moved them, and has no files yet
        unfinished = listing.files(folder)
        _close_logs([folder / name for name in unfinished])
        for name in unfinished:
            (folder / name).unlink()
        _remove_empty_folders(folder, unfinished)
        (folder / LISTING).unlink()
    names = {name.removeprefix(f"{EARLIER}/") for name in names}
    _move(sorted(names, key=lambda name: (name == LISTING, name == MANIFEST)), earlier, folder)
    shutil.rmtree(earlier)
    return True


def _move(names: list[str], source: Path, target: Path) -> None:
    for name in names:
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        (source / name).replace(target / name)
    _remove_empty_folders(source, names)


def _remove_empty_folders(folder: Path, names: Iterable[str]) -> None:
    for top in {name.partition("/")[0] for name in names} - {STATE}:
        for parent, _, _ in os.walk(folder / top, topdown=False):
            with suppress(OSError):  # it isn't empty
                os.rmdir(parent)


def _close_logs(paths: list[Path]) -> None:
    """Stop logging to these files. Windows can't remove a file that is open."""
    root = logging.getLogger()
    for handler in list(root.handlers):
        if isinstance(handler, logging.FileHandler) and Path(handler.baseFilename) in paths:
            root.removeHandler(handler)
            handler.close()
