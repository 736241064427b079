"""Pencil strokes that move with the picture.

The frame is divided into overlapping cells. Each cell's strokes are shifted by the optical flow that has passed through
it, so they follow a person, rest on a still background, and never stretch.

Source: van Hoesel, "Tiled Directional Flow", SIGGRAPH 2011 Posters.
"""

from collections.abc import Iterable
from functools import cache
from itertools import product

import cv2
import numpy as np

from tempcons.base.arrays import pixel_grid, sample
from tempcons.compositing.image_ops import ramp
from tempcons.compositing.style_layer.frame_filter import GRAPHITE, PAPER, darkness_of
from tempcons.networks.flow import DISFlow

# The side of the repeating stroke texture, and the distance between cells, in pixels of a 512 px face crop.
TILE, CELL = 512, 40
FLOW_PX = 384  # longer side of the frames on which the flow is estimated
# A cell stays still below the first mean change of intensity, and follows the flow above the second. This ignores the
# unreliable flow on a plain background.
STILL_RAMP = 0.1, 0.6
# Layers of strokes: direction in degrees, and the range of darkness over which the layer appears.
LAYERS = (52, (0.0, 0.08)), (-35, (0.28, 0.55))


def track_cells(frames: Iterable[np.ndarray], unit: float) -> np.ndarray:
    """Return how far the strokes of each cell have moved, (T, rows, columns, 2) px, for frames (H, W, 3) uint8."""
    steps = []
    previous = None
    network = DISFlow(upscale=1)
    for frame in frames:
        size = np.array(frame.shape[1::-1])
        cells = np.ceil(size / (CELL * unit)).astype(int).tolist()
        small = np.maximum(size * FLOW_PX // size.max(), FLOW_PX // 4)
        grey = cv2.resize(cv2.cvtColor(frame, cv2.COLOR_RGB2GRAY), small.tolist(), interpolation=cv2.INTER_AREA)
        previous = grey if previous is None else previous
        flow = network.estimate(previous, grey) * size / small
        change = cv2.absdiff(previous, grey)[..., None]
        means = cv2.resize(np.dstack([flow * change, change]), cells, interpolation=cv2.INTER_AREA)
        steps.append(means[..., :2] / (means[..., 2:] + 1e-6) * ramp(means[..., 2:], STILL_RAMP))
        previous = grey
    return np.cumsum(steps, axis=0).astype(np.float32)


def hatch(drawing: np.ndarray, offsets: np.ndarray, unit: float, contrast: float) -> np.ndarray:
    """Break the shading of a frame (H, W, 3) float32 in [0, 1] into strokes, keeping its tone.

    Args:
        offsets: (rows, columns, 2) this frame's part of :func:`track_cells`.
    """
    darkness = darkness_of(drawing)
    layers = cv2.split(_strokes(darkness.shape, offsets, unit))
    strokes = sum(ramp(darkness, ends) * layer for (_, ends), layer in zip(LAYERS, layers, strict=True))
    added = np.maximum(contrast * np.sqrt(darkness) * (1 - darkness) ** 1.5 * strokes, -darkness)
    return (drawing + added[..., None] * (GRAPHITE - PAPER)).clip(0, 1)


def _strokes(size: tuple[int, ...], offsets: np.ndarray, unit: float) -> np.ndarray:
    """Return (H, W, layers): at each pixel, the strokes of its four cells, weighted so that the contrast is even."""
    grid = pixel_grid(size)
    total = np.zeros((*size, len(LAYERS)), np.float32)
    axes = [[_cells(side, count, odd) for odd in (0, 1)] for side, count in zip(size, offsets.shape, strict=False)]
    for number, ((rows, down), (columns, across)) in enumerate(product(*axes)):
        shifts = ((number * TILE / 4 - offsets / unit) % TILE).astype(np.float32).take(rows, 0).take(columns, 1)
        points = grid / np.float32(unit) + shifts
        points -= TILE * np.floor(points / TILE)  # % is slow, and OpenCV wraps only near the border
        total += np.outer(down, across)[..., None] * sample(_tile(), points, cv2.INTER_CUBIC, padding="wrap")
    return 0.6 * np.tanh(total)


def _cells(side: int, count: int, odd: int) -> tuple[np.ndarray, np.ndarray]:
    """Return the nearest even or odd cell of each pixel along an axis, and its weight."""
    position = (np.arange(side, dtype=np.float32) + 0.5) * count / side - 0.5
    nearest = 2 * np.rint((position - odd) / 2) + odd
    return nearest.clip(0, count - 1).astype(int), np.cos(np.pi / 2 * (position - nearest))


@cache
def _tile() -> np.ndarray:
    """Return periodic noise (TILE, TILE, layers) of short parallel strokes, about 5 px apart, with unit variance."""
    y, x = np.meshgrid(np.fft.fftfreq(TILE), np.fft.fftfreq(TILE), indexing="ij")
    layers = []
    for angle, _ in LAYERS:
        cos = np.cos(np.radians(angle))
        sin = np.sin(np.radians(angle))
        along = cos * x - sin * y
        across = sin * x + cos * y
        band = np.exp(-((along / 0.022) ** 2) - ((np.abs(across) - 0.2) / 0.14) ** 2) + 0.05  # 0.05 adds paper grain
        noise = np.fft.ifft2(np.fft.fft2(np.random.default_rng(abs(angle)).standard_normal((TILE, TILE))) * band).real
        layers.append(noise / noise.std())
    return np.dstack(layers).astype(np.float32)
