"""A folder holds one run. A run writes into a private subfolder, and moves its files into place once it has a result.

Only then are the files of the earlier run removed, as far as they are still ours (:mod:`.own_files`). So a run that is
refused changes nothing, and one that is killed leaves only its subfolder, which the next run removes.
"""

import glob
import os
import shutil
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from pathlib import Path

from tempcons.base.runtime.new_files import check_folder
from tempcons.base.runtime.own_files import STATE, fingerprint, in_the_way, move_aside, move_files, refusal
from tempcons.base.runtime.run_files import LOG, MANIFEST, STAGING, files_of_stored_run, record_of_run
from tempcons.errors import ConfigError

_current: ContextVar[Claim | None] = ContextVar("claim", default=None)


class Claim:
    """A run's hold on its folder, from :func:`claim_folder`. The run writes all its files to ``staging``."""

    def __init__(self, folder: Path, inputs: Iterable[Path], makes_room: bool) -> None:
        self.folder = folder.absolute()  # a user's component may change the working directory
        self.staging = self.folder / STAGING
        self.published: dict[str, str | None] = {}  # the fingerprints of the run's files that are in place
        self._inputs = [path.resolve() for path in inputs]
        self._record = record_of_run(self.folder)
        self._stored = set() if self._record.path.exists() else files_of_stored_run(folder)
        self._makes_room = makes_room or bool(self._stored)
        if any(path.is_relative_to(self.staging.resolve()) for path in self._inputs):
            raise refusal(self.staging, "holds one of the run's inputs")

    def reserve(self, *patterns: str) -> None:
        """Check early that the run may write files with these names; ConfigError if one is an input, or the user's."""
        self._others(patterns)

    def publish(self, files: Mapping[str, Path] | None = None) -> dict[str, Path]:
        """Replace the earlier run with the results so far, and return ``files`` with their new paths.

        The log and the subfolders follow when the claim ends, as they are still written to.
        """
        self._move_into_place(path for path in self.staging.iterdir() if not path.is_dir() and path.name != LOG)
        return {name: self.folder / path.name for name, path in (files or {}).items()}

    def _is_input(self, name: str) -> bool:
        root = self.folder.resolve()
        return any((root / name).is_relative_to(path) for path in self._inputs if root in path.parents)

    def _others(self, patterns: Iterable[str]) -> set[str]:
        """Return the files that must be moved aside to free some names; ConfigError if they may not be."""
        taken = in_the_way(self.folder, patterns)
        if inputs := list(filter(self._is_input, taken)):
            raise refusal(self.folder / min(inputs), "is one of the run's inputs")
        others = taken and taken - self._record.unchanged().keys()
        if others and not self._makes_room:
            raise refusal(self.folder / min(others))
        return others

    def _move_into_place(self, paths: Iterable[Path]) -> None:
        names = [path.relative_to(self.staging).as_posix() for path in paths]
        stored = {name for name in self._stored if not self._is_input(name) and os.path.lexists(self.folder / name)}
        move_aside(self.folder, stored | self._others(map(glob.escape, names)))
        self._stored = set()
        ours = self._record.unchanged()
        earlier = [name for name in ours if name not in self.published and not self._is_input(name)]
        self.published |= {name: fingerprint(self.staging, name) for name in names}
        self._record.write(ours, self.published)
        # The manifest goes first and comes last, so that no half of a run looks finished.
        for name in sorted(earlier, key=lambda name: name != MANIFEST):
            (self.folder / name).unlink()
            for parent in Path(name).parents[:-1]:
                with suppress(OSError):  # it isn't empty
                    (self.folder / parent).rmdir()
        move_files(sorted(names, key=lambda name: name == MANIFEST), self.staging, self.folder)
        self._record.write({name: value for name, value in ours.items() if name not in earlier} | self.published)

    def _publish_all(self) -> None:
        self._move_into_place(path for path in self.staging.rglob("*") if path.is_symlink() or path.is_file())


@contextmanager
def claim_folder(folder: Path, inputs: Iterable[Path] = (), makes_room: bool = False) -> Iterator[Claim]:
    """Lock a folder for a run, and move all its files into place at the end. Within such a claim, yield that one.

    If the run fails, its files are kept only if it has published a result, or if the folder holds nothing else.

    Args:
        inputs: the files and folders that the run reads. They stay, even if the earlier run has written them.
        makes_room: move other files aside if their names are needed. That is always done for a run without a record.

    Raises:
        TempconsError: the folder can't be written to, another run is writing to it, or a file is in the way.
    """
    if (outer := _current.get()) and outer.folder.resolve() == folder.resolve():
        yield outer
        return
    with _locked(folder.absolute()):
        claim = Claim(folder, inputs, makes_room)
        with suppress(FileNotFoundError):
            shutil.rmtree(claim.staging)
        claim.staging.mkdir()
        try:
            with _current.set(claim):
                yield claim
        except BaseException:
            if claim.published or os.listdir(claim.folder) == [STATE]:
                with suppress(OSError, ConfigError):  # the run's own error says more
                    claim._publish_all()
            raise
        else:
            claim._publish_all()
        finally:
            shutil.rmtree(claim.staging, ignore_errors=True)


def reserve_in(staging: Path, *patterns: str) -> None:
    """Call :meth:`Claim.reserve` of this thread's claim, if a folder is the private one of that claim."""
    if (claim := _current.get()) and claim.staging == staging:
        claim.reserve(*patterns)


@contextmanager
def _locked(folder: Path) -> Iterator[None]:
    """Create a folder and lock it. A run that writes nothing leaves nothing behind."""
    from filelock import FileLock, Timeout  # slow to import, and every command imports this module

    is_new = not folder.exists()
    check_folder(folder)
    lock = folder / STATE / "lock"
    lock.parent.mkdir(exist_ok=True)
    busy = ConfigError("output", f"another run is writing to {folder}", "wait for it, or choose another folder")
    try:
        with lock.open("ab") as file, FileLock(lock, timeout=0):
            # The holder removes the file before it releases the lock, so a lock on a removed file is void.
            if not os.fstat(file.fileno()).st_nlink:
                raise busy
            try:
                yield
            finally:
                with suppress(OSError):  # Windows removes it on release
                    lock.unlink()
    except Timeout as error:
        raise busy from error
    finally:
        with suppress(OSError):  # the folders aren't empty
            lock.parent.rmdir()
            if is_new:
                folder.rmdir()
