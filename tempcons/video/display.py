"""The properties of a video as a player displays it, and the conversion of its decoded frames to RGB."""

from collections.abc import Callable
from dataclasses import asdict, dataclass
from fractions import Fraction
from functools import cache
from pathlib import Path
from threading import Lock

import av
import numpy as np
from av.filter import Graph
from av.sidedata.sidedata import Type

from tempcons.video.colour import ACCURATE, Colour
from tempcons.video.display_boxes import side_data
from tempcons.video.tone_map import tone_map
from tempcons.video.tracks import Crop

TO_PLANAR_16_BIT = ("format", "gbrap16le")
# For each of FFmpeg's packings of 3D video: its name with the left view first, and with the right one first.
STEREO_MODES = {
    1: ("left_right", "right_left"),
    2: ("top_bottom", "bottom_top"),
    3: ("block_lr", "block_rl"),
    4: ("checkerboard_lr", "checkerboard_rl"),
    6: ("row_interleaved_lr", "row_interleaved_rl"),
    7: ("col_interleaved_lr", "col_interleaved_rl"),
}


@dataclass(frozen=True)
class Orientation:
    """The transform from a decoded frame to the displayed one: swap the axes, then flip."""

    swaps_axes: bool = False
    flips_x: bool = False
    flips_y: bool = False

    def size(self, height: int, width: int) -> tuple[int, int]:
        """Convert a coded size to the displayed (H, W), or the reverse."""
        return (width, height) if self.swaps_axes else (height, width)

    def apply(self, picture: np.ndarray) -> np.ndarray:
        """Transform a decoded (H, W, C) image into the displayed one."""
        transposed = picture.swapaxes(0, 1) if self.swaps_axes else picture
        return np.ascontiguousarray(transposed[:: -1 if self.flips_y else 1, :: -1 if self.flips_x else 1])


UPRIGHT = Orientation()


def display_orientation(frame: av.VideoFrame) -> Orientation:
    """Return the multiple of 90 degrees, with or without a flip, that is nearest to a frame's display matrix.

    The matrix (a b u, c d v, x y w) maps pixel (p, q) to (a p + c q + x, b p + d q + y); see FFmpeg's display.h.
    """
    if (matrix := side_data(frame, Type.DISPLAYMATRIX)) is None:
        return UPRIGHT
    a, b, _, c, d, *_ = matrix.tolist()
    if abs(b) + abs(c) > abs(a) + abs(d):
        return Orientation(swaps_axes=True, flips_x=c < 0, flips_y=b < 0)
    return Orientation(flips_x=a < 0, flips_y=d < 0)


def stereo_mode(frame: av.VideoFrame) -> str | None:
    """Return how a frame holds two views, by Matroska's name; None if it isn't 3D. See FFmpeg's stereo3d.h."""
    if (stereo := side_data(frame, Type.STEREO3D)) is None:
        return None
    packing, flags = stereo[:2].tolist()
    return STEREO_MODES[packing][flags & 1] if packing in STEREO_MODES else None


@dataclass(frozen=True)
class VideoInfo:
    """The properties of a video as a player displays it."""

    path: Path
    size: tuple[int, int]  # displayed (H, W): upright, with square pixels; the largest if it varies
    changes_size: bool  # whether the frame size varies, as in recorded calls
    crop: Crop | None  # the displayed region of a decoded frame; None for all of it
    has_alpha: bool  # whether the frames have an alpha channel
    orientation: Orientation  # how decoded frames are rotated and flipped for display
    fps: Fraction  # the mean frame rate
    pts: np.ndarray | None  # ascending times in the stream's ticks; None if they don't identify the frames
    timestamps_s: np.ndarray  # each frame's time from the start of the file, where audio may come first
    constant_rate: bool  # whether frame n is shown n / fps after the first
    has_audio: bool
    # The file's colour tags. Frames are converted to BT.709 unless :attr:`~Colour.is_standard`.
    colour: Colour
    depth: int = 8  # bits per channel
    codec: str = ""  # FFmpeg's name
    timecode: str | None = None  # the timecode of the first frame, such as "10:00:00;00"
    is_animation: bool = False  # a WebP, PNG or AVIF, which Pillow reads
    stereo_mode: str | None = None  # see :func:`stereo_mode`
    is_spherical: bool = False  # whether players project the frames onto a sphere
    mastering_boxes: bytes = b""  # see :mod:`.display_boxes`
    spherical_box: bytes = b""
    # If the file is joined from recordings that each count their own time: what to add to the times of each later one.
    joins_s: tuple[float, ...] = ()

    def __len__(self) -> int:
        return len(self.timestamps_s)


def frame_converter(video: VideoInfo, deep: bool = False) -> Callable[[av.VideoFrame], np.ndarray]:
    """Build a function that converts decoded frames to displayed (H, W, 3) uint8 RGB, or (H, W, 4) with alpha.

    Smaller frames are upscaled, with black bars if a phone was rotated. HDR and wide gamuts are converted to BT.709.

    Args:
        deep: return uint16, with the video's full bit depth.
    """
    colour = video.colour
    height, width = video.orientation.size(*video.size)
    # The writer's conversion puts the chroma in the centre. With the source's own siting, a round trip would shift it.
    rgb_options = f"flags={int(ACCURATE)}:in_color_matrix={colour.space}:in_chroma_loc=center"
    scale = f"w={width}:h={height}:{rgb_options}"
    if video.changes_size:
        scale += ":force_original_aspect_ratio=decrease"
    # Converting through planar RGB gives the same pixels in half the time.
    to_rgb = [("format", name) for name in (["rgba"] if video.has_alpha else ["gbrp", "rgb24"])]
    if deep or not colour.is_standard:
        to_rgb = [("format", name) for name in (["rgba64le"] if video.has_alpha else ["gbrp16le", "rgb48le"])]
    filters = [("scale", scale), *to_rgb]
    if video.crop is not None:  # crop in RGB, since neighbouring pixels have a common chroma sample
        crop = "{width}:{height}:{left}:{top}".format(**asdict(video.crop))
        filters = [("scale", rgb_options), TO_PLANAR_16_BIT, ("crop", crop), *filters]
    if not colour.is_standard:  # mastering display metadata would darken the result
        filters = [("sidedata", "mode=delete"), *filters]
    if video.changes_size:
        filters += [("pad", f"{width}:{height}:-1:-1")]

    @cache
    def graph_for(width: int, height: int, pixel_format: str) -> Graph:
        graph = Graph()
        source = graph.add_buffer(
            width=width, height=height, format=av.VideoFormat(pixel_format), time_base=Fraction(1, 1000)
        )
        graph.link_nodes(source, *(graph.add(*step) for step in filters), graph.add("buffersink")).configure()
        return graph

    lock = Lock()  # two threads that share a graph would pull each other's frames

    def convert(frame: av.VideoFrame) -> np.ndarray:
        with lock:
            graph = graph_for(frame.width, frame.height, frame.format.name)
            graph.vpush(frame)
            picture = graph.vpull().to_ndarray()
        if not colour.is_standard:
            picture = tone_map(picture, colour.transfer, colour.primaries, deep)
        return video.orientation.apply(picture)

    return convert
