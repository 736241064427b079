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
OF_SOURCE = {"flicker_1": "flicker", "followed": "motion", "lip_motion": "lips", "blinks": "blinks"}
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


def describe_gain(crops: Summaries, delivered: Summaries) -> list[str]:
    """Say how the phases changed E_warp, and the motion with it; nothing if none ran, or if it couldn't be measured.

    The figures are those of the delivered video, if that was also measured without the phases. In the crops, a result
    with the motion step is compared with the direct edit that has this step too.
    """
    if "direct" in delivered:
        return _describe_change(delivered["direct"], delivered["result"], " in the delivered video")
    comparison = "with_motion" if MOVED in crops else "before_motion"
    pairs = compared_videos(crops)
    if comparison not in pairs:
        return []
    before, after = pairs[comparison]
    place = " in the crops" if delivered else ""
    condition = f", {COMPARISONS[comparison]}" if MOVED in crops else ""
    return _describe_change(crops[before], crops[after], place + condition)


def _describe_change(before: Mapping[str, Any], after: Mapping[str, Any], condition: str) -> list[str]:
    ratio = safe_ratio(after.get("e_warp"), before.get("e_warp"))
    if ratio is None:
        return []
    percent = round(100 * abs(ratio - 1))
    verb = "lower" if ratio < 1 else "raise"
    change = f"{verb} E_warp by {percent}%" if percent else "leave E_warp unchanged"
    sentences = [f"The phases {change}{condition}."]

    def changes(titles: Mapping[str, str]) -> str:
        known = [name for name in titles if None not in (before.get(name), after.get(name))]
        return ", ".join(f"{titles[name]} {before[name]:.2f} -> {after[name]:.2f}" for name in known)

    if of_source := changes(OF_SOURCE):
        sentences.append(f"Where the source has 1: {of_source}.")
    elif of_direct := changes({"motion": "motion"}):
        sentences.append(f"Where the direct edit has 1: {of_direct}.")
    return sentences
