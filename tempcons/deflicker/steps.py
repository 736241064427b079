"""The steps that take the flicker out of an edit; finished ones come from the cache."""

import logging
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import chain, islice
from pathlib import Path

import numpy as np

from tempcons.cache import Cache
from tempcons.deflicker.colours import EVERY, Guide, changes, key_colours
from tempcons.deflicker.detail import Detail
from tempcons.deflicker.lighting import LUMA, Lighting
from tempcons.deflicker.match import Alignment, match, times_at
from tempcons.deflicker.overlays import Overlays
from tempcons.deflicker.pair import Pair, resized
from tempcons.deflicker.signatures import SEARCHED, common_area, cropped, cuts_of, signatures, split_at
from tempcons.errors import InputError
from tempcons.frames import Frames, write_frames
from tempcons.metrics.evaluate import reduced_size
from tempcons.results import Clip
from tempcons.runtime.progress import track
from tempcons.video.bars import Area
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.cuts import find_cuts
from tempcons.video.encode import VideoSettings
from tempcons.video.write import settings_like

log = logging.getLogger(__name__)

COMMENT = "Edited video, made steady with tempcons"
PART = 32  # frames; as many are lost at most when a run is stopped
LONGEST_PX = 320  # at which colours are made steady
SPARE_FRAMES = 1  # that an edit may have beyond its original: tools round durations


@dataclass(frozen=True)
class Steadied:
    """An edit without its flicker."""

    pair: Pair
    parts: Sequence[Frames]  # T frames, in pieces
    scenes: Sequence[range]  # positions of the frames of each scene
    settings: VideoSettings  # how the video is written: with the times, colour and sound of the edit
    edit: Clip  # as it was read

    def stream(self) -> Iterator[np.ndarray]:
        """Frames (H, W, 3), one after another."""
        return chain.from_iterable(part.stream() for part in self.parts)


def make_steady(edited: str, original: str | None, cache: Cache) -> Steadied:
    """Read, match, solve the colours, and add the detail; finished steps are taken from the cache.

    Raises:
        InputError: a video can't be read, or the two don't fit together.
        KeyboardInterrupt: stopped; the next run resumes from the last finished part.
    """
    edit = read_clip(ClipConfig(edited), cache)
    source = None if original is None else read_clip(ClipConfig(original), cache)
    if edit.has_alpha:
        log.warning("steady: %s is transparent; the result is not, and has grey there", edit.source.name)
    area = common_area(edit.frames, *([] if source is None else [source.frames]))
    patterns = signatures(edit.frames.stream(), area)
    if source is None:
        pair, settings = Pair(edit.frames, None, np.arange(len(patterns)), follows_edit=True), _own_settings(edit)
        cuts = cuts_of(patterns)
    else:
        source_patterns = signatures(source.frames.stream(), area)
        alignment = match(edit, source, patterns, source_patterns)
        pair, settings = _pair(edit, source, alignment), _settings(edit, source, alignment)
        originals = (pair.source(position, SEARCHED) for position in range(len(patterns)))
        matched = source_patterns[np.rint(pair.positions).astype(np.int64)]
        cuts = [*cuts_of(patterns), *cuts_of(matched), *find_cuts(originals)]
    scenes = split_at(len(patterns), cuts)
    depends = {"edited": edit.key, "original": source and source.key, "positions": pair.positions.tolist()}
    colours = cache.get("steady_colours", depends, lambda folder: _solve_colours(pair, area, scenes, folder))
    segments = split_at(len(patterns), cache.info(colours)["segments"])
    detail = Detail(pair, np.load(colours / "changes.npy", mmap_mode="r"), np.load(colours / "gains.npy"), segments)
    parts = split_at(len(patterns), range(0, len(patterns), PART))
    folder = cache.get("steady_frames", depends, lambda folder: _write_parts(detail, parts, folder), resumable=True)
    frames = [Frames.open(folder / str(part.start) / "frames.npy") for part in parts]
    return Steadied(pair, frames, scenes, replace(settings, comment=COMMENT), edit)


