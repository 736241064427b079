"""What the solver reads: the edit at its full size, and small copies of the edit and of its source."""

import math
from collections.abc import Callable
from dataclasses import dataclass
from functools import lru_cache
from typing import Protocol

import numpy as np

from tempcons.base.arrays import Size, resized, size_of

# Motion and colours are solved at half the size, but within these numbers of pixels. The solver's lengths in pixels
# refer to that size.
MIN_PIXELS, MAX_PIXELS = 256 * 256, 480 * 270


class FrameSequence(Protocol):
    """T frames (H, W, C) with intensities from 0 to 255, such as an array (T, H, W, C)."""

    def __len__(self) -> int: ...

    def __getitem__(self, position: int, /) -> np.ndarray: ...


class LazyFrames:
    """Frames that a function computes from their position. The most recent ``keep`` of them are remembered."""

    def __init__(self, count: int, compute: Callable[[int], np.ndarray], keep: int = 1) -> None:
        self.count = count
        self.compute = lru_cache(keep)(compute)

    def __len__(self) -> int:
        return self.count

    def __getitem__(self, position: int, /) -> np.ndarray:
        if not 0 <= position < self.count:
            raise IndexError(position)
        return self.compute(position)


@dataclass(frozen=True)
class Videos:
    """An edit and its source, whose frames correspond one to one."""

    edit: FrameSequence  # RGB or RGBA; it is read in order, so it may be decoded on demand
    small_edit: FrameSequence  # the same at :func:`working_size`; it is read several times
    small_source: FrameSequence | None  # RGB at that size; without it, the edit's own motion is followed
    is_enlarged: bool = False  # whether the edit is larger than its source; the small frames don't show that change

    @classmethod
    def of(cls, edit: FrameSequence, source: FrameSequence | None = None) -> Videos:
        """Wrap frames that are quick to read, such as arrays. The source may have another size."""
        size = working_size(size_of(edit[0]))

        def small(frames: FrameSequence) -> LazyFrames:
            return LazyFrames(len(frames), lambda position: resized(frames[position], size))

        if source is None:
            return cls(edit, small(edit), None)
        return cls(edit, small(edit), small(source), is_enlarged=len(edit[0]) > len(source[0]))


def working_size(size: Size) -> Size:
    """Return the size at which frames of this size are solved."""
    pixels = size[0] * size[1]
    factor = min(1.0, math.sqrt(np.clip(pixels / 4, MIN_PIXELS, MAX_PIXELS) / pixels))
    return max(1, round(factor * size[0])), max(1, round(factor * size[1]))
