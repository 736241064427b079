"""Averages the metrics of a clip's jobs over the pairs of frames that all of them have.

Each job has done so for its own videos, but another job's flow may have lost other pairs.
"""

import csv
import json
from collections import defaultdict
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from tempcons.consistency.metrics.common_pairs import COUNTED, Row, common_means
from tempcons.errors import first_few
from tempcons.run.record import damaged
from tempcons.run.sweep.records import Record

PER_FRAME = "per_frame.csv"
FACE = ("codes", "align.face", "align.face_box")  # with the clip, these settings choose what the frames show
ALONG_OWN_FLOW = (*COUNTED, "motion_px")

Document = dict[str, Any]  # the contents of a metrics.json


def read_documents(
    root: Path, records: Mapping[str, Record], clips: Mapping[str, str]
) -> tuple[dict[str, Document], list[str]]:
    """Return the metrics of finished jobs on the common pairs of their clips, and warnings about these pairs.

    Jobs from releases that didn't count their pairs stay as they are.

    Args:
        root: the folder that the jobs' names are relative to.
        clips: the name of each job's clip.

    Raises:
        InputError: a job's ``per_frame.csv`` is needed, and is damaged.
    """
    documents = {job: json.loads(record.result) for job, record in records.items()}
    by_clip = defaultdict(list)
    for job, record in records.items():
        if "e_warp_pairs" in documents[job]["direct"]:
            by_clip[record.clip, *map(record.values.get, FACE)].append(job)
    shortened = defaultdict(list)
    lacking = []
    for jobs in by_clip.values():
        if len(jobs) == 1 or not any(_has_lost_pairs(documents[job]) for job in jobs):
            continue
        rows = {job: _read_rows(root / job / PER_FRAME) for job in jobs if (root / job / PER_FRAME).exists()}
        lacking += [job for job in jobs if job not in rows]
        for metric, count in _average_again(documents, rows):
            shortened[metric].append(f"{count} in {clips.get(jobs[0], jobs[0])}")
    warnings = [
        f"{metric} covers only the pairs that all jobs of a clip have, which are {first_few(counts)}."
        for metric, counts in shortened.items()
    ]
    if lacking:
        warnings.append(f"These jobs lack their {PER_FRAME}, so they may cover other pairs: {first_few(lacking)}.")
    return documents, warnings


def methods_in(document: Document) -> dict[str, dict[str, Any]]:
    """Return the metrics of a job's stages, baselines and controls, by their keys."""
    entries = document | document.get("controls", {})
    return {name: values for name, values in entries.items() if "e_warp" in values}


def _has_lost_pairs(document: Document) -> bool:
    # A job's direct edit is measured on the pairs that all of its videos have.
    by_flow = [document["direct"], *document["direct"].get("second_flow", {}).values()]
    return any(values.get(f"{metric}_pairs_left_out") for values in by_flow for metric in COUNTED)


def _read_rows(path: Path) -> dict[str, list[Row]]:
    """Return the rows of each of a job's methods, with the known values that depend on its own flow."""
    rows: dict[str, list[Row]] = defaultdict(list)
    try:
        with path.open(encoding="utf-8", newline="") as file:
            reader = csv.DictReader(file)
            names = [name for name in reader.fieldnames or () if name.partition("/")[0] in ALONG_OWN_FLOW]
            for row in reader:
                values = {name: float(row[name]) for name in names if row[name]}
                rows[row["variant"]].append({"frame": int(row["frame"]), **values})
    except (KeyError, TypeError, ValueError, csv.Error) as error:
        raise damaged(path) from error
    if "direct" not in rows:
        raise damaged(path)
    return rows


def _average_again(
    documents: Mapping[str, Document], rows: Mapping[str, Mapping[str, list[Row]]]
) -> Iterator[tuple[str, str]]:
    """Replace the means in the documents of the jobs that have ``rows``, among those on the same frames.

    Yields:
        Each warping error for which a job gives up pairs, and their count, as in "21 of 23".
    """
    groups: dict[tuple, dict[tuple[str, str], dict[str, Any]]] = defaultdict(dict)
    for job, of_methods in rows.items():
        frames = tuple(row["frame"] for row in of_methods["direct"])
        anchor = documents[job].get("conditions", {}).get("anchor")
        for method, values in methods_in(documents[job]).items():
            by_suffix = {"": values} | {f"/{flow}": means for flow, means in values.get("second_flow", {}).items()}
            for suffix, means in by_suffix.items():
                # A method without a mean couldn't follow its job's pairs, and takes none from the others.
                for metric in (metric for metric in ALONG_OWN_FLOW if means.get(metric) is not None):
                    groups[metric, suffix, frames, anchor if metric == "e_long" else None][job, method] = means
    for (metric, suffix, *_), group in groups.items():
        videos = {(job, method): rows[job][method] for job, method in group}
        common = common_means(videos, [metric], suffix=suffix)
        for video, means in group.items():
            means[metric] = common[video][metric]
        if metric in COUNTED:
            pairs = f"{metric}_pairs"
            kept = max(means[pairs] or 0 for means in common.values())
            if any(means[pairs] > kept for means in group.values()):
                total = max(means[pairs] + means[f"{pairs}_left_out"] for means in group.values())
                yield metric + suffix, f"{kept} of {total}"
    for job in rows:
        _update_motion(documents[job])


def _update_motion(document: Document) -> None:
    """Make each method's motion relative to that of the direct edit again."""
    direct = document["direct"].get("motion_px")
    for values in methods_in(document).values():
        if values.get("motion") is not None:
            values["motion"] = values["motion_px"] / direct if direct else None
