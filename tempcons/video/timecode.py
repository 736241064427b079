"""SMPTE timecode, which video editors use to align a result with its source."""

import re
from fractions import Fraction

from av.container import InputContainer

from tempcons.video.tracks import video_track

TIMECODE = re.compile(r"(\d+):(\d\d):(\d\d)([:;.])(\d+)")  # a last separator other than ":" marks drop-frame


def start_timecode(container: InputContainer) -> str | None:
    """Return the timecode of a video's first frame, such as "10:00:00;00", or None if it has none."""
    of_tracks = [track.metadata for track in container.streams]
    for tags in (video_track(container).metadata, container.metadata, *of_tracks):
        for name, value in tags.items():
            if name.lower() == "timecode" and TIMECODE.fullmatch(value):
                return value
    return None


def advance_timecode(timecode: str, seconds: float, source_fps: Fraction, fps: float) -> str:
    """Return the timecode of the frame that comes ``seconds`` later.

    Args:
        timecode: the starting timecode, counted at ``source_fps``.
        fps: the rate at which the result is counted. It is lower than ``source_fps`` if frames are skipped.
    """
    match = TIMECODE.fullmatch(timecode)
    if match is None:
        raise ValueError(f"{timecode!r} is no timecode")
    hour = int(match[1])
    minute = int(match[2])
    second = int(match[3])
    frame = int(match[5])
    rate = max(1, round(source_fps))
    new_rate = max(1, round(fps))
    # Drop-frame counting skips this many numbers at the start of each minute, except every tenth.
    dropped = rate // 15 if match[4] != ":" and rate % 30 == 0 else 0
    minutes = 60 * hour + minute
    count = (60 * minutes + second) * rate + frame - dropped * (minutes - minutes // 10) + round(seconds * source_fps)
    tens, rest = divmod(count, 600 * rate - 9 * dropped)
    count += dropped * (9 * tens + max(0, rest - dropped) // (60 * rate - dropped))
    total_s, frame = divmod(count, rate)
    separator = ";" if dropped and new_rate % 30 == 0 else ":"
    return (
        f"{total_s // 3600 % 24:02}:{total_s // 60 % 60:02}:{total_s % 60:02}{separator}{frame * new_rate // rate:02}"
    )
