"""Probe and decode videos with PyAV, giving the frames that a player would display."""

import logging
import math
import os
from collections import deque
from collections.abc import Generator, Iterable, Iterator, Sequence
from contextlib import closing, suppress
from fractions import Fraction
from itertools import chain
from pathlib import Path

import av
import numpy as np
from av.container import InputContainer
from av.filter import Graph
from av.sidedata.sidedata import Type
from av.video.stream import VideoStream

from tempcons.errors import InputError, NoVideoTrackError, UnreadableFileError
from tempcons.video.animation import is_animation, probe_animation, read_animation
from tempcons.video.colour import detect_colour
from tempcons.video.display import VideoInfo, display_orientation, frame_converter, stereo_mode
from tempcons.video.display_boxes import mastering_boxes, side_data, spherical_box
from tempcons.video.limits import MAX_FRAME_PIXELS, check_frame_size
from tempcons.video.scan import Ticks, is_constant_rate, mean_rate, one_after_another, scan, ticks_to_seconds
from tempcons.video.timecode import start_timecode
from tempcons.video.tracks import clean_aperture, colour_tagger, decode_track, needs_alpha_decoder, video_track

log = logging.getLogger(__name__)

SEEK_BEYOND = 300  # frame id up to which decoding from the start is used; it is exact and cheap enough
SEEK_BACKOFF = 4  # each further seek attempt goes back this many times as far

_last_probed: dict[tuple[Path, int, int, int], VideoInfo] = {}


def check_source(path: Path) -> None:
    """Raise InputError unless ``path`` is a readable folder or a readable, non-empty file."""
    if not os.path.exists(path):  # Path.exists raises if the name is too long
        raise InputError("clip", f"no such file or folder: {path}", f"the working directory is {Path.cwd()}")
    if not path.is_file() and not path.is_dir():
        raise InputError("clip", f"{path} is a pipe or a device", "give a video or a folder of images")
    if not os.access(path, os.R_OK):
        raise InputError("clip", f"{path} may not be read", "check its permissions")
    if path.is_file() and path.stat().st_size == 0:
        raise UnreadableFileError("clip", f"{path} is empty (0 bytes)", "copy or download it again")


def open_video(path: Path) -> InputContainer:
    """Open a video file.

    Raises:
        InputError: missing, a folder, empty, not a video, or its frames are too large.
    """
    check_source(path)
    if path.is_dir():
        raise InputError("clip", f"{path} is a folder", "give one video file")
    try:
        container = _open_container(path)
    except av.FFmpegError as error:
        finding = f"{path} ({path.stat().st_size} bytes) is not a video FFmpeg can open, or is cut short"
        remedy = "play it in a player; re-encode it with: ffmpeg -i SOURCE -c:v libx264 new.mp4"
        raise UnreadableFileError("clip", finding, remedy) from error
    try:
        if not container.streams.video:
            raise NoVideoTrackError("clip", f"{path} has no video track, or is cut short", "check that it plays")
        track = video_track(container)
        if track.codec_context is None:
            remedy = "export it as H.264, HEVC or ProRes"
            raise InputError("clip", f"{path} is in a video codec that FFmpeg can't decode", remedy)
        check_frame_size(path, track.codec_context.height, track.codec_context.width)
    except InputError:
        container.close()
        raise
    return container


