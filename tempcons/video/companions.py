"""Subtitles, chapters and metadata of a source, copied to the edited video."""

import logging
import math
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from fractions import Fraction
from pathlib import Path
from typing import Any

import av
from av.container import InputContainer, OutputContainer
from av.subtitles.stream import SubtitleStream

log = logging.getLogger(__name__)

OF_THE_FILE = {"major_brand", "minor_version", "compatible_brands", "encoder", "duration", "timecode"}  # not copied
LOCATION = ("location", "gps", "xyz")  # in the name of a tag
SUBTITLES = {"mp4": "mov_text", "mov": "mov_text", "matroska": "ass", "webm": "webvtt"}
OF_TRACKS = ("language", "title", "handler_name")
# Languages with two codes, of which FFmpeg writes one alone into a MOV.
IN_MOV = {"deu": "ger", "fre": "fra", "nld": "dut", "swe": "sve", "ell": "gre", "isl": "ice", "zho": "chi"}
IN_MOV |= {"cze": "ces", "rum": "ron", "nob": "nor"}


@dataclass(frozen=True)
class Part:
    """A video between two times, in seconds from its start."""

    source: Path
    start_s: float = 0.0
    end_s: float = math.inf
    with_location: bool = True  # whether its metadata includes where it was filmed

    def clip(self, start_s: float, end_s: float) -> tuple[float, float] | None:
        """What the part has of a span of the source, in seconds from the part's start; None: nothing."""
        start_s, end_s = max(start_s, self.start_s) - self.start_s, min(end_s, self.end_s) - self.start_s
        return (start_s, end_s) if start_s < end_s else None


def words_of(source: InputContainer, part: Part) -> dict[str, str]:
    """Title, date and the like. Matroska writes such names in capitals."""
    named = {name.lower() if name.isupper() else name: value for name, value in source.metadata.items()}
    location = {name for name in named if not part.with_location and any(word in name.lower() for word in LOCATION)}
    if location:
        log.info("render: the GPS position of %s is left out; render.keep_location=true keeps it", part.source.name)
    return {name: value for name, value in named.items() if name not in OF_THE_FILE | location}


def copy_words(track: av.stream.Stream, written: av.stream.Stream) -> None:
    """Give a track the language and the name of another."""
    words = {name: track.metadata[name] for name in OF_TRACKS if name in track.metadata}
    if written.container.format.name == "mov" and "language" in words:
        words["language"] = IN_MOV.get(words["language"], words["language"])
    written.metadata.update(words)


def chapters_of(source: InputContainer, part: Part) -> list[Any]:
    """The chapters of a part."""
    found = []
    for chapter in source.chapters():
        tick_s = float(chapter["time_base"] or 1)
        if span := part.clip(chapter["start"] * tick_s, chapter["end"] * tick_s):
            found.append({**chapter, "start": round(span[0] / tick_s), "end": round(span[1] / tick_s)})
    return found


def check_subtitles(source: InputContainer, path: Path) -> None:
    """Name the subtitles that can't come along."""
    lost = [str(number) for number, track in enumerate(source.streams.subtitles, start=1) if not _is_text(track)]
    if lost:
        found = f"subtitles {', '.join(lost)} of {path.name} are pictures, or text that FFmpeg can't read"
        log.warning("clip: %s; the edited video lacks them", found)


def _is_text(track: SubtitleStream) -> bool:
    return track.codec_context is not None and track.codec.text_sub


def subtitle_packets(container: OutputContainer, source: InputContainer, part: Part) -> Iterator[av.Packet]:
    """Packets of the subtitles of a part, moved to its start."""
    tracks = {track.index: track for track in source.streams.subtitles if _is_text(track)}
    written = {index: _written(container, track) for index, track in tracks.items()}
    origin_s = (source.start_time or 0) / av.time_base
    for packet in source.demux(*tracks.values()) if tracks else ():
        if packet.pts is None or not packet.size:
            continue
        start_s = float(packet.pts * packet.time_base) - origin_s
        span = part.clip(start_s, start_s + float((packet.duration or 0) * packet.time_base))
        with suppress(av.FFmpegError):  # a damaged one
            if span and (text := _in_the_form_of(written[packet.stream.index], packet)):
                text.stream, text.time_base = written[packet.stream.index], Fraction(1, 1000)
                text.pts = text.dts = round(1000 * span[0])
                text.duration = round(1000 * (span[1] - span[0]))
                yield text


def _in_the_form_of(written: SubtitleStream, packet: av.Packet) -> av.Packet | None:
    """A packet with the same text; None where there is none."""
    if packet.stream.codec.name == written.codec.name:
        return packet  # FFmpeg would lose where a style ends
    subtitle = packet.stream.codec_context.decode2(packet)
    return written.codec_context.encode_subtitle(subtitle) if subtitle else None


def _written(container: OutputContainer, track: SubtitleStream) -> SubtitleStream:
    """A track for the same text, in the form that the container has for it."""
    track.codec_context.open(strict=False)  # which finds its styles
    written = container.add_stream(SUBTITLES[container.format.name])
    assert isinstance(written, SubtitleStream)
    written.codec_context.subtitle_header = track.codec_context.subtitle_header
    copy_words(track, written)
    written.disposition = track.disposition
    return written
