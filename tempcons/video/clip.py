"""Load a clip: the selected frames of a video, photo or folder of images, with their ids and times."""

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

from tempcons.base.cache import Cache, hash_file
from tempcons.base.frames import PACKED_ABOVE, PACKED_SIZE_RATIO, Frames, StreamedFrames, write_frames
from tempcons.base.runtime.progress import track
from tempcons.errors import (
    ConfigError,
    DiskFullError,
    InputError,
    TooFewFramesError,
    WeightsError,
    check_number,
    id_ranges,
)
from tempcons.networks.weights.registry import require_file
from tempcons.video.animation import is_animation
from tempcons.video.clip_frames import Clip
from tempcons.video.companions import check_subtitles
from tempcons.video.decord_reader import read_decord, why_not_decord
from tempcons.video.display import VideoInfo, frame_converter
from tempcons.video.image_file import image_size
from tempcons.video.images import check_format, check_sequence, is_photo, list_images, missing_numbers, read_images
from tempcons.video.read import check_source, decode_frames, open_video, probe, read_pyav
from tempcons.video.sound import check_sound
from tempcons.video.source_checks import warn_about_conversions
from tempcons.video.span import ROUNDED_S, parse_seconds
from tempcons.video.tracks import check_video_tracks
from tempcons.video.transparency import composite_on_grey, is_transparent

log = logging.getLogger(__name__)

DEMO = "demo"
FEWEST = 2  # temporal consistency needs at least this many frames
MAX_SKIP = 60  # frames to decode rather than seek; a seek restarts at a keyframe up to 250 frames earlier
FOLDER_FPS = 25.0
MAX_COPIED_BYTES = 128e6  # videos with more pixel data aren't copied to the cache, but decoded on demand
CACHE_BASE_MB, CACHE_FRAME_MB = 120, 0.3  # cache size of any run; and of crops, codes and layers per frame
LOG_ABOVE_MB = 500

Media = VideoInfo | list[Path]  # a probed video, or the files of images


@dataclass(frozen=True)
class ClipConfig:
    """The source to read, and which of its frames to take."""

    path: str  # a video, an animation, a photo, a folder of frames, or "demo" (which ``make setup`` downloads)
    start: int | float | str = 0  # id of the first frame, or its time: 2s, 2.5, 1:05, 1:02:03
    num_frames: int | None = None  # maximum number of frames; None takes all
    stride: int = 1  # take every ``stride``-th frame
    reader: Literal["auto", "decord", "pyav"] = "auto"  # "auto": decord where it matches a player's output, else PyAV
    fps: float | None = None  # frames per second of a folder of images (None: 25); a video has its own
    licence: str | None = None  # origin and licence of the clip, shown in reports
    end: int | float | str | None = None  # the first frame to exclude, in the same form as ``start``

    def __post_init__(self) -> None:
        if not self.path.strip():
            raise ConfigError("config", "clip.path is empty", "give a video or a folder of images")
        for name, value in {"clip.start": self.start, "clip.end": self.end}.items():
            check_number(name, value if isinstance(value, int) else parse_seconds(name, value), 0)
        check_number("clip.stride", self.stride, 1)
        check_number("clip.num_frames", self.num_frames, FEWEST)
        check_number("clip.fps", self.fps, 0, above=True)

    def frame_ids(self, times_s: np.ndarray) -> range:
        """Return the ids of the selected frames, given the times (T,) in seconds of all frames of the source."""

        def frame_at(position: int | float | str | None) -> int | None:
            if position is None or isinstance(position, int):
                return position
            return int((times_s + ROUNDED_S < (parse_seconds("clip", position) or 0)).sum())

        return range(len(times_s))[frame_at(self.start) : frame_at(self.end) : self.stride][: self.num_frames]


def read_clip(config: ClipConfig, cache: Cache) -> Clip:
    """Copy the clip into the cache frame by frame. A large video is not copied, but decoded on demand.

    Raises:
        InputError: the source is missing, damaged, cut short, too short, too large, of mixed sizes, or a folder of
            separate photos or videos.
    """
    source, images = _checked_source(config)
    if images:
        # Hash only the selected images, since a folder may hold hours of video.
        ids = config.frame_ids(_times_s(images, config)) if source.is_dir() else [0]
        content = [(images[index].name if source.is_dir() else "", hash_file(images[index])) for index in ids]
    else:
        content = [("", hash_file(source))]
    # The path and the licence don't affect the frames.
    dependencies = {**asdict(config), "path": None, "licence": None, "source": content}
    folder = cache.get("clip", dependencies, lambda partial: _write_clip(partial, source, images, config))
    info = cache.info(folder)
    frames = (
        Frames.open(folder / "frames.npy") if info.pop("is_copied") else _stream_from_source(source, info["frame_ids"])
    )
    info |= {name: np.array(info[name]) for name in ("frame_ids", "timestamps_s")}
    return Clip(frames=frames, source=source, key=folder.name, **info)


