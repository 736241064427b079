"""Weighted means, soft masks and detail filters on float32 images, whose intensities go from 0 to 255."""

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, halved, luma, resized, size_of
from tempcons.base.guided_filter import fit_locally

FINEST_SIGMA_PX = 0.8
FILL_WEIGHT = 0.05  # where the nearby weights sum to less than this, :func:`fill` averages over a wider area
CONTRAST_WINDOW_PX, MIN_CONTRAST = 15, 8.0  # the window and the least contrast of :func:`normalise_contrast`
GUIDED_SIGMA_PX, MIN_EDGE = 3.0, 8.0  # the window of :func:`guided_filter`, and the weakest edge that it keeps


def energy(image: np.ndarray) -> np.ndarray:
    """Return the mean square (H, W) of an image's channels."""
    if image.ndim == 2:
        return image * image
    return cv2.transform(image * image, np.full((1, image.shape[2]), 1 / image.shape[2]))


def weighted(image: np.ndarray, weight: np.ndarray) -> np.ndarray:
    """Multiply each channel by a weight (H, W). This is several times as fast as NumPy's broadcasting."""
    return image * (weight if image.ndim == 2 else cv2.merge([weight] * image.shape[2]))


def scaled(image: np.ndarray, gains: np.ndarray) -> np.ndarray:
    """Multiply the channels of an image of any dtype by gains (C,), giving float32. It may be the image itself."""
    image = image.astype(np.float32, copy=False)
    return image if (gains == 1).all() else cv2.transform(image, np.diag(gains))


def mean_colour(image: np.ndarray, weight: np.ndarray | None = None) -> np.ndarray:
    """Return the mean (C,) of each channel, optionally with weights (H, W)."""
    if weight is None:
        return np.array(cv2.mean(image)[: image.shape[2]])
    # Unlike base.arrays.mean_within, this fades to 0 with tiny weights, so that they give a gain of 1.
    return weight.ravel() @ image.reshape(weight.size, -1) / (weight.sum() + 1e-6)


def below(squares: np.ndarray, limit: float) -> np.ndarray:
    """Return a soft mask: 1 where ``squares`` is well below ``limit ** 2``, and 0 where it is well above."""
    ratio = np.minimum(squares * np.float32(limit**-2), 4)  # tiny numbers would slow all later arithmetic down
    return np.exp(-ratio * ratio)


def fill(total: np.ndarray, weight: np.ndarray, sigma: float) -> np.ndarray:
    """Return the local weighted mean of some values. Where their weight is low, it comes from further around.

    This is the pull-push algorithm (Gortler et al. 1996). If there is no weight at all, the result is 0.

    Args:
        total: (H, W, C) the values times their weights.
        weight: (H, W) from 0 to 1.
        sigma: the extent of the mean, in pixels.
    """
    size = size_of(weight)
    if max(size) <= 2:
        return np.zeros_like(total) + total.sum((0, 1)) / (weight.sum() + np.float32(1e-3))
    smaller = resized(total, halved(size)), resized(weight, halved(size))
    wider = resized(fill(*smaller, max(sigma / 2, 1)), size)
    if sigma > 2:
        return wider
    return weighted(fast_blur(total, sigma) + FILL_WEIGHT * wider, 1 / (fast_blur(weight, sigma) + FILL_WEIGHT))


def mixed(first: np.ndarray, second: np.ndarray, share: np.ndarray) -> np.ndarray:
    """Mix two images by the second one's share (H, W)."""
    return cv2.blendLinear(first, second, 1 - share, share)


def structure(image: np.ndarray) -> np.ndarray:
    """Return the edges and the texture (H, W) of an image, without its colours."""
    grey = luma(image)
    return grey - fast_blur(grey, 2)


def finest_detail(image: np.ndarray) -> np.ndarray:
    """Return the detail of an image whose period is below about four pixels."""
    detail = image - fast_blur(image, FINEST_SIGMA_PX)
    return detail - fast_blur(detail, FINEST_SIGMA_PX)  # after one pass, much coarser detail would remain


def normalise_contrast(frame: np.ndarray) -> np.ndarray:
    """Remove what flickers most from a frame: its brightness, colour and contrast. The result is (H, W) float32."""
    grey = luma(frame).astype(np.float32)
    window = (CONTRAST_WINDOW_PX, CONTRAST_WINDOW_PX)
    difference = grey - cv2.blur(grey, window)
    contrast = np.sqrt(cv2.blur(difference**2, window).clip(0)) + MIN_CONTRAST
    return np.clip(128 + 40 * difference / contrast, 0, 255)


def guided_filter(image: np.ndarray, guide: np.ndarray) -> np.ndarray:
    """Smooth an image (H, W, C), so that it has edges only where a guide (H, W, 3 or 4) has."""
    size = size_of(image)
    height, width = halved(halved(size))

    def mean(values: np.ndarray) -> np.ndarray:
        return fast_blur(cv2.resize(values, (width, height)), GUIDED_SIGMA_PX / 4)

    colours, values = (cv2.resize(full, (2 * width, 2 * height)) for full in (guide[..., :3], image))
    slopes, offset = fit_locally(colours, values, mean, MIN_EDGE**2)
    result = resized(offset, size)
    for slope, channel in zip(slopes, cv2.split(guide), strict=False):
        result += weighted(resized(slope, size), channel)
    return result
