"""The image filters of the styles.

They treat the frame around the face, and they make the targets that the generator is trained on, so both match at the
border. Each is a continuous function of one frame without any per-frame statistics, and so adds no flicker of its own.

Images are (H, W, 3) float32 RGB in [0, 1]. ``unit`` is the size in px of one pixel of a 512-px face crop.
"""

from functools import cache, lru_cache

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.strands import blur_along

LUMA = np.array([0.299, 0.587, 0.114], np.float32)
GRAPHITE, PAPER = np.array([0.10, 0.10, 0.11], np.float32), np.array([0.98, 0.97, 0.945], np.float32)
BLACK_LEVEL = 0.08  # added before a logarithm, because dark areas are noisy
TILE = 512  # px: period of the hatching
# Layers of pencil strokes: direction in degrees, and the range of darkness over which the layer appears.
HATCHING = (52, (0.0, 0.08)), (-35, (0.28, 0.55))


def luma(image: np.ndarray) -> np.ndarray:
    """Return the brightness (H, W) of an image."""
    return cv2.transform(image, LUMA[None])


def flatten(image: np.ndarray, sigma: float, contrast: float) -> np.ndarray:
    """Remove texture finer than ``sigma`` px whose contrast, relative to the local brightness, is below ``contrast``.

    Source: He et al., "Guided Image Filtering", ECCV 2010; here each image guides itself.
    """
    mean = blur(image, sigma)
    variance = blur(luma(image * image), sigma) - luma(mean * mean)
    gain = variance / (variance + (contrast * (luma(mean) + BLACK_LEVEL)) ** 2)
    return cv2.merge([blur(gain, sigma / 2)] * 3) * image + blur(cv2.merge([1 - gain] * 3) * mean, sigma / 2)


def sculpt(image: np.ndarray, unit: float) -> np.ndarray:
    """Remove fine texture and strengthen the shading of larger forms, as on a rendered model."""
    clean = flatten(flatten(image, 3 * unit, 0.11), 2 * unit, 0.06)
    brightness = luma(clean) + BLACK_LEVEL
    relief = np.tanh(3 * (brightness / blur(brightness, 12 * unit) - 1))
    return clean * cv2.merge([1 + 0.13 * relief] * 3)


def streamline(image: np.ndarray, unit: float) -> np.ndarray:
    """Smooth an image along its edges and sharpen it across them: hair forms locks, and outlines become clean curves.

    Source: Kyprianidis and Kang, "Image and Video Abstraction by Coherence-Enhancing Filtering", 2011.
    """
    x, y = (cv2.Sobel(blur(luma(image), unit), cv2.CV_32F, *order) for order in ((1, 0), (0, 1)))
    cos, sin, energy = cv2.split(blur(cv2.merge([x * x - y * y, 2 * x * y, x * x + y * y]), 4 * unit))
    across, coherence = np.arctan2(sin, cos) / 2, np.sqrt(np.hypot(cos, sin) / (energy + 1e-5))  # 0 at corners
    smooth = blur_along(image, cv2.merge([-np.sin(across) * coherence, np.cos(across) * coherence]), 14 * unit, 3)
    smooth = blur(smooth, 0.8 * unit)
    return smooth + 0.07 * np.tanh((smooth - blur(smooth, 2.5 * unit)) / 0.07)  # limited, so that edges get no halo


def grade(image: np.ndarray, saturation: float, gamma: float, tint: tuple[float, float, float]) -> np.ndarray:
    """Scale the saturation, multiply the channels by ``tint``, and apply a gamma curve."""
    matrix = np.diag(tint) @ (saturation * np.eye(3) + (1 - saturation) * LUMA)
    return cv2.pow(cv2.transform(image, matrix).clip(1e-6, 1), gamma)


def sharpen(image: np.ndarray, unit: float, amount: float) -> np.ndarray:
    """Apply an unsharp mask."""
    return cv2.addWeighted(image, 1 + amount, blur(image, 2 * unit), -amount, 0)


def bloom(image: np.ndarray, sigma: float, colour: tuple[float, float, float]) -> np.ndarray:
    """Add a coloured glow of ``sigma`` px around bright areas, by screen blending."""
    return image + (1 - image) * cv2.transform(blur(luma(image) ** 2, sigma), np.array(colour)[:, None])


