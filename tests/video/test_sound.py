"""Audio is copied or re-encoded, and stays in sync with the frames."""

import logging
from pathlib import Path

import av
import numpy as np
import pytest
from videos import encode, moving_square

from tempcons.video.companions import Part
from tempcons.video.read import probe
from tempcons.video.sound import check_sound, playable_tracks
from tempcons.video.write import VideoSettings, settings_like, write_video

pytestmark = pytest.mark.slow

FRAMES = moving_square(20)


def sound_packets(path) -> list[tuple[float, bytes]]:
    """Return each audio packet as (seconds after the first frame, bytes)."""
    with av.open(str(path)) as container:
        start = next(container.decode(video=0)).time
        assert start is not None
    with av.open(str(path)) as container:
        stream = container.streams.audio[0]
        packets = []
        for packet in container.demux(stream):
            if packet.size and packet.pts is not None and stream.time_base is not None:
                packets.append((float(packet.pts * stream.time_base) - start, bytes(packet)))
        return packets


def rewrite(source: Path, path: Path) -> Path:
    """Write the frames as a run does, with the times, colour tags and audio of the source."""
    video = probe(source)
    return write_video(path, FRAMES[: len(video)], settings_like(source, float(video.fps), video.timestamps_s))


@pytest.mark.parametrize("suffix", [".mp4", ".mkv"])
def test_sound_is_copied_bit_for_bit(tmp_path, suffix: str) -> None:
    source = encode(tmp_path / "s.mp4", FRAMES, sound_s=1.5)
    settings = VideoSettings(fps=25, source=Part(source))
    path = write_video(tmp_path / f"a{suffix}", FRAMES, settings)
    expected = sound_packets(source)
    actual = sound_packets(path)
    assert len(expected) > 10
    assert [data for _, data in actual] == [data for _, data in expected]
    np.testing.assert_allclose([t for t, _ in actual], [t for t, _ in expected], atol=2e-3)


def test_sound_of_a_part_starts_with_the_part(tmp_path) -> None:
    source = encode(tmp_path / "s.mp4", FRAMES, sound_s=0.8)
    settings = VideoSettings(fps=25, source=Part(source, start_s=0.2, end_s=0.6))
    actual = sound_packets(write_video(tmp_path / "a.mp4", FRAMES[5:15], settings))
    inside = [(t - 0.2, data) for t, data in sound_packets(source) if 0.2 <= t < 0.6]
    assert [data for _, data in actual] == [data for _, data in inside]
    np.testing.assert_allclose([t for t, _ in actual], [t for t, _ in inside], atol=2e-3)


@pytest.mark.parametrize("name", ["s.avi", "s.mkv"])
def test_mp3_sound_is_copied(tmp_path, name: str) -> None:
    source = encode(tmp_path / name, FRAMES, codec="mpeg4", sound_s=0.8, sound_codec="libmp3lame", sound_rate=44100)
    assert list(playable_tracks(source).values()) == ["copy"]
    expected = sound_packets(source)
    actual = sound_packets(rewrite(source, tmp_path / "out.mp4"))
    assert len(expected) > 20
    assert [data for _, data in actual] == [data for _, data in expected]


@pytest.mark.parametrize(
    ("name", "codec", "rate"),
    [
        ("s.avi", "pcm_s16le", 16000),
        ("s.mov", "pcm_mulaw", 8000),
        ("s.mkv", "pcm_u8", 16000),
        ("s.webm", "libopus", 48000),
        ("s.mkv", "ac3", 48000),
        ("s.avi", "ac3", 48000),
        ("s.mkv", "flac", 44100),
    ],
)
def test_poorly_supported_audio_codecs_become_aac(tmp_path, name: str, codec: str, rate: int) -> None:
    picture = "libvpx" if name == "s.webm" else "mpeg4"
    source = encode(tmp_path / name, FRAMES, codec=picture, sound_s=0.8, sound_codec=codec, sound_rate=rate)
    assert list(playable_tracks(source).values()) == ["encode"]
    with av.open(str(rewrite(source, tmp_path / "out.mp4"))) as container:
        [track] = container.streams.audio
        assert track.codec_context.name == "aac"
        assert sum(frame.samples for frame in container.decode(track)) / rate == pytest.approx(0.8, abs=0.15)


def unknown_second_track(path: Path) -> Path:
    """Write a video with two audio tracks, the second in an unknown codec."""
    single_track = encode(path.with_name("one.mp4"), FRAMES, sound_s=0.8)
    with av.open(str(single_track)) as source, av.open(str(path), "w") as container:
        streams = [source.streams.video[0], source.streams.audio[0]]
        written = [container.add_stream_from_template(stream) for stream in [*streams, streams[1]]]
        for packet in list(source.demux()):
            if packet.dts is None:
                continue
            copies = written[1:] if packet.stream.type == "audio" else written[:1]
            data = bytes(packet)
            times = (packet.pts, packet.dts, packet.time_base)
            for stream in copies:
                copy = av.Packet(data)
                copy.pts, copy.dts, copy.time_base = times
                copy.is_keyframe, copy.stream = packet.is_keyframe, stream
                container.mux(copy)
    content = path.read_bytes()
    details = content.rindex(b"esds")
    name = content.rindex(b"mp4a", 0, details)
    path.write_bytes(content[:name] + b"zzzz" + content[name + 4 : details] + b"free" + content[details + 4 :])
    return path


