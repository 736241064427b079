"""The two warping errors of frame pairs: along a video's own flow, and along the flow of its source.

Images (B, 3, H, W) are passed in [-1, 1] and measured on the scale [0, 1]. Flow is F_{a->b} on a's grid, in pixels.
Masks are (B, 1, H, W) on a's grid, 1 where visible.
"""

import math
import warnings
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import reduced_size
from tempcons.base.warp import flow_magnitude, in_bounds_mask, visible_lai, visible_xu, warp
from tempcons.errors import check_images, check_shape
from tempcons.networks.flow import FlowNetwork

# A flow that has lost track still passes the forward-backward check on up to this fraction of the pixels, by chance.
MIN_VISIBLE = 0.25
ROUNDING = 1e-10  # a smaller squared difference comes from rounding the warp's positions
# Generators and bicubic resizing leave their range by up to this fraction of it. More than that is another scale.
OVERSHOOT = 0.2
UNIT_FLOOR = -OVERSHOOT / 2  # images with a lower value don't have the range (0, 1)
AMBIGUOUS_RANGE = "may lie in [0, 1] or in [-1, 1]; pass value_range=(0, 1) or (-1, 1)"
NAME_THE_RANGE = "pass the values of black and white as value_range, such as (0, 255)"

ValueRange = tuple[float, float]


@dataclass(frozen=True)
class OwnFlow:
    """Pairs of frames a and b, with their own forward and backward flow. Each property has (B,) values."""

    a: Tensor
    b: Tensor
    forward: Tensor
    backward: Tensor

    @classmethod
    def estimate(cls, flow: FlowNetwork, a: Tensor, b: Tensor, size: int | None = None) -> OwnFlow:
        """Estimate the flow, after reducing the frames to a longer side of at most ``size`` px."""
        reduced = reduced_size((a.shape[2], a.shape[3]), size)
        a = _resized(a, reduced)
        b = _resized(b, reduced)
        return cls(a, b, *flow.pair(a, b))

    @cached_property
    def _visible(self) -> Tensor:
        return visible_xu(self.forward, self.backward)

    @property
    def e_warp(self) -> Tensor:
        """The error of Eq. 9; NaN without a visible pixel."""
        return e_warp(self.a, self.b, self.forward, self._visible, (-1, 1))

    @property
    def e_long(self) -> Tensor:
        """The same error for distant frames; NaN if the flow can't follow that far."""
        return self.e_warp.where(self._visible.mean((1, 2, 3)) >= MIN_VISIBLE, math.nan)

    @property
    def motion_px(self) -> Tensor:
        """The mean length of the visible flow."""
        return (flow_magnitude(self.forward) * self._visible).sum((1, 2, 3)) / self._visible.sum((1, 2, 3))


class SourceFlow:
    """The flow and the mask of pairs of source frames, along which any number of edits can be measured.

    Source: Lai et al. 2018, "Learning Blind Video Temporal Consistency".
    """

    def __init__(self, forward: Tensor, backward: Tensor) -> None:
        self.flow = forward.cpu().clone()
        self.visible = visible_lai(forward, backward).bool().cpu()

    @classmethod
    def estimate(cls, flow: FlowNetwork, a: Tensor, b: Tensor, size: tuple[int, int]) -> SourceFlow:
        """Estimate the flow between source frames, after resizing them to the (H, W) at which edits are measured."""
        return cls(*flow.pair(_resized(a, size), _resized(b, size)))

    def error(self, a: Tensor, b: Tensor) -> Tensor:
        """Return the (B,) errors of the same frames of an edit, which are resized to the flow.

        Unlike :func:`e_warp`, this averages over channels, masks motion boundaries, and is 0 if nothing is visible.
        """
        a = _resized(a, self.flow.shape[2:])
        b = _resized(b, self.flow.shape[2:])
        error = _squared_error(a, b, self.flow.to(a)).mean(1, keepdim=True)
        mask = self.visible.to(a)
        return (error * mask).sum((1, 2, 3)) / mask.sum((1, 2, 3)).clamp_min(1)


