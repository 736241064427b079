"""What a video shows: its facts, and its decoded pictures as RGB."""

from collections.abc import Callable
from dataclasses import asdict, dataclass
from fractions import Fraction
from functools import cache
from pathlib import Path
from threading import Lock
from typing import cast

import av
import numpy as np
from av.filter import Graph
from av.sidedata.sidedata import SideDataContainer, Type

from tempcons.video.colour import ACCURATE, Colour
from tempcons.video.tone_map import tone_map
from tempcons.video.tracks import Crop

# Colours outside BT.709 are compressed, not cut off.
GAMUT_MAPPED = "intent=perceptual:out_transfer=bt709:out_primaries=bt709:out_color_matrix=bt709"
FINE = ("format", "gbrap16le")


@dataclass(frozen=True)
class Orientation:
    """What to do with a decoded picture before it is shown: swap its axes, then mirror it."""

    swaps_axes: bool = False
    flips_x: bool = False
    flips_y: bool = False

    def size(self, height: int, width: int) -> tuple[int, int]:
        """(H, W) as shown of a picture coded as (height, width), and the other way round."""
        return (width, height) if self.swaps_axes else (height, width)

    def apply(self, picture: np.ndarray) -> np.ndarray:
        """(H, W, C) as shown."""
        turned = picture.swapaxes(0, 1) if self.swaps_axes else picture
        return np.ascontiguousarray(turned[:: -1 if self.flips_y else 1, :: -1 if self.flips_x else 1])


UPRIGHT = Orientation()


def orientation_of(frame: av.VideoFrame) -> Orientation:
    """The nearest quarter turn, with or without a mirror, to a frame's display matrix.

    The matrix (a b u, c d v, x y w) shows pixel (p, q) at (a p + c q + x, b p + d q + y); see FFmpeg's display.h.
    """
    data = cast(SideDataContainer, frame.side_data)  # PyAV's own stub has another type
    if Type.DISPLAYMATRIX not in data:
        return UPRIGHT
    a, b, _, c, d, *_ = np.frombuffer(bytes(data[Type.DISPLAYMATRIX]), np.int32).tolist()
    if abs(b) + abs(c) > abs(a) + abs(d):
        return Orientation(swaps_axes=True, flips_x=c < 0, flips_y=b < 0)
    return Orientation(flips_x=a < 0, flips_y=d < 0)


@dataclass(frozen=True)
class VideoInfo:
    """A video as a player shows it."""

    path: Path
    size: tuple[int, int]  # (H, W) as shown: upright, with square pixels; the largest one where it changes
    changes_size: bool  # as recorded calls do
    crop: Crop | None  # the part of a decoded picture that is shown; None: all of it
    has_alpha: bool  # whether its pictures can be transparent
    orientation: Orientation  # how decoded pictures are turned and mirrored
    fps: Fraction  # on average
    pts: np.ndarray | None  # times in the stream's ticks, ascending; None where they don't tell frames apart
    timestamps_s: np.ndarray  # of each frame shown, from the start of the file; sound may start before the first
    constant_rate: bool  # whether frame n is shown n / fps after the first
    has_audio: bool
    colour: Colour  # of the file; frames are read as BT.709 where it isn't :attr:`~Colour.is_standard`
    depth: int = 8  # bits per channel
    codec: str = ""  # FFmpeg's name
    timecode: str | None = None  # of the first frame, such as "10:00:00;00"
    is_animation: bool = False  # a WebP, PNG or AVIF, which Pillow reads

    def __len__(self) -> int:
        return len(self.timestamps_s)


def shown_like(video: VideoInfo, deep: bool = False) -> Callable[[av.VideoFrame], np.ndarray]:
    """A function from decoded frames of a video to (H, W, 3) uint8 RGB as shown, (H, W, 4) where it has alpha.

    Smaller frames are enlarged, with black bars where a phone was turned. HDR and wide gamuts become BT.709.

    Args:
        deep: give uint16, with all the bits that the video has.
    """
    colour = video.colour
    height, width = video.orientation.size(*video.size)
    scale = f"w={width}:h={height}:flags={int(ACCURATE)}:in_color_matrix={video.colour.space}"
    if video.changes_size:
        scale += ":force_original_aspect_ratio=decrease"
    # By way of planes, the same pixels take half the time.
    pixels = [("format", name) for name in (["rgba"] if video.has_alpha else ["gbrp", "rgb24"])]
    if deep or colour.is_hdr:
        pixels = [("format", name) for name in (["rgba64le"] if video.has_alpha else ["gbrp16le", "rgb48le"])]
    decoded = f"flags={int(ACCURATE)}:in_color_matrix={video.colour.space}"
    steps = [("scale", scale), *pixels]
    if not colour.is_standard and not colour.is_hdr:
        steps = [("scale", f"{scale}:{GAMUT_MAPPED}"), *pixels]
    if video.crop is not None:  # in RGB, for neighbours share their chroma
        crop = "{width}:{height}:{left}:{top}".format(**asdict(video.crop))
        steps = [("scale", decoded), FINE, ("crop", crop), *steps]
    if not colour.is_standard:  # data of the screen that a film was made on would darken it
        steps = [("sidedata", "mode=delete"), *steps]
    if video.changes_size:
        steps += [("pad", f"{width}:{height}:-1:-1")]

    @cache  # the table for a wide gamut takes seconds to make
    def graph_for(width: int, height: int, pixel_format: str) -> Graph:
        graph = Graph()
        source = graph.add_buffer(
            width=width, height=height, format=av.VideoFormat(pixel_format), time_base=Fraction(1, 1000)
        )
        graph.link_nodes(source, *(graph.add(*step) for step in steps), graph.add("buffersink")).configure()
        return graph

    lock = Lock()  # two threads that share a graph would pull each other's frames

    def show(frame: av.VideoFrame) -> np.ndarray:
        with lock:
            graph = graph_for(frame.width, frame.height, frame.format.name)
            graph.vpush(frame)
            picture = graph.vpull().to_ndarray()
        if colour.is_hdr:
            picture = tone_map(picture, colour.transfer, colour.primaries, deep)
        return video.orientation.apply(picture)

    return show
