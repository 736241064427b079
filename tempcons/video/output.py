"""Edited frames to the video, or the picture, that the user gets."""

import logging
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import chain, islice
from pathlib import Path
from typing import Any, NamedTuple

import numpy as np

from tempcons.base.frames import Frames, StreamedFrames
from tempcons.base.runtime.events import WRITE_VIDEO, running
from tempcons.base.runtime.progress import track
from tempcons.base.runtime.streams import opencv_in_one_thread, prefetch
from tempcons.errors import ConfigError
from tempcons.video.buffer import RgbBuffer, YuvBuffer, is_planar
from tempcons.video.clip_frames import Clip
from tempcons.video.depth import add_change, edit_layers, restore_depth, source_depth, with_channels
from tempcons.video.encode import COMMENT, VideoSettings
from tempcons.video.image_file import read_image
from tempcons.video.images import is_photo
from tempcons.video.labels import with_label
from tempcons.video.photo import read_metadata, write_photo
from tempcons.video.read import decode_frames, probe, read_pyav
from tempcons.video.transparency import change_layers, composite_on_grey
from tempcons.video.write import settings_like, write_video

log = logging.getLogger(__name__)

VP9_FILES = (".webm", ".mkv")


@dataclass(frozen=True)
class RenderConfig:
    """How the full-frame video is written."""

    label: bool  # a visible label in the lower left corner
    lossless: bool  # exact RGB (not every player shows it) instead of a good copy
    crf: int  # quality of the good copy, 0 to 51; 16 is hard to tell from the original
    layer: bool = False  # also write what was changed alone, to lay over the source in an editing program
    keep_depth: bool = True  # keep more than 8 bits, and a video's HDR or wide gamut
    keep_location: bool = False  # copy the source's GPS position

    def __post_init__(self) -> None:
        if not 0 <= self.crf <= 51:
            raise ConfigError("config", f"render.crf = {self.crf}", "use a number from 0 to 51")


class Targets(NamedTuple):
    """Where results go; their endings follow from what they hold."""

    folder: Path
    full: str = "full"
    layer: str = "layer"
    title: str = "writing the video"  # the label of the progress bar


Edit = Callable[[Iterator[Any]], Iterator[Any]]
"""From all frames of a clip, as :class:`~tempcons.video.buffer.FrameBuffer`, to the same with an edit in them."""


def write_edited(
    targets: Targets, clip: Clip, edit: Edit, config: RenderConfig, made_by: str, is_draft: bool = False
) -> dict[str, Path]:
    """:func:`write_full` or :func:`save_photo` of an edit that is made while it is written.

    Of an ordinary video only the windows that the edit reads become RGB.
    """

    def in_rgb(first: int) -> Iterator[np.ndarray]:
        return (frame.pixels for frame in islice(edit(map(RgbBuffer, clip.frames.stream())), first, None))

    edited = replace(clip, frames=Frames(StreamedFrames((len(clip.frames), *clip.frames.size), in_rgb)))
    if len(clip.frames) == 1:
        return save_photo(targets, edited, config)
    if (planar := editable_planes(clip, config)) is None:
        return write_full(targets, edited, clip, config, made_by, is_draft)
    settings = _video_settings(clip, config, made_by, is_draft)
    frames = track(prefetch(edit(planar)), targets.title, len(clip.frames))
    with running(WRITE_VIDEO):
        files = {"full": write_video(targets.folder / f"{targets.full}.mp4", frames, settings)}
    return files | _write_layer(targets, edited, clip, config, settings)


def editable_planes(clip: Clip, config: RenderConfig) -> Iterator[YuvBuffer] | None:
    """The frames in the video's own pixel format; None unless they can be written in that."""
    if config.lossless or config.label or clip.reader == "images":
        return None
    video = probe(clip.source, int(clip.frame_ids[-1]))
    if not video.colour.is_standard:
        return None
    decoded = decode_frames(video, clip.frame_ids.tolist())
    first = next(decoded)
    if not is_planar(video, first) or (video.depth > 8 and not config.keep_depth):
        return None
    return (YuvBuffer(frame, video.colour, video.orientation) for frame in chain([first], decoded))


