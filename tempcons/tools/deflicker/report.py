"""Measure a sample of the frames, and write the page that compares a result with its inputs."""

import shutil
from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from tempcons.base.arrays import chained, estimate_flow, inside, luma, resized, warp
from tempcons.base.cache import write_json
from tempcons.base.frames import evenly_spaced, reduced_size
from tempcons.base.runtime.machine import environment
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread
from tempcons.consistency.solver.pixels import energy, normalise_contrast
from tempcons.run.metrics.table import cells
from tempcons.run.report.page import SLICE_FRAMES, Video, templates, write_preview
from tempcons.tools.deflicker.steps import DeflickerResult

COLUMNS = ("e_guided_1", "e_guided_8", "sharpness")
TITLES = {"original": "Original", "edited": "Edited", "steady": "Without flicker"}
PREVIEWS = "small"  # the subfolder for the videos that the page embeds
GAPS = {"e_guided_1": 1, "e_guided_8": 8}  # for each metric, the distance in frames within a pair
PAIRS = 12  # the number of pairs that each metric is measured on
MEASURED_PX = 256  # the longer side at which the errors are measured
MAX_ROUND_TRIP_PX = 1.0  # a pixel with a larger forward-backward flow error counts as occluded

Metrics = dict[str, float | None]
Pair = tuple[int, int]


def write_report(folder: Path, result: DeflickerResult, inputs: Mapping[str, Any]) -> dict[str, Metrics]:
    """Write ``report.html``, ``metrics.json`` and ``manifest.json``, and return the metrics of each video.

    The page shows the first ``SLICE_FRAMES`` frames, and the metrics are of that part too.
    """
    size = result.edit.frames.size
    count = min(len(result.frames), SLICE_FRAMES)
    videos = _streams(result)
    pairs = {name: _sample_pairs(result.scenes, count, gap) for name, gap in GAPS.items()}
    sampled = {position for sample in pairs.values() for pair in sample for position in pair}
    copies = folder / PREVIEWS
    samples = {name: Sample(sampled) for name in videos}
    for name, frames in videos.items():
        watched = track(samples[name].watch(islice(frames, count)), f"writing the report, {name}", count)
        write_preview(copies / f"{name}.mp4", watched, size, result.settings.fps, is_draft=True)
    metrics = measure(samples, pairs, follows_original=result.small.small_source is not None)
    for row in metrics.values():
        row |= {"e_warp": row["e_guided_1"], "e_long": row["e_guided_8"]}  # the names that a run's metrics have
    write_json(folder / "metrics.json", metrics)
    write_json(folder / "manifest.json", {**inputs, "environment": environment()})
    players = [Video.read(copies / f"{name}.mp4", title=TITLES[name]) for name in videos]
    shown = f"{count} frames" if count == len(result.frames) else f"The first {count} of {len(result.frames)} frames"
    page = templates.get_template("steady.html").render(
        title="Without flicker",
        subtitle=f"{shown}. All videos play together.",
        clock=players[0],
        videos=players,
        table=cells({TITLES[name]: row for name, row in metrics.items()}, COLUMNS, TITLES["edited"]),
    )
    (folder / "report.html").write_text(page, encoding="utf-8")
    shutil.rmtree(copies)  # the page has embedded these videos
    return metrics


def errors_of_all_neighbours(result: DeflickerResult) -> tuple[float, float]:
    """Return the sums of ``e_guided_1`` over the whole edit and the whole result. A sample can miss a single jump."""
    videos = _streams(result)
    count = len(result.frames)
    samples = {name: Sample(set(range(count))) for name in videos}
    watched = zip(*(samples[name].watch(frames) for name, frames in videos.items()), strict=False)
    starts = {scene.start for scene in result.scenes}
    edited = steady = 0.0
    for position, _ in enumerate(track(watched, "measuring all frames", count)):
        if position not in starts:
            pair = {"error": [(position - 1, position)]}
            metrics = measure(samples, pair, follows_original=result.small.small_source is not None)
            edited += metrics["edited"]["error"] or 0
            steady += metrics["steady"]["error"] or 0
        for sample in samples.values():
            sample.frames.pop(position - 1, None)
    return edited, steady


def _streams(result: DeflickerResult) -> dict[str, Iterable[np.ndarray]]:
    videos = {} if result.original is None else {"original": result.original.frames(result.edit.frames.size)}
    return {**videos, "edited": result.edit.frames.stream(), "steady": result.stream()}


def _sample_pairs(scenes: Iterable[range], count: int, gap: int) -> list[Pair]:
    """Return evenly spaced pairs among the first ``count`` frames. None crosses a cut."""
    pairs = [(first, first + gap) for scene in scenes for first in scene[:-gap] if first + gap < count]
    return [pairs[index] for index in evenly_spaced(len(pairs), PAIRS)] if pairs else []


class Sample:
    """Keeps small copies of some frames of a video, and their sharpness at full size."""

    def __init__(self, positions: set[int]) -> None:
        self.positions = positions
        self.frames = dict[int, np.ndarray]()
        self.sharpness = list[float]()

    def watch(self, frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
        """Yield the frames (H, W, 3) uint8, so that the same pass can also write them."""
        for position, frame in enumerate(frames):
            if position in self.positions:
                self.frames[position] = resized(frame, reduced_size(frame.shape[:2], MEASURED_PX)).astype(np.float32)
                self.sharpness.append(cv2.meanStdDev(cv2.Laplacian(luma(frame), cv2.CV_16S))[1].item() ** 2)
            yield frame


def measure(
    samples: Mapping[str, Sample], pairs: Mapping[str, list[Pair]], follows_original: bool
) -> dict[str, Metrics]:
    """Return each video's warping errors, and its sharpness relative to the edit's.

    All videos are measured along one flow: the original's, or else the edit's. A video's own flow would follow its
    wobble, and hide it.
    """
    guide = samples["original" if follows_original else "edited"].frames
    metrics: dict[str, Metrics] = {name: {} for name in samples}
    for metric, sample in pairs.items():
        errors: dict[str, list[float]] = {name: [] for name in samples}
        for first, second in sample:
            a = guide[first] if follows_original else normalise_contrast(guide[first])
            b = guide[second] if follows_original else normalise_contrast(guide[second])
            with opencv_in_one_thread():
                forward = estimate_flow(a, b)
                backward = estimate_flow(b, a, scale=0.5)
            visible = (inside(forward) > 0) & (2 * energy(chained(forward, backward)) < MAX_ROUND_TRIP_PX**2)
            for name, video in samples.items() if visible.any() else ():
                error = energy(video.frames[first] - warp(video.frames[second], forward))
                errors[name].append(3 * float(error[visible].mean()) / 255**2)
        for name, values in errors.items():
            metrics[name][metric] = float(np.mean(values)) if values else None
    edit_sharpness = sum(samples["edited"].sharpness)
    for name, video in samples.items():
        metrics[name]["sharpness"] = sum(video.sharpness) / edit_sharpness if edit_sharpness else None
    return metrics
