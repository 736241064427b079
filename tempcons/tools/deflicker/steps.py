"""The stages of deflickering. Finished stages are loaded from the cache."""

import logging
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice
from pathlib import Path

import numpy as np

from tempcons.base.cache import Cache, hash_file_once
from tempcons.base.frames import Frames, npy_writer, reduced_size, write_array, write_frames
from tempcons.base.runtime.progress import track
from tempcons.errors import InputError
from tempcons.tools.deflicker.colours import REFERENCE_INTERVAL, Guide, colour_corrections, reference_colours
from tempcons.tools.deflicker.detail import Detail
from tempcons.tools.deflicker.lighting import LUMA, Lighting
from tempcons.tools.deflicker.match import Alignment, match, times_at
from tempcons.tools.deflicker.overlays import Overlays
from tempcons.tools.deflicker.pair import Pair, resized
from tempcons.tools.deflicker.signatures import (
    ANALYSIS_SIZE,
    common_area,
    crop_small,
    cuts_from_signatures,
    signatures,
    split_at,
)
from tempcons.video.bars import Area
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.clip_frames import Clip
from tempcons.video.cuts import find_cuts
from tempcons.video.encode import VideoSettings
from tempcons.video.write import settings_like

log = logging.getLogger(__name__)

COMMENT = "Edited video, made steady with tempcons"
CHUNK_FRAMES = 32  # a stopped run loses at most this many frames
COLOUR_PX = 320  # longer side at which colours are solved
SPARE_FRAMES = 1  # an edit may exceed its original by this many frames, since tools round durations


@dataclass(frozen=True)
class DeflickerResult:
    """A deflickered edit."""

    pair: Pair
    chunks: Sequence[Frames]  # T frames in all
    scenes: Sequence[range]  # positions of the frames of each scene
    settings: VideoSettings  # the times, colour tags and audio to write the video with
    edit: Clip  # the input, with its flicker

    def stream(self) -> Iterator[np.ndarray]:
        """Yield the frames (H, W, 3) in order."""
        return chain.from_iterable(chunk.stream() for chunk in self.chunks)


def remove_flicker(edited: str, original: str | None, cache: Cache) -> DeflickerResult:
    """Read and align the videos, solve the colours, and stabilise the detail. Finished stages come from the cache.

    Raises:
        InputError: a video can't be read, or the two don't match.
        KeyboardInterrupt: the run was stopped; the next one resumes after the last finished chunk.
    """
    edit = read_clip(ClipConfig(edited), cache)
    source = None if original is None else read_clip(ClipConfig(original), cache)
    for clip in (edit, source):
        if clip is not None and len(clip.frames) == 1:
            raise InputError("steady", f"{clip.source.name} is a single picture", "give a video, or a folder of frames")
    if edit.has_alpha:
        log.warning("steady: %s is transparent; the result is not, and has grey there", edit.source.name)
    area = common_area(edit.frames, *([] if source is None else [source.frames]))
    edit_signatures = signatures(edit.frames.stream(), area)
    if source is None:
        pair = Pair(edit.frames, None, np.arange(len(edit_signatures)), is_self_guided=True)
        settings = _edit_settings(edit)
        cuts = cuts_from_signatures(edit_signatures)
    else:
        source_signatures = signatures(source.frames.stream(), area)
        alignment = match(edit, source, edit_signatures, source_signatures)
        pair, settings = _make_pair(edit, source, alignment), _video_settings(edit, source, alignment)
        originals = (pair.source(position, ANALYSIS_SIZE) for position in range(len(edit_signatures)))
        matched = source_signatures[np.rint(pair.positions).astype(np.int64)]
        cuts = [*cuts_from_signatures(edit_signatures), *cuts_from_signatures(matched), *find_cuts(originals)]
    scenes = split_at(len(edit_signatures), cuts)
    dependencies: dict[str, object] = {"edited": edit, "original": source, "positions": pair.positions}
    colours = cache.get("steady_colours", dependencies, lambda folder: _solve_colours(pair, area, scenes, folder))
    segments = split_at(len(edit_signatures), cache.info(colours)["segments"])
    detail = Detail(pair, np.load(colours / "changes.npy", mmap_mode="r"), np.load(colours / "gains.npy"), segments)
    chunks = split_at(len(edit_signatures), range(0, len(edit_signatures), CHUNK_FRAMES))
    dependencies |= {"colours": [hash_file_once(colours / name) for name in ("changes.npy", "gains.npy")]}
    folder = cache.get(
        "steady_frames", dependencies, lambda folder: _write_chunks(detail, chunks, folder), resumable=True
    )
    frames = [Frames.open(folder / str(chunk.start) / "frames.npy") for chunk in chunks]
    return DeflickerResult(pair, frames, scenes, replace(settings, comment=COMMENT), edit)


