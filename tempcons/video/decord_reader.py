"""Read videos with decord, with the same pixels as PyAV, and detect the videos that it would get wrong."""

import math
from collections.abc import Iterator, Sequence
from importlib.util import find_spec

import av
import cv2
import numpy as np

from tempcons.errors import InputError
from tempcons.video.colour import LUMA_WEIGHTS, Colour
from tempcons.video.display import UPRIGHT, VideoInfo, frame_converter
from tempcons.video.read import decode_frames, open_video
from tempcons.video.tracks import colour_tagger, video_track

DECORD_MAX_MB = 256  # limit on the size of all decoded frames
# Largest mean and mean absolute difference (0 to 255) between decord's first frame and PyAV's.
MAX_BIAS, MAX_DIFFERENCE = 0.1, 0.5
# Pixel formats that decord converts in fixed point, and their number of rows per chroma sample.
CHROMA_ROWS = {"yuv420p": 2, "yuvj420p": 2, "yuv422p": 1, "yuvj422p": 1}


def read_decord(video: VideoInfo, frame_ids: Sequence[int]) -> Iterator[np.ndarray]:
    """Decode frames of a video as (H, W, 3) uint8 RGB with decord.

    Raises:
        InputError: decord can't open or decode the file.
    """
    import decord

    template = next(decode_frames(video, [0]))
    convert = frame_converter(video)
    is_truncated = template.format.name in CHROMA_ROWS and not (template.height % 2 or template.width % 2)
    decord.logging.set_level(decord.logging.QUIET)
    try:
        reader = decord.VideoReader(str(video.path.absolute()), num_threads=1)
        if len(reader) != len(video):
            raise RuntimeError(f"it counts {len(reader)} frames, {len(video)} are shown")
        for frame_id in frame_ids:
            rgb = reader[frame_id].asnumpy()
            if rgb.shape != (*video.size, 3):
                raise RuntimeError("its frames don't have the size that is shown")
            yield convert(_to_yuv(rgb, template, video.colour)) if is_truncated else rgb
    except (RuntimeError, decord.DECORDError) as error:
        raise InputError("clip", f"decord can't read {video.path}", "set clip.reader=pyav") from error


def _to_yuv(rgb: np.ndarray, template: av.VideoFrame, colour: Colour) -> av.VideoFrame:
    """Recover the YUV frame that decord converted to (H, W, 3) uint8 RGB. This is exact except for clipped colours.

    decord returns only RGB, from FFmpeg's fast conversion, which repeats the chroma and rounds each term of the
    matrix down, darkening by about 1 of 255. Undoing it lets both readers use the same accurate conversion.
    """
    red, blue = LUMA_WEIGHTS[colour.space]
    green = 1 - red - blue
    luma_gain, chroma_gain, black = (1.0, 1.0, 0.0) if colour.full_range else (255 / 219, 255 / 224, 16.0)
    from_chroma = np.array([[0, 1 - red], [-blue * (1 - blue) / green, -red * (1 - red) / green], [1 - blue, 0]])
    from_chroma *= 2 * chroma_gain
    rows, (height, width) = CHROMA_ROWS[template.format.name], rgb.shape[:2]
    pixels = rgb.astype(np.float32)
    blocks = cv2.resize(pixels, (width // 2, height // rows), interpolation=cv2.INTER_AREA)
    to_chroma = np.linalg.inv(np.c_[np.ones(3), from_chroma])[1:]
    rounding_loss = 0.5 * (from_chroma != 0).sum(1)  # mean loss in R, G and B from rounding their terms down
    chroma = (
        np.rint(cv2.transform(blocks, np.c_[to_chroma, to_chroma @ rounding_loss + 128])).clip(0, 255).astype(np.uint8)
    )
    u, v = cv2.split(chroma)
    u_terms, v_terms = np.floor(from_chroma[..., None] * np.arange(-128, 128)).mean(0, np.float32)
    chroma_terms = (u_terms[u] + v_terms[v]).repeat(rows, 0).repeat(2, 1)
    luma_term = cv2.transform(pixels, np.full((1, 3), 1 / 3)) - chroma_terms + (0 if colour.full_range else 0.5)
    luma = np.rint(luma_term / luma_gain + black).clip(0, 255).astype(np.uint8)
    frame = av.VideoFrame(width, height, template.format.name)
    frame.colorspace = template.colorspace
    frame.color_range = template.color_range
    for plane, values in zip(frame.planes, (luma, u, v), strict=True):
        plane.update(np.pad(values, ((0, 0), (0, plane.line_size - plane.width))).tobytes())
    return frame


def why_not_decord(video: VideoInfo) -> str | None:
    """Return the reason why decord's frames would differ from a player's, or None if decord can be used.

    decord counts frames that an edit list hides, returns a wrong number of channels for narrow videos, assumes BT.601
    for large untagged ones, neither deinterlaces nor tone-maps, and may hold all frames in memory.
    """
    if find_spec("decord") is None:
        return "it isn't installed"
    if video.is_animation:
        return "it is an animated image"
    if video.orientation != UPRIGHT:
        return "the picture is rotated or mirrored"
    if video.has_alpha:
        return "it can be transparent"
    if video.changes_size:
        return "its frames change their size"
    if not video.colour.is_standard:
        return "the colours are HDR or wide-gamut"
    if video.depth > 8:
        return f"it has {video.depth} bits per channel"
    if 3 * len(video) * math.prod(video.size) > DECORD_MAX_MB * 2**20:
        return f"it may need more than {DECORD_MAX_MB} MB"
    with open_video(video.path) as container:
        if container.format.name in ("mpeg", "mpegts"):
            return "it fails at the end of MPEG streams"
        if len(container.streams.video) > 1:
            return "it may read another of the video tracks"
        track = video_track(container)
        frame = colour_tagger(track)(next(container.decode(track)))
    if frame.interlaced_frame:
        return "the video is interlaced"
    try:
        first = next(read_decord(video, [0]))
    except InputError as error:
        return str(error.__cause__)
    difference = first.astype(int) - frame_converter(video)(frame)
    is_same = abs(difference.mean()) < MAX_BIAS and np.abs(difference).mean() < MAX_DIFFERENCE
    return None if is_same else "its first frame differs from PyAV's"
