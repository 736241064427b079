"""Subtitles, chapters and metadata are copied to the edited video."""

import logging
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
import pytest
from av.subtitles.subtitle import SubtitleSet
from videos import encode, moving_square

from tempcons.video.companions import Part, check_subtitles
from tempcons.video.read import probe
from tempcons.video.write import VideoSettings, settings_like, write_video

pytestmark = pytest.mark.slow

FRAMES = moving_square(50)
MS = Fraction(1, 1000)
TAGS = {"title": "My talk", "artist": "Me", "creation_time": "2026-05-04T10:11:12.000000Z", "comment": "take 3"}
TEXTS = {(200, 900): b"Hello there", (1200, 1900): b"Good bye"}
CHAPTERS = {(0, 800): "Intro", (800, 2000): "Second"}


def default_subtitle_header() -> bytes | None:
    """Return the header of subtitles without text styles."""
    plain = av.CodecContext.create("subrip", "r")
    plain.open()
    return plain.subtitle_header


def annotated_video(path: Path, subtitles: str) -> Path:
    """Write a two-second video with audio, subtitles, chapters and a title."""
    talk = encode(path.with_name("talk.mp4"), FRAMES, sound_s=2)
    with av.open(str(talk)) as source, av.open(str(path), "w") as container:
        container.metadata.update(TAGS)
        container.set_chapters(
            [
                {"id": start, "start": start, "end": end, "time_base": MS, "metadata": {"title": title}}
                for (start, end), title in CHAPTERS.items()
            ]
        )
        tracks = [container.add_stream_from_template(track) for track in source.streams]
        tracks[1].metadata["language"] = "deu"
        text = container.add_stream(subtitles)
        text.metadata["language"] = "fre"
        text.codec_context.subtitle_header = default_subtitle_header()
        for packet in source.demux():
            if packet.dts is not None:
                packet.stream = tracks[packet.stream.index]
                container.mux(packet)
        for (start, end), dialogue in TEXTS.items():
            packet = text.codec_context.encode_subtitle(
                SubtitleSet.create(b"0,0,Default,,0,0,0,," + dialogue, 0, end - start)
            )
            packet.pts = packet.dts = start
            packet.duration, packet.time_base, packet.stream = end - start, MS, text
            container.mux(packet)
    return path


def read_chapters(container) -> dict[tuple[int, int], str]:
    """Map each chapter's start and end in ms to its title."""
    titles = {}
    for chapter in container.chapters():
        start, end = (chapter[name] * chapter["time_base"] / MS for name in ("start", "end"))
        titles[start, end] = chapter["metadata"]["title"]
    return titles


def read_subtitles(path: Path) -> dict[tuple[int, int], bytes]:
    """Map each subtitle's start and end in ms to its text."""
    texts = {}
    with av.open(str(path)) as container:
        for packet in container.demux(container.streams.subtitles[0]):
            for subtitle in packet.decode() if packet.size > 2 else ():
                start = round(1000 * packet.pts * packet.time_base)
                length = round(1000 * packet.duration * packet.time_base)
                texts[start, start + length] = subtitle.ass.split(b",", 8)[-1].strip()
    return texts


@pytest.mark.parametrize(("suffix", "subtitles"), [("mp4", "mov_text"), ("mkv", "subrip"), ("mkv", "ass")])
def test_subtitles_chapters_title_date_and_languages_are_kept(tmp_path, suffix: str, subtitles: str) -> None:
    source = annotated_video(tmp_path / f"a.{suffix}", subtitles)
    path = write_video(tmp_path / "out.mp4", FRAMES, settings_like(source, 25, probe(source).timestamps_s))
    assert read_subtitles(path) == read_subtitles(source)
    assert list(read_subtitles(path).values()) == list(TEXTS.values())
    with av.open(str(path)) as container:
        assert TAGS.items() - {("comment", "take 3")} <= container.metadata.items()
        assert container.metadata["comment"].endswith("; take 3")
        assert read_chapters(container) == CHAPTERS
        assert [track.language for track in list(container.streams)[1:3]] == ["deu", "fre"]
    assert b"\xa9nam" in path.read_bytes()  # the title that players show


