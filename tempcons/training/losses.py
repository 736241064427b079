"""Losses of a generator that is tuned on a clip: by pivotal tuning, and by phase 2."""

import torch.nn.functional as F
from torch import Tensor


def nearby_codes(codes: Tensor, sampled: Tensor, distance: float) -> Tensor:
    """W_r: codes (B, L, D) moved towards sampled ones by ``distance``, the norm over all L x D numbers.

    Source: Section 3.3, after Roich et al. 2021 (PTI).
    """
    direction = sampled - codes
    length = direction.flatten(1).norm(dim=1).clamp_min(1e-8).view(-1, 1, 1)
    return codes + distance * direction / length


def local_regularisation_loss(distance: Tensor, old: Tensor, new: Tensor) -> Tensor:
    """L_r (Eq. 7): how far the tuned generator's images (B, 3, H, W) are from the old one's, at codes W_r.

    Both terms weigh 0.1, as in PTI, after which the paper has its regularisation, so that lambda_r means the same.
    ``distance`` (B,) is that between the images.
    """
    return 0.1 * (distance.mean() + (old - new).square().mean())


def sharpness_loss(images: Tensor, reference: Tensor) -> Tensor:
    """How much local detail of images (B, 3, H, W) falls below the reference's, relative to it. Not in the paper.

    Detail is the root mean square Laplacian over 8 x 8 px, so that it has to be where the reference has it, without
    being tied to it pixel by pixel. It is that of means of 2 x 2 px: a generator would make it up with a checkerboard.
    """
    means = (F.avg_pool2d(x, 2, stride=1) for x in (images, reference))
    detail, target = (F.avg_pool2d(laplacian(x).square().mean(1, keepdim=True), 8) for x in means)
    missing = F.relu(target.sqrt() - (detail + 1e-8).sqrt())
    return missing.mean() / target.sqrt().mean().clamp_min(1e-6)


def laplacian(images: Tensor) -> Tensor:
    """Four-neighbour Laplacian of each channel, (B, 3, H - 2, W - 2)."""
    # Not a convolution of each channel: its gradient may round differently from run to run.
    across = images[..., 1:-1, :-2] + images[..., 1:-1, 2:]
    down = images[..., :-2, 1:-1] + images[..., 2:, 1:-1]
    return across + down - 4 * images[..., 1:-1, 1:-1]