def pencil(image: np.ndarray, unit: float) -> np.ndarray:
    """Draw outlines and smooth shading in graphite on paper; :func:`hatch` turns the shading into strokes.

    Source of the lines: Winnemoeller et al., "XDoG: An eXtended difference-of-Gaussians compendium", 2012.
    """
    brightness = luma(flatten(image, 2.5 * unit, 0.09))
    log = cv2.log(brightness + BLACK_LEVEL)
    fine, wide = (blur(log, 1.7 * sigma * unit) - blur(log, sigma * unit) for sigma in (1.0, 2.8))
    lines = np.tanh((24 * fine + 4 * wide - 0.08).clip(0))
    # Dividing by the surroundings keeps the modelling of a face in dim footage, and leaves dark skin darker than light.
    tone = blur(brightness, 1.5 * unit) / np.sqrt(blur(brightness, 30 * unit) + 0.02)
    shading = 0.9 * (1 - tone / 0.9).clip(0) ** 1.5
    return _on_paper(1 - (1 - 0.9 * lines) * (1 - shading))


def hatch(drawing: np.ndarray, unit: float) -> np.ndarray:
    """Break the shading of a :func:`pencil` drawing into strokes, which are fixed to the image's pixels."""
    darkness = ((PAPER @ LUMA - luma(drawing)) / ((PAPER - GRAPHITE) @ LUMA)).clip(0, 1)
    strokes = sum(
        ramp(darkness, ends) * _strokes(angle, darkness.shape, unit) for angle, ends in HATCHING
    )  # zero mean, so the tone stays
    return _on_paper((darkness + 0.55 * np.sqrt(darkness) * (1 - darkness) ** 1.5 * strokes).clip(0, 1))


def animated_film(image: np.ndarray, unit: float) -> np.ndarray:
    """Give an image the clean surfaces and saturated colours of a computer-animated film."""
    return grade(sculpt(image, unit), 1.18, 0.85, (1.01, 1.0, 1.0))


def fairy_tale(image: np.ndarray, unit: float) -> np.ndarray:
    """Give an image clean surfaces and a pink glow."""
    clean = grade(sculpt(image, unit), 1.1, 0.85, (1.0, 0.99, 1.02))
    return bloom(clean, 16 * unit, (0.3, 0.15, 0.32))


def forest_light(image: np.ndarray, unit: float) -> np.ndarray:
    """Soften an image a little and give it a green glow."""
    return bloom(grade(flatten(image, 2.5 * unit, 0.06), 0.95, 0.95, (0.96, 1.01, 0.99)), 16 * unit, (0.1, 0.3, 0.2))


def pallor(image: np.ndarray, unit: float) -> np.ndarray:
    """Drain an image's colours towards grey-green, and raise its local contrast."""
    return grade(image + 0.5 * (image - blur(image, 6 * unit)), 0.3, 1.05, (0.88, 0.97, 0.86))


def _on_paper(darkness: np.ndarray) -> np.ndarray:
    return cv2.transform(darkness.astype(np.float32), np.column_stack([GRAPHITE - PAPER, PAPER]))


@lru_cache(maxsize=2 * len(HATCHING))  # the frame and the face crop
def _strokes(angle: int, size: tuple[int, int], unit: float) -> np.ndarray:
    tile = cv2.resize(_stroke_tile(angle), None, fx=unit, fy=unit, interpolation=cv2.INTER_CUBIC)
    return np.tile(tile, [-(-side // len(tile)) for side in size])[: size[0], : size[1]]


@cache
def _stroke_tile(angle: int) -> np.ndarray:
    """Return periodic noise (TILE, TILE) of short parallel strokes, about 5 px apart, with zero mean."""
    y, x = np.meshgrid(np.fft.fftfreq(TILE), np.fft.fftfreq(TILE), indexing="ij")
    cos, sin = np.cos(np.radians(angle)), np.sin(np.radians(angle))
    along, across = cos * x - sin * y, sin * x + cos * y
    band = np.exp(-((along / 0.022) ** 2) - ((np.abs(across) - 0.2) / 0.14) ** 2) + 0.05  # the rest is paper grain
    noise = np.fft.ifft2(np.fft.fft2(np.random.default_rng(abs(angle)).standard_normal((TILE, TILE))) * band).real
    return (0.6 * np.tanh(noise / noise.std())).astype(np.float32)
