"""A result keeps what a video editor needs: the source's bit depth, colours and timecode."""

import logging
from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
from edited_files import CHANGE, PATCH, read, write_edited
from videos import encode, moving_square, read_all

from tempcons.video.read import probe, read_pyav
from tempcons.video.timecode import advance_timecode
from tempcons.video.tone_map import tone_map
from tempcons.video.write import VideoSettings, write_video

LUMA = np.broadcast_to(np.arange(200, 712, dtype=np.uint16), (48, 512))  # 10 bits, a step for each column
NTSC = Fraction(30000, 1001)


def ten_bit_ramp(path: Path, codec: str, options: dict[str, str]) -> Path:
    planes = np.dstack([LUMA, np.full_like(LUMA, 500), np.full_like(LUMA, 530)])
    with av.open(str(path), "w") as container:
        stream = container.add_stream(codec, rate=25, options=options)
        assert isinstance(stream, av.VideoStream)
        stream.height, stream.width, stream.pix_fmt = *LUMA.shape, "yuv422p10le"
        for _ in range(3):
            frame = av.VideoFrame(512, 48, "yuv422p10le")
            for index, plane in enumerate(frame.planes):
                plane.update(np.ascontiguousarray(planes[:, : plane.width, index]))
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
    return path


def first_luma(path: Path) -> np.ndarray:
    """Return the coded luma (H, W) of the first frame of a 10-bit video."""
    with av.open(str(path)) as container:
        frame = next(container.decode(video=0))
    assert frame.format.name.endswith("p10le")
    return np.frombuffer(bytes(frame.planes[0]), np.uint16).reshape(frame.height, -1)[:, : frame.width].astype(int)


@pytest.mark.parametrize(
    ("codec", "options", "result_codec"),
    [("prores_ks", {}, "h264"), ("libx265", {"x265-params": "log-level=none:lossless=1"}, "hevc")],
)
def test_a_10_bit_video_keeps_its_luma_values(tmp_path, codec: str, options: dict, result_codec: str) -> None:
    source = ten_bit_ramp(tmp_path / "a.mov", codec, options)
    result = write_edited(read(source))
    change = first_luma(result) - first_luma(source)
    assert probe(result).codec == result_codec
    assert len(np.unique(first_luma(result))) > 0.9 * len(np.unique(first_luma(source)))
    assert abs(change[:, 48:].mean()) < 0.3
    assert np.abs(change[:, 48:]).mean() < 0.6
    assert change[PATCH].mean() == pytest.approx(CHANGE * 876 / 255, abs=1)


@pytest.mark.parametrize(
    ("codec", "pixel_format", "rotation"),
    [
        ("prores_ks", "yuva444p10le", 0),
        ("libx264", "yuv420p10le", 90),
        ("r210", "gbrp10le", 0),
        ("png", "rgb48be", 0),
        ("png", "gray16be", 0),
    ],
)
def test_other_deep_pixel_formats(tmp_path, codec: str, pixel_format: str, rotation: int) -> None:
    clip = read(encode(tmp_path / "a.mov", moving_square(3), pixel_format=pixel_format, codec=codec, rotation=rotation))
    result = write_edited(clip)
    expected = clip.frames.take(slice(None)).astype(int)
    expected[:, *PATCH] += CHANGE
    assert probe(result).depth == 10
    assert np.abs(read_all(result) - expected).mean() < 1.5


def test_a_deep_transparent_video_keeps_depth_and_alpha(tmp_path) -> None:
    frames = np.stack([np.dstack([LUMA * 61] * 3 + [np.where(LUMA < 600, 65535, 0)])] * 2).astype(np.uint16)
    source = write_video(tmp_path / "a.mov", frames, VideoSettings(25, lossless=True))
    written = next(read_pyav(probe(write_edited(read(source))), [0], deep=True))
    assert np.abs(written.astype(int) - frames[0])[:, 48:].mean() < 64
    assert len(np.unique(written[40, :, 1])) > 400


def test_requested_8_bit_output_is_logged(tmp_path, caplog) -> None:
    with caplog.at_level(logging.INFO):
        result = write_edited(read(ten_bit_ramp(tmp_path / "a.mov", "prores_ks", {})), keep_depth=False)
    assert probe(result).depth == 8
    assert "a.mov has 10 bits per channel; the result has 8" in caplog.text


