"""Copy the subtitles, chapters and metadata of a source to the edited video."""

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

from tempcons.video.location import has_position, is_location_tag, log_left_out
from tempcons.video.read import open_video
from tempcons.video.tracks import tag_text

log = logging.getLogger(__name__)

FILE_FORMAT_TAGS = {"major_brand", "minor_version", "compatible_brands", "encoder", "duration", "timecode"}
SUBTITLE_CODECS = {"mp4": "mov_text", "mov": "mov_text", "matroska": "ass", "webm": "webvtt"}
TRACK_TAGS = ("language", "title", "handler_name")
# These languages have two codes, and FFmpeg writes only one of them into a MOV.
MOV_LANGUAGE_CODES = {"deu": "ger", "fre": "fra", "nld": "dut", "swe": "sve", "ell": "gre", "isl": "ice", "zho": "chi"}
MOV_LANGUAGE_CODES |= {"cze": "ces", "rum": "ron", "nob": "nor"}


@dataclass(frozen=True)
class Part:
    """A time range of a source video, in seconds from its start."""

    source: Path
    start_s: float = 0.0
    end_s: float = math.inf
    with_location: bool = True  # whether to copy the GPS position with the metadata
    joins_s: tuple[float, ...] = ()  # see :attr:`~tempcons.video.display.VideoInfo.joins_s`

    def clip(self, start_s: float, end_s: float) -> tuple[float, float] | None:
        """Intersect a time span of the source with this part, in seconds from the part's start; None if it is empty."""
        start_s = max(start_s, self.start_s) - self.start_s
        end_s = min(end_s, self.end_s) - self.start_s
        return (start_s, end_s) if start_s < end_s else None


def container_metadata(source: InputContainer, part: Part) -> dict[str, str]:
    """Return the tags to copy, such as title and date. Matroska's upper-case names are converted to lower case."""
    tags = {name.lower() if name.isupper() else name: value for name, value in source.metadata.items()}
    return _copied_tags({name: value for name, value in tags.items() if name not in FILE_FORMAT_TAGS}, part)


def _copied_tags(tags: dict[str, str], part: Part) -> dict[str, str]:
    kept = {name: value for name, value in tags.items() if part.with_location or not is_location_tag(name, value)}
    if len(kept) < len(tags):
        log_left_out("the GPS position", part.source)
    return {tag_text(name): tag_text(value) for name, value in kept.items()}


def copy_track_metadata(track: av.stream.Stream, output: av.stream.Stream, part: Part) -> None:
    """Copy the language and name of a track to an output track."""
    tags = {name: track.metadata[name] for name in TRACK_TAGS if name in track.metadata}
    if output.container.format.name == "mov" and "language" in tags:
        tags["language"] = MOV_LANGUAGE_CODES.get(tags["language"], tags["language"])
    output.metadata.update(_copied_tags(tags, part))


def clipped_chapters(source: InputContainer, part: Part) -> list[Any]:
    """Return the chapters that overlap a part, with times relative to its start."""
    chapters = []
    for chapter in source.chapters():
        tick_s = float(chapter["time_base"] or 1)
        if span := part.clip(chapter["start"] * tick_s, chapter["end"] * tick_s):
            times = {"start": round(span[0] / tick_s), "end": round(span[1] / tick_s)}
            chapters.append({**chapter, **times, "metadata": _copied_tags(chapter["metadata"], part)})
    return chapters


def check_subtitles(source: InputContainer, path: Path) -> None:
    """Warn about subtitle tracks that can't be copied."""
    unreadable = [str(number) for number, track in enumerate(source.streams.subtitles, start=1) if not _is_text(track)]
    if unreadable:
        finding = f"subtitles {', '.join(unreadable)} of {path.name} are pictures, or text that FFmpeg can't read"
        log.warning("clip: %s; the edited video lacks them", finding)


def _is_text(track: SubtitleStream) -> bool:
    return track.codec_context is not None and track.codec_context.codec.text_sub


def subtitle_packets(container: OutputContainer, source: InputContainer, part: Part) -> Iterator[av.Packet]:
    """Yield the subtitle packets of a part, with times relative to its start."""
    tracks = {track.index: track for track in source.streams.subtitles if _is_text(track)}
    for index in _tracks_with_position(part.source) if tracks and not part.with_location else ():
        log_left_out("a text track with the GPS position", part.source)
        del tracks[index]
    output = {index: _add_subtitle_track(container, track, part) for index, track in tracks.items()}
    origin_s = (source.start_time or 0) / av.time_base
    for packet in source.demux(*tracks.values()) if tracks else ():
        if packet.pts is None or not packet.size:
            continue
        start_s = float(packet.pts * packet.time_base) - origin_s
        span = part.clip(start_s, start_s + float((packet.duration or 0) * packet.time_base))
        with suppress(av.FFmpegError):  # skip a damaged packet
            if span and (text := _convert_subtitle(packet, tracks[packet.stream_index], output[packet.stream_index])):
                text.stream = output[packet.stream_index]
                text.time_base = Fraction(1, 1000)
                text.pts = text.dts = round(1000 * span[0])
                text.duration = round(1000 * (span[1] - span[0]))
                yield text


def _tracks_with_position(source: Path) -> set[int]:
    """Return the indices of the text tracks that give a position at any time, as those of drones and dashcams do."""
    with open_video(source) as video:
        packets = video.demux(*filter(_is_text, video.streams.subtitles))
        return {packet.stream_index for packet in packets if packet.size and has_position(bytes(packet))}


def _convert_subtitle(packet: av.Packet, track: SubtitleStream, output: SubtitleStream) -> av.Packet | None:
    """Convert a subtitle packet to the output track's codec; return None if it has no text."""
    if track.codec_context.codec.name == output.codec_context.codec.name:
        return packet  # re-encoding would lose the end of a text style
    subtitle = track.codec_context.decode2(packet)
    return output.codec_context.encode_subtitle(subtitle) if subtitle else None


def _add_subtitle_track(container: OutputContainer, track: SubtitleStream, part: Part) -> SubtitleStream:
    """Add an output track for the same subtitles, in the codec that the container supports."""
    track.codec_context.open(strict=False)  # fills in ``subtitle_header``, which holds the text styles
    output = container.add_stream(SUBTITLE_CODECS[container.format.name])
    assert isinstance(output, SubtitleStream)
    output.codec_context.subtitle_header = track.codec_context.subtitle_header
    copy_track_metadata(track, output, part)
    output.disposition = track.disposition
    return output
