"""An edit paired with its original frame by frame, and the guide: the video on which flow is estimated."""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.frames import Frames

# Local contrast normalisation: its window in pixels, and the floor of the contrast (0 to 255).
NORMALISATION_PX, MIN_CONTRAST = 15, 8.0


@dataclass(frozen=True)
class Pair:
    """An edited video and the original that it was made from."""

    edited: Frames  # T frames
    original: Frames | None  # S frames of any size
    positions: np.ndarray  # (T,) index of each edited frame in the original, 0 to S - 1; may be fractional
    is_self_guided: bool  # whether the edit is its own guide, because the original is missing or lacks frames

    def source(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """Return an edited frame's original (H, W, 3) uint8, blended if between two frames; else the edit itself."""
        if self.original is None:
            return resized(self.edited.take(position), size)
        index, fraction = divmod(float(self.positions[position]), 1)
        frame = resized(self.original.take(int(index)), size)
        if not fraction:
            return frame
        return cv2.addWeighted(frame, 1 - fraction, resized(self.original.take(int(index) + 1), size), fraction, 0)

    def guide(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """Return the (H, W, 3) uint8 frame to estimate flow on: the original, or the contrast-normalised edit."""
        if self.is_self_guided:
            return normalise_contrast(resized(self.edited.take(position), size))
        return self.source(position, size)


def resized(frame: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Resize a uint8 frame to ``size`` (H, W)."""
    smaller = size[0] < frame.shape[0]
    return cv2.resize(frame, size[::-1], interpolation=cv2.INTER_AREA if smaller else cv2.INTER_LINEAR)


def normalise_contrast(frame: np.ndarray) -> np.ndarray:
    """Remove what flickers from a frame: its brightness, colour and contrast. The result is (H, W, 3) uint8."""
    gray = cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY).astype(np.float32)
    window = (NORMALISATION_PX, NORMALISATION_PX)
    difference = gray - cv2.blur(gray, window)
    contrast = np.sqrt(cv2.blur(difference**2, window).clip(0)) + MIN_CONTRAST
    intensity = np.clip(128 + 40 * difference / contrast, 0, 255).astype(np.uint8)
    return np.repeat(intensity[..., None], 3, axis=2)
