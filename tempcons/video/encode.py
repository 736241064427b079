"""Frames to packets of a video: H.264, or where one sees through them ProRes 4444 and VP9."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from fractions import Fraction

import av
import numpy as np
from av.container import OutputContainer
from av.video.reformatter import ColorRange
from av.video.stream import VideoStream

from tempcons.video.colour import ACCURATE, HD, HD_HEIGHT, SD, Colour
from tempcons.video.companions import Part

FINE_TICKS = 90_000  # per second, for frames of unequal length
H264 = {"preset": "faster"}  # two thirds of the default's time, as large, 0.4 dB less
H264_DRAFT = {"preset": "ultrafast"}
VP9 = {"auto-alt-ref": "0", "cpu-used": "4", "row-mt": "1"}  # the first for transparency, the others for speed
COMMENT = "Edited video: the face was changed with tempcons"


@dataclass(frozen=True)
class VideoSettings:
    """How a video is written."""

    fps: float  # frames per second
    timestamps_s: np.ndarray | None = None  # of each frame where they are not equally long; the first may be any
    delay_s: float = 0.0  # from the start of the video to its first frame, where sound starts earlier
    lossless: bool = False  # exact RGB (H.264 in RGB; not every player shows it) instead of a good copy
    crf: int = 16  # quality of the good copy; 16 is hard to tell from the original
    is_draft: bool = False  # H.264 is written fast rather than small
    colour: Colour | None = None  # matrix, range and tags; None takes BT.709 from 720 lines on, else BT.601
    source: Part | None = None  # whose sound, subtitles, chapters and title come along
    comment: str = COMMENT  # what the file says of how it was made


def add_video(container: OutputContainer, shape: tuple[int, ...], settings: VideoSettings) -> VideoStream:
    """A track for frames of this shape, (H, W, 3) or transparent (H, W, 4)."""
    codec, pixel_format, options = _codec(container.format.name, shape, settings)
    rate = Fraction(settings.fps).limit_denominator(1001)
    stream = container.add_stream(codec, rate=rate)
    assert isinstance(stream, VideoStream)
    stream.height, stream.width = shape[:2]
    stream.pix_fmt, stream.options = pixel_format, {**options}
    context = stream.codec_context
    context.thread_type = "AUTO"  # whole frames side by side; the slices of one wait for each other
    is_even = settings.timestamps_s is None and not settings.delay_s
    context.time_base = 1 / rate if is_even else Fraction(1, FINE_TICKS)
    if pixel_format not in ("rgb24", "rgba"):
        colour = settings.colour or (HD if min(shape[:2]) >= HD_HEIGHT else SD)
        context.colorspace, context.color_primaries = colour.space, colour.primaries
        context.color_trc = colour.transfer
        context.color_range = ColorRange.JPEG if colour.full_range else ColorRange.MPEG
    return stream


def _codec(container: str, shape: tuple[int, ...], settings: VideoSettings) -> tuple[str, str, dict[str, str]]:
    """Encoder, pixel format and options."""
    # With 0, H.264 is lossless, in a profile that phones refuse.
    quality = {"crf": str(max(1, settings.crf))}
    if shape[2] == 4:
        if settings.lossless:
            return "png", "rgba", {}
        return ("libvpx-vp9", "yuva420p", quality | VP9) if container == "webm" else ("prores_ks", "yuva444p10le", {})
    if settings.lossless:
        return "libx264rgb", "rgb24", {"crf": "0"}
    is_odd = shape[0] % 2 or shape[1] % 2  # which 4:2:0 can't hold
    return "libx264", "yuv444p" if is_odd else "yuv420p", quality | (H264_DRAFT if settings.is_draft else H264)


def video_packets(stream: VideoStream, frames: Iterable[np.ndarray], settings: VideoSettings) -> Iterator[av.Packet]:
    """Packets of uint8 frames, with their times."""
    context = stream.codec_context
    times = None if settings.timestamps_s is None else settings.timestamps_s - settings.timestamps_s[0]
    channels = 4 if "a" in str(stream.codec_context.pix_fmt) else 3
    shape, given = (stream.height, stream.width, channels), "rgba" if channels == 4 else "rgb24"
    for count, pixels in enumerate(frames):
        if pixels.shape != shape or pixels.dtype != np.uint8:
            raise ValueError(f"frames must be uint8 {shape}, got {pixels.dtype} {pixels.shape}")
        frame = av.VideoFrame.from_ndarray(np.ascontiguousarray(pixels), format=given)
        if stream.pix_fmt != given:
            frame = frame.reformat(
                format=stream.pix_fmt,
                dst_colorspace=context.colorspace,
                dst_color_range=context.color_range,
                interpolation=ACCURATE,
            )
        time_s = count / settings.fps if times is None else float(times[count])
        frame.pts = round((settings.delay_s + time_s) / context.time_base)
        frame.time_base = context.time_base
        yield from stream.encode(frame)
    for packet in stream.encode():
        if times is not None and len(times) > 1:
            # Counts for the last frame only, which is shown as long as the one before.
            packet.duration = round(float(times[-1] - times[-2]) / packet.time_base)
        yield packet