def test_subtitle_text_styles_keep_their_extent(tmp_path, monkeypatch) -> None:
    monkeypatch.setitem(TEXTS, (200, 900), rb"{\i1}Hello{\i0} there")
    source = annotated_video(tmp_path / "a.mp4", "mov_text")
    path = write_video(tmp_path / "out.mp4", FRAMES, VideoSettings(25, source=Part(source)))
    assert read_subtitles(path) == read_subtitles(source)
    assert read_subtitles(path)[200, 900].endswith(rb"{\i1}Hello{\r} there")


def test_languages_are_kept_in_a_transparent_video(tmp_path) -> None:
    settings = VideoSettings(25, source=Part(annotated_video(tmp_path / "a.mkv", "subrip")))
    path = write_video(tmp_path / "out.mov", np.pad(FRAMES, ((0, 0),) * 3 + ((0, 1),)), settings)
    with av.open(str(path)) as container:
        assert [track.language for track in list(container.streams)[1:3]] == ["ger", "fra"]


def test_phone_metadata_is_kept_and_location_only_on_request(tmp_path) -> None:
    tags = {"com.apple.quicktime.make": "Apple", "com.apple.quicktime.location.ISO6709": "+48.1+011.5/"}
    with av.open(str(tmp_path / "a.mov"), "w", options={"movflags": "use_metadata_tags"}) as container:
        container.metadata.update(tags)
        stream = container.add_stream("libx264", rate=25, width=64, height=48)
        container.mux([*stream.encode(av.VideoFrame.from_ndarray(FRAMES[0])), *stream.encode()])
    path = write_video(tmp_path / "out.mp4", FRAMES, VideoSettings(25, source=Part(tmp_path / "a.mov")))
    with av.open(str(path)) as container:
        assert tags.items() <= container.metadata.items()
    for keep_location in (False, True):
        settings = settings_like(tmp_path / "a.mov", 25, np.zeros(1), keep_location)
        with av.open(str(write_video(tmp_path / "out.mp4", FRAMES, settings))) as container:
            assert container.metadata["com.apple.quicktime.make"] == "Apple"
        assert (b"+48.1+011.5" in path.read_bytes()) == keep_location


def test_subtitles_and_chapters_are_shifted_to_the_part(tmp_path) -> None:
    source = annotated_video(tmp_path / "a.mp4", "mov_text")
    path = write_video(tmp_path / "out.mp4", FRAMES[:25], VideoSettings(25, source=Part(source, 0.5, 1.5)))
    assert read_subtitles(path) == {(0, 400): b"Hello there", (700, 1000): b"Good bye"}
    with av.open(str(path)) as container:
        chapters = read_chapters(container)
    assert chapters == {(0, 300): "Intro", (300, 1000): "Second"}


def test_bitmap_subtitles_are_reported(tmp_path, caplog) -> None:
    with av.open(str(tmp_path / "a.mkv"), "w") as container:
        packet = av.Packet(b"picture")
        packet.pts = 0
        packet.time_base = MS
        packet.stream = container.add_mux_stream("hdmv_pgs_subtitle")
        container.mux(packet)
    with caplog.at_level(logging.WARNING), av.open(str(tmp_path / "a.mkv")) as container:
        check_subtitles(container, tmp_path / "a.mkv")
    assert "subtitles 1 of a.mkv are pictures" in caplog.text


def test_latin_1_title_is_kept(tmp_path) -> None:
    with av.open(str(tmp_path / "a.avi"), "w") as container:
        container.metadata["title"] = "Gespräch".encode("latin-1").decode(errors="surrogateescape")
        stream = container.add_stream("mpeg4", rate=25, width=64, height=48)
        container.mux([*stream.encode(av.VideoFrame.from_ndarray(FRAMES[0])), *stream.encode()])
    source = tmp_path / "a.avi"
    assert b"Gespr\xe4ch" in source.read_bytes()
    with av.open(
        str(write_video(tmp_path / "out.mp4", FRAMES, settings_like(source, 25, np.arange(50) / 25)))
    ) as written:
        assert written.metadata["title"] == "Gespräch"
