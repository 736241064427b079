"""Copy or re-encode a source's audio so that players support it. In an MP4, all but AAC and MP3 becomes AAC."""

import io
import logging
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from fractions import Fraction
from functools import cache
from itertools import islice
from pathlib import Path
from typing import Literal

import av
from av.audio.stream import AudioStream
from av.container import InputContainer, OutputContainer

from tempcons.video.companions import Part, copy_track_metadata
from tempcons.video.read import open_video
from tempcons.video.scan import MAX_BACKWARD_JUMP_S

log = logging.getLogger(__name__)

# Codecs that are copied. For MP4, those that all browsers and phones play; for the others, those their readers play.
PLAYABLE_CODECS = {"mp4": {"aac", "mp3"}, "mov": {"aac", "mp3", "pcm_s16le", "pcm_s24le"}, "webm": {"opus", "vorbis"}}
AAC_RATES = (96_000, 88_200, 64_000, 48_000, 44_100, 32_000, 24_000, 22_050, 16_000, 12_000, 11_025, 8_000)
LAYOUTS = {1: "mono", 2: "stereo", 6: "5.1"}  # other channel counts are mixed down to stereo
BIT_RATE_PER_CHANNEL = 96_000  # bits per second
TRIAL_PACKETS = 20
MAX_DELAY_S = 0.1  # audio that would lag the video by more is dropped

Transfer = Literal["copy", "encode"]


def check_sound(video: InputContainer, source: Path) -> None:
    """Warn about audio tracks that can't be written to the edited video, before any work is done."""
    tracks = [track.index for track in video.streams.audio]
    playable = playable_tracks(source)
    unplayable = [number for number, index in enumerate(tracks, start=1) if index not in playable]
    if unplayable:
        numbers = ", ".join(map(str, unplayable))
        which = "the sound" if len(unplayable) == len(tracks) else f"sound track {numbers} of {len(tracks)}"
        log.warning("clip: %s of %s can't be decoded; the edited video lacks it", which, source.name)


def playable_tracks(source: Path, file_format: str = "mp4") -> dict[int, Transfer]:
    """Map the index of each audio track that a file format can hold to "copy" or "encode", by trying its start."""
    with open_video(source) as video:
        tracks = [track for track in video.streams.audio if track.codec_context]
        codecs = {track.index: track.codec_context.codec.canonical_name for track in tracks}
    transfers: dict[int, Transfer] = {}
    for index, codec in codecs.items():
        if codec in PLAYABLE_CODECS[file_format] and _is_playable(source, index, "copy", file_format):
            transfers[index] = "copy"
        elif _is_playable(source, index, "encode", file_format):
            transfers[index] = "encode"
    return transfers


def _is_playable(source: Path, index: int, transfer: Transfer, file_format: str) -> bool:
    """Whether the start of a track can be written to a file and decoded from it."""
    file = io.BytesIO()
    try:
        with open_video(source) as video, av.open(file, "w", format=file_format) as container:
            for packet in islice(sound_packets(container, video, {index: transfer}, Part(source)), TRIAL_PACKETS):
                container.mux(packet)
        file.seek(0)
        with av.open(file, "r") as output:
            return next(output.decode(audio=0), None) is not None
    except av.FFmpegError, ValueError:
        return False


def sound_packets(
    container: OutputContainer, source: InputContainer, tracks: Mapping[int, Transfer], part: Part
) -> Iterator[av.Packet]:
    """Yield the audio packets that start within a part, with times relative to its start."""
    originals = {track.index: track for track in source.streams.audio if track.index in tracks}
    if not originals:
        return
    if part.joins_s:  # each recording may have another rate or layout
        tracks = dict.fromkeys(tracks, "encode")
    output = {index: _add_audio_track(container, track, tracks[index], part) for index, track in originals.items()}
    last_times: dict[int, int] = {}
    decoders = {index: _uniform_decoder(track) for index, track in originals.items()}
    origin_s = (source.start_time or 0) / av.time_base + part.start_s
    for packet in _in_one_time(source.demux(*originals.values()), part.joins_s):
        assert packet.pts is not None
        time_s = float(packet.pts * packet.time_base) - origin_s
        # At the start of a file, earlier packets are the encoder's delay.
        if time_s >= part.end_s - part.start_s or time_s < 0 < part.start_s:
            continue
        ticks = round(origin_s / packet.time_base)
        packet.dts = (packet.pts if packet.dts is None else packet.dts) - ticks
        packet.pts -= ticks
        index = packet.stream_index
        if tracks[index] == "copy":
            if packet.dts > last_times.get(index, packet.dts - 1):  # recorded calls repeat times, which muxers reject
                last_times[index] = packet.dts
                packet.stream = output[index]
                yield packet
            continue
        yield from _reencode(output[index], decoders[index](packet), index, last_times)
    for index, track in output.items():
        if tracks[index] == "encode":
            yield from _reencode(track, decoders[index](None), index, last_times)
            yield from track.encode()


