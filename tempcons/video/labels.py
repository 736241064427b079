"""Labelled views: text on frames, side-by-side videos, and stacked x-t slices."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path

import numpy as np
from PIL import Image, ImageDraw, ImageFont

from tempcons.base.frames import Frames

SLICE_ZOOM = 3  # magnification of the x-t slices


def side_by_side(videos: Mapping[str, Frames]) -> Iterator[np.ndarray]:
    """Concatenate videos of equal height and length horizontally, below a strip with their names."""
    strip = label_strip([frames.size[1] for frames in videos.values()], list(videos))
    for row in zip(*(frames.stream() for frames in videos.values()), strict=True):
        yield np.vstack([strip, np.hstack(row)])


def write_slices(path: Path, videos: Mapping[str, Frames], row: int) -> Path:
    """Write labelled x-t slices of videos of equal width as a PNG. Each shows one image row, with time running down.

    Stable content appears as straight vertical lines, and flicker makes them ragged.
    """
    panels = []
    for name, frames in videos.items():
        pixels = (
            np.stack([frame[row] for frame in frames.stream()]).repeat(SLICE_ZOOM, axis=0).repeat(SLICE_ZOOM, axis=1)
        )
        panels += [label_strip([pixels.shape[1]], [name], height=16), pixels]
    Image.fromarray(np.vstack(panels)).save(path)
    return path


def label_strip(widths: Sequence[int], labels: Sequence[str], height: int | None = None) -> np.ndarray:
    """Render white labels on black, each centred on its column, as (h, sum of widths, 3) uint8."""
    height = height or 2 * max(8, min(widths) // 16)
    strip = Image.new("RGB", (sum(widths), height))
    left = 0
    for width, label in zip(widths, labels, strict=True):
        length = ImageFont.load_default(height).getlength(label)
        font = ImageFont.load_default(max(6.0, height * min(0.7, (width - 4) / max(length, 1))))
        centre = left + width / 2, height / 2
        ImageDraw.Draw(strip).text(centre, label, fill="white", font=font, anchor="mm")
        left += width
    return np.asarray(strip)


def with_label(frames: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
    """Write "edited video" into the lower left corner of frames."""
    for frame in frames:
        image = Image.fromarray(frame)
        margin = image.height // 36
        ImageDraw.Draw(image).text(
            (margin, image.height - margin),
            "edited video",
            fill="white",
            font=ImageFont.load_default(max(9, image.height // 24)),
            anchor="ls",
            stroke_width=1,
            stroke_fill="black",
        )
        yield np.asarray(image)
