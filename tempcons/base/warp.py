"""Backward warping by optical flow, in the convention that the whole project uses.

Convention:
    - flow is (B, 2, H, W), in pixels of its own grid, x first; F_{a->b} lives on the grid of a: the
      point p of a is at p + F_{a->b}(p) in b;
    - warp(I_b, F_{a->b})(p) = I_b(p + F_{a->b}(p)): b's image on a's grid;
    - pixel centres are at integers, so the image spans [0, W-1] x [0, H-1];
    - sampling is bilinear, with zeros outside the image, or with its border repeated.

kornia makes the grids and samples the images.
"""

from typing import Literal

import torch
import torch.nn.functional as F
from kornia.geometry.transform import remap, resize
from kornia.geometry.transform.imgwarp import create_meshgrid  # kornia 0.8 and 0.9 both have it here
from torch import Tensor

from tempcons.base.constants import constant
from tempcons.errors import check_shape

Padding = Literal["zeros", "border"]

# Forward-backward check of Sundaram et al. 2010, and motion boundaries of Lai et al. 2018.
RELATIVE_THRESHOLD = 0.01
ABSOLUTE_THRESHOLD_PX2 = 0.5
BOUNDARY_RELATIVE = 0.01
BOUNDARY_ABSOLUTE = 0.002


def pixel_grid(height: int, width: int, like: Tensor) -> Tensor:
    """Return pixel positions (1, 2, H, W), x first, on the device and in the dtype of ``like``."""
    grid = create_meshgrid(height, width, normalized_coordinates=False, device=like.device, dtype=like.dtype)
    return grid.permute(0, 3, 1, 2).contiguous()


def in_bounds_mask(flow: Tensor) -> Tensor:
    """Return a (B, 1, H, W) mask that is 1 where p + F(p) lies inside [0, W-1] x [0, H-1], else 0."""
    height, width = flow.shape[-2:]
    x, y = (pixel_grid(height, width, flow) + flow.detach()).split(1, dim=1)
    within = (x >= 0) & (x <= width - 1) & (y >= 0) & (y <= height - 1)
    return within.to(flow.dtype)


def warp(image: Tensor, flow: Tensor, padding: Padding = "zeros") -> tuple[Tensor, Tensor]:
    """Warp ``image``, which shows frame b, onto the grid of frame a: warped(p) = image(p + F_{a->b}(p)).

    Args:
        image: (B, C, H, W), any range.
        flow: (B, 2, H, W) F_{a->b} in pixels, x first. Gradients reach both arguments.
        padding: the values outside the image: zeros, or the nearest border pixel.

    Returns:
        (B, C, H, W) warped image and (B, 1, H, W) validity mask (1 inside, 0 outside, no gradient).

    Raises:
        ValueError: the shapes don't match.
    """
    batch, _, height, width = image.shape
    check_shape(flow, (batch, 2, height, width), "flow")
    return _sample(image, _positions(flow, padding)), in_bounds_mask(flow)


def round_trip_error(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Forward-backward error (B, 1, H, W) on a's grid: |F_ab(p) + F_ba(p + F_ab(p))|, in pixels of the flow grid.

    F_ba counts as zero outside b. Differentiable; the gradient at zero error is zero.
    Source: Xu et al. 2022, Section 3.2 (there with flows written as maps).
    """
    backward, _ = warp(flow_ba, flow_ab)
    return flow_magnitude(flow_ab + backward)


def flow_magnitude(flow: Tensor) -> Tensor:
    """Return the magnitude (B, 1, H, W) of a flow (B, 2, H, W)."""
    return torch.linalg.vector_norm(flow.permute(0, 2, 3, 1).contiguous(), dim=3)[:, None]  # the last axis is faster


def visible_xu(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Binary forward-backward check: |f + b|^2 < 0.01 (|f|^2 + |b|^2) + 0.5, and inside the image.

    f is F_{a->b}(p), b is F_{b->a}(p + f). Source: the mask M_t of Xu et al. 2022, Eq. 9 (threshold of
    Sundaram et al. 2010). No gradient.
    """
    with torch.no_grad():
        backward, valid = warp(flow_ba, flow_ab)
        return (_round_trip_excess(flow_ab, backward) < 0).to(flow_ab.dtype) * valid


def visible_lai(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """The mask of Lai et al. 2018's warping error: forward-backward check and no motion boundary.

    The backward flow is sampled with its border repeated, so leaving the image is not occlusion by itself.
    No gradient.
    """
    with torch.no_grad():
        backward, _ = warp(flow_ba, flow_ab, padding="border")
        occluded = _round_trip_excess(flow_ab, backward) > 0
        return (~(occluded | motion_boundary(flow_ab))).to(flow_ab.dtype)


def motion_boundary(flow: Tensor) -> Tensor:
    """Mark where the flow changes abruptly: |grad u|^2 + |grad v|^2 > 0.01 |f|^2 + 0.002, as (B, 1, H, W) bool.

    Gradients are differences to the right and to the lower neighbour, zero in the last column and row.
    Source: Lai et al. 2018 (after Sundaram et al. 2010).
    """
    right = F.pad(flow[..., :, :-1] - flow[..., :, 1:], (0, 1))
    below = F.pad(flow[..., :-1, :] - flow[..., 1:, :], (0, 0, 0, 1))
    gradient_energy = (right.square() + below.square()).sum(1, keepdim=True)
    return gradient_energy > BOUNDARY_RELATIVE * _squared_length(flow) + BOUNDARY_ABSOLUTE


def _positions(flow: Tensor, padding: Padding = "zeros") -> Tensor:
    """Return p + F(p) as (B, 2, H, W), normalised so that the image's outer edges are at -1 and 1."""
    height, width = flow.shape[-2:]
    scale = constant((2 / width, 2 / height), flow).view(1, 2, 1, 1)
    positions = pixel_grid(height, width, flow) + flow
    if padding == "border":  # PyTorch's own border padding crashes in the backward pass if a position is NaN
        positions = positions.clamp(flow.new_zeros(1), constant((width - 1, height - 1), flow).view(1, 2, 1, 1))
    return (positions + 0.5) * scale - 1


def _sample(image: Tensor, positions: Tensor) -> Tensor:
    """Sample an image bilinearly at :func:`_positions`, with zeros outside."""
    x, y = positions.to(image.dtype).unbind(1)
    return remap(image, x, y, align_corners=False, normalized_coordinates=True)


def _squared_length(flow: Tensor) -> Tensor:
    return flow.square().sum(1, keepdim=True)


def _round_trip_excess(flow_ab: Tensor, backward: Tensor) -> Tensor:
    """Return by how much |f + b|^2 exceeds the threshold of the forward-backward check."""
    allowed = RELATIVE_THRESHOLD * (_squared_length(flow_ab) + _squared_length(backward)) + ABSOLUTE_THRESHOLD_PX2
    return _squared_length(flow_ab + backward) - allowed


def downscale(images: Tensor, size: int) -> Tensor:
    """Downscale square images (B, C, H, W) to a side of ``size`` by area averaging. They are never upscaled."""
    if images.shape[-1] <= size:
        return images
    if images.shape[-1] % size == 0:  # same result, several times faster
        return F.avg_pool2d(images, images.shape[-1] // size)
    return resize(images, (images.shape[-2] * size // images.shape[-1], size), interpolation="area")
