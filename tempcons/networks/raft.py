"""RAFT: differentiable optical flow by torchvision's network, and the small one that comes with this package.

Source: Teed and Deng, "RAFT: Recurrent All-Pairs Field Transforms for Optical Flow", ECCV 2020.
"""

import copy
import math
from functools import lru_cache

import numpy as np
import torch
import torch.nn.functional as F
from scipy.ndimage import gaussian_filter1d
from torch import Tensor, nn
from torchvision.models.optical_flow import RAFT
from torchvision.models.optical_flow._utils import upsample_flow

from tempcons.base.constants import computed_constant
from tempcons.base.warp import pixel_grid, warp
from tempcons.errors import check_images
from tempcons.networks.flow import FlowNetwork

# The network computes flow for cells of 8 x 8 px; its correlation pyramid needs 16 cells on a side.
CELL, MIN_SIDE = 8, 128
FEATURE_BYTES = 300  # the memory for each pixel of a pair, besides the correlations

# Standard deviations in px for :func:`refine_flow`: of each Lucas-Kanade step's window, and of the blur of the flow
# after each step.
WINDOWS, SMOOTHNESS = (4.0, 3.0, 2.0), 2.5
# Differences in [-1, 1] beyond which pixels count as outliers.
OUTLIER = 0.02
# Added to squared image gradients, so that flow stays as it is where the image is flat.
DAMPING = 5e-5


