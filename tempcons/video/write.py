"""Write videos frame by frame, with the times, colour, sound and all else of their source."""

import heapq
import math
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from itertools import chain
from pathlib import Path

import av
import numpy as np

from tempcons.errors import InputError
from tempcons.frames import Frames
from tempcons.video.colour import HD
from tempcons.video.companions import Part, chapters_of, copy_words, subtitle_packets, words_of
from tempcons.video.encode import Pixels, VideoSettings, add_video, video_packets
from tempcons.video.read import open_video, probe
from tempcons.video.sound import playable_tracks, sound_packets
from tempcons.video.timecode import advance
from tempcons.video.tracks import picture_track


def settings_like(source: Path, fps: float, timestamps_s: np.ndarray, keep_location: bool = False) -> VideoSettings:
    """Settings for edited frames of a source: its colour and times, and what goes with its pictures.

    Args:
        source: the video, or the folder of images, that the frames come from.
        fps: of the frames taken.
        timestamps_s: of the frames taken, seconds from the start of the source.
        keep_location: copy the GPS position too.
    """
    if source.is_dir():
        return VideoSettings(fps)
    video = probe(source, last=0)
    colour = video.colour if video.colour.is_standard else HD  # as which readers give it
    timed = None if video.constant_rate else timestamps_s
    if video.is_animation:
        return VideoSettings(fps, timed, colour=colour)
    start, end = float(timestamps_s[0]), float(timestamps_s[-1])
    first, last = (float(video.timestamps_s[at]) for at in (0, -1))
    # Sound before the first picture belongs to it.
    begin = 0.0 if start <= first and video.has_audio else start
    part = Part(source, begin, math.inf if end >= last else end + 1 / fps, keep_location)
    return VideoSettings(
        fps,
        timed,
        delay_s=start - begin,
        colour=colour,
        source=part,
        timecode=video.timecode and advance(video.timecode, start - first, video.fps, fps),
        deep_as_hevc=video.codec == "hevc",
    )


def write_video(path: Path, frames: Frames | Iterable[Pixels], settings: VideoSettings) -> Path:
    """Write (H, W, 3) uint8 RGB frames as they come; memory doesn't grow with their number.

    uint16 frames are written with 10 bits, or losslessly with 16 into a .mov.
    The name's ending, .mp4 or .mkv, says which container; .mov and .webm for transparent frames (H, W, 4).
    An incomplete file never has this name.

    Raises:
        InputError: it can't be written; nothing is left under the final name.
        ValueError: no frames, or frames of different sizes.
    """
    stream = frames.stream() if isinstance(frames, Frames) else iter(frames)
    first = next(stream, None)
    if first is None:
        raise ValueError(f"{path.name}: no frames to write")
    with atomic_file(path) as partial:
        _encode(partial, chain([first], stream), first, settings)
    return path


@contextmanager
def atomic_file(path: Path) -> Iterator[Path]:
    """A temporary path with the same suffix, whose file becomes ``path`` if the context ends well.

    Raises:
        InputError: it can't be written.
    """
    partial = path.absolute().with_name(f".{path.stem}.partial{path.suffix}")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        yield partial
        partial.replace(path)
    except (OSError, av.FFmpegError) as error:
        found = f"can't write {path}: {getattr(error, 'strerror', None) or error}"
        raise InputError("render", found, "check the free space and the folder's permissions") from error
    finally:
        with suppress(OSError):
            partial.unlink()


def even_size(size: tuple[int, int]) -> tuple[int, int]:
    """The nearest (H, W) with even sides: only then H.264 has a format that every player shows."""
    height, width = (max(2, 2 * round(side / 2)) for side in size)
    return height, width


def _encode(path: Path, frames: Iterable[Pixels], first: Pixels, settings: VideoSettings) -> None:
    with av.open(str(path), "w") as container, ExitStack() as opened:
        stream = add_video(container, first, settings)
        packets = [video_packets(stream, frames, settings)]
        words: dict[str, str] = {}
        if part := settings.source:
            source, texts = (opened.enter_context(open_video(part.source)) for _ in range(2))  # each is read once
            kind = path.suffix[1:] if path.suffix in (".mov", ".webm") else "mp4"
            packets.append(sound_packets(container, source, playable_tracks(part.source, kind), part))
            packets.append(subtitle_packets(container, texts, part))
            copy_words(picture_track(source), stream)
            container.set_chapters(chapters_of(source, part))
            words = words_of(source, part)
        made = settings.comment
        comments = [made, *(text for text in [words.get("comment")] if text and made not in text)]
        container.metadata.update({**words, "comment": "; ".join(comments)})
        if path.suffix in (".mp4", ".mov"):
            # Either the tags that players show, or any: phones of Apple have their own.
            tags = "+use_metadata_tags" if any(name.startswith("com.apple.") for name in words) else ""
            container.options["movflags"] = f"faststart{tags}"
        for packet in heapq.merge(*packets, key=lambda packet: (packet.dts or 0) * packet.time_base):
            container.mux(packet)
