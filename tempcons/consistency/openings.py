"""Occlusion by lids and lips. Not in the paper.

The forward-backward check misses it: across a blink, the flow is smooth and consistent in both directions. The phases
would take the blink for flicker. The source's mesh tells where an eye or the mouth has opened or closed.
"""

import torch
from torch import Tensor

GAP_RAMP = 0.008, 0.02  # change of a gap in face heights: jitter of the mesh below, occlusion above
OPENING_WEIGHT = 8.0  # of a released pixel in the target loss, relative to the others
MARGIN = 0.02, 0.03  # horizontal and vertical, as fractions of the crop's side; a style may enlarge the eyes


def opening_visibility(own: Tensor, other: Tensor, size: int) -> Tensor:
    """Return a mask (B, 1, size, size) that is 0 at the eyes or the mouth if their gap differs in the other frame.

    Args:
        own, other: (B, 3, 5) from :func:`~tempcons.faces.openings.measure_openings`; the mask is on ``own``'s grid.
    """
    changed = (((own - other)[..., 4].abs() - GAP_RAMP[0]) / (GAP_RAMP[1] - GAP_RAMP[0])).clamp(0, 1)
    radii = own[..., 2:4].maximum(other[..., 2:4]) + own.new_tensor(MARGIN)
    axis = (torch.arange(size, device=own.device) + 0.5) / size
    x, y = ((axis - own[..., :2, None]) / radii[..., None]).square().unbind(2)
    inside = (2 * (1.4 - x[..., None, :] - y[..., None])).clamp(0, 1)
    return 1 - (changed[..., None, None] * inside).amax(1, keepdim=True)


def opening_loss(images: Tensor, targets: Tensor, visible: Tensor) -> Tensor:
    """Return the L1 distance of images (B, 3, S, S) to their targets outside their :func:`opening_visibility`.

    Eyes are too small to count in a mean over the image, so a network that learns to change less would damp a blink.
    """
    return OPENING_WEIGHT * ((1 - visible) * (images - targets).abs()).mean()