def _open_container(path: Path) -> InputContainer:
    """Open a file with a pixel limit if its codec allows. ``av.open`` decodes a frame, which could take a gigabyte."""
    file = str(path.absolute())  # FFmpeg would parse the "c" of "c:d.mp4" as a protocol
    with suppress(av.FFmpegError):
        container = av.open(file, options={"max_pixels": str(MAX_FRAME_PIXELS * 9 // 8)})  # decoders pad their frames
        if all(track.codec_context is None or track.codec_context.width for track in container.streams.video):
            return container
        container.close()
    return av.open(file)  # some decoders don't report the size that they reject


def probe(path: Path, last: int | None = None) -> VideoInfo:
    """Read a video's properties, decoding only its first frame and keyframes. Interlaced video is decoded in full.

    Args:
        last: id of the last frame that is needed; None requires all frames that the header announces.

    Raises:
        InputError: not a video, too large, damaged, or cut short before the frames needed.
    """
    if is_animation(path):
        return probe_animation(path)
    check_source(path)
    stat = path.stat()
    version = path, stat.st_ino, stat.st_size, stat.st_mtime_ns
    if (known := _last_probed.get(version)) is not None:
        return known
    info = _probe_video(path, last)
    if last is None and not info.changes_size:  # then it holds for any part, and a writer needn't probe it again
        _last_probed.clear()
        _last_probed[version] = info
    return info


def _probe_video(path: Path, last: int | None) -> VideoInfo:
    with open_video(path) as container:
        stream = video_track(container)
        retag = colour_tagger(stream)
        ticks, frame, sizes, is_joined = scan(container, path, last)
        if set(ticks) != {None} and (frame.interlaced_frame or None in ticks):
            ticks = _decode_times(path, last)
        rate = stream.average_rate or stream.guessed_rate or Fraction(25)
        nominal = Fraction(rate.numerator, rate.denominator)
        known = [tick for tick in ticks if tick is not None]
        joins_s: tuple[float, ...] = ()
        if len(known) == len(ticks):
            if is_joined:
                known, joins_s = one_after_another(known, float(stream.time_base or 1), nominal)
            start_s = (container.start_time or 0) / av.time_base
            times = ticks_to_seconds(known, float(stream.time_base or 1), nominal) - start_s
        else:
            times = np.arange(len(ticks)) / float(nominal)
        # AVI numbers its frames in coding order, not display order.
        has_unique_pts = len(set(known)) == len(ticks) and container.format.name != "avi" and not is_joined
        fps = mean_rate(times, nominal)
        orientation = display_orientation(frame)
        codec = stream.codec_context.codec
        # The alpha values of raw video, as screen recorders write it, are meaningless.
        has_alpha = codec.name != "rawvideo" and any(component.is_alpha for component in frame.format.components)
        pixel_aspect = float(stream.sample_aspect_ratio or 1)  # width over height
        crop = clean_aperture(stream)
        largest = max(sizes, key=lambda size: (math.prod(size), sizes[size]))
        height, width = largest if crop is None else (crop.height, crop.width)
        width = width if pixel_aspect == 1 else 2 * round(width * pixel_aspect / 2)
        return VideoInfo(
            path=path,
            size=orientation.size(height, width),
            changes_size=len(sizes) > 1,
            crop=crop,
            has_alpha=needs_alpha_decoder(stream) or has_alpha,
            orientation=orientation,
            fps=fps,
            pts=np.array(sorted(known), np.int64) if has_unique_pts else None,
            timestamps_s=times,
            constant_rate=is_constant_rate(times, fps),
            has_audio=bool(container.streams.audio),
            colour=detect_colour(retag(frame)),
            depth=max(8, *(component.bits for component in frame.format.components)),
            codec=codec.canonical_name,
            timecode=start_timecode(container),
            stereo_mode=stereo_mode(frame),
            is_spherical=side_data(frame, Type.SPHERICAL) is not None,
            mastering_boxes=mastering_boxes(frame),
            spherical_box=spherical_box(frame),
            joins_s=joins_s,
        )


def _decode_times(path: Path, last: int | None) -> Ticks:
    """Decode all frames to get their times. Packets may lack them, or hold one field of an interlaced frame."""
    ticks: Ticks = []
    with open_video(path) as container:
        stream = video_track(container)
        stream.codec_context.thread_type = "AUTO"
        try:
            ticks.extend(frame.pts for frame in container.decode(stream))
        except av.FFmpegError as error:
            if last is None or last >= len(ticks):
                raise UnreadableFileError("clip", f"{path} is damaged", "copy or download it again") from error
    return ticks


def deinterlace(frames: Iterable[av.VideoFrame], stream: VideoStream) -> Iterator[av.VideoFrame]:
    """Deinterlace a stream, yielding one progressive frame per input frame, with the same timestamp.

    All frames from the first interlaced one on pass through FFmpeg's bwdif filter.
    """
    frames = iter(frames)
    for frame in frames:
        if frame.interlaced_frame:
            break
        yield frame
    else:
        return
    log.info("clip: the video is interlaced, and is deinterlaced for all stages")
    graph = Graph()
    nodes = graph.add_buffer(template=stream), graph.add("bwdif", "send_frame:auto:interlaced"), graph.add("buffersink")
    graph.link_nodes(*nodes).configure()
    times: deque[int | None] = deque()  # the filter uses another time base
    for following in chain([frame], frames, [None]):
        if following is not None:
            times.append(following.pts)
        graph.vpush(following)
        while times:
            try:
                progressive = graph.vpull()
            except av.BlockingIOError, av.EOFError:
                break
            progressive.pts = times.popleft()
            yield progressive


def read_pyav(video: VideoInfo, frame_ids: Sequence[int], deep: bool = False) -> Iterator[np.ndarray]:
    """Decode frames of a video as (H, W, 3) uint8 RGB, in the order of the ascending ``frame_ids``.

    The frames are upright and deinterlaced. HDR, grey, 10-bit and all other pixel formats are converted to 8-bit RGB.
    Video with alpha gives (H, W, 4).

    Args:
        deep: return uint16 instead. Animations have 8 bits and ignore this.

    Raises:
        InputError: some of the frames can't be decoded.
    """
    if video.is_animation:
        return read_animation(video.path, frame_ids)
    return map(frame_converter(video, deep), decode_frames(video, frame_ids))


def decode_frames(video: VideoInfo, frame_ids: Sequence[int]) -> Iterator[av.VideoFrame]:
    """Yield the frames of :func:`read_pyav` deinterlaced, but in their coded pixel format and orientation."""
    ids = {} if video.pts is None else {pts: frame_id for frame_id, pts in enumerate(video.pts.tolist())}
    needed = list(reversed(frame_ids))
    damaged = []
    with closing(_decode_from(video, needed[-1])) as frames:
        try:
            for count, frame in enumerate(frames):
                frame_id = ids.get(frame.pts or 0) if ids else count
                if frame_id != needed[-1]:
                    continue
                if frame.is_corrupt:
                    damaged.append(frame_id)
                yield frame
                needed.pop()
                if not needed:
                    break
        except av.FFmpegError as error:
            log.debug("%s: %s", video.path, error)
    if damaged:
        log.warning("clip: frames %s of %s are damaged", damaged, video.path)
    if needed:
        remedy = "copy it again, or choose the frames before or after it with clip.start and clip.num_frames"
        raise UnreadableFileError("clip", f"{video.path} is damaged: frame {needed[-1]} can't be decoded", remedy)


def _decode_from(video: VideoInfo, frame_id: int) -> Generator[av.VideoFrame]:
    """Yield deinterlaced frames, starting at or before ``frame_id``; from that id on they match a full decode.

    A seek is only a hint. MPEG streams have no index and land between keyframes, other containers seek by decoding
    time, and the leading frames of an open GOP need the GOP before. So each attempt seeks further back, until decoding
    starts early enough. The last attempt starts at the beginning of the file.
    """
    distance = 1  # frames; the deinterlacer needs the previous one
    while video.pts is not None and frame_id > max(SEEK_BEYOND, distance):
        with open_video(video.path) as container:
            stream = video_track(container)
            try:
                container.seek(int(video.pts[frame_id - distance]), stream=stream)
                frames = decode_track(container, from_keyframe=True)
                first = next(frames, None)
            except av.FFmpegError as error:
                log.debug("%s: seek to frame %d: %s", video.path, frame_id - distance, error)
                first = None
            if first is not None and first.pts is not None and first.pts < video.pts[frame_id]:
                yield from deinterlace(chain([first], frames), stream)
                return
        distance *= SEEK_BACKOFF
    with open_video(video.path) as container:
        yield from deinterlace(decode_track(container), video_track(container))
