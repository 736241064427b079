"""Occlusion by lids and lips. Not in the paper.

The forward-backward check misses it: across a blink, the flow is smooth and consistent in both directions. The phases
would take the blink for flicker. The source's mesh tells where an eye or the mouth has opened or closed.
"""

import torch
from torch import Tensor

GAP_RAMP = 0.008, 0.02  # change of a gap in face heights: jitter of the mesh below, occlusion above
OPENING_WEIGHT = 16.0  # of eyes and mouth in the target loss, relative to the others
MARGIN = 0.03, 0.04  # horizontal and vertical, as fractions of the crop's side; a style may enlarge the eyes


def opening_visibility(own: Tensor, other: Tensor, size: int) -> Tensor:
    """Return a mask (B, 1, size, size) that is 0 at the eyes or the mouth if their gap differs in the other frame.

    Args:
        own, other: (B, 3, 5) from :func:`~tempcons.faces.openings.measure_openings`; the mask is on ``own``'s grid.
    """
    changed = (((own - other)[..., 4].abs() - GAP_RAMP[0]) / (GAP_RAMP[1] - GAP_RAMP[0])).clamp(0, 1)
    inside = _ellipses(own[..., :2], own[..., 2:4].maximum(other[..., 2:4]), size)
    return 1 - (changed[..., None, None] * inside).amax(1, keepdim=True)


def opening_mask(openings: Tensor, size: int) -> Tensor:
    """Return a mask (B, 1, size, size) that is 1 at the eyes and the mouth of openings (B, 3, 5)."""
    return _ellipses(openings[..., :2], openings[..., 2:4], size).amax(1, keepdim=True)


def _ellipses(centres: Tensor, radii: Tensor, size: int) -> Tensor:
    axis = (torch.arange(size, device=centres.device) + 0.5) / size
    x, y = ((axis - centres[..., None]) / (radii + radii.new_tensor(MARGIN))[..., None]).square().unbind(2)
    return (2 * (1.4 - x[..., None, :] - y[..., None])).clamp(0, 1)


def opening_loss(images: Tensor, targets: Tensor, mask: Tensor) -> Tensor:
    """Return the L1 distance of images (B, 3, S, S) to their targets within their :func:`opening_mask`.

    Eyes are too small to count in a mean over the image, so a network that learns to change less would damp a blink.
    """
    return OPENING_WEIGHT * (mask * (images - targets).abs()).mean()
