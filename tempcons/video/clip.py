"""The clip: frames of a video or of a folder of images, with their ids and times."""

import logging
import math
import os
import shutil
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from itertools import chain
from pathlib import Path
from typing import Any, Literal

import numpy as np

from tempcons.cache import Cache, hash_file
from tempcons.errors import ConfigError, InputError, WeightsError, check_number, id_ranges
from tempcons.frames import PACKED_ABOVE, PACKED_SHARE, Frames, StreamedFrames, write_frames
from tempcons.results import Clip, seconds_of
from tempcons.runtime.progress import track
from tempcons.video.animation import is_animation
from tempcons.video.companions import check_subtitles
from tempcons.video.decord_reader import read_decord, why_not_decord
from tempcons.video.image_file import image_size
from tempcons.video.images import check_format, check_sequence, is_photo, list_images, missing_numbers, read_images
from tempcons.video.read import check_source, decode_frames, open_video, probe, read_pyav
from tempcons.video.shown import VideoInfo, shown_like
from tempcons.video.sound import check_sound
from tempcons.video.tracks import check_pictures
from tempcons.video.transparency import is_transparent, on_grey
from tempcons.weights.registry import require

log = logging.getLogger(__name__)

DEMO = "demo"
FEWEST = 2  # frames that can be consistent over time
SKIPPED = 60  # frames of a source are decoded in place of a seek, which begins at a key frame up to 250 before
FOLDER_FPS = 25.0
ROUNDED_S = 1e-3  # times in files are, by so much
COPIED_UP_TO = 128e6  # bytes of a video's pixels; more are decoded whenever they are read
STEPS_MB, FACE_MB = 120, 0.3  # of the steps of any run; of crops, codes and layers, for each frame
WORTH_SAYING_MB = 500


@dataclass(frozen=True)
class ClipConfig:
    """Which frames to take."""

    path: str  # a video, an animation, a photo, a folder of frames, or "demo" (which ``make setup`` downloads)
    start: int | float | str = 0  # id of the first frame; or its time: 2s, 2.5, 1:05, 1:02:03
    num_frames: int | None = None  # most frames to take; None takes all
    stride: int = 1  # take every ``stride``-th frame
    reader: Literal["auto", "decord", "pyav"] = "auto"  # "auto": decord where it shows what a player does, else PyAV
    fps: float | None = None  # frames per second of a folder of images (None: 25); a video has its own
    licence: str | None = None  # origin and licence of the clip, which reports show
    end: int | float | str | None = None  # like ``start``, of the first frame that is left out

    def __post_init__(self) -> None:
        if not self.path.strip():
            raise ConfigError("config", "clip.path is empty", "give a video or a folder of images")
        for name, value in {"clip.start": self.start, "clip.end": self.end}.items():
            check_number(name, value if isinstance(value, int) else seconds_of(name, value), 0)
        check_number("clip.stride", self.stride, 1)
        check_number("clip.num_frames", self.num_frames, FEWEST)
        check_number("clip.fps", self.fps, 0, above=True)

    def frame_ids(self, times_s: np.ndarray) -> range:
        """Ids of the frames to take of a source that shows its frames at times (T,) in seconds."""

        def frame_at(place: int | float | str | None) -> int | None:
            if place is None or isinstance(place, int):
                return place
            return int((times_s + ROUNDED_S < (seconds_of("clip", place) or 0)).sum())

        return range(len(times_s))[frame_at(self.start) : frame_at(self.end) : self.stride][: self.num_frames]


def read_clip(config: ClipConfig, cache: Cache) -> Clip:
    """Read the clip into the cache, frame by frame; a large video stays where it is.

    Raises:
        InputError: the source is missing, damaged, cut short, too short, too large, of mixed sizes, or a folder of
            separate photos or videos.
    """
    source, images = _checked_source(config)
    if images:
        # Only the images that are taken: a folder may hold hours.
        ids = config.frame_ids(_times_s(images, config)) if source.is_dir() else [0]
        content = [(images[index].name if source.is_dir() else "", hash_file(images[index])) for index in ids]
    else:
        content = [("", hash_file(source))]
    # Neither the place of a clip nor its licence changes its frames.
    depends = {**asdict(config), "path": None, "licence": None, "source": content}
    folder = cache.get("clip", depends, lambda partial: _write_clip(partial, source, images, config))
    info = cache.info(folder)
    frames = Frames.open(folder / "frames.npy") if info.pop("is_copied") else _from_source(source, info["frame_ids"])
    info |= {name: np.array(info[name]) for name in ("frame_ids", "timestamps_s")}
    return Clip(frames=frames, source=source, key=folder.name, **info)


