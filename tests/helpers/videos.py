"""Small real video files for the tests."""

from fractions import Fraction
from pathlib import Path

import av
import numpy as np
import pytest

from tempcons.errors import InputError
from tempcons.video.clip import ClipConfig, find_source
from tempcons.video.read import probe, read_pyav


def demo_clip() -> Path:
    """Return the demo clip, or skip the test if it isn't downloaded."""
    try:
        return find_source(ClipConfig("demo"))
    except InputError as error:
        pytest.skip(str(error))


def read_all(path: Path) -> np.ndarray:
    """Read all frames of a video as (T, H, W, 3)."""
    video = probe(path)
    return np.stack(list(read_pyav(video, range(len(video)))))


def moving_square(total: int, height: int = 48, width: int = 64) -> np.ndarray:
    """Return (T, H, W, 3) frames of a bright square that moves over a ramp by one pixel per frame."""
    ramp = np.linspace(20, 120, width, dtype=np.uint8)
    frames = np.repeat(np.broadcast_to(ramp[None, None, :, None], (total, height, width, 1)), 3, axis=3).copy()
    for t in range(total):
        left = t % (width - 12)
        frames[t, 8:24, left : left + 12] = (200, 60, 40)
    return frames


def encode(
    path: Path,
    frames: np.ndarray,
    rate: int = 25,
    pixel_format: str = "yuv420p",
    rotation: int = 0,
    mirrored: bool = False,
    codec: str = "libx264",
    pixel: Fraction | None = None,
    times: list[int] | None = None,
    faststart: bool = False,
    sound_s: float = 0.0,
    sound_codec: str = "aac",
    sound_rate: int = 16000,
    gop: int = 250,
    interlaced: bool = False,
) -> Path:
    """Write a video with PyAV alone, so that tests don't depend on the project's writer.

    Args:
        rotation, mirrored: the player rotates by these degrees counter-clockwise, then flips horizontally.
        pixel: the pixel aspect ratio.
        times: the frames' timestamps, in frames.
    """
    options = {"movflags": "faststart"} if faststart else {}
    with av.open(str(path), "w", options=options) as container:
        stream = container.add_stream(codec, rate=rate)
        assert isinstance(stream, av.VideoStream)
        stream.height, stream.width = frames.shape[1:3]
        stream.pix_fmt = pixel_format
        stream.options = {"crf": "5", "g": str(gop)} if codec == "libx264" else {}
        if interlaced:
            stream.options |= {"flags": "+ildct+ilme", "x264-params": "interlaced=1:tff=1"}
        if pixel_format == "gray":
            stream.codec_context.color_range = 2  # FFmpeg makes gray from RGB in full range
        if pixel:
            stream.sample_aspect_ratio = pixel
        if rotation or mirrored:
            stream.set_display_rotation(rotation, hflip=mirrored)
        sound = container.add_stream(sound_codec, rate=sound_rate) if sound_s else None
        for t, array in enumerate(frames):
            frame = av.VideoFrame.from_ndarray(array, format="rgb24")
            if times is not None:
                frame.pts = times[t]
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
        if isinstance(sound, av.AudioStream):
            _beep(container, sound, sound_s)
    return path


def encode_sound(path: Path, seconds: float) -> Path:
    """Write an audio-only file."""
    with av.open(str(path), "w", format="mp4") as container:
        _beep(container, container.add_stream("aac", rate=16000), seconds)
    return path


def _beep(container: av.container.OutputContainer, stream: av.AudioStream, seconds: float) -> None:
    rate = stream.rate
    tone = np.sin(np.arange(int(rate * seconds)) * 0.2).astype(np.float32) * 0.3
    for start in range(0, len(tone) - 1023, 1024):
        frame = av.AudioFrame.from_ndarray(tone[None, start : start + 1024], format="fltp", layout="mono")
        frame.sample_rate, frame.pts = rate, start
        container.mux(stream.encode(frame))
    container.mux(stream.encode())
