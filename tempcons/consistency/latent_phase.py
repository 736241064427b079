"""Phase 1: an MLP refines the W+ codes of the direct edit; the generator is frozen (Xu 2022, Section 3.3)."""

from pathlib import Path

import torch
from torch import Tensor, nn

from tempcons.consistency.fit import fit_phase, phase_key
from tempcons.consistency.losses import cycle_loss, photometric_loss, residual_loss, update_codes
from tempcons.consistency.motion_mapper import WARM_UP, MotionMapper
from tempcons.consistency.pairs import Batch, stack_pair
from tempcons.consistency.phase import ConsistencyPhase, OptimizerLRScheduler
from tempcons.consistency.settings import Recipe
from tempcons.context import Context
from tempcons.frames import Frames
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import Thumbnails
from tempcons.results import Edited, Rendering
from tempcons.training.module import scheduled
from tempcons.training.typical_codes import typical_codes
from tempcons.video.render import render_frames
from tempcons.warp import downscale
from tempcons.weights.stored import save_codes, saved_codes


class LatentMLPPhase(ConsistencyPhase):
    """Minimises L_I over the weights of the MLP f.

    Args:
        generator: renders the direct edit; frozen.
        mapper: f, (B, L, D) codes to (B, L, D) residuals.
        lpips: perceptual network of the losses.
        recipe: weights of the losses, and the step alpha.
        thumbnails: stand in for the generator while the MLP learns; None: it draws itself.
    """

    trained = ("mapper",)

    def __init__(
        self,
        generator: FaceGenerator,
        mapper: nn.Module,
        lpips: FeatureDistance,
        recipe: Recipe,
        thumbnails: Thumbnails | None = None,
    ) -> None:
        super().__init__(lpips, recipe)
        self.generator = generator.requires_grad_(False).eval()
        self.mapper, self.thumbnails = mapper, thumbnails
        self.before: dict[int, Tensor] = {}  # thumbnails of the direct edit, by frame id

    def at_rendered_size(self, batch: Batch) -> Batch:
        """The batch with images as large as those of :meth:`draw`."""
        size = (self.thumbnails or self.generator).size
        return {
            name: torch.stack([downscale(two, size) for two in x]) if x.ndim == 5 else x for name, x in batch.items()
        }

    def draw(self, refined: Tensor, codes: Tensor, direct: Tensor, frame_ids: list[int]) -> Tensor:
        """Images of refined codes (B, L, D); by thumbnails, the direct edit with what they show of the update."""
        if self.thumbnails is None:
            return self.generator.synthesis(refined)
        for frame_id, code in zip(frame_ids, codes, strict=True):
            if frame_id not in self.before:
                self.before[frame_id] = self.thumbnails.synthesis(code[None])
        return direct + self.thumbnails.synthesis(refined) - torch.cat([self.before[at] for at in frame_ids])

    def training_step(self, batch: Batch, batch_idx: int) -> Tensor:
        """L_I = L_photo + lambda_eps L_eps + lambda_rf L_rf (Eq. 3)."""
        r, codes, batch = self.recipe, stack_pair(batch["codes"]), self.at_rendered_size(batch)
        residual = self.mapper(codes)
        refined = update_codes(codes, residual, r.alpha)
        direct, fixed = stack_pair(batch["direct"]), len(codes) // 2 if r.fixed_anchor else 0
        ids = [] if self.thumbnails is None else stack_pair(batch["frame_ids"]).tolist()
        images = torch.cat([direct[:fixed], self.draw(refined[fixed:], codes[fixed:], direct[fixed:], ids[fixed:])])
        pair, flow = self.pair(images, batch)
        losses = {
            "photo": r.lambda_photo * photometric_loss(pair.distance_map(flow.warped), flow.mask),
            "eps": r.lambda_eps * cycle_loss(flow.error, flow.visible.detach()),
            **self.added_losses(pair, batch),
            "rf": r.lambda_rf * residual_loss(residual),
        }
        return self.total(losses)

    @torch.no_grad()
    def refine(self, codes: Tensor) -> Tensor:
        """(T, L, D) codes after the update of Eq. 2, with the MLP as it is now."""
        return update_codes(codes, self.mapper(codes), self.recipe.alpha)

    @torch.no_grad()
    def render(self, codes: Tensor) -> Tensor:
        """(B, L, D) codes of the direct edit to images with the update applied."""
        return self.generator.synthesis(self.refine(codes))

    def configure_optimizers(self) -> OptimizerLRScheduler:
        settings, steps = self.recipe.phase1, int(self.trainer.estimated_stepping_batches)
        if isinstance(self.mapper, MotionMapper):
            return scheduled(self.mapper.optimiser(settings.lr), steps, settings.schedule, WARM_UP)
        return self.optimiser(self.mapper.parameters(), settings)


def new_mapper(edited: Edited, recipe: Recipe) -> nn.Module:
    """The recipe's MLP, untrained."""
    if recipe.mapper == "motion":
        return MotionMapper(edited.codes, typical_codes(edited.generator), recipe.mapper_init)
    return LevelsMapper(edited.generator.style_dim, edited.generator.n_latent, init=recipe.mapper_init)


def refine_latents(
    edited: Edited, target: Frames | None, recipe: Recipe, context: Context, shown: range | None = None
) -> Rendering:
    """Phase 1: the direct edit's codes, refined so that the frames agree along their flow.

    Args:
        edited: the direct edit.
        target: frames that the recipe pulls to; None for the paper's.
        recipe: weights of the losses.
        context: networks, cache, trainer, seed and loggers.
        shown: positions of the only frames to draw, as phase 2 needs the codes alone; None: all.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last epoch.
    """
    family, shown = context.family, shown or range(len(edited.codes))

    def make(folder: Path) -> None:
        torch.manual_seed(context.seed)  # the steps before may have come from the cache
        is_imitated = recipe.thumbnails and edited.domain == "in" and family.flow_size <= Thumbnails.size
        thumbnails = family.thumbnails(edited.generator) if is_imitated else None
        module = LatentMLPPhase(edited.generator, new_mapper(edited, recipe), family.perceptual, recipe, thumbnails)
        fit_phase("phase1", module, edited, edited.codes, target, context, folder)
        save_codes(folder / "codes.safetensors", module.refine(edited.codes))
        codes = saved_codes(folder / "codes.safetensors")
        render_frames(edited.generator, codes[shown], folder / "frames.npy", family.device)

    depends = {"edited": edited.key, "shown": shown, **phase_key("phase1", recipe, context)}
    folder = context.cache.get("phase1", depends, make, resumable=True)
    codes, frames = saved_codes(folder / "codes.safetensors"), Frames.open(folder / "frames.npy")
    return Rendering(codes=codes, generator=edited.generator, frames=frames, folder=folder)