def open_clip(config: ClipConfig) -> Clip:
    """The clip without a cache: its frames are decoded whenever they are read. It has no key.

    Raises:
        InputError: as :func:`read_clip`.
    """
    source, images = _checked_source(config)
    found, ids = _select(source, images, config)
    if isinstance(found, VideoInfo):
        size, fps, may_be_transparent = found.size, float(found.fps), found.has_alpha
        reader = "images" if found.is_animation else "pyav"
        _warn_of_colours(found)
    else:
        size, fps, may_be_transparent, reader = image_size(found[0]), config.fps or FOLDER_FPS, True, "images"

    def decode(first: int) -> Iterator[np.ndarray]:
        if isinstance(found, VideoInfo):
            return read_pyav(found, ids[first:])
        return read_images([found[frame_id] for frame_id in ids[first:]])

    has_alpha = may_be_transparent and any(map(is_transparent, decode(0)))
    frames = Frames(StreamedFrames((len(ids), *size), decode, on_grey, skipped=SKIPPED))
    return Clip(frames, np.array(ids), _times_s(found, config)[ids], fps / config.stride, source, reader, "", has_alpha)


def _checked_source(config: ClipConfig) -> tuple[Path, list[Path]]:
    """The file or folder, and its images if it is no video."""
    source = find_source(config)
    if config.licence:
        log.info("clip: %s is from %s", source.name, config.licence)
    images = _check_images(source, config)
    if not images and not is_animation(source):
        with open_video(source) as video:
            check_sound(video, source)
            check_pictures(video, source)
            check_subtitles(video, source)
    return source, images


def _warn_of_colours(video: VideoInfo) -> None:
    if not video.colour.is_standard:
        kind = "HDR" if video.colour.is_hdr else "of a wide gamut"
        log.warning("clip: %s is %s; it is edited and written as ordinary video (SDR, BT.709)", video.path.name, kind)


def find_source(config: ClipConfig) -> Path:
    """The file or folder that ``clip.path`` names.

    Raises:
        InputError: it is missing or can't be read.
    """
    if config.path == DEMO:
        try:
            return require(["demo-clip"])["demo-clip"]
        except WeightsError as error:
            remedy = "run: make setup; or set clip.path to a video of your own"
            raise InputError("clip", "the demo clip is not on this machine", remedy) from error
    source = Path(os.path.expanduser(config.path))
    check_source(source)
    check_format(source)
    return source


def _check_images(source: Path, config: ClipConfig) -> list[Path]:
    """The frames of a folder, or the one of a photo; none for a video."""
    if not source.is_dir():
        return [source] if is_photo(source) else []
    images = list_images(source)
    if config.fps is None:  # whoever gives a rate says that they are frames
        check_sequence(images)
    if missing := id_ranges(chain(*missing_numbers(images))):  # without them the clip jumps
        log.warning("clip: %s has no frames %s; those around them follow each other", source, missing)
    return images


def _select(source: Path, images: list[Path], config: ClipConfig) -> tuple[VideoInfo | list[Path], list[int]]:
    """The video, or the images of a folder, and the ids of the frames to take."""
    found: VideoInfo | list[Path]
    if source.is_dir():
        found = images
    elif images:
        return images, [0]
    elif config.fps is not None:
        raise ConfigError("clip", "clip.fps is for folders of images", "a video has its own rate")
    else:
        last = None
        if config.num_frames is not None or config.end is not None:  # damage after them doesn't matter
            last = _last_needed(source, config)
        found = probe(source, last)
    ids = list(config.frame_ids(_times_s(found, config)))
    if len(ids) < FEWEST:
        end = "" if config.end is None else f", clip.end={config.end}"
        raise InputError(
            "clip",
            f"{source} has {len(found)} frame{'s' if len(found) > 1 else ''}, "
            f"of which clip.start={config.start}{end} and clip.stride={config.stride} leave {len(ids)}",
            f"consistency over time needs {FEWEST} frames or more",
        )
    return found, ids


