"""The few numbers that say what the phases gained, and what that cost. A run prints them, and its report shows them."""

from collections.abc import Mapping
from typing import Any

from tempcons.consistency.metrics.evaluate import ERRORS
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.consistency.stage_names import COMPARISONS, MOVED, SOURCE, WARP, compared_videos
from tempcons.run.metrics.table import format_change

Summaries = Mapping[str, Mapping[str, Any]]  # the metrics of each video, by its name

ROWS = {
    SOURCE: "source",
    "direct": "direct edit",
    "phase1": "after phase 1",
    "phase2": "after phase 2",
    WARP: "direct edit + motion step",
    MOVED: "phases + motion step (result)",
}
HEADINGS = {"e_warp": "E_warp", "e_warp_lai2018": "E_lai", "lpips": "LPIPS"}
DECIMALS = {"e_warp": 2, "e_warp_lai2018": 2, "lpips": 3, "sharpness": 2, "followed": 2}
OF_EDITS = ("lpips", "sharpness")  # they compare with the direct edit, which says nothing about the source
ERROR_UNIT = 1e-4


def summary_table(summaries: Summaries, inversion: str | None) -> dict[str, dict[str, str]]:
    """Format the main metrics of the measured ``ROWS``, by title and heading."""
    titles = {name: title for name, title in ROWS.items() if name in summaries}
    if inversion:
        titles["direct"] += f" (inversion: {inversion})"
    metrics = [metric for metric in DECIMALS if any(summaries[name].get(metric) is not None for name in titles)]
    return {
        title: {HEADINGS.get(metric, metric): _format_value(summaries, name, metric) for metric in metrics}
        for name, title in titles.items()
    }


def _format_value(summaries: Summaries, video: str, metric: str) -> str:
    value = summaries[video].get(metric)
    if value is None or (video == SOURCE and metric in OF_EDITS):
        return "-"
    if metric in ERRORS:
        value /= ERROR_UNIT
    return f"{value:.{DECIMALS[metric]}f}"


def describe_gain(summaries: Summaries) -> str:
    """Say how the phases, and the whole method, changed E_warp; empty if none ran, or if it couldn't be measured."""
    changes = []
    for comparison, (before, after) in compared_videos(summaries).items():
        ratio = safe_ratio(summaries[after].get("e_warp"), summaries[before].get("e_warp"))
        if ratio is not None:
            change = f"by {format_change(ratio)}"
            changes.append(f"{change} {COMPARISONS[comparison]}" if MOVED in summaries else change)
    gain = f"The phases change E_warp {', and '.join(changes)}." if changes else ""
    total = (
        safe_ratio(summaries[MOVED].get("e_warp"), summaries["direct"].get("e_warp")) if MOVED in summaries else None
    )
    if gain and total is not None:
        gain += f" From the direct edit to the result, it changes by {format_change(total)}."
    return gain
