"""Where phase 1 starts, and the target video that each phase stays close to. Not in the paper."""

from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.consistency.additions.solved_residuals import RIDGE_SCALE, calm_residuals, solve_residuals
from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.consistency.additions.target import target_frames
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.settings import MapperInit, Recipe
from tempcons.networks.phase_networks import PhaseNetworks
from tempcons.networks.render import render_frames


@dataclass
class Start:
    """The initial residuals and the targets that a recipe gives a video. The paper's recipe has neither."""

    video: EditedVideo
    recipe: Recipe  # its ``mapper_init`` must be possible; see :func:`~tempcons.consistency.plan.possible_recipe`
    networks: PhaseNetworks

    @property
    def kind(self) -> MapperInit:
        """Where phase 1 starts."""
        return self.recipe.mapper_init

    @property
    def is_target(self) -> bool:
        """Whether each phase's target is its own start. Shared weights could give each frame another only by blur.

        Frames with their own detail already have the right shapes, so a solved target asks only for steadier colours.
        """
        return self.kind == "calm" and bool(self.recipe.lambda_target) and not self.video.keeps_motion

    @cached_property
    def residuals(self) -> Tensor | None:
        """Phase 1's initial changes (T, ...) of the codes, before ``alpha`` bounds them; None for none."""
        if self.kind in ("zero", "random") or not self.recipe.alpha:
            return None
        if self.kind == "calm":
            return calm_residuals(self.video)
        assert self.solved_target is not None
        # L_rf penalises f(W), so a change alpha f(W) of the codes costs lambda_rf / alpha times its size (Eq. 2, 4).
        ridge = RIDGE_SCALE * self.recipe.lambda_rf / self.recipe.alpha
        return solve_residuals(self.video, self.solved_target, self.networks.flow_size, ridge)

    @cached_property
    def solved_target(self) -> Frames | None:
        """The target of both phases; None if the recipe has none, or if calm codes take its place."""
        if not self.recipe.lambda_target or self.is_target:
            return None
        return self.solve_target()

    @cached_property
    def phase1_target(self) -> Frames | None:
        """The frames of phase 1's target loss."""
        if not self.is_target:
            return self.solved_target
        return self.render_calm() if self.recipe.alpha else self.video.frames

    def phase2_target(self, codes: Tensor, frames: Frames | None = None) -> Frames | None:
        """Return the frames of phase 2's target loss, given its codes (T, ...), and their frames if these are known."""
        if not self.is_target:
            return self.solved_target
        return frames or render_frames(self.video.generator, codes, None, self.networks.device)

    def solve_target(self, path: Path | None = None) -> Frames:
        """Solve the target into a file, or for None in memory."""
        return target_frames(self.video, self.recipe, path)

    def render_calm(self, path: Path | None = None) -> Frames:
        """Render the calm codes, as far as ``alpha`` allows them, into a file or in memory."""
        assert self.residuals is not None
        generator = self.video.generator
        unit = CodeUnit.of(generator, self.video.codes)
        bounded = unit.bounded(generator.to_rows(self.residuals) / self.recipe.alpha)
        codes = self.video.codes + self.recipe.alpha * generator.from_rows(bounded)
        return render_frames(generator, codes, path, self.networks.device)
