"""Preserve intended changes of brightness: flashes in the original, fades, and slow changes of light.

The solver makes colours constant along the flow, which would remove these too. So scenes are split into segments at
each flash and at each frame of a fade, and a slow change that a segment loses is restored as a gain.
"""

from collections.abc import Iterator, Sequence
from itertools import groupby, pairwise

import cv2
import numpy as np
from scipy.ndimage import gaussian_filter1d, median_filter
from scipy.signal import savgol_filter

from tempcons.compositing.replacement.smoothing import DIS, warp_image
from tempcons.tools.deflicker.pair import Pair, normalise_contrast, resized
from tempcons.tools.deflicker.signatures import crop_small, split_at
from tempcons.video.bars import Area

# Intensities are from 0 to 255.
MIN_FLASH = 8.0  # smallest jump in the original's brightness between two frames that counts as a flash
MIN_CHANGE, MIN_SLOPE = 12.0, 0.4  # total change of a fade or slow change; change per frame of a fade
MAX_DRIFT = 20.0  # without an original, a smaller slow change counts as flicker
SIGNIFICANT = 5.0  # a change must exceed this many standard deviations of the flicker
# How far towards black or white a fade of the edit must go: without an original, and if the original has no fade.
DEPTH_ALONE, DEPTH_AGAINST_ORIGINAL = 0.25, 0.5
SCALES = (1.0, 4.0, 16.0)  # frames: standard deviations over which slopes are measured
FADE_END = 0.02  # a fade's first and last frame are within this fraction of the brightness before and after it
FADE_WINDOW, MAX_FADE_GAIN = 9, 1.15  # frames over which a fade's colours are smoothed; largest gain in doing so
SLOW_WINDOW = 25  # frames; faster changes don't count as slow
LUMA = np.array([0.299, 0.587, 0.114])


class Brightness:
    """The mean colour of each frame of an edit or of its original, excluding letterbox bars.

    Attributes:
        colours: (T, 3) from 0 to 255.
        luma: (T,).
    """

    def __init__(self, pair: Pair, area: Area, of_original: bool = False) -> None:
        self.pair, self.area, self.of_original = pair, area, of_original
        self.colours = np.array([self._picture(index).mean((0, 1)) for index in range(len(pair.edited))])
        self.luma = self.colours @ LUMA

    def flashes(self, scene: range) -> Iterator[int]:
        """Yield the frames of a scene at which the lighting changes abruptly."""
        steps = np.abs(np.diff(self.luma[scene.start : scene.stop]))
        candidates = (scene.start + 1 + np.flatnonzero(steps > MIN_FLASH)).tolist()
        return (index for index in candidates if self._is_lighting_change(range(index - 1, index + 1)))

    def fades(self, scene: range, depth: float) -> list[range]:
        """Return the fades of a scene, each from the last frame before it to the first frame after it.

        Args:
            depth: the minimum fraction of the way to black or white.
        """
        luma, fades = self.luma[scene.start : scene.stop], list[range]()
        noise, trend = flicker_std(luma), median_filter(luma, 5, mode="nearest")
        for run in (run for scale in SCALES for run in _monotonic_runs(trend, scale)):
            before, after = trend[[run[0], run[-1]]]
            dark, bright = sorted((before, after))
            if bright - dark >= max(MIN_CHANGE, SIGNIFICANT * noise, depth * min(bright, 255 - dark)):
                first, last = _ramp_ends(luma[run], before, after, max(FADE_END * (bright - dark), 2 * noise))
                fade = scene[run.start + first : run.start + last + 1]
                if fade not in fades and self._is_lighting_change(fade):
                    fades.append(fade)
        return fades

    def _picture(self, index: int) -> np.ndarray:
        size = self.pair.edited.size
        frame = self.pair.source(index, size) if self.of_original else self.pair.edited.take(index)
        return crop_small(frame, self.area)

    def _is_lighting_change(self, frames: range) -> bool:
        """Whether most of the change in brightness occurs along the flow, rather than by new content entering."""
        change, size = 0.0, (96, 96)
        for before, after in pairwise(resized(self._picture(index), size) for index in frames):
            flow = DIS.estimate(*(cv2.cvtColor(normalise_contrast(x), cv2.COLOR_RGB2GRAY) for x in (after, before)))
            coordinates = flow + np.dstack(np.meshgrid(*map(np.arange, size)))
            inside = ((coordinates > -1) & (coordinates < size)).all(2)
            difference = (after - warp_image(before.astype(np.float32), flow)) @ LUMA
            change += float(difference[inside].mean() if inside.any() else difference.mean())
        return bool(change / (self.luma[frames[-1]] - self.luma[frames[0]] or np.inf) > 0.5)


