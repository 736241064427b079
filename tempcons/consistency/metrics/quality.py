"""Sharpness and coarse detail, which show when a lower warping error comes from blurring or averaging."""

from collections.abc import Callable

import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor

from tempcons.errors import check_images

Distance = Callable[[Tensor, Tensor], Tensor]
LUMA = (0.299, 0.587, 0.114)
LAPLACIAN = ((0.0, 1.0, 0.0), (1.0, -4.0, 1.0), (0.0, 1.0, 0.0))
COARSE_SIGMA_PX, COARSE_KERNEL_PX = 1.5, 13


def sharpness(images: Tensor) -> Tensor:
    """Return the (B,) variance of the Laplacian of the luma (Rec. 601, 0 to 1) of images (B, 3, H, W) in [-1, 1]."""
    return _laplacian_variance(_luma(images))


def coarse_detail(images: Tensor) -> Tensor:
    """Return the (B,) :func:`sharpness` after a blur of 1.5 px. It shows faded features, which grain would hide."""
    return _laplacian_variance(gaussian_blur2d(_luma(images), COARSE_KERNEL_PX, (COARSE_SIGMA_PX,) * 2, "replicate"))


def _luma(images: Tensor) -> Tensor:
    check_images(images, "images")
    return ((images + 1) / 2 * images.new_tensor(LUMA).view(1, 3, 1, 1)).sum(1, keepdim=True)


def _laplacian_variance(luma: Tensor) -> Tensor:
    return F.conv2d(luma, luma.new_tensor(LAPLACIAN).view(1, 1, 3, 3)).var(dim=(1, 2, 3), correction=0)
