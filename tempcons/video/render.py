"""Generators and codes to frames on disk, and full frames to the video, or the picture, that a run ends with."""

import logging
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np
import torch
from torch import Tensor

from tempcons.errors import ConfigError
from tempcons.frames import Frames, to_frames, write_frames
from tempcons.networks.generator import FaceGenerator
from tempcons.progress import track
from tempcons.results import Clip
from tempcons.threads import ahead, in_threads, opencv_in_one_thread
from tempcons.video.depth import add_change, onto_source, source_depth, with_channels
from tempcons.video.encode import COMMENT
from tempcons.video.image_file import read_image
from tempcons.video.labels import with_label
from tempcons.video.photo import read_metadata, write_photo
from tempcons.video.transparency import change_layers, on_grey
from tempcons.video.write import settings_like, write_video

log = logging.getLogger(__name__)

MOST_AT_ONCE, BYTES_PER_PX = 32, 2048  # images on a GPU; twice what a generator needs to draw them
VP9_FILES = (".webm", ".mkv")


@dataclass(frozen=True)
class RenderConfig:
    """How the full-frame video is written."""

    label: bool  # a visible label in the lower left corner
    lossless: bool  # exact RGB (not every player shows it) instead of a good copy
    crf: int  # quality of the good copy, 0 to 51; 16 is hard to tell from the original
    layer: bool = False  # also write what was changed alone, to lay over the source in an editing program
    keep_depth: bool = True  # a source with more than 8 bits gives a 10-bit video or a 16-bit photo
    keep_location: bool = False  # copy the source's GPS position

    def __post_init__(self) -> None:
        if not 0 <= self.crf <= 51:
            raise ConfigError("config", f"render.crf = {self.crf}", "from 0 to 51")


def render_batch(memory: int, size: int) -> int:
    """How many images of ``size`` px a GPU with ``memory`` bytes draws at once."""
    return max(1, min(memory // (BYTES_PER_PX * size**2), MOST_AT_ONCE))


def render_frames(generator: FaceGenerator, codes: Tensor, path: Path, device: torch.device) -> Frames:
    """Render (T, L, D) codes in batches into a ``.npy`` of frames; the generator ends on the CPU."""
    generator.to(device)

    @torch.no_grad()
    def draw(batch: Tensor) -> np.ndarray:
        return to_frames(generator.synthesis(batch.to(device)))

    at_once = 1  # more are no faster on a CPU
    if device.type == "cuda":
        at_once = render_batch(torch.cuda.get_device_properties(device).total_memory, generator.size)
    batches = in_threads(draw, codes.split(at_once), device)
    write_frames(path, (len(codes), generator.size, generator.size), batches)
    generator.to("cpu")
    return Frames.open(path)


def write_full(
    folder: Path, edited: Clip, clip: Clip, config: RenderConfig, made_by: str, is_draft: bool = False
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
    settings = replace(
        settings_like(clip.source, clip.fps, clip.timestamps_s, config.keep_location),
        lossless=config.lossless,
        crf=config.crf,
        is_draft=is_draft,
        comment=f"{COMMENT}: {made_by}",
    )

    def result(task: str) -> Iterator[np.ndarray]:
        frames = iter(track(ahead(edited.frames.stream()), task, len(edited.frames)))
        return with_label(frames) if config.label else frames

    is_vp9 = clip.has_alpha and clip.source.suffix.lower() in VP9_FILES and not config.lossless
    deep = is_deep(clip.source, config.keep_depth and not is_vp9)  # VP9 has alpha with 8 bits only
    kind = "webm" if is_vp9 else "mov" if clip.has_alpha or (deep and config.lossless) else "mp4"
    frames = onto_source(result("writing the video"), clip, deep, clip.has_alpha)
    with opencv_in_one_thread():  # the frames are pasted in several
        files = {"full": write_video(folder / f"full.{kind}", frames, settings)}
    if config.layer:
        layers = change_layers(clip.frames.stream(), result("writing the layer"))
        files["layer"] = write_video(folder / "layer.mov", layers, replace(settings, lossless=False, source=None))
    return files


def save_photo(folder: Path, photo: Clip, config: RenderConfig) -> Path:
    """Write the edited picture, ``full.jpg`` or ``full.png``, which says that it was edited; returns its path.

    It has the bit depth, alpha, colour profile and EXIF of its source. ``config.layer`` adds ``layer.png``.

    Raises:
        InputError: it can't be written; nothing is left under the final name.
    """
    frames = photo.frames.stream()
    pixels = edited = next(with_label(frames) if config.label else frames)
    metadata, deep = read_metadata(photo.source, config.keep_location), is_deep(photo.source, config.keep_depth)
    if deep or photo.has_alpha or config.layer:
        source = read_image(photo.source)
        before = on_grey(source)
    if deep or photo.has_alpha:
        source = read_image(photo.source, deep) if deep else source
        pixels = add_change(with_channels(source, photo.has_alpha), before, edited)
    path = write_photo(folder / "full", pixels, metadata, config.lossless)
    if config.layer:
        layer = write_photo(folder / "layer", next(change_layers([before], [edited])), metadata)
        log.info("render: the change alone is in %s", layer)
    return path


def is_deep(source: Path, keep_depth: bool) -> bool:
    """Whether a result is written with more than 8 bits; says so where its source has them."""
    depth = source_depth(source)
    if depth > 8:
        result = "the result has more than 8 too" if keep_depth else "the result has 8"
        log.info("render: %s has %d bits per channel; %s", source.name, depth, result)
    return keep_depth and depth > 8
