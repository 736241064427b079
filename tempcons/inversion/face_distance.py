"""How far a drawn face is from a real one: what the codes of a clip are learned by."""

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.faces.region import rectangle
from tempcons.networks.perceptual import FeatureDistance

FACE, AROUND = (0.62, 0.78), 0.7  # half axes of an oval in half sides of the crop; how much counts outside it
FACE_CENTRE = 0.08  # below the middle
INNER = (0.375, 0.84375), (0.28125, 0.71875)  # eyes, nose and mouth
INNER_PX, ENLARGED = 180, 1.5  # their height where LPIPS sees them; times their own at most
SMALLEST_PX = 64  # of what LPIPS is given
LIDS, LIPS = ((0.43, 0.52), (0.3, 0.7)), ((0.66, 0.82), (0.38, 0.62))
LIDS_AND_LIPS = 8.0  # times as much as the skin around them


def face_weight(images: Tensor, around: float) -> Tensor:
    """(1, 1, S, S) in [0, 1]: how much each place of an aligned crop counts, 1 on the face."""
    line = torch.linspace(-1, 1, images.shape[-1], device=images.device)
    x, y = line[None, :] / FACE[0], (line[:, None] - FACE_CENTRE) / FACE[1]
    return (around + (1 - around) * torch.exp(-((x**2 + y**2) ** 3)))[None, None]


def face_distance(images: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    """LPIPS of aligned faces (B, 3, S, S) in [-1, 1], once more of eyes and mouth alone, and the absolute error."""
    weight, inner = face_weight(real, AROUND), (..., *rectangle(INNER, real.shape[-1]))
    faces = lpips(torch.lerp(real, images, weight), real).mean()
    parts = _enlarged_lpips(images[inner], real[inner], lpips)
    error = ((images - real).abs() * weight).mean() / weight.mean()
    return 2 * faces + parts / 2 + error


def expression_distance(inner: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    """The same of eyes, nose and mouth alone: ``inner`` is drawn at INNER of the faces ``real`` (B, 3, S, S)."""
    size = real.shape[-1]
    weight, window = real.new_ones(size, size), (..., *rectangle(INNER, size))
    for part in (LIDS, LIPS):
        weight[rectangle(part, size)] = LIDS_AND_LIPS
    error = ((inner - real[window]).abs() * weight[window]).mean() / weight[window].mean()
    return _enlarged_lpips(inner, real[window], lpips) + 1.5 * error


def _enlarged_lpips(inner: Tensor, real: Tensor, lpips: FeatureDistance) -> Tensor:
    scale = min(INNER_PX / inner.shape[-2], max(ENLARGED, SMALLEST_PX / inner.shape[-1]))
    return lpips(*(F.interpolate(some, scale_factor=scale, mode="bilinear") for some in (inner, real))).mean()
