"""Transparency: composite frames on grey for the networks and reports, and export an edit as an RGBA layer."""

from collections.abc import Iterable, Iterator

import cv2
import numpy as np

GREY = 128.0
OPAQUE_CHANGE = 8  # intensity (0 to 255); a smaller change is semi-transparent in the layer
FEATHER_PX = 9  # distance over which a layer fades out
CHUNK_ROWS = 256  # this many rows are converted to float at once, since a large photo would take gigabytes


def composite_on_grey(picture: np.ndarray) -> np.ndarray:
    """Composite a uint8 or uint16 image (H, W, 3 or 4) on grey, giving (H, W, 3) RGB."""
    if picture.shape[2] == 3:
        return picture
    result = picture[..., :3].copy()
    white = np.iinfo(picture.dtype).max
    for top in range(0, len(picture), CHUNK_ROWS):
        rows = picture[top : top + CHUNK_ROWS]
        opacity = rows[..., 3:] / np.float32(white)
        result[top : top + CHUNK_ROWS] = np.rint(opacity * rows[..., :3] + (1 - opacity) * (GREY * white / 255))
    return result


def remove_grey(composited: np.ndarray, alpha: np.ndarray) -> np.ndarray:
    """Undo :func:`composite_on_grey`: return (H, W, 4) from (H, W, 3) uint8 or uint16 and an alpha (H, W) uint8."""
    white = np.iinfo(composited.dtype).max
    grey = np.float32(GREY * white / 255)
    opacity = alpha[..., None] / np.float32(255)
    colours = grey + (composited - grey) / np.maximum(opacity, 1 / 255)
    return np.rint(np.dstack([colours.clip(0, white), white * opacity])).astype(composited.dtype)


def is_transparent(picture: np.ndarray) -> bool:
    """Whether any pixel of an image (H, W, 3 or 4) is not fully opaque."""
    return picture.shape[2] == 4 and bool((picture[..., 3] < 255).any())


def changed_box(before: np.ndarray, after: np.ndarray, margin: int = 0) -> tuple[slice, slice]:
    """Return the bounding box of the difference of two (H, W, 3) frames; the first pixel if they are equal."""
    difference = cv2.absdiff(before, after).reshape(len(before), -1)
    left, top, width, height = cv2.boundingRect(difference.view(np.uint8))
    pixel_bytes = 3 * before.itemsize
    first = left // pixel_bytes
    last = (left + max(width, 1) - 1) // pixel_bytes
    return slice(max(top - margin, 0), top + max(height, 1) + margin), slice(max(first - margin, 0), last + 1 + margin)


def change_layers(before: Iterable[np.ndarray], after: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
    """Yield (H, W, 4) layers that, composited over the frames ``before`` (H, W, 3), give the frames ``after``.

    All are uint8, or all uint16. A layer fades out around the changed region, and is transparent black elsewhere.
    """
    for old_frame, new_frame in zip(before, after, strict=True):
        box = changed_box(old_frame, new_frame, margin=2 * FEATHER_PX)
        old, new = old_frame[box], new_frame[box]
        change = new.astype(np.float32) - old
        white = np.iinfo(old.dtype).max
        strength = np.abs(change).max(2) / (OPAQUE_CHANGE * white / 255)
        # Close the holes where the change happens to be small.
        dilated = cv2.dilate(strength.clip(0, 1), np.ones((FEATHER_PX, FEATHER_PX), np.uint8))
        feathered = cv2.GaussianBlur(dilated, (FEATHER_PX, FEATHER_PX), 0)
        headroom = np.where(change > 0, white - old.astype(np.float32), old)  # up to white or down to black
        min_alpha = (np.abs(change) / np.maximum(headroom, 1)).max(2)
        alpha = np.ceil(white * np.maximum.reduce([strength, feathered, min_alpha]).clip(0, 1))
        colours = old + change * white / np.maximum(alpha, 1)[..., None]
        layer = np.zeros((*old_frame.shape[:2], 4), old.dtype)
        layer[box] = np.dstack([np.rint(colours.clip(0, white)) * (alpha > 0)[..., None], alpha])
        yield layer
