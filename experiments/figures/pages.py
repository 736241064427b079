"""Writes tables into Markdown pages, between comments that name them, and says where they were measured."""

import re
from collections.abc import Iterable, Mapping
from pathlib import Path

import pandas as pd

from experiments.table import Table
from tempcons.errors import InputError

BLOCK = re.compile(r"<!-- figures: (\w+) -->\n(.*?)\n?<!-- end -->", re.DOTALL)
MAX_NAMED_CLIPS = 6


def with_origin(table: Table, rows: pd.DataFrame) -> str:
    """Format a table, and below it its clips, command, commits and raw file."""
    parts = []
    if "frames" in rows:
        clips = rows.groupby("clip").frames.max().astype(int)
        parts += [describe_clips(clips)]
    if table.command:
        parts += [f"`{table.command}`"]
    if "raft" in rows:
        parts += [f"RAFT's file has the {' or '.join(rows.raft.dropna().unique())}"]
    for machine, commits in rows.groupby("machine").commit.unique().items():
        parts += [f"commit {' and '.join(commits)}, on {machine}"]
    parts += [f"raw results: [{table.name}](../experiments/figures/raw/{table.name}.csv)"]
    return f"{table.format(rows)}\n\n<sub>{'; '.join(parts)}</sub>"


def describe_clips(clips: pd.Series) -> str:
    """Format the numbers of frames that a series has for the clips' names."""
    if len(clips) > MAX_NAMED_CLIPS:
        return f"{len(clips)} clips, up to {clips.max()} frames of each"
    if len(clips) > 1 and clips.nunique() == 1:
        return f"{clips.max()} frames of {', '.join(f'`{clip}`' for clip in clips.index)}"
    return ", ".join(f"`{clip}` ({frames} frames)" for clip, frames in clips.items())


def fill_pages(pages: Iterable[Path], figures: Mapping[str, str]) -> None:
    """Replace the contents of the pages' blocks. Raises InputError, and writes nothing, unless the names match."""
    texts = {page: page.read_text(encoding="utf-8") for page in pages}
    blocks = {name for text in texts.values() for name, _ in BLOCK.findall(text)}
    if unmatched := set(figures) ^ blocks:
        finding = f"blocks and figures differ in {', '.join(sorted(unmatched))}"
        raise InputError("figures", finding, "give each figure a block: <!-- figures: NAME -->, then <!-- end -->")
    filled = {name: f"<!-- figures: {name} -->\n{figure}\n<!-- end -->" for name, figure in figures.items()}
    for page, text in texts.items():
        page.write_text(BLOCK.sub(lambda block: filled[block[1]], text), encoding="utf-8")