def open_clip(config: ClipConfig) -> Clip:
    """Open the clip without a cache. Its frames are decoded on demand, and its key is empty.

    Raises:
        InputError: see :func:`read_clip`.
    """
    source, images = _checked_source(config)
    media, ids = _select_frames(source, images, config)
    size, fps, reader = _inspect(media, config)

    def decode(first: int) -> Iterator[np.ndarray]:
        return _read_frames(media, ids[first:], reader)

    may_be_transparent = not isinstance(media, VideoInfo) or media.has_alpha
    has_alpha = may_be_transparent and any(map(is_transparent, decode(0)))
    frames = Frames(StreamedFrames((len(ids), *size), decode, composite_on_grey, max_skip=MAX_SKIP))
    return Clip(frames, np.array(ids), _times_s(media, config)[ids], fps, source, reader, "", has_alpha)


def count_frames(config: ClipConfig) -> int:
    """Return the number of frames in the whole source, whichever are selected."""
    source = find_source(config)
    if source.is_dir():
        return len(list_images(source))
    return 1 if is_photo(source) else len(probe(source, last=0))


def _checked_source(config: ClipConfig) -> tuple[Path, list[Path]]:
    """Validate the source; return its path and its image files (none for a video)."""
    source = find_source(config)
    if config.licence:
        log.info("clip: %s is from %s", source.name, config.licence)
    images = _source_images(source, config)
    if not images and not is_animation(source):
        with open_video(source) as video:
            check_sound(video, source)
            check_video_tracks(video, source)
            check_subtitles(video, source)
    return source, images


def find_source(config: ClipConfig) -> Path:
    """Return the file or folder that ``clip.path`` names.

    Raises:
        InputError: it is missing or can't be read.
    """
    if config.path == DEMO:
        try:
            return require_file("demo-clip")
        except WeightsError as error:
            remedy = "run: make setup; or set clip.path to a video of your own"
            raise InputError("clip", "the demo clip is not on this machine", remedy) from error
    source = Path(os.path.expanduser(config.path))
    check_source(source)
    check_format(source)
    return source


def _source_images(source: Path, config: ClipConfig) -> list[Path]:
    """Return the validated images of a folder, the photo itself, or an empty list for a video."""
    if not source.is_dir():
        return [source] if is_photo(source) else []
    images = list_images(source)
    if config.fps is None:  # by setting a frame rate, the user declares the images to be frames
        check_sequence(images)
    if missing := id_ranges(chain(*missing_numbers(images))):  # the clip will jump there
        log.warning("clip: %s has no frames %s; the clip jumps over them", source, missing)
    return images


def _select_frames(source: Path, images: list[Path], config: ClipConfig) -> tuple[Media, list[int]]:
    """Return the probed video or the list of images, and the ids of the selected frames."""
    media: Media
    if source.is_dir():
        media = images
    elif images:
        return images, [0]
    elif config.fps is not None:
        raise ConfigError("clip", "clip.fps is for folders of images", "a video has its own rate")
    else:
        last = None
        if config.num_frames is not None or config.end is not None:  # damage after the selection is harmless
            last = _last_needed_id(source, config)
        media = probe(source, last)
    ids = list(config.frame_ids(_times_s(media, config)))
    is_still = isinstance(media, VideoInfo) and len(media) == len(ids) == 1  # it is edited as a photo
    if len(ids) < FEWEST and not is_still:
        end = "" if config.end is None else f", clip.end={config.end}"
        selection = f"clip.start={config.start}{end} and clip.stride={config.stride}"
        noun = "frames" if len(media) > 1 else "frame"
        finding = f"{source} has {len(media)} {noun}, of which {selection} leave {len(ids)}"
        raise TooFewFramesError("clip", finding, f"temporal consistency needs {FEWEST} frames or more")
    return media, ids


def _last_needed_id(source: Path, config: ClipConfig) -> int | None:
    """Return the id of the last selected frame of a video, or None if the selection reaches its end."""
    if isinstance(config.start, int) and config.num_frames is not None and config.end is None:
        return config.start + (config.num_frames - 1) * config.stride
    times = probe(source, last=0).timestamps_s
    last = max(config.frame_ids(times), default=0)
    return last if last + config.stride < len(times) else None


