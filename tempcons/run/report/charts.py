"""The line charts of a run's report, as the points of SVG polylines. y runs from 100 (the value 0) to 0 (the top)."""

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from typing import Any

Chart = dict[str, Any]
Line = list[tuple[float, float]]

# Chart title -> (key of the curve, scale factor for display).
VALIDATION_CHARTS = {
    "val/e_warp, 1e-4": ("val/e_warp", 1e4),
    "val/e_warp_lai2018, 1e-4": ("val/e_warp_lai2018", 1e4),
    "val/lpips": ("val/lpips", 1.0),
    "val/sharpness": ("val/sharpness", 1.0),
}
CURVE_PARTS = ("phase 1", "phase 2", "motion step")


def build_chart(title: str, key: str, factor: float, variants: Iterable[Iterable[Mapping]]) -> Chart:
    """Return a chart with one line per variant, given the rows of its frames. x is the frame."""
    lines: list[Line] = [[(t, row[key]) for t, row in enumerate(rows) if row.get(key) is not None] for rows in variants]
    return _chart(title, factor, lines)


def validation_charts(curve: Sequence[Mapping[str, float]]) -> list[Chart]:
    """Return a chart for each validated metric, with one line for each of the ``CURVE_PARTS``. x is the step."""
    charts = []
    for title, (key, factor) in VALIDATION_CHARTS.items():
        points = [point for point in curve if key in point]
        lines: list[Line] = [[] for _ in CURVE_PARTS]
        for previous, point in pairwise(points):
            part = -1 if "val/after_refit" in {*previous, *point} else int(point["train/phase"]) - 1
            if not lines[part]:
                lines[part].append((previous["step"], previous[key]))
            lines[part].append((point["step"], point[key]))
        if any(lines):
            charts.append(_chart(title, factor, lines) | {"steps": int(points[-1]["step"])})
    return charts


def _chart(title: str, factor: float, lines: Sequence[Line]) -> Chart:
    top = 1.05 * max((value for line in lines for _, value in line), default=0) or 1
    points = [" ".join(f"{x},{100 - 100 * value / top:.2f}" for x, value in line) for line in lines]
    return {"title": title, "top": f"{factor * top:.3g}", "lines": points}
