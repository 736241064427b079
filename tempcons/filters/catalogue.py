"""Filters by what users write: the name of one that comes with the package, or a file."""

import os
from pathlib import Path

from tempcons.errors import ConfigError, near_names
from tempcons.filters.file import SUFFIX, load_filter
from tempcons.filters.filter import Filter

READY_MADE = Path(__file__).parents[1] / "assets" / "filters"


def ready_made() -> list[str]:
    """Names of the filters that come with the package."""
    return sorted(path.stem for path in READY_MADE.glob(f"*{SUFFIX}"))


def names_filter(text: str) -> bool:
    """Whether an argument means a filter rather than a clip."""
    return text.endswith(SUFFIX) or (text in ready_made() and not os.path.exists(text))


def find_filter(text: str) -> Filter:
    """A ready-made filter, a file, or that of a run's folder.

    Raises:
        TempconsError: no such filter, or its file can't be used.
    """
    if text in ready_made():
        return load_filter(READY_MADE / f"{text}{SUFFIX}")
    path = Path(os.path.expanduser(text))
    if os.path.isdir(path):
        return load_filter(path / f"filter{SUFFIX}")
    if os.path.exists(path) or text.endswith(SUFFIX):
        return load_filter(path)
    raise ConfigError("filter", f"no filter or file called {text!r}", near_names(text, ready_made()))
