"""Phase 1's mapper for spatial codes, such as a decoder's latents: a table with a residual for each frame.

Such codes flicker independently at each position, so the correction of one frame says nothing about another frame's.
"""

import torch
from torch import Tensor, nn

from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.networks.training.descent import Descent

STEP_SIZE = 0.02  # how far a step moves a code at a learning rate of 1, relative to the spread of the clip's codes


class FrameMapper(nn.Module):
    """Maps (B, L, D) codes to (B, L, D) residuals. Each code gets the residual of the clip's nearest code.

    Args:
        codes: (T, L, D) codes of the clip.
        alpha: the step size of the code update (Eq. 2).
        start: (T, L, D) changes of the codes that the untrained mapper gives; None for none.
        unit: bounds the residuals (:mod:`.step_size`).
    """

    def __init__(self, codes: Tensor, alpha: float, start: Tensor | None, unit: CodeUnit) -> None:
        super().__init__()
        self.mean = nn.Buffer(codes.mean(0), persistent=False)
        self.centred = nn.Buffer((codes - self.mean).flatten(1), persistent=False)
        self.table = nn.Parameter(torch.zeros_like(codes) if start is None or not alpha else start / alpha)
        self.unit = unit
        self.spread = codes.var(0).mean().sqrt().item() / (alpha or 1.0)

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            distances = torch.cdist((codes - self.mean).flatten(1), self.centred)
        return self.unit.bounded(self.table[distances.argmin(1)])

    def optimiser(self, lr: float) -> torch.optim.Optimizer:
        """Return gradient descent with a fixed step length. Adam's momentum would also move frames outside a batch."""
        return NormalisedDescent(self.parameters(), lr, unit=STEP_SIZE * self.spread)


class NormalisedDescent(Descent):
    """Moves each residual of a table (T, L, D) against its gradient, if it has one. The step's RMS is ``lr`` units."""

    def direction(self, gradient: Tensor) -> Tensor:
        length = gradient.square().mean((1, 2), keepdim=True).sqrt()
        return gradient / length.clamp_min(1e-20)
