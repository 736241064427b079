"""Which files in a folder are ours: those that we have recorded, and that are unchanged since.

All others are the user's, whatever they are called. A name is a path within the folder, with forward slashes.
"""

import glob
import hashlib
import json
import logging
import os
from collections.abc import Collection, Iterable, Mapping
from itertools import count
from pathlib import Path, PurePosixPath
from urllib.parse import quote

from tempcons.base.runtime.new_files import json_bytes, write_json
from tempcons.errors import ConfigError

log = logging.getLogger(__name__)

STATE = ".tempcons"  # the subfolder for the records, the locks and unfinished files
ASIDE = "earlier"


class FileRecord:
    """The names and the fingerprints of the files that one writer, such as a run, has put into a folder."""

    def __init__(self, folder: Path, writer: str) -> None:
        self.folder = folder
        self.path = folder / STATE / f"{quote(writer, safe='')}.sha256.json"

    def unchanged(self) -> dict[str, str]:
        """Return the fingerprint of each recorded file that is still as it was written, by its name."""
        try:
            entries = json.loads(self.path.read_bytes())
            return {name: value for name, value in entries if value and fingerprint(self.folder, name) == value}
        except OSError, ValueError, TypeError:  # without a readable record, no file is ours
            return {}

    def write(self, *versions: Mapping[str, str | None]) -> None:
        """Record files by their fingerprints. Before replacing files, give both versions, as a kill leaves either."""
        self.path.parent.mkdir(parents=True, exist_ok=True)
        write_json(self.path, [entry for version in versions for entry in version.items()])


def fingerprint(folder: Path, name: str) -> str | None:
    """Return a file's SHA-256, or a link's target; None for anything else, and if a link leads out of the folder."""
    path = folder / name
    if not Path(os.path.realpath(path.parent)).is_relative_to(os.path.realpath(folder)):
        return None
    if path.is_symlink():
        return f"link to {path.readlink()}"
    if not path.is_file():
        return None
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def in_the_way(folder: Path, patterns: Iterable[str]) -> set[str]:
    """Return the names of all that matches a pattern, and of any file that lies where a match would need a folder."""
    names = set()
    for pattern in map(PurePosixPath, patterns):
        names |= set(glob.glob(str(pattern), root_dir=folder))
        parents = (name for parent in pattern.parents[:-1] for name in glob.glob(str(parent), root_dir=folder))
        names |= {name for name in parents if not (folder / name).is_dir()}
    return {Path(name).as_posix() for name in names}


def refusal(path: Path, reason: str = "tempcons hasn't written as it is now") -> ConfigError:
    """Return the error for a file that is in the way."""
    finding = f"this would overwrite {path}, which {reason}"
    return ConfigError("output", finding, "rename or delete that file, or choose another folder")


def move_files(names: Iterable[str], source: Path, target: Path) -> None:
    """Move files from one folder to the same names in another."""
    for name in names:
        (target / name).parent.mkdir(parents=True, exist_ok=True)
        os.replace(source / name, target / name)


def move_aside(folder: Path, names: Collection[str]) -> None:
    """Move files into the first of the subfolders earlier, earlier_2, ... in which their names are free."""
    if names:
        subfolders = (ASIDE if number == 1 else f"{ASIDE}_{number}" for number in count(1))
        free = next(sub for sub in subfolders if not in_the_way(folder, (f"{sub}/{glob.escape(n)}" for n in names)))
        move_files(names, folder, folder / free)
        log.info("output: moved to %s: %s", folder / free, ", ".join(sorted(names)))


def move_others_aside(folder: Path, name: str) -> None:
    """Move a single file aside unless it is ours, so that what has its name afterwards may be changed or removed."""
    move_aside(folder, in_the_way(folder, [glob.escape(name)]) - FileRecord(folder, name).unchanged().keys())


def write_own(folder: Path, name: str, content: bytes, makes_room: bool = False) -> Path:
    """Write a single file that the user hasn't named, in place of our earlier one. Returns its path.

    Args:
        makes_room: move any other file of that name aside. A sweep does so in the folders that it manages.

    Raises:
        ConfigError: another file has that name, and differs from ``content``.
    """
    from filelock import FileLock  # slow to import, and every command imports this module

    record = FileRecord(folder, name)
    new = {name: hashlib.sha256(content).hexdigest()}

    def others() -> set[str]:
        is_ours = fingerprint(folder, name) == new[name] or name in record.unchanged()
        return set() if is_ours else in_the_way(folder, [glob.escape(name)])

    if not makes_room and (taken := others()):
        raise refusal(folder / min(taken))
    record.path.parent.mkdir(parents=True, exist_ok=True)
    with FileLock(record.path.with_name("files.lock")):
        move_aside(folder, others())
        record.write(record.unchanged(), new)
        unfinished = record.path.with_suffix(".partial")
        unfinished.write_bytes(content)
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        unfinished.replace(folder / name)
        record.write(new)
    return folder / name


def write_bookkeeping(folder: Path, name: str, value: object) -> None:
    """Write one of the JSON files by which a sweep tracks its commands and its jobs."""
    write_own(folder, name, json_bytes(value), makes_room=True)
