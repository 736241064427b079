"""Which frames a video shows, and when, from its packets: nearly nothing is decoded."""

import logging
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
from av.container import InputContainer

from tempcons.errors import InputError
from tempcons.video.limits import check_frame_size
from tempcons.video.tracks import picture_track

log = logging.getLogger(__name__)

TRANSPORT_PACKETS = (188, 192, 204)  # bytes, of the kinds of transport streams
MISSING_S = 0.1  # more than the length of a last packet, which some files leave out
JOINED_S = 0.5  # back in time
UNEVEN = 0.1  # of a frame: recorders round times by less
Ticks = list[int | None]
Sizes = Counter[tuple[int, int]]


def scan(container: InputContainer, path: Path, last: int | None) -> tuple[Ticks, av.VideoFrame, Sizes]:
    """Presentation times in ticks of the frames shown, without those that an edit list hides; the first; their sizes.

    The times are None where the file has none that make sense. The sizes (H, W) are those of keyframes, which differ in
    recorded calls, with how often they were found.

    Args:
        container: a video that was just opened.
        last: id of the last frame needed; None needs all that the file announces.

    Raises:
        InputError: its frames are too large, it is damaged, or cut short before the frames needed.
    """
    stream = picture_track(container)
    shown: Ticks = []
    sizes: Sizes = Counter()
    first, end_s, decoding_time, is_joined = None, 0.0, 0, False
    try:
        for packet in container.demux():
            if packet.pts is not None:
                end_s = max(end_s, float((packet.pts + (packet.duration or 0)) * packet.time_base))
            if packet.stream_index != stream.index:
                continue
            if packet.size and not packet.is_discard:
                shown.append(packet.pts)
                if packet.dts is not None and len(shown) > 1:
                    is_joined |= float((decoding_time - packet.dts) * packet.time_base) > JOINED_S
                decoding_time = packet.dts or 0
            if first is None:
                first = next(iter(stream.decode(packet)), None)
            elif not stream.codec.intra_only and (packet.is_keyframe or not packet.size):
                with suppress(av.FFmpegError):
                    sizes.update((frame.height, frame.width) for frame in stream.decode(packet))
            check_frame_size(path, stream.height, stream.width)  # the decoder's, which follows the stream
    except av.FFmpegError as error:
        found = f"{path} is damaged or cut short after {len(shown)} frames"
        raise InputError("clip", found, "copy or download it again") from error
    if _is_cut_short(container, path, end_s):
        # The last packet may be incomplete, and frames of missing ones belong between the last ones.
        shown = [pts for pts in shown if (pts or 0) < decoding_time]
        total = stream.frames or round((container.duration or 0) / av.time_base * (stream.average_rate or 25))
        found = f"{path} is cut short: {len(shown)} of about {total} frames can be read"
        if last is None or last >= len(shown):
            partly = ", or take that part with clip.num_frames" if len(shown) > 1 else ""
            raise InputError("clip", found, f"copy or download it again{partly}")
        log.warning("clip: %s, those needed among them", found)
    if first is not None and first.pts is not None and container.format.name != "avi":
        # A recording may start between two keyframes; players show it from the next one on.
        shown = [pts for pts in shown if pts is None or pts >= first.pts]
    if is_joined:
        found = f"{path} is joined from recordings that each count their time from the start"
        log.warning("clip: %s; it gets a constant rate, and sound for the first of them", found)
        shown = [None] * len(shown)
    if first is None or not shown:
        raise InputError("clip", f"{path} shows no frames", "check that it plays")
    sizes[first.height, first.width] += 1
    return shown, first, sizes


def _is_cut_short(container: InputContainer, path: Path, end_s: float) -> bool:
    """Whether a file ends before what its header announces, or in the middle of a packet."""
    stream, size = picture_track(container), path.stat().st_size
    if container.format.name == "mpegts":
        return all(size % packet for packet in TRANSPORT_PACKETS)
    if stream.frames:  # counted and indexed, as in MP4
        return any(entry.pos + entry.size > size for entry in stream.index_entries)
    return (container.duration or 0) / av.time_base > end_s + MISSING_S


def times_of(ticks: Sequence[int], tick_s: float, rate: Fraction) -> np.ndarray:
    """Seconds of each frame, ascending.

    Frames with one time, as calls are recorded, share the time until the next one: what lasts for no time isn't seen.
    """
    times = np.sort(np.asarray(ticks, np.float64)) * tick_s
    new = np.flatnonzero(np.diff(times, prepend=-np.inf))
    end = times[-1] + (len(times) - new[-1]) / float(rate)
    return np.interp(np.arange(len(times)), [*new, len(times)], [*times[new], end])


def is_constant_rate(times: np.ndarray, fps: Fraction) -> bool:
    """Whether frame n is shown n / fps after the first, of frames at times (T,) in seconds."""
    return bool(np.abs(times - times[0] - np.arange(len(times)) / float(fps)).max() * float(fps) < UNEVEN)


def mean_rate(times: np.ndarray, nominal: Fraction) -> Fraction:
    """The container's rate where the times agree with it to 1 %, else that of the times."""
    span = float(times[-1] - times[0])
    if span <= 0:
        return nominal
    measured = (len(times) - 1) / span
    agrees = abs(measured / float(nominal) - 1) < 0.01
    return nominal if agrees else Fraction(measured).limit_denominator(1001)
