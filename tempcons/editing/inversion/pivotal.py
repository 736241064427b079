"""Pivotal tuning: the generator's weights are tuned until the codes reproduce the clip."""

import copy
from collections.abc import Callable

import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor

from tempcons.editing.inversion.settings import PivotalConfig
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.training.losses import local_regularisation_loss, nearby_codes
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.training.muon import parameter_groups


class PivotalTuning(PartialCheckpointModule):
    """Tunes a copy of the generator so that it renders the aligned frames from their codes.

    Args:
        generator: the base generator, which is not modified.
        sample_codes: maps a count n and a random generator to codes W_z (n, L, D) for the local regularisation.
        alpha_interp: distance from a pivot at which the regularisation applies.
        lpips: perceptual network of the losses.
        config: settings.
        steps: total number of optimiser steps.
        seed: seed of the sampled codes; it is combined with the step number, so a resumed run samples the same codes.

    Source: Roich et al., "Pivotal Tuning for Latent-based Editing of Real Images", 2021; here one generator for the
    whole clip, in batches.
    """

    trained = ("generator",)

    def __init__(
        self,
        generator: ImageGenerator,
        sample_codes: Callable[[int, torch.Generator], Tensor],
        alpha_interp: float,
        lpips: FeatureDistance,
        config: PivotalConfig,
        steps: int,
        seed: int = 0,
    ) -> None:
        super().__init__()
        self.original = generator.requires_grad_(False).eval()
        self.generator = copy.deepcopy(generator)
        self.generator.unfreeze()
        self.sample_codes = sample_codes
        self.alpha_interp = alpha_interp
        self.lpips = lpips
        self.config = config
        self.steps = steps
        self.seed = seed

    def training_step(self, batch: tuple[Tensor, Tensor], batch_idx: int) -> Tensor:
        """Return the weighted sum of squared error, LPIPS and local regularisation."""
        codes, frames = batch
        config = self.config
        images = self.generator.synthesis(codes)
        squared = (images - frames).square().mean()
        loss = config.lambda_l2 * squared
        if config.lambda_lpips:
            loss = loss + config.lambda_lpips * self.lpips(images.clamp(-1, 1), frames).mean()
        if config.lambda_r:
            loss = loss + config.lambda_r * self.local_regularisation(codes)
        psnr = -10 * torch.log10(squared.detach() / 4)
        self.log("psnr_db", psnr, on_step=False, on_epoch=True, batch_size=len(codes))
        return loss

    def local_regularisation(self, codes: Tensor) -> Tensor:
        """Compute L_r at one code near each pivot. Source: Roich et al. 2021, Section 3.3."""
        random = torch.Generator().manual_seed(self.seed * 1_000_003 + self.global_step)
        sampled = self.sample_codes(len(codes), random).to(codes)
        near = nearby_codes(self.generator.plain_codes(codes), sampled, self.alpha_interp)
        with torch.no_grad():
            old = self.original.synthesis(near, "none")
        new = self.generator.synthesis(near, "none")
        return local_regularisation_loss(self.lpips(old.clamp(-1, 1), new.clamp(-1, 1)), old, new)

    def configure_optimizers(self) -> OptimizerLRScheduler:
        tuned = [parameter for parameter in self.generator.parameters() if parameter.requires_grad]
        groups = parameter_groups(tuned, self.config.lr, None, self.generator.lr_scale)
        return scheduled(torch.optim.Adam(groups, fused=True), self.steps, "constant")
