"""Filtering along the strands of hair.

Source: Cabral and Leedom, "Imaging Vector Fields Using Line Integral Convolution", 1993.
"""

from functools import cache

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, coarse_blur, disc, masked_blur, pixel_grid, ramp, sample
from tempcons.compositing.viewport import Viewport, camera_blur
from tempcons.faces.crop import source_to_crop
from tempcons.faces.head import Head
from tempcons.faces.tracking.mesh_tracking import CROP_HALF_SIDE

ORIENTATION_SIGMA = 0.16  # eye distances over which the direction is averaged
OUTLINE_SIGMA = 0.25  # blur of the hair's mask, whose contours the strands follow where the image shows none
OUTLINE_CONTRAST = 30.0  # intensity that the mask counts as
CURL_RAMP = 0.52, 0.68  # ratio of the gradients along and across the strands, from straight hair to curls
MASS_WIDTH, MASS_RAMP = 0.35, (0.05, 0.2)  # eye distances; fraction of the hair that lies inside so wide a mass
COMB_LENGTH = 0.7  # eye distances over which hair is averaged along its direction
BLOCK_CONTRAST, BLOCK_SIGMA = 5.0, 0.18  # intensity up to which structure can be the codec's; its window
ADDED_STRANDS, STRAND_WIDTH = 1.4, 0.033  # gain and width of the strands that stand in for those lost in the noise
NOISE_PX = 256  # side of the noise, which repeats


def strand_directions(intensity: np.ndarray, hair: np.ndarray, unit: float) -> np.ndarray:
    """Return unit vectors (h, w, 2) along the hair, up to their sign, from the structure tensor.

    Args:
        intensity, hair: (h, w) float32, 0 to 255 and 0 to 1.
        unit: px per eye distance.
    """
    tensor = np.zeros((*hair.shape, 2), np.float32)
    for image, weight in (
        (blur(intensity, 0.025 * unit), hair**2),
        (OUTLINE_CONTRAST * coarse_blur(hair, OUTLINE_SIGMA * unit), 1.0),
    ):
        x, y = (cv2.Sobel(image, cv2.CV_32F, *order, scale=1 / 8) for order in ((1, 0), (0, 1)))
        weight = weight / (np.sqrt(x * x + y * y) + 0.1)  # otherwise one strong edge would set the direction
        tensor += cv2.merge([weight * (x * x - y * y), weight * 2 * x * y])
    cos, sin = cv2.split(coarse_blur(tensor, ORIENTATION_SIGMA * unit))
    across = cv2.phase(cos + np.float32(0.02), sin) / 2  # without any evidence, hair hangs down
    return cv2.merge([-np.sin(across), np.cos(across)])


def straightness(intensity: np.ndarray, hair: np.ndarray, unit: float) -> float:
    """Return 1 for a mass of parallel strands, and 0 for curls, locs and short hair; see :func:`strand_directions`."""
    inside = (hair > 0.8).view(np.uint8)
    mass = cv2.erode(inside, disc(round(MASS_WIDTH * unit) | 1)) > 0
    if not mass.any():
        return 0.0
    x, y = (cv2.Sobel(blur(intensity, 0.7), cv2.CV_32F, *order)[mass] for order in ((1, 0), (0, 1)))
    u, v = strand_directions(intensity, hair, unit)[mass].T
    along, across = np.median(np.abs([x * u + y * v, x * v - y * u]), axis=1)
    return float((1 - ramp(along / (across + 1e-3), CURL_RAMP)) * ramp(mass.sum() / inside.sum(), MASS_RAMP))


def blur_along(image: np.ndarray, directions: np.ndarray, length: float, passes: int = 4) -> np.ndarray:
    """Blur an image (h, w, ...) float32 along ``directions`` (h, w, 2), about ``length`` px to both sides."""
    grid = pixel_grid(image.shape)
    for step in (length / 2 ** np.arange(1, passes + 1)).tolist():
        ahead, behind = (sample(image, cv2.scaleAdd(directions, side * step, grid)) for side in (1, -1))
        image = cv2.addWeighted(image, 1 / 3, ahead + behind, 1 / 3, 0)
    return image


def comb(
    intensity: np.ndarray, hair: np.ndarray, head: Head, view: Viewport, amount: float
) -> tuple[np.ndarray, np.ndarray | float]:
    """Turn the codec's blocks in straight hair into strands; a light dye on dark hair would amplify them to blotches.

    Args:
        intensity, hair: (H, W) of the viewport, and (h, w) on its grid.
        amount: the hair's :func:`straightness`.

    Returns:
        The intensity, averaged along the hair where its contrast is low, and the log brightness (h, w) of synthetic
        strands for those places, which move with the head.
    """
    if not amount:
        return intensity, 0.0
    small, unit = view.downsample(intensity), head.pose.scale / view.step
    quad = view.local(head.quad)
    to_noise = source_to_crop(quad, round(2 * CROP_HALF_SIDE / STRAND_WIDTH))
    flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
    noise = cv2.warpAffine(_white_noise(), to_noise, view.grid[::-1], flags=flags, borderMode=cv2.BORDER_WRAP)
    weight, directions = np.square(hair * hair) + np.float32(1e-3), strand_directions(small, hair, unit)
    # OpenCV warps four channels twice as fast as three.
    total, weights, noise, _ = cv2.split(
        blur_along(cv2.merge([small * weight, weight, noise, noise]), directions, COMB_LENGTH * unit, passes=5)
    )
    residual = intensity - view.upsample(total / weights)
    energy = masked_blur(view.downsample(residual**2), weight**2, BLOCK_SIGMA * unit)
    is_signal = energy**2 / (energy**2 + BLOCK_CONTRAST**4)
    kept = is_signal * ramp(blur(hair, 0.03 * unit), (0.7, 1.0))  # the edge mixes with the background
    # On the crown the outline runs across the strands, and combing along it would erase the parting.
    combed = amount * ramp(np.abs(directions[..., 1]), (0.2, 0.8))
    added = combed * ADDED_STRANDS * (1 - 0.7 * is_signal) * camera_blur(noise, 0, head.velocity / view.step)
    return intensity - view.upsample(combed * (1 - kept)) * residual, added


@cache
def _white_noise() -> np.ndarray:
    """Return fixed noise (NOISE_PX, NOISE_PX) of variance 1, which :func:`blur_along` turns into strands."""
    return np.random.default_rng(0).standard_normal((NOISE_PX, NOISE_PX), np.float32)
