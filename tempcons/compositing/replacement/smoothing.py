"""Motion-compensated temporal smoothing. An edit moves with the face and changes slowly.

Each pass averages a frame with one earlier and one later frame, warped along the source's optical flow. Where the
warped frames still differ, the edit moves differently from the source, as an added smile does over speaking lips. The
neighbours get less weight there, because the teeth would blur otherwise.
"""

from collections import deque
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import lru_cache
from itertools import chain, repeat
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, luma, warp
from tempcons.base.frames import Frames
from tempcons.compositing.image_ops import GRID, load_crop
from tempcons.networks.flow import DISFlow

GAPS = (2, 1)  # frame distance of each pass; together they form a triangle filter over 3 frames on each side
REFERENCE_GAPS = (1,)  # replaces GAPS when only about every third frame is a reference frame
MAX_DIFFERENCE = 25.0  # a neighbouring frame gets almost no weight where it differs by more than this intensity
FLOW_CACHE_SIZE = 128  # a second smoothing pass needs the same flows a few frames later

DIS = DISFlow(upscale=1)

Motion = Callable[[int, int], np.ndarray]


class CropValues(NamedTuple):
    """Values (N, N, C) float32 on one frame's crop, and the position of that frame."""

    values: np.ndarray
    position: int


def crop_motion(crops: Frames) -> Motion:
    """Return a function from two positions in aligned crops to the flow (GRID, GRID, 2) in px between those frames."""

    @lru_cache(FLOW_CACHE_SIZE)
    def motion(source: int, target: int) -> np.ndarray:
        grays = (luma(load_crop(crops, index, GRID).astype(np.uint8)) for index in (source, target))
        return DIS.estimate(*grays)

    return motion


def smooth_along_motion(
    frames: Iterable[CropValues], motion: Motion, gaps: Sequence[int] = GAPS
) -> Iterator[CropValues]:
    """Smooth the values of successive frames over time. About ``2 * sum(gaps)`` frames are held in memory."""
    for gap in gaps:
        frames = _smoothing_pass(frames, motion, gap)
    return iter(frames)


def _smoothing_pass(frames: Iterable[CropValues], motion: Motion, gap: int) -> Iterator[CropValues]:
    """Average each frame with those ``gap`` before and after it, weighted 2:1:1; a missing neighbour is left out."""
    window: deque[CropValues | None] = deque(repeat(None, gap), maxlen=2 * gap + 1)
    for frame in chain(frames, repeat(None, gap)):
        window.append(frame)
        middle = window[gap] if len(window) == window.maxlen else None
        if middle is not None:
            neighbours = [warp_to_frame(other, middle.position, motion) for other in (window[0], window[-1]) if other]
            weights = [_agreement(middle.values, other) for other in neighbours]
            total = sum((weight * other for weight, other in zip(weights, neighbours, strict=True)), 2 * middle.values)
            yield middle._replace(values=total / sum(weights, np.float32(2)))


def _agreement(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return the similarity (N, N, 1) in [0, 1] of two arrays (N, N, C) of intensities."""
    difference = blur(channel_max(cv2.absdiff(first, second).reshape(first.shape)) ** 2, 2)
    return np.exp(-((difference / MAX_DIFFERENCE**2) ** 2))[..., None]


def warp_to_frame(frame: CropValues, to: int, motion: Motion) -> np.ndarray:
    """Warp a frame's values onto the frame at position ``to``."""
    flow = motion(to, frame.position)
    size = len(frame.values)
    return warp_image(frame.values, cv2.resize(flow * (size / len(flow)), (size, size)))


def warp_image(image: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """Sample image(p + flow(p)), for a float32 image (H, W, C) and a flow (H, W, 2) in px.

    The image's border is replicated.
    """
    parts = np.split(image, range(4, image.shape[2], 4), axis=2)  # OpenCV remaps at most four channels
    return np.dstack([warp(part, flow.astype(np.float32, copy=False), sharp=True) for part in parts])
