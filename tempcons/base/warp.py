"""Backward warping by optical flow, in the convention that the whole project uses.

Convention:
    - flow is (B, 2, H, W), in pixels of its own grid, x first; F_{a->b} lives on the grid of a: the
      point p of a is at p + F_{a->b}(p) in b;
    - warp(I_b, F_{a->b})(p) = I_b(p + F_{a->b}(p)): b's image on a's grid;
    - pixel centres are at integers, so the image spans [0, W-1] x [0, H-1] (what PyTorch calls
      align_corners=True); bilinear; zeros outside, or the border repeated;
    - zero flow is the identity, and a whole-pixel shift is exact, to the last bit.

Normalising positions by W - 1, as ``grid_sample(align_corners=True)`` and ``kornia.remap`` require, rounds them,
so that even zero flow changes the image. Normalising is exact on a grid whose sides are powers of two, so the image
is zero-padded to such a size. This has no other effect, since everything outside the image is zero anyway.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

import torch
import torch.nn.functional as F
from kornia.geometry.transform import rescale
from torch import Tensor

from tempcons.errors import check_shape

Padding = Literal["zeros", "border"]

# Forward-backward check of Sundaram et al. 2010, and motion boundaries of Lai et al. 2018.
RELATIVE_THRESHOLD = 0.01
ABSOLUTE_THRESHOLD_PX2 = 0.5
BOUNDARY_RELATIVE = 0.01
BOUNDARY_ABSOLUTE = 0.002


def pixel_grid(height: int, width: int, like: Tensor) -> Tensor:
    """Return pixel positions (1, 2, H, W), x first, on the device and in the dtype of ``like``."""
    y = torch.arange(height, device=like.device, dtype=like.dtype)
    x = torch.arange(width, device=like.device, dtype=like.dtype)
    rows, columns = torch.meshgrid(y, x, indexing="ij")
    return torch.stack([columns, rows])[None]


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
    position = pixel_grid(height, width, flow) + flow
    if padding == "border":
        limits = flow.new_tensor([width - 1, height - 1]).view(1, 2, 1, 1)
        position = position.clamp(flow.new_zeros(1), limits)
    return _sample(image, _normalise_positions(position)), in_bounds_mask(flow)


@dataclass(frozen=True)
class FixedWarp:
    """A warp along a fixed flow, precomputed for reuse on many images. See :func:`warp`."""

    positions: Tensor  # (B, H, W, 2) sampling positions, in the units of ``grid_sample``
    valid: Tensor  # (B, 1, H, W) validity mask

    @classmethod
    def along(cls, flow: Tensor) -> FixedWarp:
        """Precompute the warp along ``flow`` (B, 2, H, W) in pixels, x first. No gradient reaches the flow."""
        flow, (height, width) = flow.detach(), flow.shape[-2:]
        return cls(_normalise_positions(pixel_grid(height, width, flow) + flow).contiguous(), in_bounds_mask(flow))

    def __call__(self, image: Tensor) -> Tensor:
        """Warp (B, C, H, W) images of b onto the grid of a (zeros outside). Gradients reach the images.

        Raises:
            ValueError: the batch size or image size differs from the flow's.
        """
        batch, height, width, _ = self.positions.shape
        check_shape(image, (batch, None, height, width), "image")
        return _sample(image, self.positions)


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


def _normalise_positions(position: Tensor) -> Tensor:
    """Convert positions (B, 2, H, W) in pixels to (B, H, W, 2) in [-1, 1] of the padded image."""
    height, width = position.shape[-2:]
    scale = position.new_tensor([2 / _next_power_of_two(width), 2 / _next_power_of_two(height)]).view(1, 2, 1, 1)
    return ((position + 0.5) * scale - 1).permute(0, 2, 3, 1)


def _sample(image: Tensor, grid: Tensor) -> Tensor:
    """Sample bilinearly at normalised positions (B, H, W, 2), padding with zeros."""
    height, width = image.shape[-2:]
    right, below = _next_power_of_two(width) - width, _next_power_of_two(height) - height
    padded = F.pad(image, (0, right, 0, below)) if right or below else image
    return F.grid_sample(padded, grid.to(image.dtype), "bilinear", "zeros", align_corners=False)


def _next_power_of_two(side: int) -> int:
    return 1 << (side - 1).bit_length()


def _squared_length(flow: Tensor) -> Tensor:
    return flow.square().sum(1, keepdim=True)


def _round_trip_excess(flow_ab: Tensor, backward: Tensor) -> Tensor:
    """Return by how much |f + b|^2 exceeds the threshold of the forward-backward check."""
    allowed = RELATIVE_THRESHOLD * (_squared_length(flow_ab) + _squared_length(backward)) + ABSOLUTE_THRESHOLD_PX2
    return _squared_length(flow_ab + backward) - allowed


def downscale(images: Tensor, size: int) -> Tensor:
    """Downscale square images (B, C, H, W) to a side of ``size`` by area averaging. They are never upscaled."""
    factor = size / images.shape[-1]
    if factor < 1 and images.shape[-1] % size == 0:  # same result, several times faster
        return F.avg_pool2d(images, images.shape[-1] // size)
    return images if factor >= 1 else rescale(images, factor, interpolation="area")
