"""Convert data maps, such as depth, to the grey levels that the solver works on, and its result back.

The solver's limits are intensities from 0 to 255, so a map must fill that range whatever its unit is. False colours
must be decoded, because a mix of two of them stands for no value.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from functools import cached_property

import cv2
import numpy as np

from tempcons.base.arrays import resized
from tempcons.base.frames import Frames, StreamedFrames, evenly_spaced
from tempcons.consistency.solver.pixels import below, energy, weighted
from tempcons.consistency.solver.survey import NOISE, THUMBNAIL
from tempcons.consistency.solver.videos import FrameSequence, LazyFrames
from tempcons.tools.deflicker.lighting import LUMA
from tempcons.video.clip_frames import Clip
from tempcons.video.depth import source_depth, source_pixels

COLOUR_MAPS = ("inferno", "magma", "plasma", "viridis", "turbo", "jet", "Spectral")  # matplotlib's names
# Nearly all pixels of a false-colour video lie within this RGB distance of its colour map, even after compression.
MAX_DISTANCE = 12.0
SAMPLE_FRAMES, SAMPLE_PX = 4, 48  # the colour map is detected on 4 frames, reduced to 48 x 48 px
# Differences in brightness count most, because a video's colours have only half of its resolution.
METRIC = (np.eye(3) + 30 * np.outer(LUMA, LUMA)).astype(np.float32)
STEP = 4  # the spacing of the colours in the table that decodes false colours


@dataclass(frozen=True)
class ValueRange:
    """The values of a grey map that become black and white."""

    low: float
    high: float

    def describe(self) -> str:
        """Name the range for the log."""
        return f"with values from {self.low:g} to {self.high:g}"

    def levels(self, frame: np.ndarray) -> np.ndarray:
        """Return a frame as float32 from 0 to 255."""
        above = frame.astype(np.result_type(frame, np.float32), copy=False) - self.low
        return (above * (255 / (self.high - self.low))).astype(np.float32, copy=False)

    def restore(self, frame: np.ndarray, change: np.ndarray) -> np.ndarray:
        """Apply a change of its levels to a frame, giving floats. The frame keeps its finer steps."""
        return (frame + change * ((self.high - self.low) / 255)).clip(self.low, self.high)


@dataclass(frozen=True)
class FalseColours:
    """A map whose values are shown by one of the ``COLOUR_MAPS``."""

    name: str

    def describe(self) -> str:
        """Name the colour map for the log."""
        return f'in the false colours "{self.name}"'

    @cached_property
    def colours(self) -> np.ndarray:
        """(256, 3) the colour of each level, from 0 to 255."""
        from matplotlib import colormaps  # slow to import, and ordinary videos don't get here

        return 255 * colormaps[self.name](np.arange(256))[:, :3].astype(np.float32)

    @cached_property
    def _table(self) -> np.ndarray:
        centres = STEP * np.moveaxis(np.indices((256 // STEP,) * 3, np.float32), 0, 3) + (STEP - 1) / 2
        return np.array([self.nearest(plane) for plane in centres], np.uint8)

    def nearest(self, colours: np.ndarray) -> np.ndarray:
        """Return the level (...) whose colour is nearest to each of some colours (..., 3)."""
        projected = self.colours @ METRIC
        return ((projected * self.colours).sum(1) - colours @ (2 * projected.T)).argmin(-1)

    def levels(self, frame: np.ndarray) -> np.ndarray:
        """Decode a frame (H, W, 3) from 0 to 255, giving grey (H, W, 3) uint8."""
        index = np.ravel_multi_index(tuple(np.moveaxis(frame.astype(np.uint8) // STEP, 2, 0)), self._table.shape)
        return cv2.cvtColor(self._table.take(index), cv2.COLOR_GRAY2RGB)

    def restore(self, frame: np.ndarray, change: np.ndarray) -> np.ndarray:
        """Apply a change of its levels to a frame, giving floats."""
        before = self.levels(frame)[..., 0]
        after = np.rint(before + change[..., 0]).astype(int)
        rest = frame - self.colours.take(before, 0)
        # A colour far from the map belongs to an overlay, such as a caption.
        is_overlay = 1 - below(energy(rest), 3 * MAX_DISTANCE)
        return (self.colours.take(after, 0, mode="clip") + weighted(rest, is_overlay)).clip(0, 255)


def find_false_colours(video: FrameSequence) -> FalseColours | None:
    """Return the colour map of a video (T, H, W, 3), if it is drawn with one."""
    frames = (video[position] for position in evenly_spaced(len(video), SAMPLE_FRAMES))
    samples = np.array([cv2.resize(f, (SAMPLE_PX,) * 2, interpolation=cv2.INTER_NEAREST) for f in frames], np.float32)
    is_dull = (np.ptp(samples, axis=3) < 2 * MAX_DISTANCE) & (samples.min(3) > 2 * MAX_DISTANCE)
    if is_dull.mean() > 0.05:  # no colour map has grey or white
        return None

    def distance(candidate: FalseColours) -> float:
        errors = np.linalg.norm(samples - candidate.colours[candidate.nearest(samples)], axis=3)
        visible = errors[samples.max(3) > 2 * MAX_DISTANCE]  # a black background is no evidence
        return float(np.quantile(visible, 0.9)) if visible.size else np.inf

    best = min(map(FalseColours, COLOUR_MAPS), key=distance)
    return best if distance(best) < MAX_DISTANCE else None


def find_value_range(frames: Iterable[np.ndarray]) -> ValueRange | None:
    """Return the range of all frames (H, W, C). None if they have colours or only one value."""
    low = np.inf
    high = -np.inf
    for frame in frames:
        if (frame != frame[..., :1]).any():
            return None
        low = min(low, float(frame.min()))
        high = max(high, float(frame.max()))
    return ValueRange(low, high) if high > low else None


def shows_original(edit: np.ndarray, original: np.ndarray) -> bool:
    """Whether an edit's frame mostly has the colours of its original's, both from 0 to 255. Then it is no map."""
    first = resized(edit, THUMBNAIL)[..., :3].astype(np.float32)
    second = resized(original, THUMBNAIL)[..., :3].astype(np.float32)
    return bool(np.median(np.abs(first - second).max(2)) < NOISE)


@dataclass(frozen=True)
class MapClip:
    """A clip that holds a data map: grey with more than 8 bits, or in false colours."""

    clip: Clip
    coding: ValueRange | FalseColours

    @classmethod
    def find(cls, edit: Clip, original: Clip | None) -> MapClip | None:
        """Return None for an edit that the solver can read as it is."""
        if edit.has_alpha or (original and shows_original(edit.frames.take(0), original.frames.take(0))):
            return None
        scale = find_value_range(source_pixels(edit, deep=True)) if source_depth(edit.source) > 8 else None
        coding = scale or find_false_colours(LazyFrames(len(edit.frames), edit.frames.take))
        return cls(edit, coding) if coding else None

    def as_levels(self) -> Clip:
        """Return the clip with grey levels as its frames."""
        shape = len(self.clip.frames), *self.clip.frames.size
        return replace(self.clip, frames=Frames(StreamedFrames(shape, self._pixels, self._levels)))

    def restored(self, solved: Iterable[np.ndarray], deep: bool) -> Iterator[np.ndarray]:
        """Convert solved levels (H, W, 3) uint8 back to the clip's own form: uint16 if ``deep``, else uint8."""
        dtype = np.uint16 if deep else np.uint8
        for pixels, levels in zip(self._pixels(0), solved, strict=True):
            values = self.coding.restore(pixels, levels.astype(np.float32) - self._levels(pixels))
            yield np.rint(values * (np.iinfo(dtype).max / np.iinfo(pixels.dtype).max)).astype(dtype)

    def _pixels(self, first: int) -> Iterator[np.ndarray]:
        deep = isinstance(self.coding, ValueRange)
        return (pixels[..., :3] for pixels in source_pixels(self.clip, deep, first))

    def _levels(self, pixels: np.ndarray) -> np.ndarray:
        return cv2.convertScaleAbs(self.coding.levels(pixels))