def _times_s(source: Media, config: ClipConfig) -> np.ndarray:
    return source.timestamps_s if isinstance(source, VideoInfo) else np.arange(len(source)) / (config.fps or FOLDER_FPS)


def _inspect(media: Media, config: ClipConfig) -> tuple[tuple[int, int], float, str]:
    """Warn about conversions. Return the size (H, W), the rate of the selected frames, and the default reader."""
    if not isinstance(media, VideoInfo):
        return image_size(media[0]), (config.fps or FOLDER_FPS) / config.stride, "images"
    warn_about_conversions(media)
    return media.size, float(media.fps) / config.stride, "images" if media.is_animation else "pyav"


def _read_frames(media: Media, ids: list[int], reader: str) -> Iterator[np.ndarray]:
    if not isinstance(media, VideoInfo):
        return read_images([media[frame_id] for frame_id in ids])
    return read_decord(media, ids) if reader == "decord" else read_pyav(media, ids)


def _stream_from_source(source: Path, ids: list[int]) -> Frames:
    """Return frames that are decoded on demand. Reading them raises InputError once the file has changed."""
    video = probe(source, ids[-1])
    mtime_ns = source.stat().st_mtime_ns

    def decode(position: int) -> Iterator[Any]:
        if not source.exists() or source.stat().st_mtime_ns != mtime_ns:
            raise InputError("clip", f"{source} was changed or moved during the run", "start it again")
        return decode_frames(video, ids[position:])

    return Frames(StreamedFrames((len(ids), *video.size), decode, frame_converter(video), max_skip=MAX_SKIP))


def _write_clip(folder: Path, source: Path, images: list[Path], config: ClipConfig) -> dict[str, Any]:
    """Write the frames into the cache folder, and return the other fields of :class:`Clip`."""
    media, ids = _select_frames(source, images, config)
    size, fps, reader = _inspect(media, config)
    is_copied = True
    if isinstance(media, VideoInfo):
        can_seek = media.pts is not None and not media.has_alpha
        is_copied = not can_seek or config.reader == "decord" or 3 * len(ids) * math.prod(size) <= MAX_COPIED_BYTES
        if is_copied and _uses_decord(media, config.reader):
            reader = "decord"
    frames = _read_frames(media, ids, reader)
    log.info("clip: %d of %d frames of %s, read by %s", len(ids), len(media), source.name, reader)
    transparent: list[bool] = []

    def opaque(frame: np.ndarray) -> np.ndarray:
        transparent.append(is_transparent(frame))
        return composite_on_grey(frame)[None]

    check_space(folder, len(ids), size, is_copied)
    if is_copied:
        write_frames(folder / "frames.npy", (len(ids), *size), map(opaque, track(frames, "reading frames", len(ids))))
    return {
        "is_copied": is_copied,
        "frame_ids": ids,
        "timestamps_s": _times_s(media, config)[ids].tolist(),
        "fps": fps,
        "reader": reader,
        "has_alpha": any(transparent),
    }


def check_space(folder: Path, total: int, size: tuple[int, int], is_copied: bool = True) -> None:
    """Check the disk space that a clip and its edit need, and log it if it is large.

    Raises:
        InputError: there is not enough free space.
    """
    raw_bytes = 3 * total * math.prod(size)
    compression = PACKED_SIZE_RATIO if raw_bytes > PACKED_ABOVE else 1
    needed = is_copied * compression * raw_bytes / 1e6 + CACHE_BASE_MB + CACHE_FRAME_MB * total
    free = shutil.disk_usage(folder).free / 1e6
    if needed > free:
        finding = f"{total} frames of {size[1]}x{size[0]} need {needed:.1f} MB in the cache, {free:.1f} MB are free"
        raise DiskFullError(
            "clip", finding, "free some space, set output.cache to another disk, or limit clip.num_frames"
        )
    if needed > LOG_ABOVE_MB:
        log.info("clip: the frames need about %.1f GB on disk; %.0f GB are free", needed / 1e3, free / 1e3)


def _uses_decord(video: VideoInfo, reader: str) -> bool:
    if reader == "pyav":
        return False
    reason = why_not_decord(video)
    if reader == "decord" and reason:
        raise InputError("clip", f"decord can't be used for {video.path}: {reason}", "set clip.reader=pyav")
    return not reason
