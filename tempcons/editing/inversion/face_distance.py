"""The reconstruction loss between rendered and real faces, which the codes of a clip are optimised for."""

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.faces.region import rectangle
from tempcons.networks.perceptual import FeatureDistance

FACE_RADII = 0.62, 0.78  # half axes of the face's oval, in half sides of the crop
BACKGROUND_WEIGHT = 0.7  # loss weight outside the oval
FACE_CENTRE = 0.08  # how far the oval lies below the crop's centre, in half sides of the crop
# The region of eyes, nose and mouth: its ranges of rows and columns, as fractions of the crop's side.
INNER = (0.375, 0.84375), (0.28125, 0.71875)
# For LPIPS, the INNER region is scaled to the height INNER_PX, but enlarged by at most MAX_UPSCALE.
INNER_PX, MAX_UPSCALE = 180, 1.5
MIN_LPIPS_PX = 64  # minimum size of LPIPS's input
LIDS, LIPS = ((0.43, 0.52), (0.3, 0.7)), ((0.66, 0.82), (0.38, 0.62))
LIDS_AND_LIPS_WEIGHT = 8.0  # the loss weight of lids and lips, relative to the surrounding skin


def face_weight(images: Tensor, background: float) -> Tensor:
    """Return a loss weight (1, 1, S, S) for aligned crops: 1 on the face, falling to ``background`` outside it."""
    line = torch.linspace(-1, 1, images.shape[-1], device=images.device)
    x = line[None, :] / FACE_RADII[0]
    y = (line[:, None] - FACE_CENTRE) / FACE_RADII[1]
    return (background + (1 - background) * torch.exp(-((x**2 + y**2) ** 3)))[None, None]


def face_distance(images: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    """Sum LPIPS of aligned faces (B, 3, S, S) in [-1, 1], LPIPS of their INNER region, and a weighted L1 error."""
    weight = face_weight(real, BACKGROUND_WEIGHT)
    inner = (..., *rectangle(INNER, real.shape[-1]))
    face_loss = lpips(torch.lerp(real, images, weight), real).mean()
    inner_loss = _upscaled_lpips(images[inner], real[inner], lpips)
    error = ((images - real).abs() * weight).mean() / weight.mean()
    return 2 * face_loss + inner_loss / 2 + error


def expression_distance(inner: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    """Sum LPIPS and a weighted L1 error between ``inner``, a rendered INNER region, and faces (B, 3, S, S)."""
    size = real.shape[-1]
    weight = real.new_ones(size, size)
    window = (..., *rectangle(INNER, size))
    for region in (LIDS, LIPS):
        weight[rectangle(region, size)] = LIDS_AND_LIPS_WEIGHT
    error = ((inner - real[window]).abs() * weight[window]).mean() / weight[window].mean()
    return _upscaled_lpips(inner, real[window], lpips) + 1.5 * error


def _upscaled_lpips(inner: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    scale = min(INNER_PX / inner.shape[-2], max(MAX_UPSCALE, MIN_LPIPS_PX / inner.shape[-1]))
    return lpips(*(F.interpolate(images, scale_factor=scale, mode="bilinear") for images in (inner, real))).mean()
