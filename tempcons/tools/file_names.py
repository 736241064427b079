"""The names of the files that the tools write."""

import os
from collections.abc import Iterator
from itertools import count
from pathlib import Path

STEM_BYTES = 150  # a result's name keeps this much of its source's name; file systems allow 255 bytes


def truncate_name(text: str, length: int) -> str:
    """Truncate a file name to at most ``length`` bytes."""
    return os.fsencode(text)[:length].decode(errors="ignore")


def source_stem(source: Path) -> str:
    """Return the prefix for the names of the results of a file, or of a folder of frames."""
    return truncate_name(source.resolve().name if source.is_dir() else source.stem, STEM_BYTES)


def numbered_names(name: str) -> Iterator[str]:
    """Yield NAME, NAME_2, NAME_3 and so on."""
    return (name if number == 1 else f"{name}_{number}" for number in count(1))
