"""The tables of the manual, in the order in which they are measured."""

from pathlib import Path

from experiments.benchmarks import tables as benchmarks
from experiments.figures.pages import with_origin
from experiments.figures.raw import read_rows
from experiments.folders import ROOT
from experiments.paper import tables as paper

PAGES = ROOT / "README.md", ROOT / "docs" / "results.md"
TABLES = {table.name: table for table in (*paper.TABLES, *benchmarks.TABLES)}


def format_blocks(raw: Path) -> dict[str, str]:
    """Return the contents of the pages' blocks by name, given the folder of the raw files."""
    rows = {name: read_rows(raw / f"{name}.csv") for name in TABLES}
    blocks = {
        name: f"Not measured: `make figures TABLES={name}`." if rows[name].empty else with_origin(table, rows[name])
        for name, table in TABLES.items()
    }
    return blocks | {"headline": paper.headline(rows["table1"], rows["table2"])}
