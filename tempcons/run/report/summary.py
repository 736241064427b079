"""The few numbers that say what the phases gained, and what that cost. A run prints them, and its report shows them."""

from collections.abc import Mapping
from typing import Any

from tempcons.consistency.metrics.evaluate import ERRORS
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.consistency.stage_names import COMPARISONS, MOVED, SOURCE, WARP, compared_videos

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
    """Say how the phases changed E_warp; empty if none ran, or if it couldn't be measured.

    If the result has the motion step, it is compared with the direct edit that has this step too.
    """
    comparison = "with_motion" if MOVED in summaries else "before_motion"
    pairs = compared_videos(summaries)
    if comparison not in pairs:
        return ""
    before, after = pairs[comparison]
    ratio = safe_ratio(summaries[after].get("e_warp"), summaries[before].get("e_warp"))
    if ratio is None:
        return ""
    percent = round(100 * abs(ratio - 1))
    verb = "lower" if ratio < 1 else "raise"
    change = f"{verb} E_warp by {percent}%" if percent else "leave E_warp unchanged"
    condition = f", {COMPARISONS[comparison]}" if MOVED in summaries else ""
    return f"The phases {change}{condition}."
