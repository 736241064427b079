"""The stages of deflickering. Finished stages are loaded from the cache.

A transparent edit is solved composited on grey, with its alpha as a fourth channel.
"""

import logging
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from itertools import islice
from pathlib import Path
from typing import Any

import cv2
import numpy as np

from tempcons.base.arrays import Size, resized
from tempcons.base.cache import Cache, hash_file
from tempcons.base.frames import Frames, StreamedFrames, write_frames
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.stage_log import logged_stage
from tempcons.consistency.solver.videos import FrameSequence, LazyFrames, Videos, working_size
from tempcons.tools.deflicker.data_maps import MapClip
from tempcons.tools.deflicker.inputs import Original, open_clips, pair_frames, video_settings
from tempcons.tools.deflicker.plan import log_repairs, make_plan, rgb_frames
from tempcons.tools.deflicker.settings import SteadySettings
from tempcons.video.clip_frames import Clip
from tempcons.video.depth import source_pixels, with_channels
from tempcons.video.encode import VideoSettings
from tempcons.video.images import image_paths
from tempcons.video.signatures import split_at
from tempcons.video.transparency import composite_on_grey

log = logging.getLogger(__name__)

COMMENT = "Edited video, made steady with tempcons"
CHUNK_FRAMES = 32  # a stopped run loses at most this many frames


@dataclass(frozen=True)
class Stored:
    """Frames in the cache. Its files hold RGB, so the alpha of a transparent frame is stored as a picture below it."""

    file: Frames
    has_alpha: bool

    @classmethod
    def write(cls, folder: Path, frames: Iterable[np.ndarray], count: int, size: Size, has_alpha: bool) -> None:
        """Write ``count`` uint8 frames, RGB or RGBA, into a folder."""
        pictures = (np.vstack([f[..., :3], f[..., [3, 3, 3]]]) if has_alpha else f for f in frames)
        shape = count, (1 + has_alpha) * size[0], size[1]
        write_frames(folder / "frames.npy", shape, (picture[None] for picture in pictures))

    @classmethod
    def open(cls, folder: Path, has_alpha: bool) -> Stored:
        """Open what :meth:`write` wrote."""
        return cls(Frames.open(folder / "frames.npy"), has_alpha)

    def __len__(self) -> int:
        return len(self.file)

    def __getitem__(self, position: int, /) -> np.ndarray:
        if not self.has_alpha:
            return self.file.take(position)
        colours, alpha = np.split(self.file.take(position), 2)
        return np.dstack([colours, alpha[..., 0]])


@dataclass(frozen=True)
class DeflickerResult:
    """A deflickered edit, and what it was made from."""

    frames: FrameSequence  # (H, W, 3) uint8, or (H, W, 4) with colours that are composited on grey
    scenes: Sequence[range]  # positions of the frames of each scene
    settings: VideoSettings  # the times, colour tags and audio to write the video with
    edit: Clip  # the input, with its flicker
    original: Original | None
    small: Videos  # what the solver read
    data_map: MapClip | None  # set if the edit is a data map; ``frames`` and ``edit`` then hold its grey levels

    def stream(self) -> Iterator[np.ndarray]:
        """Yield the frames (H, W, 3) in order, without their alpha."""
        return (np.ascontiguousarray(self.frames[position][..., :3]) for position in range(len(self.frames)))