def _in_one_time(packets: Iterator[av.Packet], joins_s: Sequence[float]) -> Iterator[av.Packet]:
    """Yield the packets that have data and a time. Those of a later recording are shifted as its frames are."""
    shifts_s = [0.0, *joins_s]
    last_s: dict[int, float] = {}
    recordings = Counter[int]()  # by track, the one that it has reached
    for packet in packets:
        if packet.pts is None or packet.size == 0:
            continue
        index = packet.stream_index
        time_s = float(packet.pts * packet.time_base)
        if last_s.get(index, time_s) - time_s > MAX_BACKWARD_JUMP_S and recordings[index] < len(joins_s):
            recordings[index] += 1
        last_s[index] = time_s
        shift = round(shifts_s[recordings[index]] / packet.time_base)
        packet.pts += shift
        if packet.dts is not None:
            packet.dts += shift
        yield packet


def _uniform_decoder(track: AudioStream) -> Callable[[av.Packet | None], Iterator[av.AudioFrame]]:
    """Return a function that decodes a packet, or for None flushes. All frames get the rate and layout of the first."""
    formats: list[tuple[str, str, int]] = []
    resampler_for = cache(lambda _: av.AudioResampler(*formats[0]))

    def decode(packet: av.Packet | None) -> Iterator[av.AudioFrame]:
        frames: list[av.AudioFrame] = []
        with suppress(av.FFmpegError):  # skip a damaged packet, as players do
            frames = track.decode(packet)
        for frame in frames:
            own = frame.format.name, frame.layout.name, frame.sample_rate
            if not formats:
                formats.append(own)
            yield from [frame] if own == formats[0] else resampler_for(own).resample(frame)

    return decode


def _reencode(
    track: AudioStream, frames: Iterator[av.AudioFrame], index: int, last_times: dict[int, int]
) -> Iterator[av.Packet]:
    """Encode the frames of the source's track ``index``.

    Times are in samples, and never earlier than the end of the previous audio, which ``last_times`` holds. In an AVI,
    with its coarse time base, and in recorded calls, several packets can have the same time.
    """
    for frame in frames:
        if frame.pts is not None and frame.time_base:
            start = round(frame.pts * frame.time_base * frame.sample_rate)
            frame.pts = max(start, last_times.get(index, start))
            if frame.pts - start > MAX_DELAY_S * frame.sample_rate:
                continue
            frame.time_base = Fraction(1, frame.sample_rate)
            last_times[index] = frame.pts + frame.samples
        yield from track.encode(frame)


def _add_audio_track(container: OutputContainer, track: AudioStream, transfer: Transfer, part: Part) -> AudioStream:
    """Add an output track for an audio track, with the same language and name."""
    if transfer == "copy":
        output = container.add_stream_from_template(track)
        if track.codec_context.layout.name.endswith("channels"):  # some containers store no channel layout
            output.codec_context.layout = f"{track.codec_context.channels}c"
    else:
        is_webm = container.format.name == "webm"
        rate = 48_000 if is_webm or track.codec_context.rate not in AAC_RATES else track.codec_context.rate
        output = container.add_stream("libopus" if is_webm else "aac", rate=rate)
        output.codec_context.layout = LAYOUTS.get(track.codec_context.channels, "stereo")
        output.codec_context.bit_rate = BIT_RATE_PER_CHANNEL * output.codec_context.channels
    copy_track_metadata(track, output, part)
    output.disposition = track.disposition
    return output
