"""Videos are decoded as a player displays them."""

import struct
from contextlib import ExitStack
from fractions import Fraction
from pathlib import Path

import av
import cv2
import numpy as np
import pytest
from av.stream import Disposition
from videos import encode, moving_square, read_all

from tempcons.errors import InputError
from tempcons.video.decord_reader import read_decord, why_not_decord
from tempcons.video.read import probe, read_pyav
from tempcons.video.tracks import check_video_tracks

pytestmark = pytest.mark.slow

FRAMES = moving_square(20)


def difference(a: np.ndarray, b: np.ndarray) -> float:
    return float(np.abs(a.astype(int) - b).mean())


@pytest.mark.parametrize("suffix", ["mp4", "mkv", "avi", "flv", "ts"])
def test_frames_come_back_in_order(tmp_path, suffix) -> None:
    decoded = read_all(encode(tmp_path / f"a.{suffix}", FRAMES))
    assert decoded.shape == FRAMES.shape
    assert difference(decoded, FRAMES) < 3
    assert difference(decoded[1:], FRAMES[:-1]) > difference(decoded[1:], FRAMES[1:])


def test_frames_are_read_by_id_after_a_seek(tmp_path) -> None:
    path = encode(tmp_path / "long.mp4", moving_square(400, 32, 32))
    ids = [310, 311, 350, 399]
    np.testing.assert_array_equal(np.stack(list(read_pyav(probe(path), ids))), read_all(path)[ids])


