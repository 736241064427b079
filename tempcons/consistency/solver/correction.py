"""A change of a frame's colours and shape."""

from dataclasses import dataclass

import numpy as np

from tempcons.consistency.solver.arrays import chained, scaled, warp


@dataclass(frozen=True)
class Correction:
    """What makes a small frame the mean of its neighbours: first its colours are changed, then its shape."""

    gain: np.ndarray  # (C,)
    offset: np.ndarray  # (h, w, C) added after the gain
    shape: np.ndarray  # (h, w, 2) the flow from the corrected frame to the edit's

    def apply(self, image: np.ndarray) -> np.ndarray:
        """Correct a small frame (h, w, C)."""
        return warp(scaled(image, self.gain) + self.offset, self.shape, sharp=True)

    def then(self, second: "Correction") -> "Correction":
        """Combine this correction with one that follows it."""
        offset = scaled(self.offset, second.gain) + warp(second.offset, -self.shape)
        return Correction(self.gain * second.gain, offset, chained(second.shape, self.shape))
