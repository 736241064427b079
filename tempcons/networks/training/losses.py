"""Losses for tuning a generator on a clip, used by pivotal tuning and the phases."""

import torch
import torch.nn.functional as F
from torch import Tensor


def nearby_codes(codes: Tensor, sampled: Tensor, distance: float) -> Tensor:
    """Return W_r: codes (B, ...) moved towards sampled codes by ``distance``, a norm over all values of a code.

    Source: Section 3.3, after Roich et al. 2021 (PTI).
    """
    direction = sampled - codes
    length = direction.reshape(len(codes), -1).norm(dim=1).clamp_min(1e-8).view(-1, *[1] * (codes.ndim - 1))
    return codes + distance * direction / length


def local_regularisation_loss(distance: Tensor, old: Tensor, new: Tensor, factor: float = 0.1) -> Tensor:
    """L_r (Eq. 7): distance between images (B, 3, H, W) of the original and the tuned generator at codes W_r.

    ``distance`` (B,) is the perceptual distance between ``old`` and ``new``. Both terms are multiplied by ``factor``.
    Eq. 7 has none, but PTI, from which the paper takes this loss, and the paper's released code have 0.1.
    """
    return factor * (distance.mean() + (old - new).square().mean())


def sharpness_loss(images: Tensor, reference: Tensor, excess: float = 0.0, period: int | None = None) -> Tensor:
    """Return the local detail that images (B, 3, H, W) lack, relative to a reference. Not in the paper.

    Detail is the root mean square Laplacian over blocks of 8 x 8 px. It must be where the reference has it, but need
    not match pixel by pixel. The images are first averaged over 2 x 2 px; otherwise a generator would satisfy the loss
    with a checkerboard. ``excess`` is the weight of more detail than the reference has. A pattern that repeats every
    ``period`` px is no detail: where a texture is lost, a generator would hatch it.
    """
    fine = [laplacian(F.avg_pool2d(x, 2, stride=1)) for x in (images, reference)]
    fine = [_without_pattern(x, period) for x in fine] if period else fine
    detail, target = (F.avg_pool2d(x.square().mean(1, keepdim=True), 8) for x in fine)
    missing = target.sqrt() - (detail + 1e-8).sqrt()
    return torch.maximum(missing, -excess * missing).mean() / target.sqrt().mean().clamp_min(1e-6)


def _without_pattern(detail: Tensor, period: int) -> Tensor:
    """Subtract from detail (B, C, H, W) what repeats in the 5 x 5 periods around a pixel."""
    height, width = detail.shape[-2:]
    padded = F.pad(detail, [2 * period, 2 * period + -width % period, 2 * period, 2 * period + -height % period])
    pattern = F.pixel_shuffle(F.avg_pool2d(F.pixel_unshuffle(padded, period), 5, stride=1), period)
    return detail - pattern[..., :height, :width]


def laplacian(images: Tensor) -> Tensor:
    """Return the four-neighbour Laplacian of each channel, (B, 3, H - 2, W - 2)."""
    # Slices instead of a depthwise convolution, whose gradient is not deterministic.
    horizontal = images[..., 1:-1, :-2] + images[..., 1:-1, 2:]
    vertical = images[..., :-2, 1:-1] + images[..., 2:, 1:-1]
    return horizontal + vertical - 4 * images[..., 1:-1, 1:-1]
