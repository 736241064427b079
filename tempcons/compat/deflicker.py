"""The two image functions of the former module ``tempcons.deflicker.detail``."""

import cv2
import numpy as np

from tempcons.base.arrays import sample as look_up

__all__ = ["fine", "look_up"]


def fine(image: np.ndarray) -> np.ndarray:
    """Return the finest detail of an image (H, W, 3)."""
    return image - cv2.GaussianBlur(image, (0, 0), 0.5)