def test_a_folder_of_16_bit_frames_gives_10_bits_or_all_16(tmp_path) -> None:
    frames = np.stack([np.dstack([LUMA * 61 + index] * 3) for index in range(3)])
    (tmp_path / "frames").mkdir()
    for index, frame in enumerate(frames):
        cv2.imwrite(str(tmp_path / "frames" / f"{index}.png"), frame)
    clip = read(tmp_path / "frames")
    expected = 64 + 876 * (frames[0, :, 48:, 0] / 65535)
    assert np.abs(first_luma(write_edited(clip))[:, 48:] - expected).max() < 4
    frames[:, *PATCH] += 257 * CHANGE
    exact = probe(write_edited(clip, lossless=True))
    np.testing.assert_array_equal(np.stack(list(read_pyav(exact, range(3), deep=True))), frames)


@pytest.mark.parametrize("transfer", [16, 18], ids=["PQ", "HLG"])
def test_tone_mapping_is_monotonic_neutral_and_keeps_alpha(transfer: int) -> None:
    ramp = np.arange(0, 2**16, 16, dtype=np.uint16).reshape(-1, 1, 1).repeat(4, 2)
    mapped = tone_map(ramp, transfer, primaries=9, deep=True).astype(int)
    assert (np.diff(mapped[:, 0, 1]) >= 0).all()
    assert mapped[0, 0, 1] == 0
    assert mapped[-1, 0, 1] > 65500
    assert np.ptp(mapped[..., :3], axis=2).max() < 16
    np.testing.assert_array_equal(mapped[..., 3], ramp[..., 3])


def test_the_layer_of_a_full_range_source_is_in_video_range(tmp_path) -> None:
    skin = np.full((3, 48, 64, 3), np.array([225, 190, 170]) - CHANGE, np.uint8)
    clip = read(encode(tmp_path / "a.mp4", skin, pixel_format="yuvj420p"))
    assert probe(clip.source).colour.full_range
    layer = write_edited(clip, layer=True).with_name("layer.mov")
    assert not probe(layer).colour.full_range
    np.testing.assert_allclose(read_all(layer)[0, 24, 24], [225, 190, 170, 255], atol=2)


def test_the_layer_has_the_size_of_an_odd_source(tmp_path) -> None:
    clip = read(encode(tmp_path / "a.mp4", moving_square(3, 47, 63), pixel_format="yuv444p"))
    assert probe(write_edited(clip, layer=True).with_name("layer.mov")).size == (47, 63)


@pytest.mark.parametrize(
    ("start", "frames", "rate", "stride", "expected"),
    [
        ("10:00:00:00", 27, Fraction(25), 1, "10:00:01:02"),
        ("10:00:00:00", 24, Fraction(24000, 1001), 1, "10:00:01:00"),
        ("10:00:59:29", 1, NTSC, 1, "10:01:00:00"),
        ("10:00:59;29", 1, NTSC, 1, "10:01:00;02"),
        ("10:01:00;02", 0, NTSC, 1, "10:01:00;02"),
        ("10:09:59;29", 1, NTSC, 1, "10:10:00;00"),
        ("00:00:00;00", 107_892, NTSC, 1, "01:00:00;00"),
        ("00:00:59;59", 1, 2 * NTSC, 1, "00:01:00;04"),
        ("23:59:59:24", 2, Fraction(25), 1, "00:00:00:01"),
        ("10:00:00:40", 0, Fraction(50), 2, "10:00:00:20"),
    ],
)
def test_timecode_arithmetic(start: str, frames: int, rate: Fraction, stride: int, expected: str) -> None:
    assert advance_timecode(start, float(frames / rate), rate, float(rate / stride)) == expected


@pytest.mark.parametrize(("suffix", "codec"), [("mov", "libx264"), ("mkv", "libx264"), ("mxf", "mpeg2video")])
def test_video_and_layer_have_the_timecode_of_their_first_frame(tmp_path, suffix: str, codec: str) -> None:
    with av.open(str(tmp_path / f"a.{suffix}"), "w") as container:
        container.metadata["timecode"] = "10:00:59;28"
        stream = container.add_stream(codec, rate=NTSC, width=64, height=48)
        assert isinstance(stream, av.VideoStream)
        for pixels in moving_square(8):
            container.mux(stream.encode(av.VideoFrame.from_ndarray(pixels, format="rgb24")))
        container.mux(stream.encode())
    result = write_edited(read(tmp_path / f"a.{suffix}", start=3), layer=True)
    for path in (result, result.with_name("layer.mov")):
        with av.open(str(path)) as written:
            assert [track.metadata["timecode"] for track in written.streams.data] == ["10:01:00;03"]
