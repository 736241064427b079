"""Select and decode the video track that a player would display, and find its displayed region."""

import io
import logging
import struct
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import dropwhile, islice
from pathlib import Path

import av
from av.container import InputContainer
from av.stream import Disposition
from av.video.stream import VideoStream

from tempcons.video.colour import LUMA_WEIGHTS

log = logging.getLogger(__name__)

ALPHA_DECODERS = {"vp8": "libvpx", "vp9": "libvpx-vp9"}


@dataclass(frozen=True)
class Crop:
    """A rectangle in a frame, in pixels."""

    left: int
    top: int
    width: int
    height: int


def video_track(container: InputContainer) -> VideoStream:
    """Return the track that players display: the default video track, not cover art."""
    track = container.streams.best("video")
    return track if isinstance(track, VideoStream) else container.streams.video[0]


def decode_track(container: InputContainer, from_keyframe: bool = False) -> Iterator[av.VideoFrame]:
    """Decode the video track, including its alpha channel.

    Args:
        from_keyframe: skip all that is coded or displayed before the next keyframe; after a seek it lacks references.
    """
    track = video_track(container)
    track.codec_context.thread_type = "AUTO"
    retag = colour_tagger(track)
    packets: Iterator[av.Packet] = container.demux(track)
    if from_keyframe:
        packets = _from_timed_keyframe(packets, container.format.name)
    if needs_alpha_decoder(track):
        decoder = av.Codec(ALPHA_DECODERS[track.codec_context.codec.canonical_name]).create("video")
        frames = (frame for packet in packets for frame in decoder.decode(packet if packet.size else None))
    else:
        frames = (frame for packet in packets for frame in track.decode(packet))
    return map(retag, dropwhile(lambda frame: not frame.key_frame, frames) if from_keyframe else frames)


def colour_tagger(track: VideoStream) -> Callable[[av.VideoFrame], av.VideoFrame]:
    """Return a function that gives VP8's frames their container's matrix and range. Call this before decoding.

    VP8 can't state either, so its decoders report BT.601 in video range. Browsers record BT.709 in full range with it.
    """
    context = track.codec_context
    is_vp8 = track.codec_context.codec.canonical_name == "vp8"
    space = context.colorspace
    colour_range = context.color_range

    def retag(frame: av.VideoFrame) -> av.VideoFrame:
        if is_vp8:
            frame.colorspace = space if space in LUMA_WEIGHTS else frame.colorspace
            frame.color_range = colour_range or frame.color_range
        return frame

    return retag


def _from_timed_keyframe(packets: Iterator[av.Packet], container_format: str) -> Iterator[av.Packet]:
    """Drop the packets after a seek until the first keyframe whose timestamp is reliable."""
    packets = dropwhile(lambda packet: not packet.is_keyframe, packets)
    if container_format != "mpeg":
        return packets
    # A program stream stamps only the first frame of each pack, the one with a position. FFmpeg counts on from there,
    # and miscounts until it has seen a sequence header and, after that, another stamp.
    packets = dropwhile(lambda packet: packet.pos is None, islice(packets, 1, None))
    return dropwhile(lambda packet: not packet.is_keyframe, packets)


def needs_alpha_decoder(track: VideoStream) -> bool:
    """Whether the track has alpha that FFmpeg's default decoder would drop."""
    return track.codec_context.codec.canonical_name in ALPHA_DECODERS and track.metadata.get("alpha_mode") == "1"


def check_video_tracks(container: InputContainer, path: Path) -> None:
    """If there are several video tracks, warn and name the one that is edited."""
    tracks = container.streams.video
    names = {
        track.index: f"{number} ({tag_text(track.metadata['title'])})" if "title" in track.metadata else str(number)
        for number, track in enumerate(tracks)
        if not track.disposition & Disposition.attached_pic
    }
    if len(names) > 1:
        chosen = names[video_track(container).index]
        listing = ", ".join(names.values())
        log.warning("clip: %s has %d video tracks: %s; %s is edited", path.name, len(names), listing, chosen)
        log.warning("clip: to extract another one: ffmpeg -i %s -map 0:v:NUMBER -map 0:a? new.mkv", path.name)


def clean_aperture(track: VideoStream) -> Crop | None:
    """Return the displayed region (the clean aperture), or None if the file specifies none.

    PyAV doesn't expose it, but FFmpeg copies it into the header of a new MOV, from which it is parsed.
    """
    header = io.BytesIO()
    with (
        suppress(av.FFmpegError, ValueError),  # the codec is not allowed in a MOV
        av.open(header, "w", format="mov", options={"movflags": "empty_moov"}) as container,
    ):
        container.add_stream_from_template(track)
        container.start_encoding()
    _, marker, values = header.getvalue().rpartition(b"clap")
    if not marker:
        return None
    width, height, right, down = (a / b for a, b in struct.iter_unpack(">2i", values[:32]))
    left = (track.codec_context.width - width) / 2 + right
    top = (track.codec_context.height - height) / 2 + down
    return Crop(round(left), round(top), round(width), round(height))


def tag_text(value: str) -> str:
    """Return a tag's text. Older programs write Latin-1, whose bytes PyAV hands on as surrogates."""
    data = value.encode(errors="surrogateescape")
    try:
        return data.decode()
    except UnicodeDecodeError:
        return data.decode("latin-1")
