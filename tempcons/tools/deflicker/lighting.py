"""Preserve intended changes of brightness: flashes in the original, fades, and slow changes of light.

The solver makes colours constant along the flow, which would remove these too. So scenes are split into segments at
each flash and at each frame of a fade, and a slow change is given to the solver as the intended light.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import lru_cache
from itertools import groupby

import numpy as np
from scipy.ndimage import gaussian_filter1d, median_filter

from tempcons.base.arrays import estimate_flow, inside, resized, warp
from tempcons.base.frames import Frames
from tempcons.consistency.solver.pixels import mean_colour, normalise_contrast
from tempcons.video.bars import Area
from tempcons.video.signatures import crop_small, split_at

# Intensities are from 0 to 255.
MIN_FLASH = 8.0  # smallest jump in the original's brightness between two frames that counts as a flash
MIN_CHANGE = 12.0  # a fade or a slow change must alter the brightness by this much in total
MIN_SLOPE = 0.4  # a fade must alter the brightness by this much per frame
MAX_DRIFT = 20.0  # without an original, a smaller slow change counts as flicker
SIGNIFICANT = 5.0  # a change must exceed this many standard deviations of the flicker
# A fade of the edit must go this fraction of the way to black or white. DEPTH_ALONE applies without an original, and
# DEPTH_AGAINST_ORIGINAL when there is one.
DEPTH_ALONE, DEPTH_AGAINST_ORIGINAL = 0.25, 0.5
SCALES = (1.0, 4.0, 16.0)  # fades are searched after smoothing with each of these standard deviations, in frames
FADE_END = 0.02  # a fade's first and last frame are within this fraction of the brightness before and after it
# A fade's mean colours are smoothed over FADE_WINDOW frames, with a gain of at most MAX_FADE_GAIN.
FADE_WINDOW, MAX_FADE_GAIN = 9, 1.15
SLOW_WINDOW = 25  # a slow change is what remains after smoothing over this many frames
# A change counts as slow, and not as a fade, if it lasts SLOW_FRAMES and its step per frame is below SLOW_SLOPE times
# the flicker. It must also stay NEAR_BLACK_OR_WHITE away from both ends of the range: near black the solver can't
# divide by the light, and near white no gain describes the change.
SLOW_FRAMES, SLOW_SLOPE, NEAR_BLACK_OR_WHITE = 12, 4.0, 40.0
MIN_LIGHT = 0.05  # the lowest gain of a slow change
FLOW_SIZE = (64, 64)  # the size (H, W) at which the flow is estimated
LUMA = np.array([0.299, 0.587, 0.114])


class Brightness:
    """The mean colour of each frame of an edit or of its original, excluding letterbox bars.

    Attributes:
        colours: (T, 3) from 0 to 255.
        luma: (T,).
    """

    def __init__(self, frames: Frames, area: Area) -> None:
        self.frames = frames
        self.area = area
        self.light = lru_cache(1)(self._light)
        self.colours = np.array([mean_colour(self._picture(index)) for index in range(len(frames))])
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
        luma = self.luma[scene.start : scene.stop]
        fades = list[range]()
        noise = flicker_std(luma)
        trend = median_filter(luma, 5, mode="nearest")
        for run in (run for scale in SCALES for run in _monotonic_runs(trend, scale)):
            before, after = trend[run][[0, -1]]
            dark, bright = sorted((before, after))
            if bright - dark >= max(MIN_CHANGE, SIGNIFICANT * noise, depth * min(bright, 255 - dark)):
                first, last = _ramp_ends(luma[run], before, after, max(FADE_END * (bright - dark), 2 * noise))
                fade = scene[run.start + first : run.start + last + 1]
                is_slow = len(fade) >= SLOW_FRAMES and bright - dark < SLOW_SLOPE * noise * len(fade)
                if is_slow and min(dark, 255 - bright) > NEAR_BLACK_OR_WHITE:
                    continue
                if fade not in fades and self._is_lighting_change(fade):
                    fades.append(fade)
        return fades

    def dims_everything(self, fade: range) -> bool:
        """Whether a fade narrows the range of the intensities, or leaves nothing but an overlay such as a logo.

        A depth map gets darker too when something near enters, but only because each frame is scaled to the full range.
        """
        ends = [fade[0], fade[-1]]
        narrow, wide = sorted(np.ptp(self._picture(index) @ LUMA) for index in ends)
        is_blank = min(*self.luma[ends], *(255 - self.luma[ends])) < MIN_CHANGE
        return bool(is_blank or narrow < (1 - DEPTH_ALONE) * wide)

    def _light(self, frames: range) -> np.ndarray:
        """Return the light (N,) of frames relative to the first one's. New content doesn't count."""
        means = np.array([self._means_along_flow(index) for index in frames[1:]]) + 1
        return np.cumprod([1.0, *(means[:, 1] / means[:, 0])])

    def _picture(self, index: int) -> np.ndarray:
        return crop_small(self.frames.take(index), self.area)

    def _means_along_flow(self, index: int) -> tuple[float, float]:
        """Return the mean brightness, in the previous frame and in this one, of what both of them show."""
        before = resized(self._picture(index - 1), FLOW_SIZE).astype(np.float32)
        after = resized(self._picture(index), FLOW_SIZE).astype(np.float32)
        flow = estimate_flow(normalise_contrast(after), normalise_contrast(before))
        shared = inside(flow) + 1e-3
        return mean_colour(warp(before, flow), shared) @ LUMA, mean_colour(after, shared) @ LUMA

    def _is_lighting_change(self, frames: range) -> bool:
        """Whether most of the change in brightness occurs along the flow, rather than by new content entering."""
        change = sum(after - before for before, after in map(self._means_along_flow, frames[1:]))
        return bool(change / (self.luma[frames[-1]] - self.luma[frames[0]] or np.inf) > 0.5)


class Lighting:
    """The intended changes of an edit's brightness.

    Attributes:
        segments: ranges of frames within which colours may be mixed.
    """

    def __init__(self, edit: Frames, original: Frames | None, area: Area, scenes: Sequence[range]) -> None:
        self.edit = Brightness(edit, area)
        self.original = None if original is None else Brightness(original, area)
        boundaries = {scene.start for scene in scenes}
        self.fades = list[range]()
        for scene in scenes:
            if self.original is None:
                self.fades += self.edit.fades(scene, DEPTH_ALONE)
            else:
                self.fades += filter(self.edit.dims_everything, self.edit.fades(scene, DEPTH_AGAINST_ORIGINAL))
                self.fades += self.original.fades(scene, depth=0.0)
                boundaries.update(self.original.flashes(scene))
        self.segments = split_at(len(edit), boundaries.union(*(fade[1:] for fade in self.fades)))

    def fade_gains(self) -> np.ndarray:
        """Return gains (T, 3) that smooth the mean colours within fades, where the solver changes nothing."""
        gains = np.ones_like(self.edit.colours)
        for inner in (fade[1:-1] for fade in self.fades if len(fade) - 2 > FADE_WINDOW / 2):
            colours = self.edit.colours[inner]
            factors = _smoothed(colours, FADE_WINDOW, degree=2) / colours.clip(1)
            gains[inner] = factors.clip(1 / MAX_FADE_GAIN, MAX_FADE_GAIN)
        return gains

    def slow_light(self) -> np.ndarray:
        """Return gains (T,) that describe the intended slow changes of light. They average 1 in each segment."""
        light = np.ones_like(self.edit.luma)
        for segment in (segment for segment in self.segments if len(segment) > 2):
            # Most clips fail the first test, which needs no flow.
            if self._is_intended(segment, lambda video, frames: video.luma[frames]) and self._is_intended(
                segment, lambda video, frames: video.luma[frames].mean() * _relative(video.light(frames))
            ):
                light[segment] = _smoothed(_relative(self.edit.light(segment))).clip(MIN_LIGHT)
        return light

    def _is_intended(self, segment: range, curve: Callable[[Brightness, range], np.ndarray]) -> bool:
        """Whether a curve's slow change is intended: the original's has it too or, without one, it is large."""
        change = float(np.ptp(_smoothed(curve(self.edit, segment))))
        if self.original is None:
            return change >= max(MAX_DRIFT, SIGNIFICANT * flicker_std(self.edit.luma[segment]))
        return MIN_CHANGE <= change < 2 * float(np.ptp(_smoothed(curve(self.original, segment))))


def _relative(light: np.ndarray) -> np.ndarray:
    return light / light.mean()


def flicker_std(luma: np.ndarray) -> float:
    """Estimate the standard deviation of the noise in luma (T,) from its second differences, which ignore ramps."""
    return float(np.median(np.abs(np.diff(luma, 2)))) / (0.6745 * 6**0.5) if len(luma) > 2 else 0.0


def _smoothed(values: np.ndarray, window: int = SLOW_WINDOW, degree: int = 1) -> np.ndarray:
    """Smooth (T, ...) with a Savitzky-Golay filter over an odd window, which preserves a ramp up to its ends."""
    # scipy.signal has this filter too, but takes a second to import.
    window = min(window, len(values) - 1 + len(values) % 2)
    powers = np.vander(np.arange(window) - window // 2, degree + 1)
    fit = powers @ np.linalg.pinv(powers)
    starts = (np.arange(len(values)) - window // 2).clip(0, len(values) - window)
    return np.array([fit[t - start] @ values[start : start + window] for t, start in enumerate(starts)])


def _monotonic_runs(trend: np.ndarray, scale: float) -> Iterator[range]:
    """Yield the ranges in which a trend (T,) rises or falls, after smoothing with ``scale`` frames."""
    slope = np.diff(gaussian_filter1d(trend, scale, mode="nearest"))
    start = 0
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