class Lighting:
    """The intended changes of an edit's brightness.

    Attributes:
        segments: ranges of frames within which colours may be mixed.
    """

    def __init__(self, pair: Pair, area: Area, scenes: Sequence[range]) -> None:
        self.edit = Brightness(pair, area)
        self.original = None if pair.original is None else Brightness(pair, area, of_original=True)
        boundaries, self.fades = {scene.start for scene in scenes}, list[range]()
        for scene in scenes:
            if self.original is None:
                self.fades += self.edit.fades(scene, DEPTH_ALONE)
            else:
                self.fades += self.edit.fades(scene, DEPTH_AGAINST_ORIGINAL) + self.original.fades(scene, 0.0)
                boundaries.update(self.original.flashes(scene))
        self.segments = split_at(len(pair.edited), boundaries.union(*(fade[1:] for fade in self.fades)))

    def gains(self, changes: np.ndarray) -> np.ndarray:
        """Return gains (T, 3) for the solved frames, which smooth the colours of fades and restore slow changes.

        Args:
            changes: (T,) by how much the solver has changed each frame's luma, from 0 to 255.
        """
        gains = np.ones_like(self.edit.colours)
        for inner in (fade[1:-1] for fade in self.fades if len(fade) - 2 > FADE_WINDOW / 2):
            colours = self.edit.colours[inner]
            factors = _smoothed(colours, FADE_WINDOW, degree=2) / colours.clip(1)
            gains[inner] = factors.clip(1 / MAX_FADE_GAIN, MAX_FADE_GAIN)
        for segment in (segment for segment in self.segments if len(segment) > 2):
            lost = _smoothed(-changes[segment])
            if self._is_intended(float(np.ptp(lost)), segment):
                gains[segment] = (1 + lost / (self.edit.luma[segment] + changes[segment]).clip(1)).clip(0)[:, None]
        return gains

    def _is_intended(self, change: float, segment: range) -> bool:
        """Whether a slow change of this size is intended: the original has it too or, without one, it is large."""
        if self.original is not None:
            return MIN_CHANGE <= change < 2 * float(np.ptp(_smoothed(self.original.luma[segment])))
        return change >= max(MAX_DRIFT, SIGNIFICANT * flicker_std(self.edit.luma[segment]))


def flicker_std(luma: np.ndarray) -> float:
    """Estimate the standard deviation of the noise in luma (T,) from its second differences, which ignore ramps."""
    return float(np.median(np.abs(np.diff(luma, 2)))) / (0.6745 * 6**0.5) if len(luma) > 2 else 0.0


def _smoothed(values: np.ndarray, window: int = SLOW_WINDOW, degree: int = 1) -> np.ndarray:
    """Smooth (T, ...) with a Savitzky-Golay filter over an odd window, which preserves a ramp up to its ends."""
    return savgol_filter(values, min(window, len(values) - 1 + len(values) % 2), degree, axis=0)


def _monotonic_runs(trend: np.ndarray, scale: float) -> Iterator[range]:
    """Yield the ranges in which a trend (T,) rises or falls, after smoothing with ``scale`` frames."""
    slope, start = np.diff(gaussian_filter1d(trend, scale, mode="nearest")), 0
    for sign, steps in groupby(np.sign(slope) * (np.abs(slope) >= MIN_SLOPE)):
        stop = start + len(list(steps))
        if sign:
            yield range(start, stop + 1)
        start = stop


def _ramp_ends(ramp: np.ndarray, before: float, after: float, tolerance: float) -> tuple[int, int]:
    """Return the last index at which a ramp (N,) is still at ``before``, and the next at which it reaches ``after``."""
    progress = (ramp - before) * np.sign(after - before)
    first = int(max(np.flatnonzero(progress[:-1] <= tolerance), default=0))
    reached = np.flatnonzero(progress >= abs(after - before) - tolerance)
    return first, int(min(reached[reached > first], default=len(ramp) - 1))
