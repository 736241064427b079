"""Generators and codes to frames on disk, and full frames to the video, or the picture, that a run ends with."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import numpy as np
import torch
from PIL import Image, ImageOps, PngImagePlugin
from torch import Tensor

from tempcons.errors import ConfigError
from tempcons.frames import Frames, to_frames, write_frames
from tempcons.networks.generator import FaceGenerator
from tempcons.progress import track
from tempcons.results import Clip
from tempcons.threads import ahead, in_threads, opencv_in_one_thread
from tempcons.video.clip import read_alpha
from tempcons.video.encode import COMMENT
from tempcons.video.labels import with_label
from tempcons.video.transparency import change_layers, off_grey
from tempcons.video.write import settings_like, write_video

MOST_AT_ONCE, BYTES_PER_PX = 32, 2048  # images on a GPU; twice what a generator needs to draw them
VP9_FILES = (".webm", ".mkv")
JPEG_QUALITY = 95


@dataclass(frozen=True)
class RenderConfig:
    """How the full-frame video is written."""

    label: bool  # a visible label in the lower left corner
    lossless: bool  # exact RGB (not every player shows it) instead of a good copy
    crf: int  # quality of the good copy, 0 to 51; 16 is hard to tell from the original
    layer: bool = False  # also write what was changed alone, to lay over the source in an editing program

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
    """Write the full-frame video with the source's times, colour and sound; transparent where the source is.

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
        settings_like(clip.source, clip.fps, clip.timestamps_s),
        lossless=config.lossless,
        crf=config.crf,
        is_draft=is_draft,
        comment=f"{COMMENT}: {made_by}",
    )
    height, width = edited.frames.size
    # An odd row or column goes: H.264 that every player shows has even sides.
    even = np.s_[:] if config.lossless else np.s_[: height - height % 2, : width - width % 2]

    def result(task: str) -> Iterator[np.ndarray]:
        frames = (frame[even] for frame in track(ahead(edited.frames.stream()), task, len(edited.frames)))
        return with_label(frames) if config.label else frames

    frames, kind = result("writing the video"), "mp4"
    if clip.has_alpha:
        frames = off_grey(frames, (alpha[even] for alpha in read_alpha(clip)))
        kind = "webm" if clip.source.suffix.lower() in VP9_FILES and not config.lossless else "mov"
    with opencv_in_one_thread():  # the frames are pasted in several
        files = {"full": write_video(folder / f"full.{kind}", frames, settings)}
    if config.layer:
        layers = change_layers((frame[even] for frame in clip.frames.stream()), result("writing the layer"))
        files["layer"] = write_video(folder / "layer.mov", layers, replace(settings, lossless=False, source=None))
    return files


def save_photo(folder: Path, photo: Clip, config: RenderConfig) -> Path:
    """Write the edited picture, ``full.jpg`` or ``full.png``, which says that it was edited.

    It has the colour profile and the data (EXIF) of its source.
    """
    frames = photo.frames.stream()
    image = Image.fromarray(next(with_label(frames) if config.label else frames))
    with Image.open(photo.source) as source:
        kept: dict[str, Any] = {
            "icc_profile": source.info.get("icc_profile"),
            "exif": ImageOps.exif_transpose(source).getexif(),
        }
    if photo.source.suffix.lower() in (".jpg", ".jpeg"):
        path = folder / "full.jpg"
        image.save(path, quality=JPEG_QUALITY, subsampling=0, comment=COMMENT, **kept)
    else:
        path, text = folder / "full.png", PngImagePlugin.PngInfo()
        text.add_text("Comment", COMMENT)
        image.save(path, pnginfo=text, **kept)
    return path
