"""How two frames of an edit correspond, and where their source says that a change is real."""

from dataclasses import dataclass

import numpy as np

from tempcons.base.arrays import chained, coarse_flow, fast_blur, fine_flow, inside, inverted, warp
from tempcons.consistency.solver.pixels import energy

# The source doesn't flicker. If its frames differ by this intensity, the change is real, as when a mouth opens.
REAL_CHANGE = 15.0
FLICKER_TOLERANCE = 2  # without a source, a change of the edit counts as real if it is this many times as large
ROUND_TRIP_PX = 2.5  # a flow with this forward-backward error, in each coordinate, is wrong
ERROR_SIGMA_PX = 2.0  # both errors are averaged over this area


def real_change(a: np.ndarray, b: np.ndarray, flow: np.ndarray | None = None) -> np.ndarray:
    """Return the squared change (h, w) between two frames along their flow, which is 1 at ``REAL_CHANGE``."""
    if flow is None:
        flow = fine_flow(a, b)
    difference = a - warp(b, flow, sharp=True)
    return energy(difference / REAL_CHANGE)


@dataclass(frozen=True)
class SourcedFrame:
    """A frame (h, w, 3) of the edit, and the same frame of its source if there is one."""

    edit: np.ndarray
    source: np.ndarray | None


@dataclass(frozen=True)
class FrameLink:
    """Leads from a frame to another one. All arrays lie on the first frame's grid."""

    flow: np.ndarray  # (h, w, 2) the edit's own flow, along which its shapes are registered
    trust: np.ndarray  # (h, w) from 0 to 1; low where the flow is wrong, or where the change is real

    @classmethod
    def between(cls, a: SourcedFrame, b: SourcedFrame) -> FrameLink:
        """Estimate the link from a to b. Each flow stays within one video, as a drawing can't be matched to a photo."""
        guess = coarse_flow(a.edit, b.edit)
        flow = fine_flow(a.edit, b.edit, guess)
        round_trip = chained(guess, coarse_flow(b.edit, a.edit))
        if a.source is None or b.source is None:
            change = real_change(a.edit, b.edit, flow) / FLICKER_TOLERANCE**2
        else:
            change = real_change(a.source, b.source)
        error = fast_blur(change + energy(round_trip / ROUND_TRIP_PX), ERROR_SIGMA_PX)
        return cls(flow, np.exp(-error.clip(max=16)) * inside(flow))  # tiny numbers are slow

    def reversed(self) -> FrameLink:
        """Return the link from the other frame to the first."""
        back = inverted(self.flow)
        return FrameLink(back, warp(self.trust, back) * inside(back))
