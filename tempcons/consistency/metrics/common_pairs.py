"""Averages the metrics of several videos over the same pairs of frames.

A video's own flow can lose a pair that another video's flow follows. Such a pair usually has a large error, so means
over each video's own pairs would favour the video that lost it. This module can be imported without PyTorch.
"""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Any

COUNTED = ("e_warp", "e_long")  # the errors along a video's own flow

# The values of one frame, or of the pair that it stands for, with its number as "frame". None is a pair that was lost.
Row = Mapping[str, Any]


def common_means[Name](
    videos: Mapping[Name, Sequence[Row]], metrics: Iterable[str], controls: Collection[Name] = (), suffix: str = ""
) -> dict[Name, dict[str, Any]]:
    """Return each video's mean of each metric, over the frames in which all videos have a value.

    A video without any value of a metric takes no frames from the others, and its mean is None.

    Args:
        controls: videos that take no frames from the others either. If one lacks a common frame, its mean is None.
        suffix: the rows have it at the end of each metric's name.

    Returns:
        By video, the means, and for the ``COUNTED`` metrics the numbers ``METRIC_pairs`` and ``METRIC_pairs_left_out``.
        These are None for a video that had no pairs to measure.
    """
    means: dict[Name, dict[str, Any]] = {name: {} for name in videos}
    for metric in metrics:
        columns = {name: _column(rows, metric + suffix) for name, rows in videos.items()}
        common = _common_frames(columns, controls)
        total = len(set().union(*columns.values()))
        for name, column in columns.items():
            values = [value for frame in common if (value := column.get(frame)) is not None]
            if len(values) < len(common):
                values = []
            means[name][metric] = sum(values) / len(values) if values else None
            if metric in COUNTED:
                means[name][f"{metric}_pairs"] = len(values) if column else None
                means[name][f"{metric}_pairs_left_out"] = total - len(values) if column else None
    return means


def _column(rows: Sequence[Row], key: str) -> dict[int, float | None]:
    return {row["frame"]: row[key] for row in rows if key in row}


def _common_frames[Name](columns: Mapping[Name, Mapping[int, float | None]], controls: Collection[Name]) -> list[int]:
    known = {name: {frame for frame in column if column[frame] is not None} for name, column in columns.items()}
    measured = {name: frames for name, frames in known.items() if frames}
    compared = [frames for name, frames in measured.items() if name not in controls] or list(measured.values())
    return sorted(set.intersection(*compared)) if compared else []


def describe_left_out(summaries: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Return a sentence for each error that leaves out pairs, given the :func:`common_means` of videos by name."""
    notes = []
    for metric in COUNTED:
        pairs = f"{metric}_pairs"
        rows = {name: row for name, row in summaries.items() if row.get(pairs) is not None}
        if not rows:
            continue
        fullest = max(rows.values(), key=lambda row: row[pairs])
        if left_out := fullest[f"{pairs}_left_out"]:
            finding = f"{metric} leaves out {left_out} of {fullest[pairs] + left_out} pairs"
            if len(rows) > 1:
                notes.append(f"{finding} in all videos, as the flow can't follow them in at least one")
            else:
                notes.append(f"{finding}, as the flow can't follow them")
        if lacking := [name for name, row in rows.items() if row[pairs] < fullest[pairs]]:
            notes.append(
                f"{metric} is missing for {', '.join(lacking)}, where the flow loses pairs of the other videos"
            )
    return notes
