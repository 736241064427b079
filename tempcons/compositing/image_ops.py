"""Crops as (N, N, 3) float32 levels from 0 to 255, and the filters that compositing measures them with."""

import cv2
import numpy as np

from tempcons.frames import Frames

GRID = 256  # px: side at which structure is measured; lengths are in its pixels
FINE = 2.5  # blur
WIDE = 8.0  # blur; smaller things are structure, such as eyes, lips and the rims of glasses
MONOCHROME = 1.5  # intensity by which the colours of a grey or toned video differ from a function of its brightness
BLACK = 20.0  # levels that are added before a logarithm, as dark places are noisy


def load(frames: Frames, at: int, size: int) -> np.ndarray:
    """One frame as (size, size, 3) float32 levels."""
    return resized(frames.take(at).astype(np.float32), size)


def gray_crop(frames: Frames, at: int) -> np.ndarray:
    """(GRID, GRID) uint8: one aligned frame as flow is estimated on it."""
    return cv2.cvtColor(load(frames, at, GRID).astype(np.uint8), cv2.COLOR_RGB2GRAY)


def resized(image: np.ndarray, size: int) -> np.ndarray:
    """An image (N, N, C) with another side."""
    method = cv2.INTER_AREA if size < len(image) else cv2.INTER_CUBIC
    return cv2.resize(image, (size, size), interpolation=method).reshape(size, size, -1)


def gray(image: np.ndarray) -> np.ndarray:
    """(H, W) the mean of the colours of (H, W, 3), many times as fast as ``mean``."""
    return image @ np.full(3, 1 / 3, np.float32)


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Gaussian blur; a wide one on a smaller grid."""
    if sigma <= 8:
        return cv2.GaussianBlur(image, (0, 0), sigma)
    return coarse_blur(image, sigma)


def coarse_blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Gaussian blur at a quarter of the resolution: fast, and never narrower than about 2 px."""
    small = image
    for _ in range(2):  # each the mean of 2 x 2 pixels, and much faster than one of 4 x 4
        small = cv2.resize(small, (-(-small.shape[1] // 2), -(-small.shape[0] // 2)))
    return cv2.resize(cv2.GaussianBlur(small, (0, 0), sigma / 4), image.shape[1::-1])


def fine_part(image: np.ndarray) -> np.ndarray:
    """An image or change (N, N, 3) without the light and colour of whole parts of the face."""
    return image - blur(image, WIDE * len(image) / GRID)


def smoothstep(x: np.ndarray) -> np.ndarray:
    """0 up to 0, 1 from 1 on, and smooth between."""
    x = np.clip(x, 0, 1)
    return x * x * (3 - 2 * x)


def ramp(values: np.ndarray, ends: tuple[float, float]) -> np.ndarray:
    """0 up to the first end, 1 from the second on, and smooth between."""
    return smoothstep((values - ends[0]) / (ends[1] - ends[0]))


def disc(width: int) -> np.ndarray:
    """A structuring element, ``width`` px wide."""
    return cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (width, width))


def is_monochrome(crop: np.ndarray) -> bool:
    """Whether an image (H, W, 3) uint8 has one hue at most; a generator would add colours to it."""
    colours = crop[::4, ::4].reshape(-1, 3).astype(np.float32)
    powers = np.vander(colours.mean(1) / 255, 3)
    return bool((colours - powers @ np.linalg.lstsq(powers, colours, rcond=None)[0]).std() < MONOCHROME)
