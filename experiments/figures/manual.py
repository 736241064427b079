"""All tables, in the order in which they are measured, and the blocks of those that the manual shows."""

from pathlib import Path

from experiments.benchmarks import tables as benchmarks
from experiments.figures.defaults import format_defaults
from experiments.figures.pages import with_origin
from experiments.figures.raw import read_rows
from experiments.folders import ROOT
from experiments.paper import study, tables as paper

PAGES = ROOT / "README.md", *sorted((ROOT / "docs").glob("*.md"))
TABLES = {table.name: table for table in (study.TABLE, *paper.TABLES, *benchmarks.TABLES)}
SHOWN = [name for name, table in TABLES.items() if table.in_manual]


def format_blocks(raw: Path) -> dict[str, str]:
    """Return the contents of the pages' blocks by name, given the folder of the raw files."""
    tables = {name: format_table(raw, name) for name in SHOWN}
    return tables | {"headline": format_headline(raw), "defaults": format_defaults()}


def format_headline(raw: Path) -> str:
    """Format README's table with its command and commit, given the folder of the raw files."""
    rows = read_rows(raw / f"{study.NAME}.csv")
    if rows.empty:
        return "Not measured."
    rows = study.TABLE.select(rows)
    return f"{study.headline(rows)}\n\n<sub>`{study.TABLE.command}`; commit {rows.commit.iloc[0]}</sub>"


def format_table(raw: Path, name: str) -> str:
    """Format a table with its origin, given the folder of the raw files."""
    rows = read_rows(raw / f"{name}.csv")
    if rows.empty:
        return f"Not measured: `make figures TABLES={name}`."
    table = TABLES[name]
    return with_origin(table, table.select(rows))
