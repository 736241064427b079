"""Propagate keyframes along the source's optical flow. The generator's reference frames are propagated likewise.

A *field* (H, W, 2) holds the position in a keyframe of each pixel of a frame. A *film* (H, W, 4) is an edit as a
premultiplied colour and an opacity: ``edited = (1 - opacity) * frame + colour``. Both are float32.
"""

from collections.abc import Sequence
from itertools import combinations
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, dis_flow, pixel_grid, sample, warp
from tempcons.compositing.image_ops import gray

# Tolerances of the forward-backward check (paper, Eq. 9; see ``warp.visible_xu``): a fraction of the flow's squared
# length, plus a constant in px squared.
ROUND_TRIP_RELATIVE, ROUND_TRIP_ABSOLUTE = 0.01, 0.5
MAX_BLENDED = 3  # maximum number of keyframes that are blended in one frame
MIN_WEIGHT = 0.12  # a keyframe is dropped if its weight is below this fraction of the best keyframe's
MORPH_PX = 128  # longer side at which films are aligned with each other


class Correspondence(NamedTuple):
    """How a frame relates to a keyframe's source."""

    flow: np.ndarray  # (H, W, 2) px, from the frame to the keyframe
    visible: np.ndarray  # (H, W) in [0, 1]: the keyframe shows this pixel too


def follow(field: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """Return ``field(p + flow(p))``. Beyond its border, the field continues with its mean slope."""
    grid = pixel_grid(flow.shape)
    slopes = (field[:, -1] - field[:, 0]).mean(0) / field.shape[1], (field[-1] - field[0]).mean(0) / len(field)
    linear = np.column_stack(slopes)
    ends = grid + flow
    return sample(field - cv2.transform(grid, linear), ends) + cv2.transform(ends, linear)


def structure(image: np.ndarray, sigma: float = 3.0) -> np.ndarray:
    """Return the local contrast (H, W) in [-1, 1] of a float32 image (H, W, 3), which hardly depends on the light."""
    grey = gray(image)
    mean = blur(grey, sigma)
    detail = grey - mean
    return detail / (np.abs(detail) + 0.12 * mean + 3)


def dense_flow(start: np.ndarray, end: np.ndarray, finest_level: int = 0) -> np.ndarray:
    """Estimate the flow (H, W, 2) between images (H, W) in [-1, 1] by dense inverse search (Kroeger et al. 2016)."""
    # DIS needs a minimum size for its image pyramid.
    bottom, right = (max(0, max(48, max(start.shape) // 2) - side) for side in start.shape)
    padded = (cv2.copyMakeBorder(image, 0, bottom, 0, right, cv2.BORDER_CONSTANT) for image in (start, end))
    first, second = (cv2.convertScaleAbs(image, alpha=127, beta=128) for image in padded)
    return dis_flow(first, second, "fast", finest_level)[: len(start), : start.shape[1]]


def correspond(frame: np.ndarray, source: np.ndarray, finest_level: int = 0) -> Correspondence:
    """Match the :func:`structure` of a frame with that of a keyframe's source, which is roughly aligned to it.

    A pixel is visible if the flow leads there and back, and if it looks alike at both ends.
    """
    forward = dense_flow(frame, source, finest_level)
    ends = pixel_grid(frame.shape) + forward
    backward = sample(dense_flow(source, frame, 1), ends)
    warped = sample(source, ends)
    error = (forward + backward) ** 2 @ np.ones(2, np.float32)
    lengths = (forward**2 + backward**2) @ np.ones(2, np.float32)
    tolerance = ROUND_TRIP_RELATIVE * lengths + 4 * ROUND_TRIP_ABSOLUTE  # the backward flow has half the resolution
    unlike = blur((frame - warped) ** 2, 2) / (blur(frame**2 + warped**2, 2) + 0.02)
    return Correspondence(forward, 1 / (1 + (error / tolerance) ** 2 + np.square(np.square(unlike / 0.35))))


def spread(values: np.ndarray, weights: np.ndarray, stiffness: float) -> np.ndarray:
    """Smooth values (H, W, C) with weights (H, W) in [0, 1]. Areas of low weight are smoothed more widely.

    Each level of a pyramid is pulled towards the coarser one with the weight ``stiffness``, and the coarsest to 0.
    """
    levels = [(values * weights[..., None], weights)]
    while len(levels) < 2 or max(levels[-1][1].shape) > 3:
        levels.append((cv2.pyrDown(levels[-1][0]), cv2.pyrDown(levels[-1][1])))
    smooth = np.zeros_like(levels[-1][0])
    for level in range(len(levels) - 1, 0, -1):
        total, weight = levels[level]
        pull = stiffness / 3 ** (level - 1)
        smooth = (total + pull * smooth) / (weight[..., None] + pull)
        smooth = cv2.pyrUp(smooth, dstsize=levels[level - 1][1].shape[::-1])
    return smooth


def keyframe_weights(costs: np.ndarray) -> np.ndarray:
    """Return the weights (K,) of keyframes with positive costs (K,). They sum to 1, and most are 0.

    A weight falls to 0 before its keyframe is dropped (Buehler et al., "Unstructured Lumigraph Rendering", 2001).
    """
    weights = (costs.min() / costs) ** 4 - 1e-6 * np.arange(len(costs))
    weights = (weights - max([MIN_WEIGHT, *np.sort(weights)[:-MAX_BLENDED]])).clip(0)
    return weights / weights.sum()


def blend_films(films: Sequence[np.ndarray], weights: Sequence[np.ndarray | float], morph: bool = True) -> np.ndarray:
    """Average the films that several keyframes give for one frame, with positive weights: numbers, or maps (H, W).

    Keyframes that were edited separately never agree. With ``morph``, each film is first warped to the weighted mean
    of their shapes, so that an edge moves from one place to the other rather than showing twice.
    """
    if len(films) == 1:
        return films[0]
    size = films[0].shape[1::-1]
    total = sum(weights)
    fractions = [np.asarray(weight / total, np.float32) for weight in weights]
    if not morph:
        return np.sum([part[..., None] * film for part, film in zip(fractions, films, strict=True)], axis=0)
    small = [max(2, side * min(MORPH_PX, max(size)) // max(size)) for side in size]
    shapes = [cv2.resize(film, small, interpolation=cv2.INTER_AREA) for film in films]
    shapes = [(gray(film[..., :3]) / 255 + film[..., 3] - 0.9).clip(-1, 1) for film in shapes]
    offsets = np.zeros((len(films), *shapes[0].shape, 2), np.float32)
    for first, second in combinations(range(len(films)), 2):
        flow = blur(dense_flow(shapes[first], shapes[second]) - dense_flow(shapes[second], shapes[first]), 2) / 2
        offsets[first] -= fractions[second].mean() * flow
        offsets[second] += fractions[first].mean() * flow
    blended = np.zeros_like(films[0])
    for film, offset, fraction in zip(films, offsets * (max(size) / max(small)), fractions, strict=True):
        blended += fraction[..., None] * warp(film, cv2.resize(offset, size), sharp=True)
    return blended