def write_full(
    targets: Targets, edited: Clip, clip: Clip, config: RenderConfig, made_by: str, is_draft: bool = False
) -> dict[str, Path]:
    """Write the full-frame video with the source's times, colour, bit depth, alpha and sound.

    Args:
        edited: the clip with what was changed.
        made_by: edit and settings in a few words, for the file's metadata.
        is_draft: the file is larger, and written sooner.

    Returns:
        The files by name: "full", and "layer" if it is asked for.

    Raises:
        InputError: it can't be written; nothing is left under the final name.
    """
    settings = _video_settings(clip, config, made_by, is_draft)
    kind, deep = choose_format(clip, config)
    frames = restore_depth(_labelled(edited, config, targets.title), clip, deep, clip.has_alpha, settings.colour)
    with running(WRITE_VIDEO), opencv_in_one_thread():  # the frames are pasted in several
        files = {"full": write_video(targets.folder / f"{targets.full}.{kind}", frames, settings)}
    return files | _write_layer(targets, edited, clip, config, settings)


def choose_format(clip: Clip, config: RenderConfig) -> tuple[str, bool]:
    """Return the file ending for a clip's result, and whether that is written with more than 8 bits."""
    is_vp9 = clip.has_alpha and clip.source.suffix.lower() in VP9_FILES and not config.lossless
    deep = is_deep(clip.source, config.keep_depth and not is_vp9)  # VP9 has alpha with 8 bits only
    return "webm" if is_vp9 else "mov" if clip.has_alpha or (deep and config.lossless) else "mp4", deep


def _video_settings(clip: Clip, config: RenderConfig, made_by: str, is_draft: bool) -> VideoSettings:
    settings = settings_like(clip.source, clip.fps, clip.timestamps_s, config.keep_location, config.keep_depth)
    comment = f"{COMMENT}: {made_by}"
    return replace(settings, lossless=config.lossless, crf=config.crf, is_draft=is_draft, comment=comment)


def _labelled(edited: Clip, config: RenderConfig, task: str) -> Iterator[np.ndarray]:
    frames = iter(track(prefetch(edited.frames.stream(), 1), task, len(edited.frames)))
    return with_label(frames) if config.label else frames


def _write_layer(
    targets: Targets, edited: Clip, clip: Clip, config: RenderConfig, settings: VideoSettings
) -> dict[str, Path]:
    if not config.layer:
        return {}
    layers = edit_layers(_labelled(edited, config, "writing the layer"), clip, settings.colour)
    path = targets.folder / f"{targets.layer}.mov"
    return {"layer": write_video(path, layers, replace(settings, lossless=False, source=None))}


def save_photo(targets: Targets, photo: Clip, config: RenderConfig) -> dict[str, Path]:
    """Write the edited picture, a JPEG or a PNG, which says that it was edited; returns the files by name.

    It has the bit depth, alpha, colour profile and EXIF of its source. ``config.layer`` adds a PNG, "layer".

    Raises:
        InputError: it can't be written; nothing is left under the final name.
    """
    frames = photo.frames.stream()
    pixels = edited = next(with_label(frames) if config.label else frames)
    metadata = read_metadata(photo.source, config.keep_location)
    deep = is_deep(photo.source, config.keep_depth)
    if deep or photo.has_alpha or config.layer:
        source = _read_still(photo.source)
        before = composite_on_grey(source)
    if deep or photo.has_alpha:
        source = _read_still(photo.source, deep) if deep else source
        pixels = add_change(with_channels(source, photo.has_alpha), before, edited)
    files = {"full": write_photo(targets.folder / targets.full, pixels, metadata, config.lossless)}
    if config.layer:
        files["layer"] = write_photo(targets.folder / targets.layer, next(change_layers([before], [edited])), metadata)
        log.info("render: the change alone is in %s", files["layer"])
    return files


def _read_still(source: Path, deep: bool = False) -> np.ndarray:
    """Read a photo, or the only frame of a video, with its alpha."""
    return read_image(source, deep) if is_photo(source) else next(read_pyav(probe(source), [0], deep))


def is_deep(source: Path, keep_depth: bool) -> bool:
    """Whether a result is written with more than 8 bits; says so where its source has them."""
    depth = source_depth(source)
    if depth > 8:
        result = "the result has more than 8 too" if keep_depth else "the result has 8"
        log.info("render: %s has %d bits per channel; %s", source.name, depth, result)
    return keep_depth and depth > 8
