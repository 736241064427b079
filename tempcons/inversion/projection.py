"""Codes by optimisation: each frame's W+ code is optimised until the generator reproduces the frame."""

import math

import torch
from torch import Tensor

from tempcons.family import Family
from tempcons.frames import Frames
from tempcons.inversion.settings import ProjectionConfig
from tempcons.runtime.progress import track
from tempcons.warp import at_size


def project(frames: Frames, family: Family, config: ProjectionConfig, checkpointing: bool = False) -> Tensor:
    """(T, L, D) codes of aligned frames, all starting at the mean code.

    Source: the projector of Karras et al. 2020 and PTI; unlike them in W+ instead of W, and without noise on the codes,
    so that the same frames give the same codes. With ``checkpointing`` the generator keeps less in memory.
    """
    family.generator.checkpointing = checkpointing
    parts = [range(at, min(at + config.batch, len(frames))) for at in range(0, len(frames), config.batch)]
    try:
        return torch.cat([project_batch(frames.images(p), family, config) for p in track(parts, "optimising codes")])
    finally:
        family.generator.checkpointing = False


def project_batch(images: Tensor, family: Family, config: ProjectionConfig) -> Tensor:
    """(B, L, D) codes of images (B, 3, S, S) in [-1, 1]."""
    target = at_size(images.to(family.device), config.size)
    fixed = family.perceptual.features(target)
    codes = family.mean_code.to(target).expand(len(target), -1, -1).clone().requires_grad_(True)
    optimiser = torch.optim.Adam([codes])
    for step in range(config.steps):
        optimiser.param_groups[0]["lr"] = config.lr * projector_rate(step / config.steps)
        rendered = at_size(family.generator.synthesis(codes), config.size)
        distance = family.perceptual.distance_of_features(family.perceptual.features(rendered.clamp(-1, 1)), fixed)
        # Sums over the batch: a frame's code doesn't depend on the others.
        squared = (rendered - target).square().mean(dim=(1, 2, 3))
        loss = (config.lambda_lpips * distance + config.lambda_l2 * squared).sum()
        [codes.grad] = torch.autograd.grad(loss, [codes])
        optimiser.step()
    return codes.detach().cpu()


def projector_rate(share: float) -> float:
    """Share of the peak learning rate: a rise over the first 5 % of the steps, a cosine down over the last 25 %."""
    return min(1.0, share / 0.05 + 0.05) * 0.5 * (1 - math.cos(math.pi * min(1.0, (1 - share) / 0.25)))
