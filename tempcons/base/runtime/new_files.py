"""New output: a folder for each run, and files that are written together or not at all."""

import re
import secrets
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path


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


def new_folder(root: str, name: str) -> Path:
    """Return a unique path for a run's folder: ``ROOT/DATE/TIME_NAME_SUFFIX``."""
    now = datetime.now()
    name = re.sub(r"[^\w+]+", "_", name)
    return Path(root) / f"{now:%Y-%m-%d}" / f"{now:%H-%M-%S}_{name}_{secrets.token_hex(3)}"
