"""Take the flicker out of an edit that any tool made: the video, and a page with original, edit and result."""

import shutil
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import Any

import numpy as np

from tempcons.cache import Cache, write_json
from tempcons.config import OutputConfig
from tempcons.deflicker.steps import Steadied, make_steady
from tempcons.latest import point_latest
from tempcons.metrics.ewarp import share
from tempcons.metrics.full_frames import FaceMetrics, Metrics
from tempcons.metrics.table import print_table
from tempcons.networks.flow import DISFlow
from tempcons.progress import track
from tempcons.report.page import Video, templates, write_copy
from tempcons.report.report import environment, table
from tempcons.runtime import check_folder
from tempcons.video.depth import onto_source
from tempcons.video.output import is_deep
from tempcons.video.write import write_video

COLUMNS = ("e_warp", "e_long", "sharpness")
TITLES = {"original": "Original", "edited": "Edited", "steady": "Without flicker"}


def run(edited: str, original: str | None, folder: Path, output: OutputConfig) -> dict[str, float]:
    """Write ``steady.mp4`` and its report into a folder; returns the metrics of the result.

    Raises:
        TempconsError: something the user can fix.
        KeyboardInterrupt: stopped; the same call resumes.
    """
    for place in (folder.parent, Path(output.cache)):
        check_folder(place)
    made = make_steady(edited, original, Cache(Path(output.cache)))
    frames = track(made.stream(), "writing the video", len(made.pair.edited))
    deep = is_deep(made.edit.source, keep_depth=True)
    write_video(folder / "steady.mp4", onto_source(frames, made.edit, deep, alpha=False), made.settings)
    metrics = write_report(folder, made, {"edited": edited, "original": original})
    point_latest(folder, Path(output.root))
    print_table("whole frames", {TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"])
    return {name: value for name, value in metrics["steady"].items() if value is not None}


def write_report(folder: Path, made: Steadied, inputs: Mapping[str, Any]) -> dict[str, Metrics]:
    """Write ``report.html``, ``metrics.json`` and ``manifest.json``; returns the metrics by video."""
    videos = {"edited": made.pair.edited.stream(), "steady": made.stream()}
    if made.pair.original is not None:
        size = made.pair.edited.size
        originals = (made.pair.source(position, size) for position in range(len(made.pair.edited)))
        videos = {"original": originals, **videos}
    copies = folder / "small"
    metrics = {name: _measure(copies / f"{name}.mp4", frames, made) for name, frames in videos.items()}
    sharp = metrics["edited"]["sharpness"]
    metrics = {name: {**row, "sharpness": share(row["sharpness"], sharp)} for name, row in metrics.items()}
    write_json(folder / "metrics.json", metrics)
    write_json(folder / "manifest.json", {**inputs, "environment": environment()})
    shown = [Video.read(copies / f"{name}.mp4", title=TITLES[name]) for name in videos]
    page = templates.get_template("steady.html").render(
        title="Without flicker",
        subtitle=f"{len(made.pair.edited)} frames. All videos play together.",
        clock=shown[0],
        videos=shown,
        table=table({TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"]),
    )
    (folder / "report.html").write_text(page, encoding="utf-8")
    shutil.rmtree(copies)  # they are in the page
    return metrics


def _measure(path: Path, frames: Iterable[np.ndarray], made: Steadied) -> Metrics:
    """Write a small copy, and measure whole frames on the way."""
    metrics, count = whole_frames(made), len(made.pair.edited)
    measured = track(metrics.watch(frames), f"measuring, {path.stem}", count)
    write_copy(path, measured, made.pair.edited.size, made.settings.fps)
    return metrics.compute()


def whole_frames(made: Steadied) -> FaceMetrics:
    """Measures the flicker and sharpness of a video that has the edit's frames."""
    height, width = made.pair.edited.size
    whole = [(slice(0, height), slice(0, width))] * len(made.pair.edited)
    return FaceMetrics(whole, DISFlow(), [scene.start for scene in made.scenes[1:]])
