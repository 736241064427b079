"""New output: a folder for each run, and files that are written whole or not at all."""

import json
import os
import re
import secrets
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path
from tempfile import TemporaryFile

from tempcons.errors import ConfigError, DiskFullError

MIN_FREE_MB = 300


@contextmanager
def all_or_nothing(folder: Path) -> Iterator[None]:
    """If the block fails, as on a full disk, remove what it has added to a folder. Earlier files stay."""
    earlier = set(folder.glob("*"))
    try:
        yield
    except BaseException:
        for path in set(folder.glob("*")) - earlier:
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()
        raise


def write_atomically(path: Path, content: bytes) -> None:
    """Write a file under a temporary name, then rename it. Several processes may write the same file."""
    temporary = path.with_name(f"{path.name}.{os.getpid()}.tmp")
    try:
        temporary.write_bytes(content)
        temporary.replace(path)
    finally:
        temporary.unlink(missing_ok=True)


def write_json(path: Path, value: object) -> None:
    """Write a JSON file atomically."""
    write_atomically(path, json_bytes(value))


def json_bytes(value: object) -> bytes:
    """Return the contents of a JSON file."""
    return f"{json.dumps(value, indent=2, default=str)}\n".encode()


def new_folder(root: str, name: str) -> Path:
    """Return a unique path for a run's folder: ``ROOT/DATE/TIME_NAME_SUFFIX``."""
    now = datetime.now()
    name = re.sub(r"[^\w+]+", "_", name)
    return Path(root) / f"{now:%Y-%m-%d}" / f"{now:%H-%M-%S}_{name}_{secrets.token_hex(3)}"


def check_folder(folder: Path) -> None:
    """Create a folder. Raise ConfigError if it isn't writable, and InputError if its disk is nearly full."""
    try:
        folder.mkdir(parents=True, exist_ok=True)
        with TemporaryFile(dir=folder) as probe:
            probe.write(b"tempcons")
    except OSError as error:
        finding = f"can't write to {folder} ({error.strerror})"
        raise ConfigError("output", finding, "set output.root or output.cache to another folder") from error
    free_mb = shutil.disk_usage(folder).free / 1e6
    if free_mb < MIN_FREE_MB:
        finding = f"{free_mb:.0f} MB free at {folder}, {MIN_FREE_MB} MB needed"
        raise DiskFullError("output", finding, "free some space, or set output.root and output.cache")
