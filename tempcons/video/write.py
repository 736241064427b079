"""Write videos frame by frame, with the timestamps, colour tags, audio and metadata of their source."""

import heapq
import math
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from itertools import chain
from pathlib import Path

import av
import numpy as np

from tempcons.base.frames import Frames
from tempcons.errors import InputError
from tempcons.video.colour import HD
from tempcons.video.companions import Part, clipped_chapters, container_metadata, copy_track_metadata, subtitle_packets
from tempcons.video.display_boxes import copy_with_boxes, stereo_box
from tempcons.video.encode import Pixels, VideoSettings, add_video, video_packets
from tempcons.video.read import open_video, probe
from tempcons.video.sound import playable_tracks, sound_packets
from tempcons.video.timecode import advance_timecode
from tempcons.video.tracks import video_track


def settings_like(
    source: Path, fps: float, timestamps_s: np.ndarray, keep_location: bool = False, keep_colour: bool = False
) -> VideoSettings:
    """Return the settings that give an edited video the colour tags, times, audio and metadata of its source.

    Args:
        source: the video, or the folder of images, that the frames come from.
        fps: the frame rate of the selected frames.
        timestamps_s: the times of the selected frames, in seconds from the start of the source.
        keep_location: copy the GPS position too.
        keep_colour: the frames will have the source's HDR or wide gamut. The readers convert these to BT.709.
    """
    if source.is_dir():
        return VideoSettings(fps)
    video = probe(source, last=0)
    has_own_colour = keep_colour or video.colour.is_standard
    colour = video.colour if has_own_colour else HD
    boxes = (video.mastering_boxes if has_own_colour else b"") + stereo_box(video.stereo_mode) + video.spherical_box
    variable_times = None if video.constant_rate else timestamps_s
    if video.is_animation:
        return VideoSettings(fps, variable_times, colour=colour)
    start = float(timestamps_s[0])
    end = float(timestamps_s[-1])
    first = float(video.timestamps_s[0])
    last = float(video.timestamps_s[-1])
    # Keep audio that starts before the first frame.
    begin = 0.0 if start <= first and video.has_audio else start
    part = Part(source, begin, math.inf if end >= last else end + 1 / fps, keep_location, video.joins_s)
    return VideoSettings(
        fps,
        variable_times,
        delay_s=start - begin,
        colour=colour,
        source=part,
        timecode=video.timecode and advance_timecode(video.timecode, start - first, video.fps, fps),
        deep_as_hevc=video.codec == "hevc",
        boxes=boxes,
    )


def write_video(path: Path, frames: Frames | Iterable[Pixels], settings: VideoSettings) -> Path:
    """Write (H, W, 3) uint8 RGB frames as they arrive, in constant memory.

    uint16 frames are written with 10 bits, or losslessly with 16 bits into a .mov. The suffix selects the container:
    .mp4 or .mkv, or .mov or .webm for transparent frames (H, W, 4). The file gets its name only once it is complete.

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
        if settings.boxes and path.suffix in (".mp4", ".mov"):
            with atomic_file(partial) as copy:
                copy_with_boxes(partial, copy, settings.boxes)
    return path


@contextmanager
def atomic_file(path: Path) -> Iterator[Path]:
    """Yield a temporary path with the same suffix, and rename it to ``path`` if the context exits without an error.

    Raises:
        InputError: it can't be written.
    """
    partial = path.absolute().with_name(f".{path.stem}.partial{path.suffix}")
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        yield partial
        partial.replace(path)
    except (OSError, av.FFmpegError) as error:
        finding = f"can't write {path}: {getattr(error, 'strerror', None) or error}"
        raise InputError("render", finding, "check the free space and the folder's permissions") from error
    finally:
        with suppress(OSError):
            partial.unlink()


def even_size(size: tuple[int, int]) -> tuple[int, int]:
    """Round (H, W) to even sides, which H.264 needs for 4:2:0, the format that every player supports."""
    height, width = (max(2, 2 * round(side / 2)) for side in size)
    return height, width


def _encode(path: Path, frames: Iterable[Pixels], first: Pixels, settings: VideoSettings) -> None:
    with av.open(str(path), "w") as container, ExitStack() as stack:
        stream = add_video(container, first, settings)
        packets = [video_packets(stream, frames, settings)]
        tags: dict[str, str] = {}
        if part := settings.source:
            # Audio and subtitles each demux the source once.
            source = stack.enter_context(open_video(part.source))
            subtitle_source = stack.enter_context(open_video(part.source))
            file_format = path.suffix[1:] if path.suffix in (".mov", ".webm") else "mp4"
            packets.append(sound_packets(container, source, playable_tracks(part.source, file_format), part))
            packets.append(subtitle_packets(container, subtitle_source, part))
            copy_track_metadata(video_track(source), stream, part)
            container.set_chapters(clipped_chapters(source, part))
            tags = container_metadata(source, part)
        comment = settings.comment
        comments = [comment, *(text for text in [tags.get("comment")] if text and comment not in text)]
        container.metadata.update({**tags, "comment": "; ".join(comments)})
        if path.suffix in (".mp4", ".mov"):
            # A file holds either the standard tags that players show, or arbitrary ones, such as an iPhone's.
            flag = "+use_metadata_tags" if any(name.startswith("com.apple.") for name in tags) else ""
            container.options["movflags"] = f"faststart{flag}"
        for packet in heapq.merge(*packets, key=lambda packet: (packet.dts or 0) * packet.time_base):
            container.mux(packet)
