"""An edit and its original frame by frame, and the guide: the video along whose flow the edit is made steady."""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.frames import Frames

# Of the pattern that stands in for an original: the window of its means in px, and the least contrast (0 to 255).
PATTERN_PX, LEAST_CONTRAST = 15, 8.0


@dataclass(frozen=True)
class Pair:
    """An edit and what it was made from."""

    edited: Frames  # T frames
    original: Frames | None  # S frames of any size
    positions: np.ndarray  # (T,) of each edited frame in the original, from 0 to S - 1; fractional if interpolated
    follows_edit: bool  # whether the edit is its own guide: the original is missing, or lacks some of its frames

    def source(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """(H, W, 3) uint8: the original of an edited frame, blended between two frames; the edit without one."""
        if self.original is None:
            return resized(self.edited.take(position), size)
        index, fraction = divmod(float(self.positions[position]), 1)
        frame = resized(self.original.take(int(index)), size)
        if not fraction:
            return frame
        return cv2.addWeighted(frame, 1 - fraction, resized(self.original.take(int(index) + 1), size), fraction, 0)

    def guide(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """(H, W, 3) uint8 on which flow is estimated: the original, or the edit's texture."""
        if self.follows_edit:
            return without_light(resized(self.edited.take(position), size))
        return self.source(position, size)


def resized(frame: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """(H, W, 3) uint8 at another size."""
    smaller = size[0] < frame.shape[0]
    return cv2.resize(frame, size[::-1], interpolation=cv2.INTER_AREA if smaller else cv2.INTER_LINEAR)


def without_light(frame: np.ndarray) -> np.ndarray:
    """(H, W, 3) uint8: a frame without its light, colour and contrast, which are what flickers."""
    gray = cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY).astype(np.float32)
    window = (PATTERN_PX, PATTERN_PX)
    difference = gray - cv2.blur(gray, window)
    contrast = np.sqrt(cv2.blur(difference**2, window).clip(0)) + LEAST_CONTRAST
    level = np.clip(128 + 40 * difference / contrast, 0, 255).astype(np.uint8)
    return np.repeat(level[..., None], 3, axis=2)
