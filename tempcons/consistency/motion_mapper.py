"""The MLP of phase 1 in ``recipe=tempcons``: it reads how a frame differs from the others.

The codes of a clip are nearly the same, so an MLP that reads them whole gives nearly the same residual to all frames.
This one reads their principal components, and learns by preconditioned gradients, as the codes themselves did.
"""

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.training.preconditioner import Preconditioner
from tempcons.training.typical_codes import TypicalCodes

COMPONENTS, HIDDEN, ROWS = 16, 64, 8  # that it reads; units; of the codes that it moves, as the others hold colours
MEMORY, WARM_UP = 128, 8  # gradients; steps until the preconditioner has seen enough of them
STEP = 0.15  # standard deviations of W by which a pair moves its residuals at a learning rate of 1


class MotionMapper(nn.Module):
    """(B, L, D) codes to (B, L, D) residuals.

    Args:
        codes: (T, L, D) of the clip.
        typical: coordinates in which it learns.
        init: "zero", or "random" for small residuals at first.
    """

    def __init__(self, codes: Tensor, typical: TypicalCodes, init: str = "zero") -> None:
        super().__init__()
        moving = (codes - codes.mean(0)).flatten(1)
        _, lengths, axes = torch.linalg.svd(moving, full_matrices=False)
        axes = axes[:COMPONENTS].T / lengths[:COMPONENTS].clamp_min(1e-2).sqrt()  # half whitened
        self.mean, self.typical = nn.Buffer(codes.mean(0)), typical
        self.axes = nn.Buffer(axes / (moving @ axes).norm(dim=1).mean().clamp_min(1e-2))
        self.hidden = nn.Parameter(torch.randn(axes.shape[1] + 1, HIDDEN))
        self.output = nn.Parameter(torch.randn(HIDDEN, *codes[0, :ROWS].shape) * (STEP if init == "random" else 0))
        self.preconditioner = Preconditioner(typical, self.output.shape[1], MEMORY)

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            scores = F.pad((codes - self.mean).flatten(1) @ self.axes, (0, 1), value=0.5)
            moved = torch.tensordot(F.normalize((scores @ self.hidden).tanh()), self.output, dims=1)
            residual = self.preconditioner(moved) @ self.typical.axes.T
        return F.pad(residual, (0, 0, 0, len(self.mean) - residual.shape[1]))

    def optimiser(self, lr: float) -> torch.optim.Optimizer:
        """Plain descent: Adam would undo the preconditioning."""
        return torch.optim.SGD(self.parameters(), lr * STEP * self.output[0].numel() / 2)
