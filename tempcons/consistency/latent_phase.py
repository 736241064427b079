"""Phase 1: an MLP refines the W+ codes of the direct edit; the generator is frozen (Xu 2022, Section 3.3)."""

from typing import Any, Literal

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.warp import downscale
from tempcons.consistency.additions.frame_mapper import FrameMapper
from tempcons.consistency.additions.motion_mapper import MotionMapper
from tempcons.consistency.additions.patches import TrainingPatch
from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.losses import cycle_loss, outside_mask_loss, photometric_loss, residual_loss, update_codes
from tempcons.consistency.pairs import NO_IMAGES, Batch, stack_pair
from tempcons.consistency.phase import ConsistencyPhase, OptimizerLRScheduler
from tempcons.consistency.settings import Recipe
from tempcons.errors import ConfigError
from tempcons.networks.image_generator import ImageGenerator
from tempcons.networks.mapper import LEVEL_KEYS, LevelsMapper
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import Thumbnails
from tempcons.networks.training.typical_codes import typical_codes


class LatentMLPPhase(ConsistencyPhase):
    """Phase 1, a LightningModule: trains an MLP f that refines the latent codes, by minimising L_I (Eq. 3).

    Args:
        generator: the generator of the direct edit; frozen.
        mapper: the MLP f, which maps the rows (B, L, D) of codes to residuals of that shape. It may supply its
            ``optimiser(lr)``, and the ``warm_up_steps`` which that needs.
        lpips: perceptual network of the losses.
        recipe: loss weights, optimiser settings and the step size alpha.
        proxy: low-resolution network that replaces the generator during training; None uses the generator.
        flow_masks: the callback that computes flow and masks. One among your own Trainer's callbacks takes its place.

    Example:
        >>> import pytorch_lightning as pl, tempcons, torch
        >>> generator = torch.nn.Sequential(torch.nn.ConvTranspose2d(4, 3, 8, stride=8), torch.nn.Tanh())
        >>> codes = torch.randn(1, 4, 8, 8) + 0.1 * torch.randn(4, 4, 8, 8)
        >>> phases = tempcons.prepare_phases(generator, codes)
        >>> phase = phases.latent_phase()
        >>> pl.Trainer(devices=1, max_epochs=2).fit(phase, phases.pairs())  # doctest: +SKIP
        >>> phase.refine(codes).shape
        torch.Size([4, 4, 8, 8])
    """

    phase_name = "phase1"
    trained = ("mapper",)

    def __init__(
        self,
        generator: ImageGenerator,
        mapper: nn.Module,
        lpips: FeatureDistance,
        recipe: Recipe,
        proxy: Thumbnails | None = None,
        flow_masks: FlowMaskCallback | None = None,
    ) -> None:
        super().__init__(lpips, recipe, flow_masks)
        self.generator = generator.requires_grad_(False).eval()
        self.mapper = mapper
        self.proxy = proxy
        self.proxy_cache: dict[int, Tensor] = {}  # the proxy's rendering of the direct edit, by frame id

    def training_step(self, batch: Batch, batch_idx: int) -> Tensor:
        """L_I = L_photo + lambda_eps L_eps + lambda_rf L_rf (Eq. 3)."""
        recipe = self.recipe
        patch, batch = self.next_patch(self.at_rendered_size(batch), batch_idx)  # the entire crop in the paper
        codes = stack_pair(batch["codes"])  # W
        residual = self.residuals(codes)  # f(W)
        refined = update_codes(codes, residual, recipe.alpha)  # W + alpha f(W), Eq. 2
        images = self.render_pairs(refined, codes, batch, patch)  # G(W + alpha f(W))
        pair, flow = self.flow_and_masks(images, batch, patch)  # Section 3.2
        losses = {
            "photo": recipe.lambda_photo * photometric_loss(pair.distance_map(flow.warped), flow.mask),  # Eq. 1
            "eps": recipe.lambda_eps * cycle_loss(flow.error, flow.visible if recipe.mask_eps else None),
            **self.added_losses(pair, batch, flow),  # not in the paper
            "rf": recipe.lambda_rf * residual_loss(residual),  # Eq. 4
        }
        if recipe.lambda_m_phase1 and flow.input_distance is not None and flow.difference is not None:
            outside = outside_mask_loss(flow.input_distance, flow.difference, recipe.outside_power)
            losses["m"] = recipe.lambda_m_phase1 * outside  # Eq. 6; only the released code has it in this phase
        return self.sum_and_log(losses)

    def residuals(self, codes: Tensor) -> Tensor:
        """Return f(W), in the shape of the generator's codes."""
        return self.generator.from_rows(self.mapper(self.generator.to_rows(codes)))

    def at_rendered_size(self, batch: Batch) -> Batch:
        """Downscale the batch's images to the resolution of :meth:`render_refined`."""
        size = (self.proxy or self.generator).size
        return {
            name: values if name in NO_IMAGES else torch.stack([downscale(pair, size) for pair in values])
            for name, values in batch.items()
        }

    def render_pairs(self, refined: Tensor, codes: Tensor, batch: Batch, patch: TrainingPatch) -> Tensor:
        """Render the refined codes (2B, ...) of a batch. With ``fixed_anchor``, anchors show the direct edit.

        That holds only for training. :meth:`refine` moves the anchor's code like any other, as the released code does.
        """
        direct = stack_pair(batch["direct"])
        frame_ids = [] if self.proxy is None else stack_pair(batch["frame_ids"]).tolist()
        fixed = len(codes) // 2 if self.recipe.fixed_anchor else 0
        rendered = self.render_refined(refined[fixed:], codes[fixed:], direct[fixed:], frame_ids[fixed:], patch)
        return torch.cat([direct[:fixed], rendered])

    def render_refined(
        self, refined: Tensor, codes: Tensor, direct: Tensor, frame_ids: list[int], patch: TrainingPatch
    ) -> Tensor:
        """Render a patch of refined codes (B, ...), with gradients.

        With a proxy, the result is the direct edit plus the change that the code update causes in the proxy's images.
        The frames' own detail follows the codes, and so cancels that change as far as it is kept.
        """
        if self.proxy is None:
            return self.generator.render_window(refined, *patch.window(self.generator.size))
        for frame_id, code in zip(frame_ids, self.generator.plain_codes(codes), strict=True):
            if frame_id not in self.proxy_cache:
                self.proxy_cache[frame_id] = self.proxy.synthesis(code[None])
        before = patch.crop(torch.cat([self.proxy_cache[i] for i in frame_ids]))
        after = self.proxy.render_window(self.generator.plain_codes(refined), *patch.window(self.proxy.size))
        if (weight := self.generator.detail_weight) is None:
            return direct + after - before
        kept = patch.crop(F.interpolate(weight.to(direct), self.proxy.size, mode="bilinear"))
        return direct + (1 - kept) * (after - before)

    @torch.no_grad()
    def refine(self, codes: Tensor) -> Tensor:
        """Apply the update of Eq. 2 to codes on any device, with the MLP's current weights."""
        residuals = self.residuals(codes.to(self.device))
        return update_codes(codes, residuals.to(codes.device), self.recipe.alpha)

    @torch.no_grad()
    def render(self, codes: Tensor) -> Tensor:
        """Refine codes (B, ...) of the direct edit and render them with the generator."""
        return self.generator.synthesis(self.refine(codes.to(self.device))).to(codes.device)

    def configure_optimizers(self) -> OptimizerLRScheduler:
        """Return the mapper's own optimiser, or else the paper's Adam."""
        mapper: Any = self.mapper
        if not hasattr(mapper, "optimiser"):
            return self.build_optimiser(mapper)
        return self.with_schedule(mapper.optimiser(self.settings.lr), getattr(mapper, "warm_up_steps", 1))


def build_mapper(edited: EditedVideo, recipe: Recipe, start: Tensor | None = None) -> nn.Module:
    """Create the untrained MLP that the recipe selects; see :class:`MotionMapper` for ``start``."""
    generator = edited.generator
    unit = CodeUnit.of(edited.generator, edited.codes)
    codes = generator.to_rows(edited.codes)
    if start is not None:
        start = generator.to_rows(start)
    if recipe.mapper == "frames":
        return FrameMapper(codes, recipe.alpha, start, unit)
    if recipe.mapper == "motion":
        rows = generator.motion_rows
        return MotionMapper(codes, typical_codes(generator), recipe.mapper_init, rows, recipe.alpha, start, unit)
    rows = generator.n_latent - generator.spare_row
    levels = recipe.mapper_levels or edited.mapper_levels
    init: Literal["random", "zero"] = "random" if recipe.mapper_init == "random" else "zero"
    mapper = LevelsMapper(generator.style_dim, rows, [LEVEL_KEYS[level] for level in levels], init)
    if not mapper.levels:
        raise ConfigError("phase1", f"codes of {rows} rows have no level {levels[0]}", "add coarse to mapper_levels")
    return mapper