class RaftFlow(nn.Module, FlowNetwork):
    """RAFT with its weights frozen; gradients reach the images.

    Args:
        model: ``raft_small`` or ``raft_large`` of torchvision.
        updates: recurrent updates; the paper has 12 to 32.
        name: the network's name in reports.
    """

    def __init__(self, model: RAFT, updates: int = 12, name: str = "raft") -> None:
        super().__init__()
        self.model = model.eval().requires_grad_(False)
        self.updates = updates
        self.name = f"{name}-{updates}"

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """Return (F_{a->b}, F_{b->a}) for images (B, 3, H, W) in [-1, 1] of any size; each is encoded once."""
        check_images(a, "images")
        flow, hidden = self._update(self._prepare(torch.cat([a, b])))
        forward, backward = self._to_pixels(flow, hidden, a.shape[-2], a.shape[-1]).chunk(2)
        return forward, backward

    def peak_bytes(self, height: int, width: int) -> int:
        """Estimate the memory that one pair of this size in px needs without gradients.

        In large images, nearly all of it holds the correlations of each cell with each other: in float32, for both
        directions, and twice while they are scaled.
        """
        cells = math.ceil(height / CELL) * math.ceil(width / CELL)
        return 4 * 2 * 2 * cells**2 + FEATURE_BYTES * height * width

    def _update(self, images: Tensor) -> tuple[Tensor, Tensor]:
        """Return the flow in cells (2B, 2, h, w) and the last hidden state, as in torchvision's ``RAFT.forward``.

        That method is slower: it upsamples the flow after every update, and encodes the images again for backward flow.
        """
        model = self.model
        block = self.model.update_block
        features = model.feature_encoder(images)
        volume = copy.copy(model.corr_block)  # it holds the pyramid, and other threads may use the model
        volume.corr_pyramid = correlation_pyramid(features, torch.cat(features.chunk(2)[::-1]), volume.num_levels)
        hidden, context = model.context_encoder(images).tensor_split([block.hidden_state_size], dim=1)
        hidden = hidden.tanh()
        context = context.relu()
        cells = pixel_grid(context.shape[-2], context.shape[-1], images).expand(len(images), -1, -1, -1)
        flow = torch.zeros_like(cells)
        for _ in range(self.updates):
            flow = flow.detach()  # as in the paper
            with torch.device(flow.device):  # torchvision would make its offsets on the CPU, and copy them
                correlation = volume.index_pyramid(cells + flow)
            hidden, delta = block(hidden, context, correlation, flow)
            flow = flow + delta
        return flow, hidden

    def _prepare(self, images: Tensor) -> Tensor:
        """Pad images on all sides by replication, to a multiple of CELL and at least MIN_SIDE."""
        y, x = (max(MIN_SIDE - side, -side % CELL) for side in images.shape[-2:])
        return F.pad(images, (x // 2, x - x // 2, y // 2, y - y // 2), mode="replicate")

    def _to_pixels(self, flow: Tensor, hidden: Tensor, height: int, width: int) -> Tensor:
        """Upsample flow in cells to flow in pixels (2B, 2, H, W)."""
        predictor = self.model.mask_predictor
        upsampled = upsample_flow(flow, None if predictor is None else predictor(hidden))
        top = (upsampled.shape[-2] - height) // 2
        left = (upsampled.shape[-1] - width) // 2
        return upsampled[..., top : top + height, left : left + width]


class SmallImageRaftFlow(RaftFlow):
    """RAFT-small for images of about 128 px, with cell-aligned upsampling and refinement at full resolution.

    The network needs few updates, because it only has to provide coarse flow for the Lucas-Kanade refinement. Gradients
    reach the images only through the refinement.

    RAFT's strided convolutions centre cell i at pixel 8 i. The paper's upsampling shifts the flow by up to 7 px from
    there, which is negligible at its image sizes but not at these.
    """

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        """Return (F_{a->b}, F_{b->a}) for images (B, 3, H, W) in [-1, 1]."""
        with torch.no_grad():
            flow = torch.cat(super().pair(a, b))
        forward, backward = refine_flow(flow, torch.cat([a, b]), torch.cat([b, a])).chunk(2)
        return forward, backward

    def _prepare(self, images: Tensor) -> Tensor:
        """Pad images so that there is a cell at or beyond the last pixel."""
        below, right = ((1 - side) % CELL + CELL - 1 for side in images.shape[-2:])
        return F.pad(images, (0, right, 0, below), mode="replicate")

    def _to_pixels(self, flow: Tensor, hidden: Tensor, height: int, width: int) -> Tensor:
        """Upsample flow in cells to flow in pixels (2B, 2, H, W), with cell i at pixel 8 i."""
        size = [CELL * (cells - 1) + 1 for cells in flow.shape[-2:]]
        upsampled = CELL * F.interpolate(flow, size=size, mode="bilinear", align_corners=True)
        return upsampled[..., :height, :width]


def correlation_pyramid(a: Tensor, b: Tensor, levels: int) -> list[Tensor]:
    """Correlate each cell of features a (B, C, h, w) with all of b; return (B h w, 1, h', w') at halving resolutions.

    Unlike torchvision's, this accepts small images: b is padded with zeros, which is what a lookup outside it gives.
    """
    below, right = (max(0, MIN_SIDE // CELL - side) for side in b.shape[-2:])
    b = F.pad(b, (0, right, 0, below))
    pyramid = [(a.flatten(2).mT @ b.flatten(2)).view(-1, 1, *b.shape[-2:]) / a.shape[1] ** 0.5]
    while len(pyramid) < levels:
        pyramid.append(F.avg_pool2d(pyramid[-1], 2))
    return pyramid


def refine_flow(flow: Tensor, a: Tensor, b: Tensor) -> Tensor:
    """Refine flow that is accurate to about two pixels with Lucas-Kanade steps at full resolution.

    Args:
        flow: (B, 2, H, W) F_{a->b} in px.
        a, b: (B, 3, H, W) in [-1, 1]. Gradients reach them and the flow.

    Source: Lucas and Kanade, "An Iterative Image Registration Technique with an Application to Stereo
    Vision", IJCAI 1981, with symmetric gradients and robust weights. The blur after each step keeps noise
    from adding up.
    """
    with torch.autocast(flow.device.type, enabled=False):  # half precision is too coarse for positions
        gradient_a = image_gradients(a)
        for window in WINDOWS:
            warped, _ = warp(b, flow, "border")
            gradient = (gradient_a + image_gradients(warped)) / 2
            step = lucas_kanade_step(warped - a, gradient, window).clamp(-1, 1)
            flow = gaussian_blur(flow + step, SMOOTHNESS)
    return flow


def lucas_kanade_step(difference: Tensor, gradient: Tensor, window: float) -> Tensor:
    """Solve for the update d (B, 2, H, W) in px that minimises (difference + gradient . d + c)^2 in each window.

    The constant c absorbs changes of brightness.

    Args:
        difference: (B, C, H, W) warped image minus fixed image.
        gradient: (B, C, 2, H, W) their spatial gradients.
        window: standard deviation in px of the Gaussian window around each pixel.
    """
    x, y = gradient.unbind(2)
    weight = (difference.square().mean(1, keepdim=True) + OUTLIER**2).rsqrt()
    products = [x, y, difference, x * x, x * y, y * y, x * difference, y * difference]
    means = torch.cat([product.mean(1, keepdim=True) for product in products], 1)
    sums = gaussian_blur(torch.cat([weight, weight * means], 1), window)
    mean_x, mean_y, mean_d, xx, xy, yy, xd, yd = (sums[:, 1:] / sums[:, :1]).split(1, 1)
    xx = xx - mean_x.square() + DAMPING
    xy = xy - mean_x * mean_y
    yy = yy - mean_y.square() + DAMPING
    xd = xd - mean_x * mean_d
    yd = yd - mean_y * mean_d
    return torch.cat([xy * yd - yy * xd, xy * xd - xx * yd], 1) / (xx * yy - xy * xy)


def image_gradients(images: Tensor) -> Tensor:
    """Return the central differences (B, C, 2, H, W) along x and y."""
    padded = F.pad(images, (1, 1, 1, 1), mode="replicate")
    x = padded[..., 1:-1, 2:] - padded[..., 1:-1, :-2]
    y = padded[..., 2:, 1:-1] - padded[..., :-2, 1:-1]
    return torch.stack([x, y], 2) / 2


def gaussian_blur(values: Tensor, sigma: float) -> Tensor:
    """Blur (B, C, H, W) by ``sigma`` px with replicated borders; on small images, matrix products beat convolutions."""
    vertical, horizontal = (computed_constant(_blur_matrix, side, sigma, like=values) for side in values.shape[-2:])
    return vertical @ (values @ horizontal.T)


@lru_cache
@torch.inference_mode(False)  # training can't use a tensor that was made in this mode
def _blur_matrix(side: int, sigma: float) -> Tensor:
    """Return the (side, side) matrix of a one-dimensional Gaussian blur."""
    return torch.from_numpy(gaussian_filter1d(np.eye(side, dtype=np.float32), sigma, 0, mode="nearest", truncate=2.5))
