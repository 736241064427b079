"""Base class of both phases: flow and masks of a rendered pair, the total loss, validation and the optimiser."""

from dataclasses import asdict
from functools import partial
from typing import Any, ClassVar

import numpy as np
import torch
from pytorch_lightning import Callback
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.base.frames import Frames, to_frames
from tempcons.base.runtime.process_state import use_driver_check
from tempcons.consistency.added_losses import AddedLoss, losses_of_phase
from tempcons.consistency.additions.patches import ENTIRE_CROP, TrainingPatch
from tempcons.consistency.flow_masks import FlowMaskCallback, PairFlow, RenderedPair
from tempcons.consistency.monitoring.validation import ValidationPairs
from tempcons.consistency.pairs import NO_IMAGES, AnchorPairDataModule, Batch, stack_pair
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.errors import ConfigError
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.module_generator import unwrapped
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.training.muon import Muon, parameter_groups


class ConsistencyPhase(PartialCheckpointModule):
    """Base of :class:`LatentMLPPhase` and :class:`GeneratorTunePhase`.

    Args:
        lpips: perceptual network of the losses.
        recipe: loss weights and optimiser settings. ``hparams`` has them as plain values.
        flow_masks: the callback that computes flow and masks. One among your own Trainer's callbacks takes its place.
    """

    phase_name: ClassVar[str]  # "phase1" or "phase2"
    generator: ImageGenerator
    flow_masks: FlowMaskCallback
    loss_terms: dict[str, Tensor]  # the weighted losses of the current step, for the training curve

    def __init__(self, lpips: FeatureDistance, recipe: Recipe, flow_masks: FlowMaskCallback | None = None) -> None:
        super().__init__()
        self.save_hyperparameters(asdict(recipe))  # plain values, so that a checkpoint loads with weights_only
        if flow_masks is not None:
            self.flow_masks = flow_masks
        self.lpips = lpips
        self.recipe = recipe
        losses = losses_of_phase(recipe, self.phase_name)
        self.added_weights = {name: config.weight for name, config in losses.items()}
        # Without the suffix, a loss called "train" would hide a method of the container.
        self.added = nn.ModuleDict({f"{name}_loss": config.loss.build(AddedLoss) for name, config in losses.items()})
        self.added.requires_grad_(False).eval()

    @property
    def settings(self) -> PhaseSettings:
        """The optimiser settings of this phase."""
        return getattr(self.recipe, self.phase_name)

    def setup(self, stage: str) -> None:
        use_driver_check()  # for a user's own Trainer

    def configure_callbacks(self) -> list[Callback]:
        """Add ``flow_masks`` to the Trainer's callbacks, unless they have one."""
        if any(isinstance(callback, FlowMaskCallback) for callback in self.trainer.callbacks):  # type: ignore[attr-defined]
            return []
        if not hasattr(self, "flow_masks"):
            raise ConfigError(self.phase_name, "the Trainer has no FlowMaskCallback", "add one to its callbacks")
        return [self.flow_masks]

    def on_save_checkpoint(self, checkpoint: dict[str, Any]) -> None:
        """For a ModelCheckpoint, add ``codes`` (T, ...) and the ``generator``'s weights, which render this state."""
        super().on_save_checkpoint(checkpoint)
        pairs = getattr(self.trainer, "datamodule", None)
        if self.trainer.checkpoint_callback and isinstance(pairs, AnchorPairDataModule):
            checkpoint["codes"] = self.refine(pairs.dataset.codes)
            checkpoint["generator"] = unwrapped(self.generator).state_dict()

    def refine(self, codes: Tensor) -> Tensor:
        """Return the codes that the generator renders for the phase's input codes. Only phase 1 changes them."""
        return codes

    def render(self, codes: Tensor) -> Tensor:
        """Render the phase's current result for its input codes, without gradients, on the device of the codes."""
        raise NotImplementedError

    def render_each(self, codes: Tensor) -> Tensor:
        """Like :meth:`render`, but frame by frame. On a CPU, that allows several threads, which is faster."""
        return torch.cat(list(self.generator.map_batches(self.render, codes.to(self.device), self.device)))

    def turn_of(self, step: int) -> int:
        """Number a step of this device among those of all devices, so that each has other patches and samples."""
        return step * self.trainer.world_size + self.global_rank

    def next_patch(self, batch: Batch, batch_idx: int) -> tuple[TrainingPatch, Batch]:
        """Return the patch that this step renders, and the batch with its images cropped to it."""
        turn = self.turn_of(batch_idx)
        patch = TrainingPatch.at_step(turn, self.settings.patch, self.flow_masks.size, self.current_epoch)
        cropped = {name: patch.crop(values) for name, values in batch.items() if name not in NO_IMAGES}
        return patch, batch | cropped

    def flow_and_masks(
        self, images: Tensor, batch: Batch, patch: TrainingPatch = ENTIRE_CROP
    ) -> tuple[RenderedPair, PairFlow]:
        """Wrap the rendered images (2B, 3, H, W) of a batch, and compute their flow and masks."""
        pair = RenderedPair(images, patch.pixels(self.flow_masks.size), self.lpips, self.recipe.lambda_l1)
        inputs = stack_pair(batch["input"]) if "input" in batch else None
        unoccluded = stack_pair(batch["unoccluded"]) if "unoccluded" in batch else None
        return pair, self.flow_masks(pair, inputs, unoccluded)

    def added_losses(self, pair: RenderedPair, batch: Batch, flow: PairFlow | None = None) -> dict[str, Tensor]:
        """Return the weighted losses that are not in the paper; ConfigError if one gives no scalar."""
        losses = {name: self.added[f"{name}_loss"](pair, flow, batch) for name in self.added_weights}
        for name, value in losses.items():
            if not isinstance(value, Tensor) or value.ndim:
                raise ConfigError(self.phase_name, f"the loss {name} gave no scalar tensor", "return its mean")
        return {name: self.added_weights[name] * value for name, value in losses.items()}

    def sum_and_log(self, losses: dict[str, Tensor]) -> Tensor:
        """Sum the weighted losses, and log each as its mean over the epoch."""
        self.loss_terms = losses
        loss = torch.stack(list(losses.values())).sum()
        logged = {f"loss/{name}": value.detach() for name, value in losses.items()} | {"loss": loss.detach()}
        log = partial(self.log_dict, on_step=False, on_epoch=True, batch_size=1, sync_dist=self.trainer.world_size > 1)
        log(logged)
        # Callbacks may monitor the same means by the keys of the training curve.
        log({f"train/{name.replace('/', '_', 1)}": value for name, value in logged.items()}, logger=False)
        if self.trainer.world_size > 1:  # DDP waits for the gradient of every weight, even of one that no loss uses
            weight_sums = [weight.sum() for weight in self.parameters() if weight.requires_grad]
            loss = loss + 0 * torch.stack(weight_sums).sum()
        return loss

    def validation_step(self, batch: dict[str, Any], batch_idx: int) -> dict[str, float]:
        """Log ``val/e_warp``, ``val/e_warp_lai2018`` (with a source), ``val/lpips`` and ``val/sharpness``."""
        values = self.measure(batch["codes"], batch["pairs"])
        log = partial(self.log_dict, batch_size=1, sync_dist=self.trainer.world_size > 1)
        log({f"val/{name}": value for name, value in values.items()})
        if self.trainer.state.fn == "fit":  # callbacks may monitor the same values by their earlier keys
            log({f"estimate/{name}": value for name, value in values.items()}, logger=False)
        return values

    @torch.inference_mode(False)  # a later fit can't use tensors that a network has cached in this mode
    def measure(self, codes: Tensor, pairs: ValidationPairs) -> dict[str, float]:
        """Estimate the table's metrics with the current weights, given the input codes of the pairs' frames."""

        def render(code: Tensor) -> np.ndarray:
            return to_frames(self.render(code).nan_to_num())  # the end of the epoch reports a divergence

        # The table measures 8-bit frames that were rendered in float32. Training must keep its random numbers.
        gpus = [self.device] if self.device.type == "cuda" else []
        with torch.autocast(self.device.type, enabled=False), torch.random.fork_rng(gpus):
            frames = np.concatenate(list(self.generator.map_batches(render, codes.to(self.device), self.device)))
            sample = pairs.evaluator.to(self.device).measure(Frames(frames))
        return pairs.estimate(sample)

    def build_optimiser(self, network: nn.Module) -> OptimizerLRScheduler:
        """Return Adam with the phase's schedule. If ``kernel_lr`` is set, Muon trains the convolution kernels."""
        settings = self.settings
        trained = [weight for weight in network.parameters() if weight.requires_grad]
        lr_scale = network.lr_scale if isinstance(network, ImageGenerator) else lambda weight: 1.0
        fused = not self.trainer.gradient_clip_val  # in mixed precision, Lightning can't clip with a fused optimiser
        groups = parameter_groups(trained, settings.lr, settings.kernel_lr, lr_scale)
        return self.with_schedule(Muon(groups, settings.lr, fused=fused))

    def with_schedule(self, optimiser: torch.optim.Optimizer, rise: int = 1) -> OptimizerLRScheduler:
        """Give an optimiser the phase's schedule. If that has a warm-up, it lasts for at least ``rise`` steps."""
        steps = int(self.trainer.estimated_stepping_batches)
        return scheduled(optimiser, steps, self.settings.schedule, rise, self.settings.warm_up)
