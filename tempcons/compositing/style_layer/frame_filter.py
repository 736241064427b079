"""The image filter that applies a style to hair, body and background.

The generator's training targets get the same filter, so both match at the border of the face. It is a continuous
function of one frame, without any statistics of that frame.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.base.settings.frame_filter import FrameFilter

CROP_PX = 512  # the filter's lengths are in pixels of a face crop of this side
LUMA = np.array([0.299, 0.587, 0.114], np.float32)
GRAPHITE = np.array([0.10, 0.10, 0.11], np.float32)
PAPER = np.array([0.98, 0.97, 0.945], np.float32)
BLACK_LEVEL = 0.08  # added before a logarithm, because dark areas are noisy


def apply_filter(image: np.ndarray, settings: FrameFilter, unit: float = 1.0) -> np.ndarray:
    """Filter an image (H, W, 3) float32 in [0, 1]. Hatching depends on motion, and is left to :mod:`.hatching`.

    Args:
        unit: size in px of one pixel of a face crop of ``CROP_PX``.
    """
    if settings.smoothing:
        image = flatten(image, 2.5 * unit, settings.smoothing)
    brightness = luma(image)
    image = cv2.transform(image, settings.saturation * np.eye(3) + (1 - settings.saturation) * LUMA)
    if settings.shading:
        drawing = on_paper(_shading(brightness, unit))
        image = cv2.addWeighted(drawing, settings.shading, image, 1 - settings.shading, 0)
    if settings.lines:
        image = image + settings.lines * _lines(brightness, unit)[..., None] * np.minimum(GRAPHITE - image, 0)
    return image.clip(0, 1)


def luma(image: np.ndarray) -> np.ndarray:
    """Return the brightness (H, W) of an image (H, W, 3)."""
    return cv2.transform(image, LUMA[None])


def darkness_of(drawing: np.ndarray) -> np.ndarray:
    """Return (H, W) for an image (H, W, 3): 0 where it is as bright as paper, 1 where as dark as graphite."""
    return ((PAPER @ LUMA - luma(drawing)) / ((PAPER - GRAPHITE) @ LUMA)).clip(0, 1)


def on_paper(darkness: np.ndarray) -> np.ndarray:
    """Return the drawing (H, W, 3) that has this darkness (H, W)."""
    return cv2.transform(darkness, np.column_stack([GRAPHITE - PAPER, PAPER]))


def paper_projection() -> np.ndarray:
    """Return the affine map (3, 4) from RGB in [-1, 1] to the equally bright colour between paper and graphite."""
    axis = (PAPER - GRAPHITE) / ((PAPER - GRAPHITE) @ LUMA)
    matrix = np.outer(axis, LUMA)
    paper = 2 * PAPER - 1
    return np.column_stack([matrix, paper - matrix @ paper])


def flatten(image: np.ndarray, sigma: float, contrast: float) -> np.ndarray:
    """Remove texture finer than ``sigma`` px whose contrast, relative to the local brightness, is below ``contrast``.

    Source: He et al., "Guided Image Filtering", ECCV 2010; here each image guides itself.
    """
    mean = blur(image, sigma)
    variance = blur(luma(image * image), sigma) - luma(mean * mean)
    gain = variance / (variance + (contrast * (luma(mean) + BLACK_LEVEL)) ** 2)
    return cv2.merge([blur(gain, sigma / 2)] * 3) * image + blur(cv2.merge([1 - gain] * 3) * mean, sigma / 2)


def _lines(brightness: np.ndarray, unit: float) -> np.ndarray:
    """Source: Winnemoeller et al., "XDoG: An eXtended difference-of-Gaussians compendium", 2012."""
    log = cv2.log(brightness + BLACK_LEVEL)
    fine = blur(log, 1.7 * unit) - blur(log, unit)
    wide = blur(log, 1.7 * 2.8 * unit) - blur(log, 2.8 * unit)
    return np.tanh((24 * fine + 4 * wide - 0.08).clip(0))


def _shading(brightness: np.ndarray, unit: float) -> np.ndarray:
    # Dividing by the root of the local brightness keeps a face's shading in dim footage, while dark skin stays darker
    # than light skin.
    tone = blur(brightness, 1.5 * unit) / np.sqrt(blur(brightness, 30 * unit) + 0.02)
    return 0.9 * (1 - tone / 0.9).clip(0) ** 1.5
