"""The aligned crops of one face, which the inversion and the metrics work on."""

from dataclasses import dataclass, replace
from itertools import pairwise

import numpy as np

from tempcons.base.frames import Frames, Positions
from tempcons.video.clip_frames import subset_key


@dataclass(frozen=True)
class Aligned:
    """Face crops at the generator's resolution."""

    frames: Frames  # T crops of side S
    frame_ids: np.ndarray  # (T,) int64
    landmarks: np.ndarray  # (T, K, 2) float64, source pixels, x first, smoothed over time
    # (T, 4, 2) float64 crop corners (top-left, bottom-left, bottom-right, top-right) in source pixels, with pixel
    # centres at integers
    quads: np.ndarray
    found: np.ndarray  # (T,) bool, False where the landmarks were interpolated
    cuts: tuple[int, ...]  # frame ids that begin a new scene, ascending; never the first frame
    key: str  # a digest of the clip and the fields above, so the crops needn't be cut out to be hashed
    blurs_edge: bool = True  # the blur of the padding reaches into the frame; see :func:`~.crop.crop_face`

    def cache_key(self) -> str:
        return self.key

    @property
    def scenes(self) -> list[range]:
        """The positions of each scene's frames. Empty scenes are omitted."""
        edges = np.searchsorted(self.frame_ids, self.cuts).tolist()
        return [range(start, stop) for start, stop in pairwise([0, *edges, len(self.frame_ids)]) if start < stop]

    def select(self, positions: Positions) -> Aligned:
        """Return the crops at these positions."""
        tracked = {name: getattr(self, name)[positions] for name in ("frame_ids", "landmarks", "quads", "found")}
        return replace(self, frames=self.frames.select(positions), key=subset_key(self.key, positions), **tracked)
