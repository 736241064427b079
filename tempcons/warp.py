"""Backward warping by optical flow: the one convention of the project.

Convention:
    - flow is (B, 2, H, W), in pixels of its own grid, x first; F_{a->b} lives on the grid of a: the
      point p of a is at p + F_{a->b}(p) in b;
    - warp(I_b, F_{a->b})(p) = I_b(p + F_{a->b}(p)): b's image on a's grid;
    - pixel centres are at whole numbers, so the image spans [0, W-1] x [0, H-1] (what PyTorch calls
      align_corners=True); bilinear; zeros outside, or the border repeated;
    - zero flow is the identity, and a whole-pixel shift is exact, to the last bit.

Normalising positions by W - 1, as ``grid_sample(align_corners=True)`` and ``kornia.remap`` need it, rounds them,
so that zero flow changes the image. On a grid whose sides are powers of two it is exact. So the image is padded
with zeros to such sides, which changes nothing else, since outside is zero anyway.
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
Mode = Literal["bilinear", "bicubic"]

# Forward-backward check of Sundaram et al. 2010, and motion boundaries of Lai et al. 2018.
RELATIVE_THRESHOLD = 0.01
ABSOLUTE_THRESHOLD_PX2 = 0.5
BOUNDARY_RELATIVE = 0.01
BOUNDARY_ABSOLUTE = 0.002


def pixel_grid(height: int, width: int, like: Tensor) -> Tensor:
    """Pixel positions (1, 2, H, W), x first, on the device and in the dtype of ``like``."""
    y = torch.arange(height, device=like.device, dtype=like.dtype)
    x = torch.arange(width, device=like.device, dtype=like.dtype)
    rows, columns = torch.meshgrid(y, x, indexing="ij")
    return torch.stack([columns, rows])[None]


def inside(flow: Tensor) -> Tensor:
    """Where p + F(p) falls on the image: (B, 1, H, W), 1 inside [0, W-1] x [0, H-1], else 0."""
    height, width = flow.shape[-2:]
    x, y = (pixel_grid(height, width, flow) + flow.detach()).split(1, dim=1)
    within = (x >= 0) & (x <= width - 1) & (y >= 0) & (y <= height - 1)
    return within.to(flow.dtype)


def warp(image: Tensor, flow: Tensor, padding: Padding = "zeros") -> tuple[Tensor, Tensor]:
    """Bring ``image`` (of b) onto the grid of a: warped(p) = image(p + F_{a->b}(p)).

    Args:
        image: (B, C, H, W), any range.
        flow: (B, 2, H, W) F_{a->b} in pixels, x first. Gradients reach both arguments.
        padding: what lies outside: zeros, or the nearest border pixel.

    Returns:
        (B, C, H, W) warped image and (B, 1, H, W) validity mask (1 inside, 0 outside, no gradient).

    Raises:
        ValueError: shapes that don't fit together.
    """
    batch, _, height, width = image.shape
    check_shape(flow, (batch, 2, height, width), "flow")
    position = pixel_grid(height, width, flow) + flow
    if padding == "border":
        limits = flow.new_tensor([width - 1, height - 1]).view(1, 2, 1, 1)
        position = position.clamp(flow.new_zeros(1), limits)
    return _look_up(image, _normalised(position)), inside(flow)


@dataclass(frozen=True)
class FixedWarp:
    """A warp along flow that stays the same, for many images: see :func:`warp`."""

    positions: Tensor  # (B, H, W, 2) where to look, in the units of ``grid_sample``
    valid: Tensor  # (B, 1, H, W) validity mask
    mode: Mode = "bilinear"  # how values between pixels are found; "bicubic" blurs less, and repeats the border outside

    @classmethod
    def along(cls, flow: Tensor, mode: Mode = "bilinear") -> FixedWarp:
        """Along ``flow`` (B, 2, H, W) in pixels, x first, which gets no gradient."""
        flow, (height, width) = flow.detach(), flow.shape[-2:]
        return cls(_normalised(pixel_grid(height, width, flow) + flow).contiguous(), inside(flow), mode)

    def __call__(self, image: Tensor) -> Tensor:
        """(B, C, H, W) images of b on the grid of a, zeros outside if bilinear; gradients reach the images.

        Raises:
            ValueError: images of another number or size than the flow.
        """
        batch, height, width, _ = self.positions.shape
        check_shape(image, (batch, None, height, width), "image")
        return _look_up(image, self.positions, self.mode)


def round_trip_error(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Forward-backward error (B, 1, H, W) on a's grid: |F_ab(p) + F_ba(p + F_ab(p))|, in pixels of the flow grid.

    F_ba counts as zero outside b. Differentiable; the gradient at zero error is zero.
    Source: Xu et al. 2022, Section 3.2 (there with flows written as maps).
    """
    back, _ = warp(flow_ba, flow_ab)
    return length(flow_ab + back)