def _last_needed(source: Path, config: ClipConfig) -> int | None:
    """Id of the last frame of a part of a video; None where the part reaches its end."""
    if isinstance(config.start, int) and config.num_frames is not None and config.end is None:
        return config.start + (config.num_frames - 1) * config.stride
    times = probe(source, last=0).timestamps_s
    last = max(config.frame_ids(times), default=0)
    return last if last + config.stride < len(times) else None


def _times_s(source: VideoInfo | list[Path], config: ClipConfig) -> np.ndarray:
    return source.timestamps_s if isinstance(source, VideoInfo) else np.arange(len(source)) / (config.fps or FOLDER_FPS)


def _from_source(source: Path, ids: list[int]) -> Frames:
    """Frames that are decoded whenever they are read; reading raises InputError once the file has changed."""
    video, written = probe(source, ids[-1]), source.stat().st_mtime_ns

    def decode(position: int) -> Iterator[Any]:
        if not source.exists() or source.stat().st_mtime_ns != written:
            raise InputError("clip", f"{source} was changed or moved during the run", "start it again")
        return decode_frames(video, ids[position:])

    return Frames(StreamedFrames((len(ids), *video.size), decode, shown_like(video), skipped=SKIPPED))


def _write_clip(folder: Path, source: Path, images: list[Path], config: ClipConfig) -> dict[str, Any]:
    """Write the frames; returns the other values of :class:`Clip`."""
    found, ids = _select(source, images, config)
    if isinstance(found, VideoInfo):
        size, fps = found.size, float(found.fps)
        can_seek = found.pts is not None and not found.has_alpha
        is_copied = not can_seek or config.reader == "decord" or 3 * len(ids) * math.prod(size) <= COPIED_UP_TO
        reader = _choose_reader(found, config.reader) if is_copied else "pyav"
        _warn_of_colours(found)
        reader = "images" if found.is_animation else reader
        frames = read_decord(found, ids) if reader == "decord" else read_pyav(found, ids)
    else:
        size, fps, reader, is_copied = image_size(found[0]), config.fps or FOLDER_FPS, "images", True
        frames = read_images([found[frame_id] for frame_id in ids])
    log.info("clip: %d of %d frames of %s, read by %s", len(ids), len(found), source.name, reader)
    transparent: list[bool] = []

    def opaque(frame: np.ndarray) -> np.ndarray:
        transparent.append(is_transparent(frame))
        return on_grey(frame)[None]

    check_space(folder, len(ids), size, is_copied)
    if is_copied:
        write_frames(folder / "frames.npy", (len(ids), *size), map(opaque, track(frames, "reading frames", len(ids))))
    return {
        "is_copied": is_copied,
        "frame_ids": ids,
        "timestamps_s": _times_s(found, config)[ids].tolist(),
        "fps": fps / config.stride,
        "reader": reader,
        "has_alpha": any(transparent),
    }


def check_space(folder: Path, total: int, size: tuple[int, int], is_copied: bool = True) -> None:
    """Say how much of the disk a clip and its edit need.

    Raises:
        InputError: there is less.
    """
    whole = 3 * total * math.prod(size)
    share = PACKED_SHARE if whole > PACKED_ABOVE else 1
    needed = is_copied * share * whole / 1e6 + STEPS_MB + FACE_MB * total
    free = shutil.disk_usage(folder).free / 1e6
    if needed > free:
        found = f"{total} frames of {size[1]}x{size[0]} need {needed:.1f} MB in the cache, {free:.1f} MB are free"
        raise InputError("clip", found, "free some space, set output.cache to another disk, or clip.num_frames")
    if needed > WORTH_SAYING_MB:
        log.info("clip: its frames need about %.1f GB of the disk; %.0f GB are free", needed / 1e3, free / 1e3)


def _choose_reader(video: VideoInfo, reader: str) -> str:
    if reader == "pyav":
        return reader
    reason = why_not_decord(video)
    if reader == "decord" and reason:
        raise InputError("clip", f"decord can't be used for {video.path}: {reason}", "set clip.reader=pyav")
    return "pyav" if reason else "decord"
