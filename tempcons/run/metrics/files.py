"""Measure video files or folders of frames, for ``tempcons metrics``."""

import argparse
import sys
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

import numpy as np
import torch
from scipy import stats

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames, reduced_size
from tempcons.base.runtime.free_memory import free_memory
from tempcons.base.runtime.new_files import json_bytes
from tempcons.base.runtime.own_files import write_own
from tempcons.base.runtime.threads import AT_ONCE
from tempcons.consistency.metrics.common_pairs import describe_left_out
from tempcons.consistency.metrics.evaluate import (
    RELATIVE,
    Evaluator,
    VideoMetrics,
    blank_frames,
    check_same_clip,
    on_common_pairs,
)
from tempcons.consistency.metrics.quality import Distance
from tempcons.consistency.metrics.warp_error import MIN_SIDE, named_flow
from tempcons.consistency.monitoring.measuring import omissions
from tempcons.errors import ConfigError, InputError, check_number, id_ranges
from tempcons.networks.family import load_lpips
from tempcons.networks.flow import FlowNetwork
from tempcons.networks.raft import RaftFlow
from tempcons.run.metrics.columns import per_frame_csv
from tempcons.run.metrics.table import COLUMNS, print_table
from tempcons.video.clip import ClipConfig, open_clip, read_clip
from tempcons.video.cuts import find_cuts
from tempcons.video.signatures import common_area, cuts_from_signatures, signatures

NO_REFERENCE_COLUMNS = tuple(RELATIVE.get(name, name) for name in COLUMNS if name != "lpips")
MAX_STRETCH = 0.05  # the fraction by which an input's aspect ratio may differ from its video's
SIZES = (1024, 512, 256, 128)  # the values of --size in px that a message may suggest


class Measured(NamedTuple):
    """The absolute metrics of a video and of its reference, each on its own pairs."""

    video: VideoMetrics
    reference: VideoMetrics | None
    anchor: int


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
    check_number("--size", arguments.size, MIN_SIDE)
    if arguments.out is not None:
        arguments.out.mkdir(parents=True, exist_ok=True)
    flows = [named_flow(name) for name in arguments.flow]
    _check_memory(arguments.videos, flows, arguments.size)
    lpips = load_lpips() if arguments.reference else None
    names = [Path(video).name for video in arguments.videos]
    if len(set(names)) < count:
        names = [f"{position}: {name}" for position, name in enumerate(names, start=1)]
    by_name: dict[str, VideoMetrics] = {}
    clips = _group_by_clip(arguments)
    for indices in clips:
        by_name |= measure_clip(arguments, {names[index]: index for index in indices}, flows, lpips)
    measured = {name: by_name[name] for name in names}
    rows = {name: metrics.summary for name, metrics in measured.items()}
    has_lost_pairs = any(describe_left_out({name: row}) for name, row in rows.items())
    if len(clips) > 1 and not (arguments.input or arguments.reference) and has_lost_pairs:
        remedy = "to compare videos of one clip on the same pairs, give their --input or --reference"
        print(f"each video is measured on its own pairs; {remedy}", file=sys.stderr)
    columns = list(COLUMNS if arguments.reference else NO_REFERENCE_COLUMNS)
    if not arguments.input:
        columns.remove("e_warp_lai2018")
    means = {"mean [95%]": {name: interval_of_mean([row.get(name) for row in rows.values()]) for name in columns}}
    print_table(f"flow {flows[0].name}", rows | (means if count > 1 else {}), columns)
    if arguments.out is not None:
        conditions = {"flow": [flow.name for flow in flows], "size": arguments.size, "distance": "LPIPS (alex)"}
        write_own(arguments.out, "metrics.json", json_bytes({**rows, "conditions": conditions}))
        write_own(arguments.out, "per_frame.csv", per_frame_csv(measured))


def _check_memory(videos: Sequence[str], flows: Sequence[FlowNetwork], size: int | None) -> None:
    """Raise InputError if RAFT would run out of memory on a video."""
    rafts = [flow for flow in flows if isinstance(flow, RaftFlow)]
    if not rafts:
        return
    free = free_memory()
    pairs_at_once = min(AT_ONCE, torch.get_num_threads())

    def needed(frame_size: tuple[int, int], longest: int | None) -> int:
        return pairs_at_once * rafts[0].peak_bytes(*reduced_size(frame_size, longest))

    for video in videos:
        frame_size = open_clip(ClipConfig(video)).frames.size
        if (peak := needed(frame_size, size)) > free:
            height, width = reduced_size(frame_size, size)
            finding = (
                f"RAFT needs {peak / 1e9:.1f} GB for {video} at {width}x{height}, and {free / 1e9:.1f} GB are free"
            )
            fitting = next((side for side in SIZES if needed(frame_size, side) <= free), SIZES[-1])
            raise InputError("metrics", finding, f"reduce the frames with --size {fitting}")