def remove_flicker(edited: str, original: str | None, settings: SteadySettings) -> DeflickerResult:
    """Read and pair the videos, and solve the frames.

    Raises:
        InputError: a video can't be read, or the two don't match.
        KeyboardInterrupt: the run was stopped; the next one resumes after the last finished chunk.
    """
    edit, source = open_clips(edited, original, settings.clip)
    if data_map := MapClip.find(edit, source):
        log.info("steady: %s is read as a data map, %s", edit.source.name, data_map.coding.describe())
        edit = data_map.as_levels()
    cache = Cache(settings.cache)
    count = len(edit.frames)
    size = working_size(edit.frames.size)

    def store_small(stage: str, key: Any, frames: Iterable[np.ndarray], has_alpha: bool) -> Stored:
        def write(folder: Path) -> None:
            Stored.write(folder, track(frames, f"reading the {stage}", count), count, size, has_alpha)

        with logged_stage(f"read the {stage}"):
            folder = cache.get(f"steady_{stage}", {stage: key, "size": size}, write)
        return Stored.open(folder, has_alpha)

    large = with_alpha(edit)
    keys = {"edit": [*_content(edit), data_map and data_map.coding]}
    small_edit = store_small("edit", keys["edit"], (resized(large[t], size) for t in range(count)), edit.has_alpha)
    small_colours = rgb_frames(small_edit) if edit.has_alpha else small_edit.file
    paired = None
    small_original = None
    videos = Videos(large, small_edit, None)
    if source is not None:
        paired = pair_frames(edit, small_colours, source)
        keys["original"] = [_content(source), paired.placement, paired.positions, paired.has_all_motion]
        stored = store_small("original", keys["original"], paired.frames(size), has_alpha=False)
        is_enlarged = paired.placement.enlarges(source.frames.size, edit.frames.size)
        small_original = stored.file
        videos = Videos(large, small_edit, stored if paired.has_all_motion else None, is_enlarged)
    keeps_colour = settings.render.keep_depth and not data_map
    written = replace(video_settings(edit, paired, settings.render.keep_location, keeps_colour), comment=COMMENT)

    def solve(folder: Path) -> dict[str, Any]:
        plan = make_plan(videos, small_colours, small_original)
        start = next((t for t in range(0, count, CHUNK_FRAMES) if not (folder / str(t)).exists()), count)
        frames = (cv2.convertScaleAbs(frame) for frame in plan.frames(videos, settings.strength, start))
        _write_chunks(folder, track(frames, "removing the flicker", count - start), range(start, count), edit)
        return {"cuts": [scene.start for scene in plan.scenes], "repairs": plan.repairs}

    with logged_stage("remove the flicker"):
        folder = cache.get("steady_frames", {**keys, "strength": settings.strength}, solve, resumable=True)
    info = cache.info(folder)
    log_repairs(info["repairs"], edit.frame_ids)

    def solved(position: int) -> np.ndarray:
        index = position % CHUNK_FRAMES
        return Stored.open(folder / str(position - index), edit.has_alpha)[index]

    scenes = split_at(count, info["cuts"])
    return DeflickerResult(LazyFrames(count, solved), scenes, written, edit, paired, videos, data_map)


def _content(clip: Clip) -> list[Any]:
    """Return what identifies the frames of a clip, for a cache key."""
    files = np.array(image_paths(clip.source))[clip.frame_ids] if clip.source.is_dir() else [clip.source]
    return [[hash_file(path) for path in files], clip.frame_ids]


def with_alpha(clip: Clip) -> FrameSequence:
    """Return the frames of a clip as the solver takes them."""
    if not clip.has_alpha:
        return LazyFrames(len(clip.frames), clip.frames.take)

    def convert(pixels: np.ndarray) -> np.ndarray:
        return np.dstack([composite_on_grey(pixels), with_channels(pixels, alpha=True)[..., 3]])

    shape = len(clip.frames), *clip.frames.size
    return StreamedFrames(shape, lambda first: source_pixels(clip, first=first), convert)


def _write_chunks(folder: Path, frames: Iterable[np.ndarray], positions: range, edit: Clip) -> None:
    """Write frames in chunks. Each gets its own folder once it is complete, so that a stopped run keeps it."""
    remaining = iter(frames)
    partial = folder / "checkpoint"
    for start in positions[::CHUNK_FRAMES]:
        count = min(CHUNK_FRAMES, positions.stop - start)
        partial.mkdir(exist_ok=True)
        Stored.write(partial, islice(remaining, count), count, edit.frames.size, edit.has_alpha)
        partial.rename(folder / str(start))