@pytest.mark.parametrize("mirrored", [False, True])
@pytest.mark.parametrize("rotation", [0, 90, 180, -90])
def test_frames_are_rotated_and_flipped_as_in_a_player(tmp_path, rotation: int, mirrored: bool) -> None:
    path = encode(tmp_path / "r.mp4", FRAMES, rotation=rotation, mirrored=mirrored)
    expected = np.rot90(FRAMES, rotation // 90, axes=(1, 2))[:, :, :: -1 if mirrored else 1]
    assert probe(path).size == expected.shape[1:3]
    assert difference(read_all(path), expected) < 3


@pytest.mark.parametrize("rotation", [0, 90])
def test_wide_pixels_become_square(tmp_path, rotation: int) -> None:
    path = encode(tmp_path / "p.mp4", FRAMES, rotation=rotation, pixel=Fraction(3, 2))
    height, width = FRAMES.shape[1:3]
    expected = np.stack([cv2.resize(frame, (width * 3 // 2, height)) for frame in FRAMES])
    assert difference(read_all(path), np.rot90(expected, rotation // 90, axes=(1, 2))) < 3
    assert why_not_decord(probe(path)) is not None


def test_a_variable_frame_rate_keeps_its_times(tmp_path) -> None:
    ticks = [0, 1, 2, 6, 7, 8, 20, 21, 22, 23]
    video = probe(encode(tmp_path / "v.mp4", FRAMES[:10], times=ticks))
    np.testing.assert_allclose(video.timestamps_s, np.array(ticks) / 25, atol=1e-6)
    assert not video.constant_rate
    assert probe(encode(tmp_path / "c.mp4", FRAMES)).constant_rate


def test_a_dropped_frame_of_an_avi_leaves_its_gap(tmp_path) -> None:
    ticks = [0, 1, 2, 3, 4, 5, 7, 8, 9, 10]
    path = encode(tmp_path / "d.avi", FRAMES[:10], codec="mpeg4", times=ticks)
    np.testing.assert_allclose(probe(path).timestamps_s, np.array(ticks) / 25)
    assert not probe(path).constant_rate
    assert difference(read_all(path), FRAMES[:10]) < 5


def test_frames_with_equal_timestamps_are_spread_out(tmp_path) -> None:
    path = encode(tmp_path / "r.mkv", FRAMES, times=[t - (t == 7) for t in range(20)], codec="libvpx")
    with av.open(str(path)) as container:
        assert sorted(packet.pts for packet in container.demux() if packet.pts is not None).count(240) == 2
    expected = np.arange(20) / 25
    np.testing.assert_allclose(probe(path).timestamps_s, expected, atol=1e-6)
    assert len(read_all(path)) == 20


def test_slow_drift_from_the_nominal_rate_is_not_a_constant_rate(tmp_path) -> None:
    frames = np.zeros((500, 32, 32, 3), np.uint8)
    times = [round(t * 1001 / 30) for t in range(500)]
    with_drift = probe(encode(tmp_path / "a.mkv", frames, rate=1000, times=times))
    np.testing.assert_allclose(with_drift.timestamps_s, np.array(times) / 1000, atol=1e-6)
    nominal_times = with_drift.timestamps_s[0] + np.arange(500) / float(with_drift.fps)
    assert not with_drift.constant_rate or np.abs(nominal_times - with_drift.timestamps_s).max() < 0.01


def test_joined_recordings_follow_each_other(tmp_path) -> None:
    part = encode(tmp_path / "part.ts", FRAMES, sound_s=0.8)
    (tmp_path / "joined.ts").write_bytes(2 * part.read_bytes())
    np.testing.assert_allclose(
        probe(tmp_path / "joined.ts").timestamps_s, probe(part).timestamps_s[0] + np.arange(40) / 25
    )
    assert difference(read_all(tmp_path / "joined.ts")[20:], FRAMES) < 3


def combing(frame: np.ndarray) -> float:
    """Measure how much each row differs from its neighbours."""
    intensities = frame.astype(float)
    return float(np.abs(intensities[1:-1] - (intensities[:-2] + intensities[2:]) / 2).mean())


def test_interlaced_videos_are_deinterlaced(tmp_path) -> None:
    wide = np.stack([np.roll(frame, 4 * t, axis=1) for t, frame in enumerate(moving_square(40, 96, 128))])
    fields = wide[::2].copy()
    fields[:, 1::2] = wide[1::2, 1::2]  # odd lines are half a frame later
    path = encode(tmp_path / "i.ts", fields, interlaced=True)
    decoded = read_all(path)
    assert len(decoded) == 20
    assert len(probe(path).timestamps_s) == 20
    assert min(difference(decoded[5], moment) for moment in wide[10:12]) < 1.5 < difference(fields[5], wide[10])
    assert combing(decoded[5]) < 0.5 * combing(fields[5])
    assert "interlaced" in str(why_not_decord(probe(encode(tmp_path / "i.mp4", fields, interlaced=True))))


@pytest.mark.parametrize(
    ("transfer", "signals", "intensities"),
    [(18, (0.38, 0.75, 1.0), (108, 233, 255)), (16, (0.38, 0.58, 0.70), (108, 232, 251))],
    ids=["HLG", "PQ"],
)
def test_hdr_is_tone_mapped_to_sdr(tmp_path, transfer: int, signals: tuple, intensities: tuple) -> None:
    """A grey card (26 cd/m2), a white sheet (203 cd/m2: ITU-R BT.2408, table 1), and a lamp that must not clip.

    The mastering display metadata must have no effect.
    """
    with av.open(str(tmp_path / "h.mp4"), "w") as container:
        stream = container.add_stream("libx264", rate=25)
        screen = "G(13250,34500)B(7500,3000)R(34000,16000)WP(15635,16450)L(10000000,1)"
        stream.options = {"x264-params": f"mastering-display={screen}:cll=1000,400"}
        stream.height, stream.width, stream.pix_fmt = 32, 64, "yuv420p10le"
        context = stream.codec_context
        context.colorspace, context.color_primaries, context.color_trc, context.color_range = 9, 9, transfer, 1
        frame = av.VideoFrame(64, 32, "yuv420p10le")
        luma = np.repeat(64 + 876 * np.array(signals), [20, 20, 24]).astype(np.uint16)[None].repeat(32, 0)
        for plane, values in zip(frame.planes, (luma, *[np.full((16, 32), 512, np.uint16)] * 2), strict=True):
            rows = np.zeros((len(values), plane.line_size // 2), np.uint16)
            rows[:, : values.shape[1]] = values
            plane.update(rows.tobytes())
        for _ in range(2):
            container.mux(stream.encode(frame))
        container.mux(stream.encode())
    decoded = read_all(tmp_path / "h.mp4")[0, 16, [10, 30, 52]]
    np.testing.assert_allclose(decoded, np.transpose([intensities] * 3), atol=4)
    assert "HDR" in str(why_not_decord(probe(tmp_path / "h.mp4")))


@pytest.mark.parametrize("pixel_format", ["gray", "yuv420p10le", "yuv444p"])
def test_other_pixel_formats_become_rgb(tmp_path, pixel_format: str) -> None:
    gray = np.repeat(FRAMES.mean(-1, keepdims=True).astype(np.uint8), 3, axis=-1)
    decoded = read_all(encode(tmp_path / "p.mp4", gray, pixel_format=pixel_format))
    assert decoded.dtype == np.uint8
    assert difference(decoded, gray) < 3


def test_frames_hidden_by_an_edit_list_are_left_out(tmp_path) -> None:
    # Frames before time 0 are coded but not shown: the muxer writes an edit list for them.
    path = encode(tmp_path / "e.mp4", FRAMES, times=[t - 8 for t in range(20)])
    assert len(probe(path)) == 12
    assert difference(read_all(path), FRAMES[8:]) < 3
    assert "counts 20" in str(why_not_decord(probe(path)))


def test_a_recording_that_starts_between_keyframes_begins_with_the_next_one(tmp_path) -> None:
    whole = encode(tmp_path / "whole.ts", FRAMES, gop=8)
    with av.open(str(whole)) as source, av.open(str(tmp_path / "a.ts"), "w") as cut:
        stream = cut.add_stream_from_template(source.streams.video[0])
        for packet in list(source.demux(video=0))[3:-1]:
            packet.stream = stream
            cut.mux(packet)
    assert difference(read_all(tmp_path / "a.ts"), FRAMES[8:]) < 3


def concatenate(path: Path, parts: list[Path], title: str = "") -> Path:
    """Concatenate the video tracks of several files into one track.

    If ``title`` is the stem of one of them, each gets its own track instead, and that one is the default.
    """
    with av.open(str(path), "w") as container, ExitStack() as stack:
        sources = [stack.enter_context(av.open(str(part))).streams.video[0] for part in parts]
        tracks = [container.add_stream_from_template(source) for source in (sources if title else sources[:1])]
        for track, part in zip(tracks, parts, strict=False):
            track.metadata["title"] = part.stem
            track.disposition = Disposition.default if part.stem == title else Disposition(0)
        start = 0
        for index, source in enumerate(sources):
            packets = [packet for packet in source.container.demux(source) if packet.dts is not None]
            for packet in packets:
                packet.pts, packet.dts = packet.pts + start, packet.dts + start
                packet.stream = tracks[index if title else 0]
                container.mux(packet)
            start = 0 if title else packets[-1].pts + packets[-1].duration
    return path


@pytest.mark.parametrize(("codec", "suffix"), [("libvpx", "webm"), ("libvpx-vp9", "mkv"), ("libx264", "ts")])
def test_video_of_varying_size_is_read_at_its_largest_size(tmp_path, codec: str, suffix: str) -> None:
    small = encode(tmp_path / f"small.{suffix}", FRAMES[:8, ::2, ::2], codec=codec)
    rotated = encode(tmp_path / f"turned.{suffix}", FRAMES[:8, :, 16:40], codec=codec)
    large = encode(tmp_path / f"large.{suffix}", FRAMES, codec=codec)
    path = concatenate(tmp_path / f"call.{suffix}", [small, large, rotated])
    assert probe(path).size == (48, 64)
    decoded = read_all(path)
    assert difference(decoded[:8], FRAMES[:8]) < 6
    assert difference(decoded[8:28], FRAMES) < 6
    assert difference(decoded[28:, :, 20:44], FRAMES[:8, :, 16:40]) < 6
    assert decoded[28:, :, :18].max() < 8
    assert "change their size" in str(why_not_decord(probe(path)))


@pytest.mark.parametrize("title", ["slides", "speaker"])
def test_default_video_track_is_read(tmp_path, caplog, title: str) -> None:
    videos = {"slides": FRAMES[::-1], "speaker": FRAMES}
    parts = [encode(tmp_path / f"{name}.mkv", frames, codec="libvpx") for name, frames in videos.items()]
    path = concatenate(tmp_path / "talk.mkv", parts, title)
    assert difference(read_all(path), videos[title]) < 6
    assert "video tracks" in str(why_not_decord(probe(path)))
    with av.open(str(path)) as container:
        check_video_tracks(container, path)
    assert f"2 video tracks: 0 (slides), 1 (speaker); {list(videos).index(title)} ({title}) is edited" in caplog.text


def with_clean_aperture(path: Path, width: int, height: int, down: int) -> Path:
    """Add a clean aperture of this size to a MOV, ``down`` pixels below the centre."""
    data = bytearray(path.read_bytes())
    added = struct.pack(">I4s8i", 40, b"clap", width, 1, height, 1, 0, 1, down, 1)
    for name in (b"moov", b"trak", b"mdia", b"minf", b"stbl", b"stsd", b"avc1"):
        index = data.rindex(name) - 4
        size = int.from_bytes(data[index : index + 4])
        data[index : index + 4] = (size + len(added)).to_bytes(4)
    path.write_bytes(data[: index + size] + added + data[index + size :])
    return path


@pytest.mark.parametrize(("rotation", "pixel_format"), [(0, "yuv420p"), (90, "yuv420p"), (0, "yuv422p10le")])
def test_only_the_clean_aperture_is_read(tmp_path, rotation: int, pixel_format: str) -> None:
    source = encode(tmp_path / "a.mov", FRAMES, rotation=rotation, pixel_format=pixel_format)
    path = with_clean_aperture(source, 58, 32, 6)
    assert difference(read_all(path), np.rot90(FRAMES[:, 14:46, 3:61], rotation // 90, axes=(1, 2))) < 3
    assert why_not_decord(probe(path)) is not None


def test_damaged_frames_are_reported(tmp_path) -> None:
    noise = np.random.default_rng(0).integers(0, 255, (20, 48, 64, 3), dtype=np.uint8)
    path = encode(tmp_path / "d.mp4", noise)
    data = bytearray(path.read_bytes())
    middle = len(data) // 2
    data[middle : middle + 4000] = bytes(4000)
    path.write_bytes(data)
    with pytest.raises(InputError, match=r"d\.mp4 is damaged: frame \d+"):
        read_all(path)


def test_decord_is_used_only_where_it_matches_a_player(tmp_path, monkeypatch) -> None:
    video = probe(encode(tmp_path / "g.mp4", FRAMES))
    assert why_not_decord(video) is None
    assert difference(np.stack(list(read_decord(video, range(20)))), FRAMES) < 4
    assert why_not_decord(probe(encode(tmp_path / "narrow.mp4", FRAMES[:, :, :16]))) is not None
    red = np.full((2, 720, 720, 3), (200, 60, 40), np.uint8)  # large and untagged: BT.709
    assert why_not_decord(probe(encode(tmp_path / "hd.mp4", red))) is not None
    monkeypatch.setattr("tempcons.video.decord_reader.DECORD_MAX_MB", 0)
    assert "MB" in str(why_not_decord(video))
