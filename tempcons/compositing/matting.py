"""Refine the parsers' coarse masks against the frame, at its own resolution."""

from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

import cv2
import numpy as np

from tempcons.base.arrays import channel_max, pixel_grid
from tempcons.compositing.image_ops import bounding_box, guided_filter, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.captions import lift_letters
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.pose import Pose
from tempcons.video.buffer import FrameBuffer, RgbBuffer, full_window

# The guided filter's radius in eye distances, and its regularisation in squared intensity.
MATTE_RADIUS, MATTE_EPS = 0.07, 30.0
BETWEEN_EARS = np.array([0, 0, 1.1])  # in head coordinates
EARS_Y = -0.35, -0.05  # the heights between which the ears begin


def matte(image: np.ndarray, mask: np.ndarray, view: Viewport, scale: float) -> np.ndarray:
    """Return the alpha (H, W) of a mask (h, w) on a viewport's grid, with the edges of its image (H, W, 3).

    ``scale`` is the eye distance in px of the image.
    """
    guide = view.downsample(image).astype(np.float32)
    slopes, offset = guided_filter(guide, mask, MATTE_RADIUS * scale / view.step, MATTE_EPS)
    alpha = view.upsample(offset)
    for channel, slope in zip(cv2.split(np.ascontiguousarray(image)), view.upsample_maps(slopes), strict=True):
        alpha += channel * slope
    return ramp(alpha, (0.03, 0.85))


def behind_occluders(head: Head, view: Viewport, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a viewport's edited image (H, W, 3) uint8, with hands and objects restored from ``before``."""
    grid = view.coarse(2 * head.pose.scale)
    occluders = in_front(head.masks, hair=False)
    if not occluders.any() or (occluders := grid.from_crop(occluders, head.quad)).max() < 0.5:
        return after
    # Only the box in which an occluder overlaps the edit needs a matte.
    is_edited = cv2.resize(cv2.cvtColor(cv2.absdiff(before, after), cv2.COLOR_RGB2GRAY), grid.grid[::-1]) > 0
    box = grid.step * bounding_box(is_edited & (occluders > 0))
    part = replace(Viewport.around(box, view.size, 2 * MATTE_RADIUS * head.pose.scale), step=grid.step)
    occluders = part.from_view(occluders, replace(grid, left=0, top=0))
    alpha = matte(before[part.slices], occluders, part, head.pose.scale)
    after = after.copy()
    after[part.slices] = cv2.blendLinear(before[part.slices], after[part.slices], alpha, 1 - alpha)
    return after


@contextmanager
def behind_captions(head: Head, frame: FrameBuffer) -> Iterator[FrameBuffer]:
    """Yield the frame without the captions on a head. What is rendered into that reaches the frame behind them."""
    if not len(head.captions):
        yield frame
        return
    source = frame.read(full_window(frame))
    clean, letters = lift_letters(source, head.captions)
    canvas = RgbBuffer(clean)
    yield canvas
    (left, top), (right, bottom) = bounding_box(channel_max(cv2.absdiff(canvas.pixels, clean)) > 0).tolist()
    if right > left:
        window = slice(top, bottom), slice(left, right)
        change = cv2.subtract(canvas.pixels[window], clean[window], dtype=cv2.CV_32F)
        change *= 1 - letters[window][..., None]
        frame.write(window, source[window], cv2.add(source[window], change, dtype=cv2.CV_8U))


def above_ears(pose: Pose, size: tuple[int, int], heights: tuple[float, float] = EARS_Y) -> np.ndarray:
    """Return a mask (H, W) that falls from 1 to 0 at the top of the ears, for a pose in its pixels."""
    down = pose.rotation[:2, 1] / pose.scale
    return 1 - ramp((pixel_grid(size) - pose.to_image(BETWEEN_EARS)[:2]) @ down, heights).astype(np.float32)
