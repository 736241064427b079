"""Keep the real changes of a data map. The depth of a ball changes as it comes closer, although its colour doesn't.

So the source can't tell which changes of a map are flicker. Instead, a change counts as real if it is smooth in time.
The scale of the whole map is judged apart from its pixels, or else a jump of the scale would be removed in blotches.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, luma, resized, size_of, warp
from tempcons.consistency.solver.average import Correction
from tempcons.consistency.solver.pixels import below, fill, scaled, weighted
from tempcons.consistency.solver.scene import Registered

SIGMA_PX = 2.0  # the area over which trends and noise are measured
OUTLINE = np.ones((11, 11), np.uint8)  # narrower noise is an error of the flow along an outline
FLOW_ERROR_PX = 1.0  # on a slope of the map, an error of the flow looks like flicker
SIGNIFICANT = 2.0  # a slope of fewer standard errors is taken for noise
JUMP_RATIO = 6.0  # a step of the scale is a jump if it is this many times the median step
MAX_CHANGE = 4.0  # no value changes by more than this many times its noise
TINY = 1e-8


@dataclass(frozen=True)
class MapNoise:
    """How much a map flickers around one frame."""

    scale: float  # the standard deviation of the logarithm of its gain
    jump: float  # how far its largest step exceeds the usual ones, as when a tool scales each frame to the full range
    pixels: np.ndarray  # (h, w) the standard deviation of the intensities, once that gain is removed

    def among(self, others: Sequence[MapNoise]) -> MapNoise:
        """Return this noise with the scale's worst noise among some frames around it."""
        return replace(self, scale=max(other.scale for other in others), jump=max(other.jump for other in others))

    def without_real_change(self, correction: Correction) -> Correction:
        """Drop those parts of a correction from a near mean to a far one that the noise can't explain."""
        change = np.log(correction.gain)
        real = change * (1 - below(change**2, self.scale))
        gain = np.exp(change - real + real.clip(-self.jump, 0))  # the higher side of a jump goes down, so nothing clips
        explained = below(fast_blur(luma(correction.offset) ** 2, SIGMA_PX) / self.pixels**2, 1)
        return Correction(gain, weighted(correction.offset, explained), correction.shape)


def with_trend(mean: Correction, position: int, frames: Mapping[int, Registered]) -> tuple[Correction, MapNoise]:
    """Move a frame's correction from the mean of its neighbours to their trend, and measure their noise.

    Args:
        frames: three or more successive frames, registered to the one at ``position``.
    """
    times = np.array([other - position for other in frames], np.float32)[:, None, None]
    scales = -np.log([frame.gain[0] for frame in frames.values()], dtype=np.float32)[:, None, None]
    log_gain, scale_noise = _fit_lines(times, scales, np.ones_like(scales))
    values = np.stack([luma(frame.unregistered) for frame in frames.values()])
    offset, noise = _fit_lines(times, values, np.stack([frame.visible for frame in frames.values()]))
    gain = np.full(3, np.exp(log_gain.item()))
    trend = Correction(gain, scaled(cv2.merge([offset] * 3), gain), mean.shape)
    steps = np.abs(np.diff(scales.ravel()))
    jump = max(float(steps.max() - JUMP_RATIO * np.median(steps)), 0)
    return trend, MapNoise(scale_noise.item(), jump, noise)


def _fit_lines(times: np.ndarray, values: np.ndarray, weights: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Fit a line to each pixel of values (T, h, w). Return the line minus the value at time 0, and the noise."""
    mean_time = (weights * times).sum(0) / weights.sum(0)
    spread = (weights * (times - mean_time) ** 2).sum(0) + TINY
    slope = (weights * (times - mean_time) * values).sum(0) / spread
    # Second differences ignore a trend, and have six times the variance of the noise.
    in_all = weights[:-2] * weights[1:-1] * weights[2:]
    squares = (in_all * np.diff(values, 2, axis=0) ** 2).mean(0) / 6
    weight = in_all.mean(0)
    variance = fast_blur(squares, 1) / (fast_blur(weight, 1) + TINY) + TINY
    steepest = 2 * np.median(np.abs(np.diff(values, axis=0)), 0)
    slope = slope.clip(-steepest, steepest)  # a single jump is no trend
    slope *= 1 - below(slope * slope * spread / variance, SIGNIFICANT)
    own = values[np.abs(times).argmin()]
    steepness = sum(cv2.Sobel(fast_blur(own, 1), -1, x, 1 - x, scale=1 / 8) ** 2 for x in (0, 1))
    noise = cv2.morphologyEx(np.sqrt((variance - FLOW_ERROR_PX**2 * steepness).clip(0)), cv2.MORPH_OPEN, OUTLINE)
    line_at_zero = np.average(values, 0, weights) - slope * mean_time
    return line_at_zero - own, fill(weight * noise, weight, SIGMA_PX) + TINY


def within_noise(
    result: np.ndarray, own: np.ndarray, gain: float, noises: Sequence[tuple[MapNoise, np.ndarray]]
) -> np.ndarray:
    """Limit how far a frame (H, W, 3) is from its own edit. A map then keeps its outlines and its real changes.

    Args:
        gain: the factor by which the whole result differs from the own edit.
        noises: those of the reference frames, each with the flow to it.
    """
    most = np.exp(max(MAX_CHANGE * noise.scale + noise.jump for noise, _ in noises))
    limit = resized(MAX_CHANGE * np.max([warp(noise.pixels, flow) for noise, flow in noises], 0), size_of(own))
    change = (luma(result) / gain - luma(own)).clip(-limit, limit)
    return (own + cv2.merge([change] * 3)) * float(np.clip(gain, 1 / most, most))
