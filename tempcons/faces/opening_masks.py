"""Masks of the eyes and the mouth, so that the phases don't treat blinks and speech as flicker."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any, Self

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.cache.code_hash import hash_code
from tempcons.base.frames import Positions
from tempcons.consistency.part_masks import PartMasks

# An eye or the mouth goes from visible to occluded as its gap changes by these fractions of the face's height.
# Smaller changes are jitter of the mesh.
GAP_RAMP = 0.008, 0.02
# The ellipses' horizontal and vertical margin, as fractions of the crop's side. A style may enlarge the eyes.
MARGIN = 0.03, 0.04
# A mouth that opens also changes the nostrils and the smile lines, up to this fraction of the side above its ellipse.
ABOVE_MOUTH = 0.1
BROW_HEIGHT = 0.1  # above the eye
BROW_RADII = 0.1, 0.05  # with the margin, such an ellipse holds a brow whether it is raised or lowered
GLASSES_RADII = 0.16, 0.1  # with the margin, such an ellipse around an eye holds the rim of large glasses


@dataclass(frozen=True)
class OpeningMasks(PartMasks):
    """Ellipses around the eyes and the mouth. The source's mesh tells where one of them has opened or closed."""

    openings: Tensor  # (T, 3, 5) from :func:`~tempcons.faces.openings.measure_openings`
    person: Tensor | None = None  # (T, G, G) is 1 where the source shows the person, uncovered; None for everywhere

    def cache_key(self) -> dict[str, Any]:
        """Include this file's code, because the phases use it without importing it."""
        return {"openings": self.openings, "person": self.person, "code": hash_code(__name__)}

    def select(self, positions: Positions) -> Self:
        person = None if self.person is None else self.person[positions]
        return replace(self, openings=self.openings[positions], person=person)

    def parts(self, frames: Sequence[int], size: int) -> Tensor:
        return _covering(self.openings[list(frames)], size)

    def movable(self, frames: Sequence[int], size: int) -> Tensor:
        brows = self.openings[list(frames), 1:].clone()
        brows[..., 1] -= BROW_HEIGHT
        brows[..., 2:4] = brows.new_tensor(BROW_RADII)
        return torch.maximum(self.parts(frames, size), _covering(brows, size))

    def mean_parts(self, size: int) -> Tensor:
        return _covering(self.openings.mean(0, keepdim=True), size)

    def unoccluded(self, frames: Sequence[int], others: Sequence[int], size: int, mask_open: bool = False) -> Tensor:
        current = self.openings[list(frames)]
        other = self.openings[list(others)]
        gap_change = (current - other)[..., 4].abs()
        if mask_open:  # the mouth is compared with a closed one
            gap_change[:, 0] = current[:, 0, 4].maximum(other[:, 0, 4])
        changed = ((gap_change - GAP_RAMP[0]) / (GAP_RAMP[1] - GAP_RAMP[0])).clamp(0, 1)
        centres = current[..., :2].clone()
        radii = current[..., 2:4].maximum(other[..., 2:4])
        centres[:, 0, 1] -= ABOVE_MOUTH / 2
        radii[:, 0] += ABOVE_MOUTH / 2
        inside = _ellipses(centres, radii, size)
        return 1 - (changed[..., None, None] * inside).amax(1, keepdim=True)

    def subject(self, frames: Sequence[int], size: int) -> Tensor:
        if self.person is None:
            return torch.ones(len(frames), 1, size, size)
        return F.interpolate(self.person[list(frames), None], size, mode="bilinear")

    def rigid(self, frames: Sequence[int], size: int) -> Tensor:
        eyes = self.openings[list(frames), 1:]
        radii = eyes.new_tensor(GLASSES_RADII).expand_as(eyes[..., :2])
        return _ellipses(eyes[..., :2], radii, size).amax(1, keepdim=True)


def _covering(openings: Tensor, size: int) -> Tensor:
    return _ellipses(openings[..., :2], openings[..., 2:4], size).amax(1, keepdim=True)


def _ellipses(centres: Tensor, radii: Tensor, size: int) -> Tensor:
    axis = (torch.arange(size) + 0.5) / size
    x, y = ((axis - centres[..., None]) / (radii + radii.new_tensor(MARGIN))[..., None]).square().unbind(2)
    return (2 * (1.4 - x[..., None, :] - y[..., None])).clamp(0, 1)
