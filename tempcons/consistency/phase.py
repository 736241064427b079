"""Base class of both phases: flow and masks of a rendered pair, the total loss and the optimiser."""

from collections.abc import Iterable

import torch
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.consistency.flow_masks import FlowMaskCallback, PairFlow, RenderedPair
from tempcons.consistency.openings import opening_loss
from tempcons.consistency.pairs import Batch, stack_pair
from tempcons.consistency.patches import ENTIRE_CROP, TrainingPatch
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.networks.perceptual import FeatureDistance
from tempcons.runtime.threads import in_threads
from tempcons.training.losses import sharpness_loss
from tempcons.training.module import PartialCheckpointModule, scheduled
from tempcons.training.muon import Muon, parameter_groups


class ConsistencyPhase(PartialCheckpointModule):
    """Base of :class:`LatentMLPPhase` and :class:`GeneratorTunePhase`.

    Args:
        lpips: perceptual network of the losses.
        recipe: loss weights and optimiser settings.
    """

    flow_masks: FlowMaskCallback
    loss_terms: dict[str, Tensor]  # the weighted losses of the current step, for the training curve

    def __init__(self, lpips: FeatureDistance, recipe: Recipe) -> None:
        super().__init__()
        self.lpips, self.recipe = lpips, recipe

    def render(self, codes: Tensor) -> Tensor:
        """Render (B, L, D) codes of the phase's input as its result so far, without gradients."""
        raise NotImplementedError

    def render_each(self, codes: Tensor) -> Tensor:
        """Like :meth:`render`, with a thread for each frame, which is faster on a CPU."""
        return torch.cat(list(in_threads(self.render, codes.to(self.device).split(1), self.device)))

    def next_patch(self, batch: Batch, settings: PhaseSettings) -> tuple[TrainingPatch, Batch]:
        """Return the patch that this step renders, and the batch with its images cropped to it."""
        patch = TrainingPatch.at_step(self.global_step, settings.patch, self.flow_masks.size)
        return patch, {name: patch.crop(values) if values.ndim == 5 else values for name, values in batch.items()}

    def flow_and_masks(
        self, images: Tensor, batch: Batch, patch: TrainingPatch = ENTIRE_CROP
    ) -> tuple[RenderedPair, PairFlow]:
        """Wrap the rendered images (2B, 3, H, W) of a batch, and compute their flow and masks."""
        pair = RenderedPair(images, patch.pixels(self.flow_masks.size), self.lpips)
        inputs, openings = (stack_pair(batch[name]) if name in batch else None for name in ("input", "openings"))
        return pair, self.flow_masks(pair, inputs, openings)

    def added_losses(self, pair: RenderedPair, batch: Batch) -> dict[str, Tensor]:
        """Return the weighted losses that are not in the paper. Terms with weight 0 are skipped."""
        r, losses = self.recipe, {}
        if r.lambda_target:
            target = stack_pair(batch["target"])
            distance = pair.distance(target).mean()
            if "openings" in batch:
                distance = distance + opening_loss(pair.images, target, stack_pair(batch["openings"]))
            losses["target"] = r.lambda_target * distance
        if r.lambda_sharp:
            losses["sharp"] = r.lambda_sharp * sharpness_loss(pair.images, stack_pair(batch["direct"]))
        return losses

    def sum_and_log(self, losses: dict[str, Tensor]) -> Tensor:
        """Sum the weighted losses, and log each as its mean over the epoch."""
        self.loss_terms = losses
        loss = torch.stack(list(losses.values())).sum()
        logged = {f"loss/{name}": value.detach() for name, value in losses.items()} | {"loss": loss.detach()}
        self.log_dict(logged, on_step=False, on_epoch=True, batch_size=1, sync_dist=self.trainer.world_size > 1)
        return loss

    def build_optimiser(self, parameters: Iterable[nn.Parameter], settings: PhaseSettings) -> OptimizerLRScheduler:
        """Return Adam with the phase's schedule. If ``kernel_lr`` is set, Muon trains the convolution kernels."""
        optimiser = Muon(parameter_groups(parameters, settings.lr, settings.kernel_lr), lr=settings.lr, fused=True)
        return scheduled(optimiser, int(self.trainer.estimated_stepping_batches), settings.schedule)
