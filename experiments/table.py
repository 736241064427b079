"""What a table of the manual consists of: jobs that measure its rows, and a function that formats them."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pandas as pd

from experiments.folders import find_clip
from tempcons.api import setting
from tempcons.video.clip import DEMO

Row = dict[str, Any]
Command = Sequence[str]  # Python's arguments
ORIGIN = ["job", "commit", "machine"]  # the first columns of every raw row
QUIET = "logger.wandb=disabled", "metrics.every_epochs=0"  # curves would take time, and change no result


@dataclass(frozen=True)
class Options:
    """Where and how much to measure."""

    clips: Path  # folder of the clips, at any depth
    cache: Path  # of all runs
    repeats: int = 1  # seeds of the paper's tables, and repetitions of timed runs
    against: str | None = None  # another commit, whose runs are timed too

    def clip(self, name: str) -> Path:
        """Return the file with this stem; raise InputError if there is none."""
        return find_clip(self.clips, name)

    def folders(self, root: Path) -> list[str]:
        """Return the settings that put outputs into ``root``, and use the shared cache."""
        return [setting("output.root", root), setting("output.cache", self.cache)]

    def run(self, clip: str, root: Path, *settings: str) -> list[str]:
        """Return the command of a run or sweep on a whole clip."""
        source = [] if clip == DEMO else [setting("clip.path", self.clip(clip))]
        return ["train.py", *settings, *source, *self.folders(root), *QUIET]


@dataclass(frozen=True)
class Job:
    """A measurement that is kept or repeated as a whole. Both functions are given the job's own folder."""

    name: str  # unique within its table
    commands: Callable[[Path], Sequence[Command]]  # run in the checkout, in this order
    read: Callable[[Path], Iterable[Row]]
    is_timed: bool = False  # has all cores to itself; any other job has one


@dataclass(frozen=True)
class Table:
    """A table, with a raw file of its name."""

    name: str
    jobs: Callable[[Options], Iterable[Job]]
    format: Callable[[pd.DataFrame], str]  # the raw rows as Markdown
    command: str = ""  # what its jobs run, as a user would type it
    in_manual: bool = True  # otherwise it is measured only on request, and printed
    select: Callable[[pd.DataFrame], pd.DataFrame] = lambda rows: rows  # the raw rows that it shows


def markdown(title: str, rows: Mapping[Any, Mapping[Any, Any]]) -> str:
    """Format rows by name; ``title`` heads the column of names. Floats get two decimals, and missing values a dash."""
    columns = list(dict.fromkeys(column for row in rows.values() for column in row))
    lines = [[title, *columns], ["---", *["---:"] * len(columns)]]
    lines += [[name, *(cell(row.get(column)) for column in columns)] for name, row in rows.items()]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def cell(value: Any) -> str:
    """Format one value of :func:`markdown`."""
    return "-" if pd.isna(value) else f"{value:.2f}" if isinstance(value, float) else str(value)
