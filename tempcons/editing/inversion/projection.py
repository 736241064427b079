"""Codes by optimisation: each frame's W+ code is optimised until the generator reproduces the frame."""

import math

import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.base.runtime.progress import track
from tempcons.base.warp import downscale
from tempcons.editing.inversion.settings import ProjectionConfig
from tempcons.networks.family import Family


def project(frames: Frames, family: Family, config: ProjectionConfig, checkpointing: bool = False) -> Tensor:
    """Optimise codes (T, L, D) of aligned frames, each starting from the mean code.

    Source: the projector of Karras et al. 2020 and PTI; unlike them in W+ instead of W, and without noise on the codes,
    so that the same frames give the same codes. ``checkpointing`` enables gradient checkpointing in the generator.
    """
    family.generator.checkpointing = checkpointing
    batches = [slice(start, start + config.batch) for start in range(0, len(frames), config.batch)]
    try:
        images = map(frames.images, track(batches, "optimising codes"))
        return torch.cat([project_batch(batch, family, config) for batch in images])
    finally:
        family.generator.checkpointing = False


def project_batch(images: Tensor, family: Family, config: ProjectionConfig) -> Tensor:
    """Optimise codes (B, L, D) of images (B, 3, S, S) in [-1, 1]."""
    target = downscale(images.to(family.device), config.size)
    target_features = family.perceptual.features(target)
    codes = family.mean_code.to(target).expand(len(target), -1, -1).clone().requires_grad_(True)
    optimiser = torch.optim.Adam([codes])
    for step in range(config.steps):
        optimiser.param_groups[0]["lr"] = config.lr * projector_lr_factor(step / config.steps)
        rendered = downscale(family.generator.synthesis(codes), config.size)
        features = family.perceptual.features(rendered.clamp(-1, 1))
        distance = family.perceptual.distance_of_features(features, target_features)
        # Sum over the batch, so that a frame's code doesn't depend on the other frames.
        squared = (rendered - target).square().mean(dim=(1, 2, 3))
        loss = (config.lambda_lpips * distance + config.lambda_l2 * squared).sum()
        [codes.grad] = torch.autograd.grad(loss, [codes])
        optimiser.step()
    return codes.detach().cpu()


def projector_lr_factor(progress: float) -> float:
    """Return the learning rate factor: a linear warm-up over the first 5 %, a cosine decay over the last 25 %."""
    return min(1.0, progress / 0.05 + 0.05) * 0.5 * (1 - math.cos(math.pi * min(1.0, (1 - progress) / 0.25)))
