"""Warps images by coarse flows with little blur, for results that people watch. :mod:`.warp` serves the losses.

The flows are (B, 2, G, G), x first, in fractions of the image's width and height. They are stretched over the image.
"""

import math
from collections.abc import Callable

import torch
import torch.nn.functional as F
from torch import Tensor

Window = tuple[slice, slice]  # rows and columns

LANCZOS_TAPS = 4  # the number of pixels that the Lanczos kernel reads on each side
CELLS = 32  # windows are rendered on this grid, as PyTorch keeps megabytes of kernels for each size that it has met
MARGIN = LANCZOS_TAPS + 1  # the distance in px up to which the interpolation reads around a position


def warp_images(images: Tensor, flows: Tensor | None) -> Tensor:
    """Warp full images (B, 3, H, W); see :func:`render_warped`."""
    whole = (slice(None), slice(None))
    size = (images.shape[-2], images.shape[-1])
    return render_warped(lambda *window: images[(..., *window)], flows, whole, size)


def render_warped(
    render: Callable[[slice, slice], Tensor], flows: Tensor | None, window: Window, size: tuple[int, int]
) -> Tensor:
    """Render a window (B, 3, h, w) of images that are warped by their flows.

    Args:
        render: renders rows and columns of the images before the warp.
        flows: None for no warp.
        size: height and width of the full images in px.
    """
    if flows is None:
        return render(*window)
    window = slice(*window[0].indices(size[0])[:2]), slice(*window[1].indices(size[1])[:2])
    with torch.autocast(flows.device.type, enabled=False):
        across, down = F.interpolate(flows.float(), size, mode="bilinear")[(..., *window)].unbind(1)
    across = size[1] * across
    down = size[0] * down
    reach = MARGIN + math.ceil(across.abs().maximum(down.abs()).nan_to_num(0, 0, 0).max().item())
    rows, columns = (_widened(part, reach, side) for part, side in zip(window, size, strict=True))
    images = render(rows, columns)
    with torch.autocast(flows.device.type, enabled=False):
        y, x = (
            torch.arange(part.start - outer.start, part.stop - outer.start, device=flows.device)
            for part, outer in zip(window, (rows, columns), strict=True)
        )
        return _resample(images.float(), x + across, y[:, None] + down)


def _widened(part: slice, reach: int, size: int) -> slice:
    cell = max(1, size // CELLS)
    return slice(max(0, (part.start - reach) // cell * cell), min(size, math.ceil((part.stop + reach) / cell) * cell))


def _resample(images: Tensor, x: Tensor, y: Tensor) -> Tensor:
    """Sample images (B, C, H, W) at positions (B, h, w) in px; whole pixels are exact.

    Bicubic interpolation alone would take a fifth of the sharpness, and more or less of it from frame to frame.
    """
    doubled = _with_midpoints(_with_midpoints(images).mT).mT
    grid = torch.stack([2 * x / (images.shape[-1] - 1), 2 * y / (images.shape[-2] - 1)], dim=-1) - 1
    return F.grid_sample(doubled, grid, "bicubic", "border", align_corners=True)


def _with_midpoints(images: Tensor) -> Tensor:
    """Insert a column between each two of images (B, C, H, W), by Lanczos interpolation; the result has 2W - 1."""
    width = images.shape[-1]
    distances = torch.arange(-LANCZOS_TAPS, LANCZOS_TAPS) + 0.5
    kernel = torch.sinc(distances) * torch.sinc(distances / LANCZOS_TAPS)
    padded = F.pad(images, (LANCZOS_TAPS - 1, LANCZOS_TAPS, 0, 0), "replicate")
    midpoints = torch.zeros_like(images)
    for tap, weight in enumerate((kernel / kernel.sum()).tolist()):
        midpoints.add_(padded[..., tap : tap + width], alpha=weight)
    return torch.stack([images, midpoints], dim=-1).flatten(-2)[..., :-1]
