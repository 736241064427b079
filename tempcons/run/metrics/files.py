"""Measure video files or folders of frames, for ``tempcons metrics``."""

import argparse
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

import numpy as np
from scipy import stats

from tempcons.base.cache import Cache, write_json
from tempcons.base.frames import Frames
from tempcons.consistency.metrics.evaluate import Evaluator, VideoMetrics
from tempcons.consistency.metrics.quality import Distance
from tempcons.errors import ConfigError, InputError, check_number
from tempcons.networks.family import load_lpips
from tempcons.networks.flow import DISFlow, FarnebackFlow, FlowNetwork
from tempcons.run.metrics.columns import write_per_frame
from tempcons.run.metrics.table import COLUMNS, print_table
from tempcons.video.clip import ClipConfig, read_clip

FLOWS: dict[str, type[FlowNetwork]] = {"dis": DISFlow, "farneback": FarnebackFlow}
NO_REFERENCE_COLUMNS = ("e_warp", "e_long", "sharpness_abs", "motion_px")


def run(arguments: argparse.Namespace) -> None:
    """Measure the videos, print the table, and write the output files.

    Raises:
        TempconsError: invalid input or options.
    """
    count = len(arguments.videos)
    for option in ("reference", "input"):
        given = len(getattr(arguments, option))
        if given == 1:
            setattr(arguments, option, count * getattr(arguments, option))
        elif given not in (0, count):
            hint = "give one for all, or one for each in the same order"
            raise ConfigError("metrics", f"{count} videos but {given} given with --{option}", hint)
    if arguments.size is not None:
        check_number("--size", arguments.size, 12)  # the smallest size that DIS accepts
    if arguments.out is not None:
        arguments.out.mkdir(parents=True, exist_ok=True)
    flows = [FLOWS[name]() for name in arguments.flow]
    lpips = load_lpips() if arguments.reference else None
    names = [Path(video).name for video in arguments.videos]
    if len(set(names)) < count:
        names = [f"{position}: {name}" for position, name in enumerate(names, start=1)]
    measured = {name: measure(arguments, position, flows, lpips) for position, name in enumerate(names)}
    rows = {name: metrics.summary for name, metrics in measured.items()}
    columns = [
        *(COLUMNS if arguments.reference else NO_REFERENCE_COLUMNS),
        *(["e_warp_lai2018"] if arguments.input else []),
    ]
    means = {"mean [95%]": {name: interval_of_mean([row[name] for row in rows.values()]) for name in columns}}
    print_table(f"flow {flows[0].name} on the videos themselves", rows | (means if count > 1 else {}), columns)
    if arguments.out is not None:
        conditions = {"flow": [flow.name for flow in flows], "size": arguments.size, "distance": "LPIPS (alex)"}
        write_json(arguments.out / "metrics.json", {**rows, "conditions": conditions})
        write_per_frame(arguments.out / "per_frame.csv", measured)


def measure(
    arguments: argparse.Namespace, index: int, flows: list[FlowNetwork], lpips: Distance | None
) -> VideoMetrics:
    """Measure one clip. Without a reference, the relative metrics and the distance are None."""
    with tempfile.TemporaryDirectory(prefix="tempcons-metrics-") as scratch:
        cache = Cache(Path(scratch))
        frames, direct, source = (
            _read_frames(paths[index], cache) if paths else None
            for paths in (arguments.videos, arguments.reference, arguments.input)
        )
        assert frames is not None
        anchor = (len(frames) - 1) // 2 if arguments.anchor is None else arguments.anchor
        evaluator = Evaluator(direct or frames, flows, lpips, anchor, flow_size=arguments.size)
        metrics = evaluator.measure(frames, arguments.videos[index])
        if source is not None:
            metrics.summary["e_warp_lai2018"] = None if metrics.problem else evaluator.e_warp_lai2018(frames, source)
        if metrics.problem:
            print(f"{arguments.videos[index]} can't be measured: {metrics.problem}", file=sys.stderr)
        return metrics if direct is None else metrics.relative_to(evaluator.measure(direct))


def interval_of_mean(values: Sequence[float | None]) -> tuple[float, float, float] | None:
    """Return the mean over clips and its 95 % bootstrap interval, or None for fewer than two values."""
    valid = [value for value in values if value is not None]
    if len(valid) < 2:
        return None
    low, high = stats.bootstrap((valid,), np.mean, method="percentile", rng=0).confidence_interval
    return float(np.mean(valid)), float(low), float(high)


def _read_frames(path: str, cache: Cache) -> Frames:
    frames = read_clip(ClipConfig(path), cache).frames
    if len(frames) == 1:
        raise InputError("metrics", f"{path} is a single picture", "give a video, or a folder of frames")
    return frames
