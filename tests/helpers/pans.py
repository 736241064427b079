"""A pan over a random texture, whose warping errors are known."""

import cv2
import numpy as np

LAI_ERROR = (4 / 255) ** 2  # of a pan with ``flicker=2``; E_warp sums the channels, so it is three times that


def pan(flicker: int = 0, speed: int = 1, frames: int = 12, seed: int = 0) -> np.ndarray:
    """Return frames (T, 64, 96, 3) that move by ``speed`` px, and whose intensity alternates by +- ``flicker``."""
    texture = cv2.GaussianBlur(np.random.default_rng(seed).normal(size=(64, 96 + speed * frames, 3)), (0, 0), 3)
    texture = (128 + 30 * texture / texture.std()).clip(50, 205).round()
    return np.stack([texture[:, speed * t :][:, :96] + flicker * (-1) ** t for t in range(frames)]).astype(np.uint8)