def _pair(edit: Clip, source: Clip, alignment: Alignment) -> Pair:
    """The frames of both; the edit is its own guide where the original doesn't have the motion of all its frames."""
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
    """Write ``changes.npy`` (T, h, w, 4) and ``gains.npy`` (T, 3) for :class:`Detail`; returns where segments begin."""
    count, size = len(pair.edited), reduced_size(pair.edited.size, LONGEST_PX)
    small = {
        "edit": lambda position, size: resized(pair.edited.take(position), size),
        "guide": pair.guide,
        "overlays": Overlays(pair).layer,
    }
    for name, make in small.items():
        frames = (make(position, size)[None] for position in range(count))
        write_frames(folder / f"{name}.npy", (count, *size), track(frames, f"reducing the {name}", count))
    edited, *guiding = (Frames.open(folder / f"{name}.npy") for name in small)
    guide, lighting = Guide(*guiding), Lighting(pair, area, scenes)
    segments = lighting.segments
    count_keys = sum(len(segment[::EVERY]) for segment in segments)
    keys = _new(folder / "keys.npy", (count_keys, 3, *size))
    for i, key in enumerate(track(key_colours(edited, guide, segments), "finding the colours", count_keys)):
        keys[i] = key[0]
    solved, luma = _new(folder / "changes.npy", (count, *size, 4)), list[float]()
    count_parts = sum(len(segment[::PART]) for segment in segments)
    for part in track(changes(edited, guide, segments, keys), "steadying the colours", count_parts):
        solved[len(luma) : len(luma) + len(part)] = part
        luma += [127.5 * cropped(change[..., :3].astype(np.float32), area).mean((0, 1)) @ LUMA for change in part]
    solved.flush()
    np.save(folder / "gains.npy", lighting.gains(np.array(luma)))
    return {"segments": [segment.start for segment in segments]}


def _new(path: Path, shape: tuple[int, ...]) -> np.memmap:
    """A float16 array on the disk."""
    return np.lib.format.open_memmap(path, "w+", np.float16, shape)


def _write_parts(detail: Detail, parts: Sequence[range], folder: Path) -> None:
    """Write the frames, each part into a folder of its own; those that a stopped run has finished stay."""
    missing = [part for part in parts if not (folder / str(part.start)).exists()]
    frames = (detail.frame(position)[None] for part in missing for position in part)
    made = iter(track(frames, "steadying the frames", sum(map(len, missing))))
    for part in missing:
        new = folder / "checkpoint"
        new.mkdir(exist_ok=True)
        write_frames(new / "frames.npy", (len(part), *detail.size), islice(made, len(part)))
        new.rename(folder / str(part.start))


def _own_settings(edit: Clip) -> VideoSettings:
    """The edit's times, colour and sound."""
    return settings_like(edit.source, edit.fps, edit.timestamps_s)


def _settings(edit: Clip, source: Clip, alignment: Alignment) -> VideoSettings:
    """The edit's times, colour and sound; a folder of images has those of the part of the original that it shows.

    Raises:
        InputError: a folder begins before its original, whose sound can't be in step with it then.
    """
    if not edit.source.is_dir():
        return _own_settings(edit)
    positions = alignment.positions if (np.diff(alignment.positions) > 0).all() else alignment.line
    if positions[0] < -SPARE_FRAMES:
        finding = f"{edit.source.name} begins {int((positions < 0).sum())} frames before {source.source.name}"
        raise InputError("steady", finding, "remove those frames, or leave the original out")
    times = times_at(source, positions - min(positions[0], 0))
    settings = settings_like(source.source, source.fps / alignment.step, times)
    has_gaps = not np.allclose(positions, alignment.line)
    return replace(settings, timestamps_s=times) if has_gaps else settings
