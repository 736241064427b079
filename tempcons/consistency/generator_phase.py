"""Phase 2: fine-tune the generator, with the latent codes of phase 1 fixed (Xu 2022, Section 3.3)."""

import copy
import math
from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor

from tempcons.consistency.additions.patches import ENTIRE_CROP, TrainingPatch
from tempcons.consistency.flow_masks import FlowMaskCallback, RenderedPair
from tempcons.consistency.losses import cycle_loss, local_regularisation_loss, outside_mask_loss, photometric_loss
from tempcons.consistency.pairs import Batch, stack_pair
from tempcons.consistency.phase import ConsistencyPhase, OptimizerLRScheduler
from tempcons.consistency.settings import Recipe
from tempcons.errors import ConfigError
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.training.losses import nearby_codes
from tempcons.networks.training.muon import is_kernel


class GeneratorTunePhase(ConsistencyPhase):
    """Phase 2, a LightningModule: fine-tunes the generator's weights, by minimising L_II (Eq. 5 and 8).

    Args:
        generator: the generator of the direct edit. A copy is tuned; the original is the reference of L_r.
        sample_codes: maps (n, random generator) to (n, ...) random latent codes W_z.
        alpha_interp: distance in W+ between W_r and a frame's code.
        lpips: perceptual network of the losses.
        recipe: loss weights and optimiser settings.
        in_domain: if true, minimise Eq. 5; otherwise Eq. 8, with the last layers frozen.
        seed: seed of the sampled codes. It is combined with the step and the device, so a resumed run samples the same.
        flow_masks: the callback that computes flow and masks. One among your own Trainer's callbacks takes its place.

    Example:
        >>> import pytorch_lightning as pl, tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> phases = tempcons.prepare_phases(generator, codes)
        >>> phase = phases.generator_phase()
        >>> pl.Trainer(devices=1, max_epochs=2).fit(phase, phases.pairs())  # doctest: +SKIP
        >>> phase.render(codes).shape
        torch.Size([4, 3, 64, 64])
    """

    phase_name = "phase2"
    trained = ("generator",)

    def __init__(
        self,
        generator: ImageGenerator,
        sample_codes: Callable[[int, torch.Generator], Tensor],
        alpha_interp: float,
        lpips: FeatureDistance,
        recipe: Recipe,
        in_domain: bool,
        seed: int = 0,
        flow_masks: FlowMaskCallback | None = None,
    ) -> None:
        super().__init__(lpips, recipe, flow_masks)
        self.original = generator.requires_grad_(False).eval()
        self.generator = copy.deepcopy(generator)
        self.generator.unfreeze(recipe.first_layer, last_tuned_layer(generator, recipe, in_domain))
        self.sample_codes = sample_codes
        self.alpha_interp = alpha_interp
        self.seed = seed

    def training_step(self, batch: Batch, batch_idx: int) -> Tensor:
        """L_II = L_photo + lambda_eps L_eps + lambda_r L_r + lambda_M L_M (Eq. 5); out-of-domain no L_M (Eq. 8)."""
        recipe = self.recipe
        patch, batch = self.next_patch(batch, batch_idx)  # the entire crop in the paper
        codes = stack_pair(batch["codes"])  # W, fixed
        images = self.generator.render_window(codes, *patch.window(self.generator.size))  # G(W), as tuned so far
        if not images.requires_grad:
            raise ConfigError("phase2", "the generator uses none of the tuned weights", "unfreeze others")
        pair, flow = self.flow_and_masks(images, batch, patch)  # Section 3.2
        losses = {
            "photo": recipe.lambda_photo * photometric_loss(pair.distance_map(flow.warped), flow.mask),  # Eq. 1
            "eps": recipe.lambda_eps * cycle_loss(flow.error, flow.visible if recipe.mask_eps else None),
            **self.added_losses(pair, batch, flow),  # not in the paper
        }
        if flow.input_distance is not None and flow.difference is not None:  # Eq. 6, in-domain only
            outside = outside_mask_loss(flow.input_distance, flow.difference, recipe.outside_power)
            losses["m"] = recipe.lambda_m * outside
        if recipe.lambda_r:
            losses["r"] = recipe.r_weight * self.lazy_regularisation(codes)  # Eq. 7, times lambda_r
        return self.sum_and_log(losses)

    def lazy_regularisation(self, codes: Tensor) -> Tensor:
        """Return n L_r at every n-th step and 0 at the others, where n is ``regularise_every``."""
        interval = self.recipe.regularise_every
        if self.global_step % interval:
            return codes.new_zeros(())
        # L_r has its own sequence of patches. Every n-th patch of the training steps might always miss some corners.
        turn = self.turn_of(self.global_step // interval)
        patch = TrainingPatch.at_step(turn, self.settings.patch, self.flow_masks.size)
        return interval * self.local_regularisation(codes, patch)

    def local_regularisation(self, codes: Tensor, patch: TrainingPatch = ENTIRE_CROP) -> Tensor:
        """Compute L_r (Eq. 7) at a code W_r near one frame of each pair, alternating between the two frames."""
        rng = torch.Generator().manual_seed(self.seed * 1_000_003 + self.turn_of(self.global_step))
        evaluation = self.global_step // self.recipe.regularise_every
        frame_codes = self.generator.plain_codes(codes.chunk(2)[evaluation % 2])
        w_z = self.sample_codes(len(frame_codes), rng).to(frame_codes)
        w_r = nearby_codes(frame_codes, w_z, self.alpha_interp)
        window = patch.window(self.generator.size)
        with torch.no_grad():
            original_images = self.original.render_window(w_r, *window, noise="none")
        tuned_images = self.generator.render_window(w_r, *window, noise="none")
        tuned = RenderedPair(tuned_images, self.generator.size, self.lpips, self.recipe.lambda_l1)
        distance = tuned.distance(original_images.clamp(-1, 1))
        return local_regularisation_loss(distance, original_images, tuned_images, self.recipe.r_factor)

    def optimizer_step(self, epoch: int, batch_idx: int, optimizer: Any, optimizer_closure: Any = None) -> None:
        """Take a step, then decay the weights towards the original ones, in proportion to ``lambda_r``.

        Muon's steps have the same length whatever the loss is, so a larger L_r alone wouldn't reduce the drift.
        Source: decoupled decay as in Loshchilov and Hutter 2019, towards the start as in Li et al. 2018 (L2-SP).
        """
        super().optimizer_step(epoch, batch_idx, optimizer, optimizer_closure)
        group = optimizer.param_groups[0]
        rate = self.recipe.weight_decay * self.recipe.lambda_r * group["lr"] / group["initial_lr"]
        if rate:
            self.move_towards_original(1 - math.exp(-rate))

    @torch.no_grad()
    def move_towards_original(self, fraction: float) -> None:
        """Undo a fraction, from 0 to 1, of the change of each tuned weight."""
        tuned = dict(self.generator.named_parameters())
        for name, original in self.original.named_parameters():
            if tuned[name].requires_grad:
                tuned[name].lerp_(original, fraction)

    @torch.no_grad()
    def render(self, codes: Tensor) -> Tensor:
        """Render codes (B, ...) with the generator's current weights."""
        return self.generator.synthesis(codes.to(self.device)).to(codes.device)

    def configure_optimizers(self) -> OptimizerLRScheduler:
        if not any(parameter.requires_grad for parameter in self.generator.parameters()):
            hint = "lower first_layer or frozen_share, or set phase=latent"
            raise ConfigError("phase2", f"none of the generator's {self.generator.num_layers} layers is tuned", hint)
        return self.build_optimiser(self.generator)


def last_tuned_layer(generator: ImageGenerator, recipe: Recipe, in_domain: bool) -> int | None:
    """Return the last layer that phase 2 tunes, or None for all. Out-of-domain, the paper freezes 8 of 18."""
    limits = (recipe.last_layer, last_unfrozen_layer(generator.num_layers, recipe.frozen_share, in_domain))
    return min((limit for limit in limits if limit is not None), default=None)


def last_unfrozen_layer(num_layers: int, frozen_share: float, in_domain: bool) -> int | None:
    """Return the last layer that ``frozen_share`` leaves to phase 2, or None for all."""
    frozen = 0 if in_domain else round(frozen_share * num_layers)
    return num_layers - frozen - 1 if frozen else None


def tunes_kernels(generator: ImageGenerator, recipe: Recipe, in_domain: bool) -> bool:
    """Return whether the layers that phase 2 tunes have a kernel for Muon."""
    last = last_tuned_layer(generator, recipe, in_domain)
    later = set() if last is None else set(map(id, generator.layer_parameters(last + 1)))
    return any(
        is_kernel(weight) for weight in generator.layer_parameters(recipe.first_layer) if id(weight) not in later
    )