def e_warp(a: Tensor, b: Tensor, flow: Tensor, mask: Tensor, value_range: ValueRange | None = None) -> Tensor:
    """Return (B,) means over visible pixels of ``|a(p) - warp(b)(p)|^2``, summed over channels, on the scale [0, 1].

    The result is float32, and NaN without a visible pixel. :class:`tempcons.WarpError` estimates the flow and mask.

    Args:
        a: (B, 3, H, W) frames t.
        b: (B, 3, H, W) frames t+1, or any others of the same scene.
        flow: (B, 2, H, W) F_{a->b}.
        mask: (B, 1, H, W) visibility. Pixels whose flow leaves the frame never count.
        value_range: the values of black and white; see :func:`range_of`. Images that don't seem to have this range
            only cause a warning, because a model in training may render anything.

    Raises:
        ValueError: mismatched shapes.

    Source: Xu et al. 2022, Eq. 9.

    Example:
        >>> import tempcons, torch
        >>> black, grey = -torch.ones(1, 3, 8, 8), torch.zeros(1, 3, 8, 8)
        >>> tempcons.e_warp(black, grey, flow=torch.zeros(1, 2, 8, 8), mask=torch.ones(1, 1, 8, 8)).item()
        0.75
    """
    check_shape(mask, (len(a), 1, *a.shape[-2:]), "mask")
    if value_range is None and seems_unit_range(a):
        warnings.warn(f"the images {AMBIGUOUS_RANGE}", stacklevel=2)
    value_range = range_of(a, value_range)
    if is_far_outside(a, value_range) or is_far_outside(b, value_range):
        warnings.warn(f"the images lie far outside {list(value_range)}; {NAME_THE_RANGE}", stacklevel=2)
    flow = flow.float()
    error = _squared_error(normalised(a, value_range, "a"), normalised(b, value_range, "b"), flow)
    mask = mask.float() * in_bounds_mask(flow)
    return (error.sum(1, keepdim=True) * mask).sum((1, 2, 3)) / mask.sum((1, 2, 3))


def range_of(images: Tensor, given: ValueRange | None = None) -> ValueRange:
    """Return the values of black and white: the given ones, or else (-1, 1).

    uint8 has (0, 255), unless the given range can be meant for it.
    """
    if images.dtype == torch.uint8:
        return given if given and (given[1] > 1 or images.max() <= 1) else (0, 255)
    return given or (-1, 1)


def seems_unit_range(images: Tensor) -> bool:
    """Return whether images may have the range (0, 1) as well as (-1, 1). For a single value, it doesn't matter."""
    return images.dtype != torch.uint8 and bool(UNIT_FLOOR <= images.min() < images.max() <= 1 + OVERSHOOT)


def is_far_outside(images: Tensor, value_range: ValueRange) -> bool:
    """Return whether images leave a range by more than ``OVERSHOOT``, or have a NaN."""
    low, high = value_range
    slack = OVERSHOOT * (high - low)
    return not low - slack <= images.min().item() <= images.max().item() <= high + slack


def normalised(images: Tensor, value_range: ValueRange, name: str) -> Tensor:
    """Convert images (B, 3, H, W) to float32 in [-1, 1]; ValueError for another shape."""
    low, high = value_range
    images = images.float()
    check_images(images, name)
    return (images - (low + high) / 2) * (2 / (high - low))


def known_mean(values: Iterable[float | None]) -> float | None:
    """Average the values that are neither None nor NaN; None if there are none."""
    known = [value for value in values if value is not None and not math.isnan(value)]
    return sum(known) / len(known) if known else None


def safe_ratio(value: float | None, reference: float | None) -> float | None:
    """Return ``value / reference``, or None if either is missing or the reference is 0."""
    return float(value / reference) if value is not None and reference else None


def _resized(images: Tensor, size: tuple[int, ...]) -> Tensor:
    if images.shape[2:] == size:
        return images
    factor = images.shape[3] // size[1]
    if images.shape[2:] == (factor * size[0], factor * size[1]):  # the same as "area", and faster
        return F.avg_pool2d(images, factor)
    return F.interpolate(images, size, mode="area" if size[1] <= images.shape[3] else "bilinear")


def _squared_error(a: Tensor, b: Tensor, flow: Tensor) -> Tensor:
    """Return the (B, 3, H, W) squared differences between a and the warped b, on the scale [0, 1]."""
    check_shape(b, a.shape, "b")
    return F.threshold(((a - warp(b, flow, padding="border")[0]) / 2).square(), ROUNDING, 0)
