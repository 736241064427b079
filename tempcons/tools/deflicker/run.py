"""Deflicker a video that any tool has edited; write the result and a report that compares it with its inputs."""

import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.base.cache import Cache, write_json
from tempcons.base.runtime.latest import point_latest
from tempcons.base.runtime.new_files import all_or_nothing
from tempcons.base.runtime.progress import track
from tempcons.consistency.metrics.ewarp import safe_ratio
from tempcons.networks.flow import DISFlow
from tempcons.run.config import OutputConfig
from tempcons.run.metrics.full_frames import FaceMetrics, Metrics
from tempcons.run.metrics.table import print_table
from tempcons.run.preflight import check_folder
from tempcons.run.report.page import Video, templates, write_preview
from tempcons.run.report.report import environment, table
from tempcons.tools.deflicker.steps import DeflickerResult, remove_flicker
from tempcons.video.depth import restore_depth
from tempcons.video.output import is_deep
from tempcons.video.write import write_video

COLUMNS = ("e_warp", "e_long", "sharpness")
TITLES = {"original": "Original", "edited": "Edited", "steady": "Without flicker"}


def run(edited: str, original: str | None, folder: Path, output: OutputConfig) -> dict[str, float]:
    """Write ``steady.mp4`` and its report into a folder, and return the metrics of the result.

    Raises:
        TempconsError: something the user can fix.
        KeyboardInterrupt: the run was stopped; the same call resumes it.
    """
    for path in (folder.parent, Path(output.cache)):
        check_folder(path)
    result = remove_flicker(edited, original, Cache(Path(output.cache)))
    frames = track(result.stream(), "writing the video", len(result.pair.edited))
    deep = is_deep(result.edit.source, keep_depth=True)
    write_video(folder / "steady.mp4", restore_depth(frames, result.edit, deep, alpha=False), result.settings)
    with all_or_nothing(folder):
        metrics = write_report(folder, result, {"edited": edited, "original": original})
    point_latest(folder, Path(output.root))
    print_table("full frames", {TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"])
    return {name: value for name, value in metrics["steady"].items() if value is not None}


def write_report(folder: Path, result: DeflickerResult, inputs: Mapping[str, Any]) -> dict[str, Metrics]:
    """Write ``report.html``, ``metrics.json`` and ``manifest.json``, and return the metrics of each video."""
    videos = {"edited": result.pair.edited.stream(), "steady": result.stream()}
    if result.pair.original is not None:
        size = result.pair.edited.size
        originals = (result.pair.source(position, size) for position in range(len(result.pair.edited)))
        videos = {"original": originals, **videos}
    copies = folder / "small"
    metrics = {name: _measure(copies / f"{name}.mp4", frames, result) for name, frames in videos.items()}
    edit_sharpness = metrics["edited"]["sharpness"]
    metrics = {
        name: {**row, "sharpness": safe_ratio(row["sharpness"], edit_sharpness)} for name, row in metrics.items()
    }
    write_json(folder / "metrics.json", metrics)
    write_json(folder / "manifest.json", {**inputs, "environment": environment()})
    players = [Video.read(copies / f"{name}.mp4", title=TITLES[name]) for name in videos]
    page = templates.get_template("steady.html").render(
        title="Without flicker",
        subtitle=f"{len(result.pair.edited)} frames. All videos play together.",
        clock=players[0],
        videos=players,
        table=table({TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"]),
    )
    (folder / "report.html").write_text(page, encoding="utf-8")
    shutil.rmtree(copies)  # the page embeds them
    return metrics


def _measure(path: Path, frames: Iterable[np.ndarray], result: DeflickerResult) -> Metrics:
    """Write a small copy of a video for the report, and compute its metrics in the same pass."""
    metrics, count = full_frame_metrics(result), len(result.pair.edited)
    measured = track(metrics.watch(frames), f"measuring, {path.stem}", count)
    write_preview(path, measured, result.pair.edited.size, result.settings.fps)
    return metrics.compute()


def full_frame_metrics(result: DeflickerResult) -> FaceMetrics:
    """Return metrics of flicker and sharpness over the full frame, for a video with the edit's size and scenes."""
    height, width = result.pair.edited.size
    boxes = [(slice(0, height), slice(0, width))] * len(result.pair.edited)
    return FaceMetrics(boxes, DISFlow(), [scene.start for scene in result.scenes[1:]])
