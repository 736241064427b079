"""Sharpness, which shows when a lower warping error comes from blurring or averaging."""

from collections.abc import Callable

import torch.nn.functional as F
from torch import Tensor

from tempcons.errors import check_images

Distance = Callable[[Tensor, Tensor], Tensor]
LUMA = (0.299, 0.587, 0.114)
LAPLACIAN = ((0.0, 1.0, 0.0), (1.0, -4.0, 1.0), (0.0, 1.0, 0.0))


def sharpness(images: Tensor) -> Tensor:
    """Return the (B,) variance of the Laplacian of the luma (Rec. 601, 0 to 1) of images (B, 3, H, W) in [-1, 1]."""
    check_images(images, "images")
    luma = ((images + 1) / 2 * images.new_tensor(LUMA).view(1, 3, 1, 1)).sum(1, keepdim=True)
    return F.conv2d(luma, images.new_tensor(LAPLACIAN).view(1, 1, 3, 3)).var(dim=(1, 2, 3), correction=0)
