"""Formats metrics as a table."""

import math
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

COLUMNS = ("e_warp", "e_warp_lai2018", "e_long", "lpips", "sharpness", "coarse_detail", "motion")
WIDTH, GAP = 100, "   "  # characters of a line, and between columns
DECIMALS, MAX_DECIMALS = 3, 5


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
    print_cells(title, cells(rows, columns, baseline))


def print_cells(title: str, texts: Mapping[str, Mapping[str, str]]) -> None:
    """Print a table of texts, given by row and column."""
    columns = list(next(iter(texts.values()), {}))
    lines = [["", *columns], *([label, *row.values()] for label, row in texts.items())]
    if _width(lines) > WIDTH and len(texts) < len(columns):  # a column for each video is narrower
        lines = [list(line) for line in zip(*lines, strict=True)]
    print(f"\n{title}")
    for block in aligned_blocks(lines, 1, WIDTH):
        print(f"{block}\n")


def aligned_blocks(lines: list[list[str]], labels: int, width: int) -> Iterator[str]:
    """Align a table's cells in blocks of at most ``width`` characters. Each repeats the first ``labels`` columns."""
    while len(lines[0]) > labels:
        fitting = (end for end in range(len(lines[0]) + 1) if _width([line[:end] for line in lines]) <= width)
        count = max([labels + 1, *fitting])
        signs = ["<"] * labels + [">"] * (count - labels)
        template = GAP.join(f"{{:{sign}{size}}}" for sign, size in zip(signs, _widths(lines), strict=False))
        yield "\n".join(template.format(*line) for line in lines)
        lines = [line[:labels] + line[count:] for line in lines]


def _widths(lines: Sequence[Sequence[str]]) -> list[int]:
    return [max(map(len, column)) for column in zip(*lines, strict=True)]


def _width(lines: Sequence[Sequence[str]]) -> int:
    return sum(_widths(lines)) + len(GAP) * (len(lines[0]) - 1)


def decimals_for(values: Iterable[float]) -> int:
    """Return the decimals that give a column's largest value three significant digits, and its smallest two.

    The largest value gets at most five digits.
    """
    exponents = [math.floor(math.log10(abs(value))) for value in values if value and math.isfinite(value)] or [0]
    return max(0, min(max(2 - max(exponents), 1 - min(exponents)), 4 - max(exponents)))


def cells(
    rows: Mapping[str, Mapping[str, Any]], columns: Sequence[str], baseline: str | None
) -> dict[str, dict[str, str]]:
    """Format rows as label -> metric -> text. Warping errors include their change from the row ``baseline``."""
    texts: dict[str, dict[str, str]] = {}
    numbers = {name: [row[name] for row in rows.values() if isinstance(row.get(name), float)] for name in columns}
    decimals = {name: min(max(decimals_for(numbers[name]), DECIMALS), MAX_DECIMALS) for name in columns}
    for label, row in rows.items():
        reference = rows[baseline] if baseline and label != baseline else {}
        texts[label] = {name: format_cell(name, row.get(name), reference.get(name), decimals[name]) for name in columns}
    return texts


def format_cell(
    name: str, value: float | tuple[float, float, float] | None, baseline: float | None = None, decimals: int = DECIMALS
) -> str:
    """Format one value. Warping errors are in units of 1e-4, followed by their change from the baseline."""
    if value is None:
        return "-"
    if isinstance(value, tuple):
        mean, low, high = (format_cell(name, number, None, decimals) for number in value)
        return f"{mean} [{low}, {high}]"
    if not name.startswith("e_") and name != "coarse_detail_abs":  # its values are as small as the errors
        return f"{value:.{decimals}f}"
    return f"{1e4 * value:.2f}e-4" + (f" ({format_change(value / baseline)})" if baseline else "")


def format_change(ratio: float) -> str:
    """Format a ratio as a change in percent: 0.6 gives "-40%"."""
    percent = 100 * (ratio - 1)
    return f"{percent:+.0f}%" if abs(percent) >= 0.5 else "0%"
