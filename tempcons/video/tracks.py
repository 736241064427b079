"""Which of a file's pictures a player shows: the track, and the part of it."""

import io
import logging
import struct
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import dropwhile, islice
from pathlib import Path

import av
from av.container import InputContainer
from av.stream import Disposition
from av.video.stream import VideoStream

log = logging.getLogger(__name__)

WITH_ALPHA = {"vp8": "libvpx", "vp9": "libvpx-vp9"}


@dataclass(frozen=True)
class Crop:
    """A part of a picture, in px."""

    left: int
    top: int
    width: int
    height: int


def picture_track(container: InputContainer) -> VideoStream:
    """The one that players show: that marked as default, and no cover picture."""
    track = container.streams.best("video")
    return track if isinstance(track, VideoStream) else container.streams.video[0]


def decoded(container: InputContainer, from_keyframe: bool = False) -> Iterator[av.VideoFrame]:
    """The frames that players show, with their transparency.

    Args:
        from_keyframe: leave out all that is coded or shown before the next keyframe; after a seek it lacks references.
    """
    track = picture_track(container)
    track.thread_type = "AUTO"
    packets: Iterator[av.Packet] = container.demux(track)
    if from_keyframe:
        packets = _from_timed_keyframe(packets, container.format.name)
    if hides_alpha(track):
        decoder = av.Codec(WITH_ALPHA[track.codec.canonical_name]).create("video")
        frames = (frame for packet in packets for frame in decoder.decode(packet if packet.size else None))
    else:
        frames = (frame for packet in packets for frame in track.decode(packet))
    return dropwhile(lambda frame: not frame.key_frame, frames) if from_keyframe else frames


def _from_timed_keyframe(packets: Iterator[av.Packet], container_format: str) -> Iterator[av.Packet]:
    """The packets after a seek, from the first keyframe whose timestamp is certain."""
    packets = dropwhile(lambda packet: not packet.is_keyframe, packets)
    if container_format != "mpeg":
        return packets
    # A program stream stamps only the first frame of each pack, the one with a position. FFmpeg counts on from there,
    # and miscounts until it has seen a sequence header and, after that, another stamp.
    packets = dropwhile(lambda packet: packet.pos is None, islice(packets, 1, None))
    return dropwhile(lambda packet: not packet.is_keyframe, packets)


def hides_alpha(track: VideoStream) -> bool:
    """Whether FFmpeg's own decoder leaves out the track's transparency."""
    return track.codec.canonical_name in WITH_ALPHA and track.metadata.get("alpha_mode") == "1"


def check_pictures(container: InputContainer, path: Path) -> None:
    """Name the picture tracks where there are several, and the one that is taken."""
    tracks = container.streams.video
    names = {
        track.index: f"{number} ({track.metadata['title']})" if "title" in track.metadata else str(number)
        for number, track in enumerate(tracks)
        if not track.disposition & Disposition.attached_pic
    }
    if len(names) > 1:
        chosen, found = names[picture_track(container).index], ", ".join(names.values())
        log.warning("clip: %s has %d picture tracks: %s; %s is edited", path.name, len(names), found, chosen)
        log.warning("clip: another one can be taken out: ffmpeg -i %s -map 0:v:NUMBER -map 0:a? new.mkv", path.name)


def clean_aperture(track: VideoStream) -> Crop | None:
    """The part of the picture that players show, where the file says so.

    PyAV doesn't tell, but FFmpeg hands it on to the header of a new file.
    """
    header = io.BytesIO()
    with (
        suppress(av.FFmpegError, ValueError),  # codecs that can't be in such a file
        av.open(header, "w", format="mov", options={"movflags": "empty_moov"}) as container,
    ):
        container.add_stream_from_template(track)
        container.start_encoding()
    _, found, values = header.getvalue().rpartition(b"clap")
    if not found:
        return None
    width, height, right, down = (a / b for a, b in struct.iter_unpack(">2i", values[:32]))
    left, top = (track.width - width) / 2 + right, (track.height - height) / 2 + down
    return Crop(round(left), round(top), round(width), round(height))
