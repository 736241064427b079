"""Image filters for compositing. Crops are (N, N, 3) float32 with intensities from 0 to 255."""

from functools import partial

import cv2
import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.base.frames import Frames
from tempcons.base.guided_filter import fit_locally
from tempcons.faces.raster import connected_components

GRID = 256  # side in px at which a crop's structure is measured; the lengths below are in px at this size
FINE_SIGMA = 2.5  # sigma of the window in which structure is measured
WIDE_SIGMA = 8.0  # anything finer counts as structure, such as eyes, lips and the rims of glasses
# A video is grey or toned if its colours deviate from a function of its brightness by less than this intensity.
MONOCHROME_TOLERANCE = 1.5
LOG_OFFSET = 20.0  # intensity added before taking a logarithm, because dark areas are noisy


def load_crop(frames: Frames, index: int, size: int) -> np.ndarray:
    """Read one frame as (size, size, 3) float32."""
    return resized_square(frames.take(index).astype(np.float32), size)


def gray(image: np.ndarray) -> np.ndarray:
    """Average the channels of (H, W, 3), giving (H, W). This is many times faster than ``mean``."""
    return image @ np.full(3, 1 / 3, np.float32)


def high_pass(image: np.ndarray) -> np.ndarray:
    """Remove the low frequencies (light and colour of whole face regions) from an image or a change (N, N, 3)."""
    return image - blur(image, WIDE_SIGMA * len(image) / GRID)


def guided_filter(guide: np.ndarray, mask: np.ndarray, radius: float, eps: float) -> tuple[np.ndarray, np.ndarray]:
    """Return the slopes (H, W, 3) and offset (H, W) of :func:`fit_locally` for a mask, smoothed over box windows."""
    mean = partial(cv2.blur, ksize=(2 * max(round(radius), 1) + 1,) * 2)
    slopes, offset = fit_locally(guide, mask, mean, eps)
    return mean(cv2.merge(slopes)), mean(offset)


def fill_holes(image: np.ndarray, known: np.ndarray) -> np.ndarray:
    """Fill an image (H, W, 3) float32 smoothly from its known pixels, which a mask (H, W) in [0, 1] marks.

    Source: the pull-push algorithm of Gortler et al., "The Lumigraph", 1996.
    """
    weights = known[..., None]
    if min(known.shape) < 3:
        return np.broadcast_to((image * weights).sum((0, 1)) / (known.sum() + 1e-9), image.shape).astype(np.float32)
    total = cv2.pyrDown(image * weights)
    weight = cv2.pyrDown(known)
    coarse = fill_holes(total / (weight[..., None] + np.float32(1e-9)), np.minimum(2 * weight, 1))
    return weights * image + (1 - weights) * cv2.pyrUp(coarse, dstsize=known.shape[::-1])


def smoothstep(x: np.ndarray) -> np.ndarray:
    """Return 0 below 0, 1 above 1, and a smooth transition in between."""
    x = np.clip(x, 0, 1)
    return x * x * (3 - 2 * x)


def ramp(values: np.ndarray, ends: tuple[float, float]) -> np.ndarray:
    """Return 0 below the first end, 1 above the second, and a smooth transition in between."""
    return smoothstep((values - ends[0]) / (ends[1] - ends[0]))


def disc(width: int) -> np.ndarray:
    """Return a round structuring element, ``width`` px wide."""
    return cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (width, width))


def is_monochrome(crop: np.ndarray) -> bool:
    """Return whether an image (H, W, 3) uint8 has at most one hue. A generator would add colours to such a video."""
    colours = crop[::4, ::4].reshape(-1, 3).astype(np.float32)
    powers = np.vander(colours.mean(1) / 255, 3)
    return bool((colours - powers @ np.linalg.lstsq(powers, colours, rcond=None)[0]).std() < MONOCHROME_TOLERANCE)


def bounding_box(mask: np.ndarray) -> np.ndarray:
    """Return [[left, top], [right, bottom]] of a bool mask (H, W), with exclusive ends; zeros if the mask is empty."""
    left, top, width, height = cv2.boundingRect(mask.view(np.uint8))
    return np.array([[left, top], [left + width, top + height]])


def distance_to(mask: np.ndarray) -> np.ndarray:
    """Return each pixel's distance (H, W) in px to a bool mask; it is very large if the mask is empty."""
    return np.minimum(cv2.distanceTransform((~mask).view(np.uint8), cv2.DIST_L2, 5), 1e6)


def grown(mask: np.ndarray, radius: float) -> np.ndarray:
    """Dilate a bool mask (H, W) by a radius in px, or erode it by a negative one; large radii cost no more."""
    return distance_to(mask) <= radius if radius >= 0 else distance_to(~mask) > -radius


def connected_to(mask: np.ndarray, seeds: np.ndarray) -> np.ndarray:
    """Return the connected components of a bool mask (H, W) that contain any of the seeds."""
    count, labels = connected_components(mask.view(np.uint8))
    return (np.bincount(labels[seeds & mask], minlength=count) > 0)[labels]
