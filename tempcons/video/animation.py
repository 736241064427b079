"""Read animated WebP, PNG and AVIF as videos, with Pillow. GIF is read by FFmpeg."""

import re
from collections.abc import Iterator, Sequence
from fractions import Fraction
from pathlib import Path

import numpy as np
from PIL import Image

from tempcons.video.colour import default_colour
from tempcons.video.display import UPRIGHT, VideoInfo
from tempcons.video.image_file import DECODER_ERRORS, open_header, open_image
from tempcons.video.limits import check_frame_size
from tempcons.video.profiles import to_rgb
from tempcons.video.scan import is_constant_rate, mean_rate

FORMATS = ("WEBP", "PNG", "AVIF")
DEFAULT_DURATION_MS = 100  # browsers show a frame without a duration for this long


def is_animation(path: Path) -> bool:
    """Whether a file is a WebP, PNG or AVIF with several frames, whatever its name."""
    if not path.is_file():
        return False
    try:
        with path.open("rb") as file:  # Pillow imports all of its plug-ins before it rejects a video
            if not re.search(b"WEBP|PNG|avi[fs]|m[is]f1", file.read(12)):
                return False
        with open_header(path, FORMATS) as image:
            return bool(getattr(image, "is_animated", False))
    except DECODER_ERRORS:  # the reader that takes the file reports the error
        return False


def probe_animation(path: Path) -> VideoInfo:
    """Return the size and frame times of an animation. All frames are decoded, since each stores its duration.

    Raises:
        InputError: it is too large or damaged.
    """
    durations_ms = []
    with open_image(path) as image:
        size = image.height, image.width
        check_frame_size(path, *size)
        for _ in _frames(image):
            durations_ms.append(image.info.get("duration") or DEFAULT_DURATION_MS)
        has_alpha = image.has_transparency_data
    times = np.cumsum([0, *durations_ms[:-1]]) / 1000
    fps = mean_rate(times, Fraction(max(1, round(1000 / np.mean(durations_ms)))))
    return VideoInfo(
        path=path,
        size=size,
        changes_size=False,
        crop=None,
        has_alpha=has_alpha,
        orientation=UPRIGHT,
        fps=fps,
        pts=None,
        timestamps_s=times,
        constant_rate=is_constant_rate(times, fps),
        has_audio=False,
        colour=default_colour(size),
        is_animation=True,
    )


def read_animation(path: Path, frame_ids: Sequence[int]) -> Iterator[np.ndarray]:
    """Yield the frames with these ascending ids as (H, W, 3) uint8 RGB, or (H, W, 4) with alpha.

    Raises:
        InputError: it is damaged.
    """
    wanted = set(frame_ids)
    with open_image(path) as image:
        for frame_id, frame in zip(range(max(wanted) + 1), _frames(image), strict=False):
            if frame_id in wanted:
                yield np.asarray(to_rgb(frame))


def _frames(image: Image.Image) -> Iterator[Image.Image]:
    first = 1 if image.info.get("default_image") else 0  # skip the poster image of an animated PNG
    for index in range(first, getattr(image, "n_frames", 1)):
        image.seek(index)
        image.load()
        yield image
