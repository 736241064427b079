"""Where phase 1 starts, and the target video that each phase stays close to. Not in the paper."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path
from typing import Any

from torch import Tensor

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.consistency.additions.solved_residuals import RIDGE_SCALE, calm_residuals, solve_residuals
from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.consistency.additions.target import target_frames
from tempcons.consistency.edited_video import EditedVideo
from tempcons.consistency.settings import Recipe
from tempcons.networks.family import Family
from tempcons.networks.render import render_frames


@dataclass
class Start:
    """The initial residuals and the targets that a recipe gives a video. The paper's recipe has neither."""

    video: EditedVideo
    recipe: Recipe  # that of a plan, whose ``mapper_init`` suits the video
    networks: Family
    cache: Cache | None = None  # keeps the targets on disk; with None, they are in memory

    @property
    def is_target(self) -> bool:
        """Whether each phase's target is its own start. Shared weights could give each frame another only by blur.

        Frames with their own detail already have the right shapes, so a solved target asks only for steadier colours.
        """
        return self.recipe.mapper_init == "calm" and bool(self.recipe.lambda_target) and not self.video.keeps_motion

    @cached_property
    def residuals(self) -> Tensor | None:
        """Phase 1's initial changes (T, ...) of the codes, before ``alpha`` bounds them; None for none."""
        if self.recipe.mapper_init in ("zero", "random") or not self.recipe.alpha:
            return None
        if self.recipe.mapper_init == "calm":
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
        settings = self.recipe.target_solver, self.recipe.target_anchor, self.recipe.target_data
        depends = {"video": self.video.method_fields(), "settings": settings}
        return self._cached(depends, partial(target_frames, self.video, self.recipe))

    @cached_property
    def phase1_target(self) -> Frames | None:
        """The frames of phase 1's target loss."""
        if not self.is_target:
            return self.solved_target
        if not self.recipe.alpha:
            return self.video.frames
        # The key has what the calm codes are solved from. Their own rounding depends on the number of threads.
        depends = {name: getattr(self.video, name) for name in ("codes", "generator", "frames", "aligned", "masks")}
        depends |= {"windows": [window.frames for window in self.video.windows], "alpha": self.recipe.alpha}
        return self._cached(depends, self._render_calm, "generator")

    def phase2_target(self, codes: Tensor, frames: Frames | None = None) -> Frames | None:
        """Return the frames of phase 2's target loss, given its codes (T, ...), and their frames if these are known."""
        if not self.is_target:
            return self.solved_target
        return frames or render_frames(self.video.generator, codes, None, self.networks.device)

    def _cached(self, depends: dict[str, Any], write: Callable[[Path | None], Frames], *networks: str) -> Frames:
        if self.cache is None:
            return write(None)
        with self.cache.stage("target", depends | self.networks.cache_key(*networks), __name__) as stage:
            if stage.is_missing:
                write(stage.folder / "frames.npy")
        return Frames.open(stage.folder / "frames.npy")

    def _render_calm(self, path: Path | None) -> Frames:
        """Render the calm codes, as far as ``alpha`` allows them, into a file or in memory."""
        assert self.residuals is not None
        generator = self.video.generator
        unit = CodeUnit.of(generator, self.video.codes)
        bounded = unit.bounded(generator.to_rows(self.residuals) / self.recipe.alpha)
        codes = self.video.codes + self.recipe.alpha * generator.from_rows(bounded)
        return render_frames(generator, codes, path, self.networks.device)
