"""The frames of a clip with their ids and times, which stages pass to each other.

Frame ids number the frames of the source video from 0, whatever range or stride is selected. Positions are indices
into the selected frames.
"""

from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np

from tempcons.base.cache import hash_array
from tempcons.base.frames import Frames, Positions


@dataclass(frozen=True)
class Clip:
    """The selected frames of a source video, unedited or with edited faces."""

    frames: Frames  # T frames of the source, rotation applied
    frame_ids: np.ndarray  # (T,) int64, ascending
    timestamps_s: np.ndarray  # (T,) seconds from the start of the source
    fps: float  # frame rate of the selected frames: the source's divided by the stride
    source: Path
    reader: str  # "decord", "pyav" or "images"
    key: str  # a digest of the source file and of all that was done to it; long clips are too slow to hash by pixels
    has_alpha: bool = False  # whether the source has transparent pixels; the frames are composited on grey

    def cache_key(self) -> str:
        return self.key

    def at(self, frame_ids: Positions) -> Clip:
        """Return the frames with these ids."""
        return self.select(np.searchsorted(self.frame_ids, frame_ids))

    def select(self, positions: Positions) -> Clip:
        """Return the frames at these positions."""
        ids, times = self.frame_ids[positions], self.timestamps_s[positions]
        key = subset_key(self.key, positions)
        return replace(self, frames=self.frames.select(positions), frame_ids=ids, timestamps_s=times, key=key)


def subset_key(key: str, positions: Positions) -> str:
    """Return the cache key for a subset of the frames of a stage's result."""
    return f"{key}-{hash_array(np.asarray(positions))}"
