"""Prints metrics as a table, and writes per-frame values as CSV."""

from collections.abc import Mapping, Sequence
from typing import Any

from rich.console import Console
from rich.markup import escape
from rich.table import Table

COLUMNS = ("e_warp", "e_long", "lpips", "sharpness", "motion")


def print_table(
    title: str,
    rows: Mapping[str, Mapping[str, Any]],
    columns: Sequence[str] = COLUMNS,
    baseline: str | None = None,
) -> None:
    """Print a table of metrics, with warping errors compared to those of the row ``baseline``.

    Args:
        rows: metric -> value by label; a value may also be None, or (mean, low, high) for a confidence interval.
    """
    table = Table(title=title)
    table.add_column("")
    for name in columns:
        table.add_column(name, justify="right")
    for label, texts in cells(rows, columns, baseline).items():
        table.add_row(escape(label), *texts.values())
    Console(width=160).print(table)


def cells(
    rows: Mapping[str, Mapping[str, Any]], columns: Sequence[str], baseline: str | None
) -> dict[str, dict[str, str]]:
    """Format rows as label -> metric -> text. Warping errors include their change from the row ``baseline``."""
    texts: dict[str, dict[str, str]] = {}
    for label, row in rows.items():
        reference = rows[baseline] if baseline and label != baseline else {}
        texts[label] = {name: format_cell(name, row.get(name), reference.get(name)) for name in columns}
    return texts


def format_cell(name: str, value: float | tuple[float, float, float] | None, baseline: float | None = None) -> str:
    """Format one value. Warping errors are in units of 1e-4, followed by their change from the baseline."""
    if value is None:
        return "-"
    if isinstance(value, tuple):
        mean, low, high = (format_cell(name, number) for number in value)
        return f"{mean} [{low}, {high}]"
    if not name.startswith("e_"):
        return f"{value:.3f}" if not value or abs(value) >= 0.01 else f"{value:.2g}"
    percent = 100 * (value / baseline - 1) if baseline else 0
    change = f"{percent:+.0f}%" if abs(percent) >= 0.5 else "0%"
    return f"{1e4 * value:.2f}e-4" + (f" ({change})" if baseline else "")
