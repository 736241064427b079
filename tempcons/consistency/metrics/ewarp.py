"""Warping errors and motion of frame pairs, and their means.

Images (B, 3, H, W) are passed in [-1, 1] and measured on the scale [0, 1]. Flow is F_{a->b} on a's grid, in pixels.
Masks are (B, 1, H, W) on a's grid, 1 where visible. The error of a pair without visible pixels is NaN. The means skip
such pairs.
"""

from collections.abc import Callable
from functools import partial

from torch import Tensor
from torchmetrics import MeanMetric

from tempcons.base.warp import Padding, flow_magnitude, visible_lai, warp
from tempcons.errors import check_images, check_range, check_shape


def e_warp(a: Tensor, b: Tensor, flow: Tensor, mask: Tensor) -> Tensor:
    """Return (B,) means over visible pixels of |a(p) - warp(b)(p)|^2, summed over channels, on the scale [0, 1].

    Args:
        a: (B, 3, H, W) frames t.
        b: (B, 3, H, W) frames t+1, or any others of the same scene.
        flow: (B, 2, H, W) F_{a->b}.
        mask: (B, 1, H, W) visibility, normally :func:`tempcons.base.warp.visible_xu`.

    Raises:
        ValueError: mismatched shapes, or images outside [-1, 1].

    Source: Xu et al. 2022, Eq. 9.
    """
    check_shape(mask, (len(a), 1, *a.shape[-2:]), "mask")
    error = _squared_error(a, b, flow, "zeros")
    return (error.sum(1, keepdim=True) * mask).sum((1, 2, 3)) / mask.sum((1, 2, 3))


def e_warp_lai2018(a: Tensor, b: Tensor, flow_ab: Tensor, flow_ba: Tensor) -> Tensor:
    """Return (B,) warping errors as in Lai et al. 2018, "Learning Blind Video Temporal Consistency".

    Unlike :func:`e_warp`, this averages over channels, masks motion boundaries, and pads with the border. The error is
    0 if nothing is visible. The protocol uses the flow of the input video.
    """
    mask = visible_lai(flow_ab, flow_ba)
    error = _squared_error(a, b, flow_ab, "border").mean(1, keepdim=True)
    return (error * mask).sum((1, 2, 3)) / mask.sum((1, 2, 3)).clamp_min(1)


def mean_motion(flow: Tensor, mask: Tensor) -> Tensor:
    """Return the (B,) mean magnitude in pixels of a flow (B, 2, H, W) over visible pixels."""
    check_shape(flow, (None, 2, None, None), "flow")
    check_shape(mask, (len(flow), 1, *flow.shape[-2:]), "mask")
    return (flow_magnitude(flow) * mask).sum((1, 2, 3)) / mask.sum((1, 2, 3))


class NanMean(MeanMetric):
    """The running mean of ``measure``, which returns (B,) values for frames or pairs. NaN values are skipped."""

    def __init__(self, measure: Callable[..., Tensor]) -> None:
        super().__init__(nan_strategy="ignore", sync_on_compute=False)  # only one process measures
        self.measure = measure

    def update(self, *inputs: Tensor) -> None:  # type: ignore[override]
        """Add B frames or pairs."""
        super().update(self.measure(*inputs).to(self.device))


WarpError = partial(NanMean, e_warp)


def running_mean(metric: MeanMetric) -> float | None:
    """Return the mean so far, or None if nothing was measured."""
    return metric.compute().item() if metric.weight else None


def safe_ratio(value: float | None, reference: float | None) -> float | None:
    """Return ``value / reference``, or None if either is missing or the reference is 0."""
    return value / reference if value is not None and reference else None


def _squared_error(a: Tensor, b: Tensor, flow: Tensor, padding: Padding) -> Tensor:
    """Return the (B, 3, H, W) squared differences between a and the warped b, on the scale [0, 1]."""
    for images, name in ((a, "a"), (b, "b")):
        check_images(images, name)
        check_range(images, -1, 1, name)
    check_shape(b, a.shape, "b")
    warped, _ = warp((b + 1) / 2, flow, padding=padding)
    return ((a + 1) / 2 - warped).square()