def test_undecodable_track_is_reported_and_dropped(tmp_path, caplog) -> None:
    source = unknown_second_track(tmp_path / "spatial.mp4")
    with av.open(str(source)) as video, caplog.at_level(logging.WARNING):
        check_sound(video, source)
    assert "sound track 2 of 2 of spatial.mp4 can't be decoded" in caplog.text
    with av.open(str(rewrite(source, tmp_path / "out.mp4"))) as container:
        assert [track.codec_context.name for track in container.streams.audio] == ["aac"]


def test_audio_before_the_first_frame_is_kept(tmp_path) -> None:
    source = encode(tmp_path / "s.mp4", FRAMES[:10], times=list(range(10, 20)), sound_s=0.8)
    path = rewrite(source, tmp_path / "out.mp4")
    expected = sound_packets(source)
    actual = sound_packets(path)
    assert expected[0][0] < -0.35
    assert [data for _, data in actual] == [data for _, data in expected]
    np.testing.assert_allclose([t for t, _ in actual], [t for t, _ in expected], atol=2e-3)


def test_frames_and_sound_keep_their_times_after_dropped_frames(tmp_path) -> None:
    ticks = [0, 1, 2, 3, 4, 5, 9, 10, 11, 12, 13, 14]
    source = encode(tmp_path / "s.avi", FRAMES[:12], codec="mpeg4", times=ticks, sound_s=0.6, sound_codec="pcm_s16le")
    video = probe(rewrite(source, tmp_path / "out.mp4"))
    np.testing.assert_allclose(video.timestamps_s - video.timestamps_s[0], np.array(ticks) / 25, atol=1e-4)


def test_the_last_frame_lasts_as_long_as_the_one_before(tmp_path) -> None:
    source = encode(tmp_path / "s.mp4", FRAMES[:6], times=[0, 3, 6, 9, 10, 11])
    with av.open(str(rewrite(source, tmp_path / "out.mp4"))) as container:
        assert (container.duration or 0) / av.time_base == pytest.approx(12 / 25, abs=1e-3)


def test_audio_with_repeated_timestamps_is_complete(tmp_path) -> None:
    """Recorded calls have such timestamps."""
    whole = encode(tmp_path / "whole.mkv", FRAMES, codec="mpeg4", sound_s=0.8, sound_codec="ac3", sound_rate=48000)
    with av.open(str(whole)) as source, av.open(str(tmp_path / "call.mkv"), "w") as container:
        written = {stream.index: container.add_stream_from_template(stream) for stream in source.streams}
        for packet in source.demux():
            if packet.dts is not None:
                if packet.stream.type == "audio":
                    packet.pts = packet.dts = max(packet.dts, 0) // 100 * 100
                packet.stream = written[packet.stream.index]
                container.mux(packet)
    with av.open(str(rewrite(tmp_path / "call.mkv", tmp_path / "out.mp4"))) as container:
        assert sum(frame.samples for frame in container.decode(audio=0)) / 48000 == pytest.approx(0.8, abs=0.05)


def test_gap_in_the_audio_survives_reencoding(tmp_path) -> None:
    whole = encode(tmp_path / "whole.mkv", np.repeat(FRAMES, 4, 0), sound_s=3.0, sound_codec="ac3", sound_rate=48000)
    with av.open(str(whole)) as source, av.open(str(tmp_path / "gap.mkv"), "w") as container:
        written = {stream.index: container.add_stream_from_template(stream) for stream in source.streams}
        for packet in source.demux():
            lost = packet.stream.type == "audio" and 1.0 < float((packet.pts or 0) * packet.time_base) < 2.0
            if packet.dts is not None and not lost:
                packet.stream = written[packet.stream.index]
                container.mux(packet)
    settings = VideoSettings(fps=25, source=Part(tmp_path / "gap.mkv"))
    times = np.array(
        [t for t, _ in sound_packets(write_video(tmp_path / "out.mp4", np.repeat(FRAMES, 4, 0), settings))]
    )
    assert times[-1] == pytest.approx(3.0, abs=0.1)


@pytest.mark.parametrize(
    ("codec", "rates"), [("aac", (48000, 48000, 48000)), ("ac3", (48000, 48000)), ("aac", (48000, 32000))]
)
@pytest.mark.parametrize("interlaced", [False, True])
def test_joined_recordings_keep_all_their_sound_in_step(tmp_path, codec, rates, interlaced) -> None:
    options = {"sound_s": 1.0, "sound_codec": codec, "interlaced": interlaced}
    parts = [
        encode(tmp_path / f"{n}.ts", moving_square(30), sound_rate=rate, **options) for n, rate in enumerate(rates)
    ]
    source = tmp_path / "joined.ts"
    source.write_bytes(b"".join(part.read_bytes() for part in parts))
    video = probe(source)
    assert len(video) == 30 * len(parts)
    result = write_video(tmp_path / "out.mp4", moving_square(len(video)), settings_like(source, 25, video.timestamps_s))
    with av.open(result) as container:
        sound = [(frame.time, frame.to_ndarray().std()) for frame in container.decode(audio=0)]
    loud = np.array([time for time, level in sound if level > 0.02]) - probe(result).timestamps_s[0]
    for start in 1.2 * np.arange(len(parts)):  # each recording has 1 s of sound in 1.2 s of video
        own = loud[(loud > start - 0.1) & (loud < start + 1.1)]
        assert (own.min(), own.max()) == pytest.approx((start, start + 1), abs=0.07)
