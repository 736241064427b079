"""Small videos (T, 64, 112, 3) uint8 with the faults of tools that edit each frame by itself."""

import cv2
import numpy as np


def panning(total: int, seed: int = 0, speed: int = 1) -> np.ndarray:
    """A smooth grey texture that moves by ``speed`` px a frame."""
    coarse = np.random.default_rng(seed).integers(90, 170, (11, 40)).astype(np.uint8)
    picture = np.dstack([cv2.resize(coarse, (240, 64), interpolation=cv2.INTER_CUBIC)] * 3)
    return np.stack([picture[:, speed * t : speed * t + 112] for t in range(total)])


def flickering(video: np.ndarray) -> np.ndarray:
    gains = np.random.default_rng(1).normal(1, 0.04, (len(video), 1, 1, 3))
    return (video * gains).clip(0, 255).astype(np.uint8)


def with_rims(video: np.ndarray, wobble_px: float = 0.0) -> np.ndarray:
    """Draw two thin, dark rings that follow a pan of 1 px a frame, and wobble around their places."""
    frames = video.copy()
    random = np.random.default_rng(2)
    for t, frame in enumerate(frames):
        for centre in (48 - t, 32), (82 - t, 32):
            x, y = np.rint(16 * (centre + random.normal(0, wobble_px, 2))).astype(int).tolist()
            cv2.circle(frame, (x, y), 16 * 12, (20, 20, 20), 2, cv2.LINE_AA, shift=4)
    return frames


def error(video: np.ndarray, expected: np.ndarray) -> np.ndarray:
    """(T,) mean absolute difference, from 0 to 255."""
    return np.abs(video - expected.astype(float)).mean((1, 2, 3))


def sharpness(video: np.ndarray) -> np.ndarray:
    """(T,) variance of the Laplacian."""
    return np.array([cv2.Laplacian(frame.mean(2, float), cv2.CV_64F).var() for frame in video])
