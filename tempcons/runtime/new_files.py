"""Writing several files that belong together, such as those of a report."""

import shutil
from collections.abc import Iterator
from contextlib import contextmanager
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
