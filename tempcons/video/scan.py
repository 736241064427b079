"""Find a video's displayed frames and their times from its packets, decoding as little as possible."""

import logging
from collections import Counter
from collections.abc import Sequence
from contextlib import suppress
from fractions import Fraction
from pathlib import Path

import av
import numpy as np
from av.container import InputContainer

from tempcons.errors import UnreadableFileError
from tempcons.video.limits import check_frame_size
from tempcons.video.tracks import video_track

log = logging.getLogger(__name__)

TRANSPORT_PACKET_BYTES = (188, 192, 204)  # the packet sizes of the variants of MPEG transport streams
DURATION_TOLERANCE_S = 0.1  # exceeds the duration of a last packet, which some files omit
MAX_BACKWARD_JUMP_S = 0.5  # a larger jump back in time marks concatenated recordings
# A constant rate allows timestamps to be off by this fraction of a frame. Recorders round by less.
RATE_TOLERANCE = 0.1
Ticks = list[int | None]
Sizes = Counter[tuple[int, int]]


def scan(container: InputContainer, path: Path, last: int | None) -> tuple[Ticks, av.VideoFrame, Sizes, bool]:
    """Return the presentation times in ticks, the first frame, the frame sizes, and whether a video is joined.

    Frames that an edit list hides are excluded. A time is None if the file has no valid one. The sizes (H, W) are
    counted over the keyframes, and can differ in recorded video calls. In a joined video, the time jumps back where
    another recording begins.

    Args:
        container: a video that was just opened.
        last: id of the last frame that is needed; None requires all frames that the header announces.

    Raises:
        InputError: its frames are too large, it is damaged, or cut short before the frames needed.
    """
    stream = video_track(container)
    shown_ticks: Ticks = []
    sizes: Sizes = Counter()
    first = None
    end_s = 0.0
    decoding_time = 0
    first_join = 0  # the number of packets before it
    try:
        for packet in container.demux():
            if packet.pts is not None:
                end_s = max(end_s, float((packet.pts + (packet.duration or 0)) * packet.time_base))
            if packet.stream_index != stream.index:
                continue
            if packet.size and not packet.is_discard:
                shown_ticks.append(packet.pts)
                jump_s = 0 if packet.dts is None else (decoding_time - packet.dts) * packet.time_base
                if jump_s > MAX_BACKWARD_JUMP_S:
                    first_join = first_join or len(shown_ticks) - 1
                decoding_time = packet.dts or 0
            if first is None:
                first = next(iter(stream.decode(packet)), None)
            elif not stream.codec_context.codec.intra_only and (packet.is_keyframe or not packet.size):
                with suppress(av.FFmpegError):
                    sizes.update((frame.height, frame.width) for frame in stream.decode(packet))
            decoder = stream.codec_context
            check_frame_size(path, decoder.height, decoder.width)  # its current size, which can change
    except av.FFmpegError as error:
        finding = f"{path} is damaged or cut short after {len(shown_ticks)} frames"
        raise UnreadableFileError("clip", finding, "copy or download it again") from error
    if _is_cut_short(container, path, end_s):
        # The last packet may be incomplete, and the missing packets' frames would lie between the last ones.
        shown_ticks = [pts for pts in shown_ticks if (pts or 0) < decoding_time]
        total = stream.frames or round((container.duration or 0) / av.time_base * (stream.average_rate or 25))
        finding = f"{path} is cut short: {len(shown_ticks)} of about {total} frames can be read"
        if last is None or last >= len(shown_ticks):
            partly = ", or take that part with clip.num_frames" if len(shown_ticks) > 1 else ""
            raise UnreadableFileError("clip", finding, f"copy or download it again{partly}")
        log.warning("clip: %s, including all that are needed", finding)
    if first is not None and first.pts is not None and container.format.name != "avi":
        # A recording may start between two keyframes; players show it from the next one on.
        later = first_join or len(shown_ticks)
        shown_ticks[:later] = [pts for pts in shown_ticks[:later] if pts is None or pts >= first.pts]
    if first is None or not shown_ticks:
        raise UnreadableFileError("clip", f"{path} shows no frames", "check that it plays")
    sizes[first.height, first.width] += 1
    return shown_ticks, first, sizes, first_join > 0


def one_after_another(ticks: Sequence[int], tick_s: float, rate: Fraction) -> tuple[list[int], tuple[float, ...]]:
    """Shift the recordings of a joined video, so that each begins where the one before has ended.

    Returns:
        The frames' new ticks, and the shift in seconds of each recording after the first.
    """
    jumps = np.flatnonzero(np.diff(ticks) * tick_s < -MAX_BACKWARD_JUMP_S) + 1
    first, *later = np.split(np.asarray(ticks), jumps)
    shifted = first.tolist()
    shifts_s = []
    for recording in later:
        shift = max(shifted) + round(1 / (rate * tick_s)) - int(recording.min())
        shifted += (recording + shift).tolist()
        shifts_s.append(shift * tick_s)
    return shifted, tuple(shifts_s)


def _is_cut_short(container: InputContainer, path: Path, end_s: float) -> bool:
    """Whether a file ends before what its header announces, or in the middle of a packet."""
    stream = video_track(container)
    size = path.stat().st_size
    if container.format.name == "mpegts":
        return all(size % packet for packet in TRANSPORT_PACKET_BYTES)
    if stream.frames:  # the file has a frame count and an index, as MP4 does
        return any(entry.pos + entry.size > size for entry in stream.index_entries)
    return (container.duration or 0) / av.time_base > end_s + DURATION_TOLERANCE_S


def ticks_to_seconds(ticks: Sequence[int], tick_s: float, rate: Fraction) -> np.ndarray:
    """Convert the frames' ticks to ascending times in seconds.

    Recorded calls give several frames the same time. To stay visible, these are spread evenly until the next time.
    """
    times = np.sort(np.asarray(ticks, np.float64)) * tick_s
    distinct = np.flatnonzero(np.diff(times, prepend=-np.inf))
    end = times[-1] + (len(times) - distinct[-1]) / float(rate)
    return np.interp(np.arange(len(times)), [*distinct, len(times)], [*times[distinct], end])


def is_constant_rate(times: np.ndarray, fps: Fraction) -> bool:
    """Whether frame n comes n / fps after the first, given the frames' times (T,) in seconds."""
    return bool(np.abs(times - times[0] - np.arange(len(times)) / float(fps)).max() * float(fps) < RATE_TOLERANCE)


def mean_rate(times: np.ndarray, nominal: Fraction) -> Fraction:
    """Return the nominal frame rate if the times agree with it within 1 %, else the rate measured from the times."""
    span = float(times[-1] - times[0])
    if span <= 0:
        return nominal
    measured = (len(times) - 1) / span
    agrees = abs(measured / float(nominal) - 1) < 0.01
    return nominal if agrees else Fraction(measured).limit_denominator(1001)
