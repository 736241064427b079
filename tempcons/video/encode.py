"""Encode frames into video packets: H.264 or HEVC, or ProRes 4444 and VP9 for transparent video."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from fractions import Fraction

import av
import cv2
import numpy as np
from av.container import OutputContainer
from av.video.reformatter import ColorRange
from av.video.stream import VideoStream

from tempcons.video.buffer import YuvBuffer
from tempcons.video.colour import ACCURATE, RGB_MATRIX, Colour, default_colour
from tempcons.video.companions import Part

TICKS_PER_SECOND = 90_000  # time base for variable frame rates
# Without this option, x264's AVX-512 code can encode the same frames differently from one run to the next.
REPRODUCIBLE = {"x264-params": "cpu-independent=1"}
H264 = {"preset": "faster"} | REPRODUCIBLE  # two thirds of the default's time, the same size, 0.4 dB less
DRAFT = {"preset": "ultrafast"}
HEVC = {"preset": "faster", "x265-params": "log-level=error"}
MAX_HEVC_THREADS = 16  # FFmpeg passes its thread count on as frame threads, of which x265 refuses more
VP9 = {"auto-alt-ref": "0", "cpu-used": "4", "row-mt": "1"}  # the first for transparency, the others for speed
# FFmpeg's pixel format for an array, by its number of channels and bytes per channel.
RGB_FORMATS = {(3, 1): "rgb24", (4, 1): "rgba", (3, 2): "rgb48le", (4, 2): "rgba64le"}
Pixels = np.ndarray | YuvBuffer
COMMENT = "Edited video: the face was changed with tempcons"


@dataclass(frozen=True)
class VideoSettings:
    """How a video is written."""

    fps: float  # frames per second
    timestamps_s: np.ndarray | None = None  # each frame's time, for a variable frame rate; any offset is removed
    delay_s: float = 0.0  # time of the first frame, if the audio starts earlier
    lossless: bool = False  # exact RGB (H.264 in RGB, which not every player supports)
    crf: int = 16  # quality of lossy encoding; 16 is hard to tell from the original
    is_draft: bool = False  # favour encoding speed over file size
    colour: Colour | None = None  # matrix, range and tags; None takes BT.709 from 720 lines on, else BT.601
    source: Part | None = None  # the video to copy audio, subtitles, chapters and title from
    comment: str = COMMENT  # metadata tag that marks the video as edited
    timecode: str | None = None  # the timecode of the first frame
    deep_as_hevc: bool = False  # write 10 bits as HEVC instead of H.264, since phones play only the former
    boxes: bytes = b""  # the mastering data, and the 3D and 360° flags; see :mod:`.display_boxes`


def add_video(container: OutputContainer, first: Pixels, settings: VideoSettings) -> VideoStream:
    """Add a video stream for frames like ``first``: (H, W, 3) or (H, W, 4) with alpha; uint8, or uint16 for 10 bits.

    H.264 and HEVC use 4:2:0, the only format that phones play. It needs even sides: an odd row or column is cropped.
    """
    codec, pixel_format, options = _choose_codec(container.format.name, first, settings)
    shape = first.shape
    rate = Fraction(settings.fps).limit_denominator(1001)
    stream = container.add_stream(codec, rate=rate)
    assert isinstance(stream, VideoStream)
    is_subsampled = pixel_format.startswith("yuv420p")
    context = stream.codec_context
    context.height, context.width = (max(2, side - side % 2) if is_subsampled else side for side in shape[:2])
    if settings.timecode:
        stream.metadata["timecode"] = settings.timecode
    context.pix_fmt = pixel_format
    context.options = {**options}
    context.thread_type = "AUTO"  # frame threading; slice threads would wait for each other
    context.thread_count = cv2.getNumberOfCPUs()  # x264 would start half as many again, which compete with the edit's
    is_constant_rate = settings.timestamps_s is None and not settings.delay_s
    context.time_base = 1 / rate if is_constant_rate else Fraction(1, TICKS_PER_SECOND)
    if codec == "libx265":
        context.thread_count = min(context.thread_count, MAX_HEVC_THREADS)
        context.codec_tag = "hvc1"  # Apple's players refuse the default, hev1
    colour = settings.colour or default_colour(shape[:2])
    if pixel_format.startswith("yuv") or not colour.is_standard:
        context.color_primaries = colour.primaries
        context.color_trc = colour.transfer
        context.colorspace = RGB_MATRIX
    if pixel_format.startswith("yuv"):
        context.colorspace = colour.space
        # ProRes has no flag for the range, and is always read as video range.
        context.color_range = ColorRange.JPEG if colour.full_range and codec != "prores_ks" else ColorRange.MPEG
    return stream


def _choose_codec(container: str, first: Pixels, settings: VideoSettings) -> tuple[str, str, dict[str, str]]:
    """Return the encoder, its pixel format and its options."""
    # CRF 0 makes H.264 lossless, in a profile that phones don't play.
    quality = {"crf": str(max(1, settings.crf))}
    is_deep = first.dtype == np.uint16
    has_alpha = first.shape[2] == 4
    if settings.lossless and isinstance(first, YuvBuffer):
        return "libx264", first.frame.format.name, {"qp": "0"} | REPRODUCIBLE
    if settings.lossless and is_deep:
        return "png", "rgba64be" if has_alpha else "rgb48be", {}
    if settings.lossless:
        return ("png", "rgba", {}) if has_alpha else ("libx264rgb", "rgb24", {"crf": "0"} | REPRODUCIBLE)
    if has_alpha:
        return ("libvpx-vp9", "yuva420p", quality | VP9) if container == "webm" else ("prores_ks", "yuva444p10le", {})
    speed = DRAFT if settings.is_draft else {}
    if is_deep and settings.deep_as_hevc:
        return "libx265", "yuv420p10le", quality | HEVC | speed
    return "libx264", "yuv420p10le" if is_deep else "yuv420p", quality | H264 | speed


def video_packets(stream: VideoStream, frames: Iterable[Pixels], settings: VideoSettings) -> Iterator[av.Packet]:
    """Encode frames of one shape and dtype into timestamped packets."""
    context = stream.codec_context
    times = None if settings.timestamps_s is None else settings.timestamps_s - settings.timestamps_s[0]
    layout = None
    for count, pixels in enumerate(frames):
        layout = layout or (pixels.dtype, pixels.shape)
        if (pixels.dtype, pixels.shape) != layout or pixels.dtype not in (np.uint8, np.uint16):
            raise ValueError(
                f"frames must be uint8 or uint16 {layout[1]}, all alike; got {pixels.dtype} {pixels.shape}"
            )
        frame = pixels.frame if isinstance(pixels, YuvBuffer) else _to_av_frame(pixels, stream)
        time_s = count / settings.fps if times is None else float(times[count])
        frame.pts = round((settings.delay_s + time_s) / context.time_base)
        frame.time_base = context.time_base
        yield from stream.encode(frame)
    for packet in stream.encode():
        if times is not None and len(times) > 1:
            # Only the last frame's duration takes effect: it lasts as long as the one before.
            packet.duration = round(float(times[-1] - times[-2]) / packet.time_base)
        yield packet


def _to_av_frame(pixels: np.ndarray, stream: VideoStream) -> av.VideoFrame:
    """Convert RGB pixels to the size and pixel format of a stream."""
    rgb_format = RGB_FORMATS[pixels.shape[2], pixels.itemsize]
    context = stream.codec_context
    frame = av.VideoFrame.from_ndarray(
        np.ascontiguousarray(pixels[: context.height, : context.width]), format=rgb_format
    )
    if str(context.pix_fmt).startswith("yuv"):
        colour = {"dst_colorspace": context.colorspace, "dst_color_range": context.color_range}
        frame = frame.reformat(format=context.pix_fmt, interpolation=ACCURATE, **colour)  # type: ignore[arg-type]
    # PNG and ProRes store these with each frame.
    frame.color_primaries = context.color_primaries
    frame.color_trc = context.color_trc
    return frame