def _group_by_clip(arguments: argparse.Namespace) -> list[list[int]]:
    """Return the indices of each clip's videos: those with the same input, or without inputs the same reference."""
    shared = arguments.input or arguments.reference
    clips: dict[Path | int, list[int]] = {}
    for index in range(len(arguments.videos)):
        clip = Path(shared[index]).resolve() if shared else index
        clips.setdefault(clip, []).append(index)
    return list(clips.values())


def measure_clip(
    arguments: argparse.Namespace, indices: Mapping[str, int], flows: list[FlowNetwork], lpips: Distance | None
) -> dict[str, VideoMetrics]:
    """Measure the videos of one clip on the same pairs. Without a reference, they have no relative metrics.

    Args:
        indices: each video's index in the arguments, by its name.
    """
    anchor = arguments.anchor
    videos = {}
    references = {}
    for name, index in indices.items():
        measured = measure(arguments, index, flows, lpips, anchor)
        videos[name] = measured.video
        if measured.reference is not None:
            references[f"{name}/reference"] = measured.reference
        if not measured.video.problem:
            anchor = measured.anchor
    compared = on_common_pairs(videos | references)
    for name in videos:
        videos[name] = compared[name].relative_to(compared[f"{name}/reference"]) if references else compared[name]
    for note in describe_left_out({name: video.summary for name, video in videos.items()}):
        print(f"{', '.join(videos)}: {note}", file=sys.stderr)
    return videos


def measure(
    arguments: argparse.Namespace, index: int, flows: list[FlowNetwork], lpips: Distance | None, anchor: int | None
) -> Measured:
    """Measure one video. Without an anchor, it takes the middle one of the frames that aren't blank."""
    with tempfile.TemporaryDirectory(prefix="tempcons-metrics-", ignore_cleanup_errors=True) as scratch:
        cache = Cache(Path(scratch))
        name = arguments.videos[index]
        frames = _read_frames(name, cache)
        direct = _read_frames(arguments.reference[index], cache) if arguments.reference else None
        source = _read_frames(arguments.input[index], cache) if arguments.input else None
        if direct is not None:
            check_same_clip(frames, direct, name, f"its reference {arguments.reference[index]}")
        if source is not None:
            _check_input(frames, source, name, arguments.input[index])
        skipped = {t for video in (frames, direct) if video is not None for t in blank_frames(video)}
        kept = [t for t in range(len(frames)) if t not in skipped] or [0]
        cuts = arguments.cuts
        if cuts is None:
            cuts = _find_cuts(source or direct or frames, kept, name, may_flicker=source is None)
        elif outside := [cut for cut in cuts if not 0 < cut < len(frames)]:
            raise InputError("metrics", f"--cuts {outside[0]} is not within {name}", f"use 1 to {len(frames) - 1}")
        if anchor is None:
            anchor = kept[(len(kept) - 1) // 2]
        evaluator = Evaluator(
            direct or frames,
            flows,
            lpips,
            anchor=anchor,
            cuts=cuts,
            flow_size=arguments.size,
            source=source,
            source_size=arguments.size,
            skipped=skipped,
        )
        metrics = evaluator.measure(frames, name)
        for note in omissions(name, metrics):
            print(note, file=sys.stderr)
        if direct is None:
            return Measured(metrics, None, anchor)
        # The relative metrics need only the reference's detail, and its motion along the main flow.
        reference = replace(evaluator, flows=flows[:1], anchor=None, source=None).measure(direct)
        return Measured(metrics, reference, anchor)


def _check_input(frames: Frames, source: Frames, name: str, source_name: str) -> None:
    """Raise InputError unless an input has a video's length and aspect ratio."""
    if len(frames) != len(source):
        finding = f"{name} has {len(frames)} frames, its input {source_name} has {len(source)}"
        raise InputError("metrics", finding, "give the same part of both")
    height, width = frames.size
    source_height, source_width = source.size
    if abs(height * source_width / (width * source_height) - 1) > MAX_STRETCH:
        finding = f"{name} is {width}x{height} pixels, its input {source_name} is {source_width}x{source_height}"
        raise InputError("metrics", finding, "crop both to the same view")


def _find_cuts(frames: Frames, kept: list[int], name: str, may_flicker: bool) -> list[int]:
    """Return the frames among the ``kept`` ones that begin a scene, and name them in a warning."""
    frames = frames.select(kept)
    cuts = jumps = set(find_cuts(frames.stream()))
    if may_flicker and jumps:  # strong flicker changes as many pixels as a cut does, but it keeps the layout
        cuts = jumps & set(cuts_from_signatures(signatures(frames.stream(), common_area(frames))))
    for indices, finding in (
        (cuts, "the cut before frame {} is left out"),
        (jumps - cuts, "the jump before frame {} counts as flicker"),
    ):
        if ids := id_ranges(kept[index] for index in sorted(indices)):
            print(f"{name}: {finding.format(ids)}; if that is wrong, name the cuts with --cuts", file=sys.stderr)
    return [kept[index] for index in cuts]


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