def length(flow: Tensor) -> Tensor:
    """(B, 1, H, W) lengths of a flow (B, 2, H, W)."""
    return torch.linalg.vector_norm(flow.permute(0, 2, 3, 1).contiguous(), dim=3)[:, None]  # the last axis is faster


def visible_xu(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Binary forward-backward check: |f + b|^2 < 0.01 (|f|^2 + |b|^2) + 0.5, and inside the image.

    f is F_{a->b}(p), b is F_{b->a}(p + f). Source: the mask M_t of Xu et al. 2022, Eq. 9 (threshold of
    Sundaram et al. 2010). No gradient.
    """
    with torch.no_grad():
        back, valid = warp(flow_ba, flow_ab)
        return (_excess(flow_ab, back) < 0).to(flow_ab.dtype) * valid


def visible_lai(flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """The mask of Lai et al. 2018's warping error: forward-backward check and no motion boundary.

    The backward flow is sampled with its border repeated, so leaving the image is not occlusion by itself.
    No gradient.
    """
    with torch.no_grad():
        back, _ = warp(flow_ba, flow_ab, padding="border")
        occluded = _excess(flow_ab, back) > 0
        return (~(occluded | motion_boundary(flow_ab))).to(flow_ab.dtype)


def motion_boundary(flow: Tensor) -> Tensor:
    """Where flow changes abruptly: |grad u|^2 + |grad v|^2 > 0.01 |f|^2 + 0.002 (bool, (B, 1, H, W)).

    Gradients are differences to the right and to the lower neighbour, zero in the last column and row.
    Source: Lai et al. 2018 (after Sundaram et al. 2010).
    """
    right = F.pad(flow[..., :, :-1] - flow[..., :, 1:], (0, 1))
    below = F.pad(flow[..., :-1, :] - flow[..., 1:, :], (0, 0, 0, 1))
    steepness = (right.square() + below.square()).sum(1, keepdim=True)
    return steepness > BOUNDARY_RELATIVE * _squared_length(flow) + BOUNDARY_ABSOLUTE


def _normalised(position: Tensor) -> Tensor:
    """Positions (B, 2, H, W) in pixels as (B, H, W, 2) in [-1, 1] of the padded image."""
    height, width = position.shape[-2:]
    scale = position.new_tensor([2 / _power_of_two(width), 2 / _power_of_two(height)]).view(1, 2, 1, 1)
    return ((position + 0.5) * scale - 1).permute(0, 2, 3, 1)


def _look_up(image: Tensor, grid: Tensor, mode: Mode = "bilinear") -> Tensor:
    """Values at normalised positions (B, H, W, 2); outside zeros, or the border where bicubic."""
    height, width = image.shape[-2:]
    right, below = _power_of_two(width) - width, _power_of_two(height) - height
    fill, padding = ("constant", "zeros") if mode == "bilinear" else ("replicate", "border")
    padded = F.pad(image, (0, right, 0, below), fill) if right or below else image
    return F.grid_sample(padded, grid.to(image.dtype), mode, padding, align_corners=False)


def _power_of_two(side: int) -> int:
    return 1 << (side - 1).bit_length()


def _squared_length(flow: Tensor) -> Tensor:
    return flow.square().sum(1, keepdim=True)


def _excess(flow_ab: Tensor, back: Tensor) -> Tensor:
    """By how much |f + b|^2 exceeds what the forward-backward check allows."""
    allowed = RELATIVE_THRESHOLD * (_squared_length(flow_ab) + _squared_length(back)) + ABSOLUTE_THRESHOLD_PX2
    return _squared_length(flow_ab + back) - allowed


def at_size(images: Tensor, size: int) -> Tensor:
    """(B, C, H, W) square images at a smaller side, averaged over areas; as they are where they have it."""
    factor = size / images.shape[-1]
    if factor < 1 and images.shape[-1] % size == 0:  # the same, several times as fast
        return F.avg_pool2d(images, images.shape[-1] // size)
    return images if factor >= 1 else rescale(images, factor, interpolation="area")
