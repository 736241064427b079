"""Property: a frame that is read after a seek equals the one decoded from the start, in each container and codec."""

import os
import zlib
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
from videos import encode, read_all

from tempcons.video.read import probe, read_pyav
from tempcons.video.write import VideoSettings, write_video

pytestmark = pytest.mark.slow

COUNT, GOP, SEEKS = 60, 12, 8
X265 = f"log-level=none:pools=none:keyint={GOP}:min-keyint={GOP}:scenecut=0:open-gop=1"
X264 = f"keyint={GOP}:min-keyint={GOP}:scenecut=0:bframes=3:b-adapt=0"
# name: encoder, pixel format, options, containers
CODECS: dict[str, tuple[str, str, dict[str, str], str]] = {
    "h264": ("libx264", "yuv420p", {"x264-params": X264}, "mp4 fragmented.mp4 mov mkv ts m2ts flv avi 3gp mpg"),
    "h264_open_gop": ("libx264", "yuv420p", {"x264-params": f"{X264}:open-gop=1"}, "mp4 mkv ts"),
    "h264_interlaced": ("libx264", "yuv420p", {"x264-params": f"{X264}:interlaced=1:tff=1"}, "mp4 m2ts"),
    "h264_intra_refresh": ("libx264", "yuv420p", {"x264-params": f"keyint={GOP}:intra-refresh=1"}, "mp4 ts"),
    "hevc": ("libx265", "yuv420p", {"x265-params": X265, "preset": "ultrafast"}, "mp4 fragmented.mp4 mkv ts"),
    "hevc_10bit": ("libx265", "yuv420p10le", {"x265-params": X265, "preset": "ultrafast"}, "mov"),
    "mpeg1": ("mpeg1video", "yuv420p", {"bf": "2"}, "mpg"),
    "mpeg2": ("mpeg2video", "yuv420p", {"bf": "2"}, "mpg vob ts mxf mkv"),
    "mpeg2_interlaced": ("mpeg2video", "yuv420p", {"bf": "2", "flags": "+ildct+ilme"}, "mpg ts"),
    "mpeg4": ("mpeg4", "yuv420p", {"bf": "2"}, "mp4 avi ts"),
    "vp8": ("libvpx", "yuv420p", {}, "webm"),
    "vp9": ("libvpx-vp9", "yuv420p", {"cpu-used": "8", "deadline": "realtime"}, "webm mp4"),
    "av1": ("libsvtav1", "yuv420p", {"preset": "12", "svtav1-params": "lp=1"}, "mp4 mkv"),
    "sorenson": ("flv", "yuv420p", {}, "flv"),
    "wmv": ("wmv2", "yuv420p", {}, "wmv"),
    "prores": ("prores", "yuv422p10le", {}, "mov"),
    "ffv1": ("ffv1", "yuv420p", {}, "mkv"),
    "mjpeg": ("mjpeg", "yuvj420p", {}, "mov avi"),
}


def panning_texture(random: np.random.Generator) -> np.ndarray:
    """(T, 64, 96, 3) uint8; no two frames are alike, and each is predicted well from its neighbours."""
    texture = cv2.resize(random.integers(0, 256, (16, 64, 3), dtype=np.uint8), (256, 64))
    return np.stack([texture[:, 2 * index : 2 * index + 96] for index in range(COUNT)])


def write_source(path: Path, codec: str, frames: np.ndarray) -> None:
    encoder, pixel_format, options, _ = CODECS[codec]
    muxer = {"movflags": "frag_keyframe+empty_moov"} if "fragmented" in path.name else {}
    with av.open(str(path), "w", container_options=muxer) as container:
        stream = container.add_stream(encoder, rate=25, options={"g": str(GOP), **options})
        assert isinstance(stream, av.VideoStream)
        stream.height, stream.width, stream.pix_fmt = 64, 96, pixel_format
        for pixels in frames:
            container.mux(stream.encode(av.VideoFrame.from_ndarray(pixels, format="rgb24")))
        container.mux(stream.encode())


def check_seeks(path: Path, random: np.random.Generator) -> None:
    video = probe(path)
    expected = read_all(path)
    assert len(expected) == COUNT
    around_keyframe = range(3 * GOP - 3, 3 * GOP + 2)
    for first in [*around_keyframe, COUNT - 1, *random.integers(1, COUNT, SEEKS).tolist()]:
        ids = list(range(first, COUNT, int(random.integers(1, 6))))[:3]
        np.testing.assert_array_equal(np.stack(list(read_pyav(video, ids))), expected[ids], f"frames {ids}")


@pytest.fixture
def random(request, monkeypatch) -> np.random.Generator:
    """Return a generator seeded by the test's name, and make the reader seek even in short videos."""
    monkeypatch.setattr("tempcons.video.read.SEEK_BEYOND", 0)
    return np.random.default_rng(zlib.crc32(request.node.name.encode()))


@pytest.mark.parametrize(("codec", "suffix"), [(name, kind) for name in CODECS for kind in CODECS[name][3].split()])
def test_seek_in_a_source(tmp_path, random, codec: str, suffix: str) -> None:
    path = tmp_path / f"a.{suffix}"
    # For root, SVT-AV1 gives the calling thread real-time priority. Later tests' servers and browsers would inherit
    # that, and starve each other.
    with ThreadPoolExecutor(1) as thread:
        thread.submit(write_source, path, codec, panning_texture(random)).result()
    assert not hasattr(os, "SCHED_FIFO") or os.sched_getscheduler(0) != os.SCHED_FIFO
    check_seeks(path, random)


@pytest.mark.parametrize(
    ("suffix", "channels", "lossless"),
    [("mp4", 3, False), ("mp4", 3, True), ("mkv", 3, False), ("webm", 4, False), ("mov", 4, False), ("mov", 4, True)],
)
def test_seek_in_a_result(tmp_path, random, suffix: str, channels: int, lossless: bool) -> None:
    frames = panning_texture(random)[..., [0, 1, 2, 0][:channels]]
    check_seeks(write_video(tmp_path / f"a.{suffix}", frames, VideoSettings(25, lossless=lossless)), random)


def test_a_seek_does_not_decode_the_whole_stream(tmp_path, random, monkeypatch) -> None:
    video = probe(encode(tmp_path / "a.ts", panning_texture(random), gop=GOP))
    times: list[int] = []

    def record_times(frames: Iterable[av.VideoFrame], stream: av.VideoStream) -> Iterator[av.VideoFrame]:
        for frame in frames:
            times.append(frame.pts or 0)
            yield frame

    monkeypatch.setattr("tempcons.video.read.deinterlace", record_times)
    next(read_pyav(video, [COUNT - 5]))
    assert 0 < len(times) <= 2 * GOP
