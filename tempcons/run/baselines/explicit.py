"""Per-frame optimisation of the latent codes: phase 1 without its MLP (Xu 2022, Fig. 6)."""

from dataclasses import replace
from pathlib import Path

import torch
from torch import Tensor, nn

from tempcons.consistency.driver import Phases


class FreeResiduals(nn.Module):
    """Replaces the MLP with a separate learnable residual for each of the codes (T, L, D)."""

    def __init__(self, codes: Tensor) -> None:
        super().__init__()
        self.codes = nn.Buffer(codes)
        self.residuals = nn.Parameter(torch.zeros_like(codes))

    def forward(self, codes: Tensor) -> Tensor:
        """Look up the residuals (B, L, D) of a batch of the clip's codes."""
        distances = (codes[:, None] - self.codes).abs().flatten(2).amax(dim=2)
        return self.residuals[distances.argmin(dim=1)]


def optimise_codes(phases: Phases, lr: float, folder: Path) -> Tensor:
    """Minimise L_I (Eq. 3) over the codes (T, L, D), starting from the direct edit, and return them."""
    recipe = phases.recipe
    codes = phases.video.codes
    free = replace(phases, recipe=replace(recipe, alpha=1.0, thumbnails=False, phase1=replace(recipe.phase1, lr=lr)))
    module = free.latent_phase(FreeResiduals(phases.video.generator.to_rows(codes)))
    free.fit(module, folder)
    return module.refine(codes)
