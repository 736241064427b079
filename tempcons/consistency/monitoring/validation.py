"""Estimates the final table's metrics from a few pairs of frames, which is fast enough to do during training.

Most of a video's error lies in the few pairs where it moves, so evenly spaced pairs would miss it. The direct edit's
errors are known for all pairs. They say which pairs to sample, and they scale the sample's errors to the whole video.
In the terms of surveys, this is a ratio estimator on a systematic sample with unequal probabilities.
"""

import math
from dataclasses import replace

import numpy as np

from tempcons.consistency.metrics.evaluate import ERRORS, Evaluator, VideoMetrics
from tempcons.networks.training.callbacks import VALIDATED, VALIDATION_KEYS
from tempcons.networks.training.settings import steps_for

MONITORED = (*VALIDATION_KEYS, *VALIDATED)  # the keys by which callbacks can monitor the validation
# The number of pairs for 32 frames. It grows as the default budget's steps do, so it costs the same fraction of a run.
PAIRS, GROWTH = 7.5, 0.4
# Frames with their own detail gain alike in all pairs, so half as many give a better estimate than other frames get.
DETAILED_PAIRS = PAIRS / 2
ALL_UP_TO = 16  # frames; a few pairs of a short clip can be off by a third, and all its pairs cost little


class ValidationPairs:
    """A fixed sample of a video's neighbouring frames. It is the same for all seeds and recipes.

    Args:
        table: the evaluator of the final table.
        direct: what it has measured of the direct edit.
        measured: the positions in the video of the table's frames.
        pairs: how many to sample of a clip of 32 frames.

    Attributes:
        positions: (N,) of the sampled frames in the video.
        indices: (N,) of the same frames among those of the table.
        evaluator: measures these N frames.
        start: the direct edit's metrics, at which the curves start.
    """

    def __init__(self, table: Evaluator, direct: VideoMetrics, measured: np.ndarray, pairs: float = PAIRS) -> None:
        self.direct = direct
        self.errors = ERRORS if table.source is not None else ERRORS[:1]
        candidates = np.array([first for first, _ in table.neighbours] or [0])
        errors = np.nan_to_num([_column(direct, name)[candidates] for name in self.errors]) + 1e-12
        # The root gives calm pairs a chance too, since a phase may add an error where there was none.
        sizes = np.sqrt((errors / errors.sum(1, keepdims=True)).sum(0))
        length = len(table.direct)
        count = length if length <= ALL_UP_TO else steps_for(length, pairs, GROWTH)
        chosen, weights = systematic_sample(sizes, count)
        firsts = candidates[chosen]
        self.indices = np.union1d(firsts, firsts + bool(table.neighbours))
        self.positions = measured[self.indices]
        self.weights = np.zeros(len(self.indices))  # how many pairs the pair that starts at a frame stands for
        self.weights[np.searchsorted(self.indices, firsts)] = weights
        self.evaluator = replace(
            table,
            direct=table.direct.select(self.indices),
            source=table.source and table.source.select(self.indices),
            gaps=(np.flatnonzero(self.weights == 0) + 1).tolist(),
            flows=table.flows[:1],
            anchor=None,
            cuts=(),
            skipped=(),
        )
        table.direct_features.update(dict.fromkeys(self.evaluator.direct.positions.tolist()))
        self.start = self.estimate(replace(direct, per_frame=[direct.per_frame[index] for index in self.indices]))

    def estimate(self, sample: VideoMetrics) -> dict[str, float]:
        """Return a whole video's metrics, from what :attr:`evaluator` measured of it; NaN for an unmeasurable one."""
        sharpness = _column(self.direct, "sharpness_abs")

        def mean_over_time(values: np.ndarray) -> float:
            """LPIPS and sharpness change slowly, so they are interpolated between the sampled frames."""
            frames = np.flatnonzero(~np.isnan(sharpness))
            return float(np.interp(frames, self.indices, values).mean()) if len(frames) else math.nan

        direct_sharpness = mean_over_time(sharpness[self.indices]) or math.nan
        return {name: self._error(sample, name) for name in self.errors} | {
            "lpips": mean_over_time(_column(sample, "distance")),
            "sharpness": mean_over_time(_column(sample, "sharpness_abs")) / direct_sharpness,
        }

    def _error(self, sample: VideoMetrics, name: str) -> float:
        errors = np.stack([_column(sample, name), _column(self.direct, name)[self.indices]])
        known = ~np.isnan(errors).any(0) & (self.weights > 0)
        if not known.any():
            return math.nan
        error, direct = np.average(errors[:, known], axis=1, weights=self.weights[known]).tolist()
        return self.direct.summary[name] * (error / direct) if direct else error


def systematic_sample(sizes: np.ndarray, count: int) -> tuple[np.ndarray, np.ndarray]:
    """Choose ``count`` of N items, at even steps along their cumulative sizes (N,), which must be positive.

    Returns:
        The ascending indices, and how many items each one stands for. If N is ``count`` or less, all are chosen.
    """
    if len(sizes) <= count:
        return np.arange(len(sizes)), np.ones(len(sizes))
    chances = np.zeros(len(sizes))
    for _ in range(count):  # an item can't be chosen twice, so what it has beyond a chance of 1 goes to the others
        rest = chances < 1
        chances[rest] = np.minimum(1, sizes[rest] / sizes[rest].sum() * (count - (~rest).sum()))
    chosen = np.searchsorted(chances.cumsum(), np.arange(count) + 0.5)
    return chosen, 1 / chances[chosen]


def _column(metrics: VideoMetrics, name: str) -> np.ndarray:
    """Return a metric's value for each frame, with NaN where it has none."""
    return np.array([row.get(name) for row in metrics.per_frame], float)
