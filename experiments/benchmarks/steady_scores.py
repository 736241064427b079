"""Score a video whose flicker was removed, along Farneback's flow, which ``tempcons steady`` doesn't use.

"near" and "far" are the warping errors of frames that are 1 and 8 apart, relative to the source's own. "detail"
is the variance of the Laplacian after a blur, relative to the edit's; sharpening hardly raises it. "kept" is the part
of the edit's change to the source that remains.
"""

import cv2
import numpy as np

from tempcons.base.arrays import chained, fast_blur, inside, luma, resized, warp
from tempcons.base.frames import reduced_size
from tempcons.consistency.solver.pixels import energy

GAPS = {"near": 1, "far": 8}
SIDE_PX = 256  # the longer side at which the errors and the change are measured
DETAIL_SIGMA_PX, CHANGE_SIGMA_PX = 1.5, 2.0  # at the full size, and at SIDE_PX
MAX_ROUND_TRIP_PX = 1.0  # a pixel whose flow there and back misses it by more is hidden in the other frame


class SteadyScorer:
    """Scores videos (T, H, W, 3) uint8 against a source and its edit."""

    def __init__(self, source: np.ndarray, edit: np.ndarray) -> None:
        self.size = reduced_size(edit.shape[1:3], SIDE_PX)
        self.source = self._small(source)
        pairs = {name: zip(self.source, self.source[gap:], strict=False) for name, gap in GAPS.items()}
        self.flows = {name: [_flow_and_mask(*pair) for pair in pairs[name]] for name in GAPS}
        self.source_errors = self._errors(source)
        self.edit_change = self._change(edit)
        self.edit_detail = _detail(edit)

    def flicker(self, video: np.ndarray) -> dict[str, float]:
        """Return the two warping errors."""
        return {name: error / self.source_errors[name] for name, error in self._errors(video).items()}

    def score(self, video: np.ndarray) -> dict[str, float]:
        """Return all scores."""
        kept = float((self._change(video) * self.edit_change).sum() / (self.edit_change**2).sum())
        return self.flicker(video) | {"detail": _detail(video) / self.edit_detail, "kept": kept}

    def _small(self, video: np.ndarray) -> np.ndarray:
        return np.stack([resized(frame, self.size) for frame in video]).astype(np.float32)

    def _errors(self, video: np.ndarray) -> dict[str, float]:
        small = self._small(video)
        errors = {}
        for name, gap in GAPS.items():
            frames = zip(small, small[gap:], self.flows[name], strict=False)
            squares = [(mask * energy(a - warp(b, flow, sharp=True))).mean() for a, b, (flow, mask) in frames]
            errors[name] = float(np.mean(squares)) if squares else np.nan
        return errors

    def _change(self, video: np.ndarray) -> np.ndarray:
        return np.stack([fast_blur(change, CHANGE_SIGMA_PX) for change in self._small(video) - self.source])


def _flow_and_mask(first: np.ndarray, second: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the flow from one frame to another, and a mask (h, w) of what both show."""
    forward, backward = (
        cv2.calcOpticalFlowFarneback(luma(a), luma(b), None, 0.5, 4, 15, 3, 5, 1.1, 0)  # type: ignore[call-overload]
        for a, b in ((first, second), (second, first))
    )
    return forward, inside(forward) * (2 * energy(chained(forward, backward)) < MAX_ROUND_TRIP_PX**2)


def _detail(video: np.ndarray) -> float:
    blurred = (fast_blur(luma(frame).astype(np.float32), DETAIL_SIGMA_PX) for frame in video)
    return float(np.median([cv2.Laplacian(frame, cv2.CV_32F).var() for frame in blurred]))
