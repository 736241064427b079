"""Transparent clips: networks and pages see them on plain grey, and the result becomes transparent again."""

from collections.abc import Iterable, Iterator

import cv2
import numpy as np

GREY = 128.0
SLIGHT = 8  # levels; a smaller change is half transparent
REACH = 9  # px over which a layer fades out
ROWS = 256  # that are floats at once; all of a large photo would take gigabytes


def on_grey(picture: np.ndarray) -> np.ndarray:
    """(H, W, 3) RGB of a uint8 or uint16 picture with or without transparency (H, W, 3 or 4)."""
    if picture.shape[2] == 3:
        return picture
    result, white = picture[..., :3].copy(), np.iinfo(picture.dtype).max
    for top in range(0, len(picture), ROWS):
        rows = picture[top : top + ROWS]
        opacity = rows[..., 3:] / np.float32(white)
        result[top : top + ROWS] = np.rint(opacity * rows[..., :3] + (1 - opacity) * (GREY * white / 255))
    return result


def is_transparent(picture: np.ndarray) -> bool:
    """Whether one sees through a part of a picture (H, W, 3 or 4)."""
    return picture.shape[2] == 4 and bool((picture[..., 3] < 255).any())


def changed_box(before: np.ndarray, after: np.ndarray, margin: int = 0) -> tuple[slice, slice]:
    """Rows and columns around all that differs between two (H, W, 3) uint8 frames; without any, the first pixel."""
    left, top, width, height = cv2.boundingRect(cv2.absdiff(before, after).reshape(len(before), -1))
    first, last = left // 3, (left + max(width, 1) - 1) // 3
    return slice(max(top - margin, 0), top + max(height, 1) + margin), slice(max(first - margin, 0), last + 1 + margin)


def change_layers(before: Iterable[np.ndarray], after: Iterable[np.ndarray]) -> Iterator[np.ndarray]:
    """(H, W, 4) uint8 layers that turn frames (H, W, 3) into others when they are laid over them.

    They fade out around what has changed, and are black and clear where nothing has.
    """
    for whole_old, whole_new in zip(before, after, strict=True):
        box = changed_box(whole_old, whole_new, margin=2 * REACH)
        old, new = whole_old[box], whole_new[box]
        change = new.astype(np.float32) - old
        needed = np.abs(change).max(2) / SLIGHT
        # Holes where the change happens to be small are closed.
        covered = cv2.GaussianBlur(cv2.dilate(needed.clip(0, 1), np.ones((REACH, REACH), np.uint8)), (REACH, REACH), 0)
        room = np.where(change > 0, 255 - old.astype(np.float32), old)  # up to white or down to black
        least = (np.abs(change) / np.maximum(room, 1)).max(2)
        alpha = np.ceil(255 * np.maximum.reduce([needed, covered, least]).clip(0, 1))
        colours = old + change * 255 / np.maximum(alpha, 1)[..., None]
        layer = np.zeros((*whole_old.shape[:2], 4), np.uint8)
        layer[box] = np.dstack([np.rint(colours.clip(0, 255)) * (alpha > 0)[..., None], alpha])
        yield layer
