"""The fast guided filter (He and Sun 2015). OpenCV has it only in its contrib build."""

from collections.abc import Callable

import cv2
import numpy as np


def fit_locally(
    guide: np.ndarray, image: np.ndarray, mean: Callable[[np.ndarray], np.ndarray], eps: float
) -> tuple[list[np.ndarray], np.ndarray]:
    """Fit an image (H, W) or (H, W, C) around each pixel as an affine function of a guide's colours (H, W, 3).

    Args:
        mean: averages a channel over the window around each pixel. It may reduce the size.
        eps: the regularisation, in squared intensity. Weaker edges of the guide don't count.

    Returns:
        The slope for each of the three colours, and the offset. They are smooth, so they also suit a larger guide.
    """
    colours = cv2.split(guide)
    means = [mean(colour) for colour in colours]

    def covariance(i: int, channel: np.ndarray, channel_mean: np.ndarray) -> np.ndarray:
        return mean(colours[i] * channel) - means[i] * channel_mean

    pairs = [(i, j) for i in range(3) for j in range(i, 3)]
    rr, rg, rb, gg, gb, bb = (covariance(i, colours[j], means[j]) + np.float32(eps * (i == j)) for i, j in pairs)
    # Gaussian elimination of the 3 x 3 system in all pixels at once; np.linalg.solve is slow for many small systems.
    g_factor = rg / rr
    b_factor = rb / rr
    gg = gg - g_factor * rg
    gb = gb - g_factor * rb
    fits = []
    for channel in cv2.split(image):
        channel_mean = mean(channel)
        red, green, blue = (covariance(i, channel, channel_mean) for i in range(3))
        green = green - g_factor * red
        slope_b = (blue - b_factor * red - gb / gg * green) / (bb - b_factor * rb - gb / gg * gb)
        slope_g = (green - gb * slope_b) / gg
        slope_r = (red - rg * slope_g - rb * slope_b) / rr
        offset = channel_mean - slope_r * means[0] - slope_g * means[1] - slope_b * means[2]
        fits.append((slope_r, slope_g, slope_b, offset))
    *slopes, offset = (cv2.merge(channels) for channels in zip(*fits, strict=True))
    return slopes, offset
