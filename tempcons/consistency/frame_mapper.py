"""Phase 1's mapper for spatial codes, such as a decoder's latents: a table with a residual for each frame.

Such codes flicker at each place separately, so what corrects one frame says nothing about another.
"""

from collections.abc import Callable
from typing import Any

import torch
from torch import Tensor, nn

STEP_SIZE = 0.02  # how far a step moves a code at a learning rate of 1, relative to how much the clip's codes differ


class FrameMapper(nn.Module):
    """Maps (B, L, D) codes to (B, L, D) residuals. Each code gets that of the clip's nearest code.

    Args:
        codes: (T, L, D) codes of the clip.
        alpha: the step size of the code update (Eq. 2). A step moves the codes equally far for any alpha.
        start: (T, L, D) changes of the codes that the untrained mapper gives; None for none.
    """

    def __init__(self, codes: Tensor, alpha: float, start: Tensor | None = None) -> None:
        super().__init__()
        self.mean = nn.Buffer(codes.mean(0), persistent=False)
        self.centred = nn.Buffer((codes - self.mean).flatten(1), persistent=False)
        self.table = nn.Parameter(torch.zeros_like(codes) if start is None or not alpha else start / alpha)
        self.unit = codes.var(0).mean().sqrt().item() / (alpha or 1.0)

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            distances = torch.cdist((codes - self.mean).flatten(1), self.centred)
        return self.table[distances.argmin(1)]

    def optimiser(self, lr: float) -> torch.optim.Optimizer:
        """Return gradient descent with steps of a fixed length. Adam's momentum would move frames that a step lacks."""
        return NormalisedDescent(self.parameters(), {"lr": lr * STEP_SIZE * self.unit})


class NormalisedDescent(torch.optim.Optimizer):
    """Moves each residual of a table (T, L, D) that has a gradient against it, by ``lr`` as a root mean square."""

    @torch.no_grad()
    def step(self, closure: Callable[[], Any] | None = None) -> Any:  # type: ignore[override]
        """Take a step, and return the result of ``closure``."""
        result = None if closure is None else torch.enable_grad()(closure)()
        for group in self.param_groups:
            for table in group["params"]:
                length = table.grad.square().mean((1, 2), keepdim=True).sqrt()
                table.sub_(table.grad / length.clamp_min(1e-20), alpha=group["lr"])
        return result