def _make_pair(edit: Clip, source: Clip, alignment: Alignment) -> Pair:
    """Pair the frames of both clips. The edit is its own guide if the original lacks the motion of some frames."""
    count, positions = len(source.frames), alignment.positions
    positions = (positions if alignment.is_interpolated else np.rint(positions)).clip(0, count - 1)
    span = f"frames {positions.min():.0f} to {positions.max():.0f} of the {count} of {source.source.name}"
    log.info("steady: %s shows %s, in steps of %.3g", edit.source.name, span, alignment.step)
    outside = alignment.outside(count)
    if outside > SPARE_FRAMES:
        log.warning("steady: %d frames lie beyond the original's ends; following the edit's own motion", outside)
    elif alignment.is_interpolated:
        log.info("steady: the edit has frames between the original's; following its own motion")
    return Pair(edit.frames, source.frames, positions, outside > SPARE_FRAMES or alignment.is_interpolated)


def _solve_colours(pair: Pair, area: Area, scenes: Sequence[range], folder: Path) -> dict[str, list[int]]:
    """Write ``changes.npy`` (T, h, w, 4) and ``gains.npy`` (T, 3) for :class:`Detail`; return the segments' starts."""
    count, size = len(pair.edited), reduced_size(pair.edited.size, COLOUR_PX)
    downscalers = {
        "edit": lambda position, size: resized(pair.edited.take(position), size),
        "guide": pair.guide,
        "overlays": Overlays(pair).layer,
    }
    for name, downscale in downscalers.items():
        frames = (downscale(position, size)[None] for position in range(count))
        write_frames(folder / f"{name}.npy", (count, *size), track(frames, f"downscaling the {name}", count))
    edited, *guiding = (Frames.open(folder / f"{name}.npy") for name in downscalers)
    guide, lighting = Guide(*guiding), Lighting(pair, area, scenes)
    segments = lighting.segments
    num_references = sum(len(segment[::REFERENCE_INTERVAL]) for segment in segments)
    with npy_writer(folder / "keys.npy", (num_references, 3, *size), np.float16) as write:
        solved = reference_colours(edited, guide, segments)
        for colours in track(solved, "solving the reference frames", num_references):
            write(colours.numpy())
    corrections = colour_corrections(edited, guide, segments, np.load(folder / "keys.npy", mmap_mode="r"))
    num_chunks, luma = sum(len(segment[::CHUNK_FRAMES]) for segment in segments), list[float]()
    with npy_writer(folder / "changes.npy", (count, *size, 4), np.float16) as write:
        for chunk in track(corrections, "propagating the colours", num_chunks):
            write(chunk)
            changes = chunk[..., :3].astype(np.float32)
            luma += [127.5 * crop_small(change, area).mean((0, 1)) @ LUMA for change in changes]
    write_array(folder / "gains.npy", lighting.gains(np.array(luma)))
    return {"segments": [segment.start for segment in segments]}


def _write_chunks(detail: Detail, chunks: Sequence[range], folder: Path) -> None:
    """Write each chunk of frames into its own folder, keeping the chunks that a stopped run has finished."""
    missing = [chunk for chunk in chunks if not (folder / str(chunk.start)).exists()]
    frames = (detail.frame(position)[None] for chunk in missing for position in chunk)
    tracked = iter(track(frames, "stabilising the detail", sum(map(len, missing))))
    for chunk in missing:
        partial = folder / "checkpoint"
        partial.mkdir(exist_ok=True)
        write_frames(partial / "frames.npy", (len(chunk), *detail.size), islice(tracked, len(chunk)))
        partial.rename(folder / str(chunk.start))


def _edit_settings(edit: Clip) -> VideoSettings:
    """Return video settings with the edit's times, colour tags and audio."""
    return settings_like(edit.source, edit.fps, edit.timestamps_s)


def _video_settings(edit: Clip, source: Clip, alignment: Alignment) -> VideoSettings:
    """Return the edit's video settings. A folder of images takes those of the matching part of the original.

    Raises:
        InputError: a folder begins before its original, so the audio can't be synchronised.
    """
    if not edit.source.is_dir():
        return _edit_settings(edit)
    positions = alignment.positions if (np.diff(alignment.positions) > 0).all() else alignment.line
    if positions[0] < -SPARE_FRAMES:
        finding = f"{edit.source.name} begins {int((positions < 0).sum())} frames before {source.source.name}"
        raise InputError("steady", finding, "remove those frames, or leave the original out")
    times = times_at(source, positions - min(positions[0], 0))
    settings = settings_like(source.source, source.fps / alignment.step, times)
    has_gaps = not np.allclose(positions, alignment.line)
    return replace(settings, timestamps_s=times) if has_gaps else settings
