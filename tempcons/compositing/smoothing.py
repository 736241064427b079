"""Motion-compensated smoothing: what is drawn on a face moves with it, and changes slowly.

Each pass takes the mean of a frame and those some frames before and after it, moved along the flow of the source. Where
they then look different, what is drawn moves otherwise than the source, as a new smile does over lips that speak: they
count less there, or its teeth would blur.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache, partial, reduce
from itertools import chain, repeat
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import gray_crop
from tempcons.frames import Frames
from tempcons.networks.flow import DISFlow

GAPS = (2, 1)  # frames; together a triangle over the 3 frames before and after
GAPS_BETWEEN_SOME = (1,)  # likewise where about every third frame is drawn
DIFFERENT = 25.0  # levels: beyond them, frames hardly count
KEPT = 128  # flows; a second smoothing asks for the same ones a few frames later

DIS = DISFlow(upscale=1)

Motion = Callable[[int, int], np.ndarray]
Window = tuple[slice, slice]
WHOLE = slice(None), slice(None)


class CropValues(NamedTuple):
    """What is drawn on one frame: (N, N, C) float32 values on its crop, and the position of the frame."""

    values: np.ndarray
    at: int


def estimate_motion(gray: Callable[[int], np.ndarray], kept: int = KEPT) -> Motion:
    """The (H, W, 2) flow in px from one frame to another, by their positions, from (H, W) uint8 gray images.

    Args:
        kept: flows that are remembered.
    """

    @lru_cache(kept)
    def motion(here: int, there: int) -> np.ndarray:
        return DIS.estimate(gray(here), gray(there))

    return motion


def crop_motion(crops: Frames) -> Motion:
    """The flow between aligned crops."""
    return estimate_motion(partial(gray_crop, crops))


def smooth_along_motion(
    frames: Iterable[CropValues], motion: Motion, gaps: Sequence[int] = GAPS
) -> Iterator[CropValues]:
    """The values of successive frames as means over time; about twice sum(gaps) frames are held."""
    for gap in gaps:
        frames = _mean_of_three(frames, motion, gap)
    return iter(frames)


def _mean_of_three(frames: Iterable[CropValues], motion: Motion, gap: int) -> Iterator[CropValues]:
    """Half of each frame and a quarter of those ``gap`` before and after it; less of them at the ends."""
    window: deque[CropValues | None] = deque(repeat(None, gap), maxlen=2 * gap + 1)
    for frame in chain(frames, repeat(None, gap)):
        window.append(frame)
        middle = window[gap] if len(window) == window.maxlen else None
        if middle is not None:
            others = [warp_to_frame(other, middle.at, motion) for other in (window[0], window[-1]) if other is not None]
            shares = [_agreement(middle.values, other) for other in others]
            total = sum((share * other for share, other in zip(shares, others, strict=True)), 2 * middle.values)
            yield middle._replace(values=total / sum(shares, np.float32(2)))


def _agreement(here: np.ndarray, there: np.ndarray) -> np.ndarray:
    """(N, N, 1) in [0, 1]: how alike two arrays (N, N, C) of levels are."""
    difference = cv2.GaussianBlur(channel_max(cv2.absdiff(here, there).reshape(here.shape)) ** 2, (0, 0), 2)
    return np.exp(-((difference / DIFFERENT**2) ** 2))[..., None]


def channel_max(values: np.ndarray) -> np.ndarray:
    """(H, W) the largest of the channels of (H, W, C), several times as fast as ``max``."""
    return reduce(np.maximum, np.moveaxis(values, 2, 0))


def warp_to_frame(frame: CropValues, to: int, motion: Motion, window: Window = WHOLE) -> np.ndarray:
    """(h, w, C) values of a frame, warped onto a window of the frame at position ``to``."""
    flow, size = motion(to, frame.at), len(frame.values)
    return warp_image(frame.values, cv2.resize(flow * (size / len(flow)), (size, size)), window)


def warp_image(image: np.ndarray, flow: np.ndarray, window: Window = WHOLE) -> np.ndarray:
    """image(p + flow(p)) in a window, of a float32 image (H, W, C) and flow (H, W, 2) in px; the border is repeated."""
    rows, columns = (np.arange(side, dtype=np.float32)[part] for side, part in zip(flow.shape, window, strict=False))
    x, y = flow[window][..., 0] + columns, flow[window][..., 1] + rows[:, None]
    parts = np.split(image, range(4, image.shape[2], 4), axis=2)  # OpenCV moves four channels at most
    return np.dstack([cv2.remap(part, x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE) for part in parts])
