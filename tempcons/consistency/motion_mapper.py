"""The MLP of phase 1 in ``recipe=tempcons``. Its input is a frame's deviation from the clip's mean code.

The codes of a clip are nearly identical, so an MLP on the raw codes gives nearly the same residual for all frames. This
MLP takes their principal components instead. It is trained with preconditioned gradients, as in the inversion.
"""

import math

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.training.preconditioner import Preconditioner
from tempcons.training.typical_codes import WhitenedLatentSpace

COMPONENTS = 16  # principal components in the input
HIDDEN_UNITS = 64
UPDATED_ROWS = 8  # leading rows of a StyleGAN's W+ that are updated; the later rows control colour
GRADIENT_HISTORY = 128  # gradients that the preconditioner stores
WARM_UP = 8  # steps until the preconditioner has seen enough gradients
STEP_SIZE = 0.15  # how far one pair moves its residuals at a learning rate of 1, in standard deviations of W
STEP_VALUES = UPDATED_ROWS * 512  # if the residuals have this many values; fewer move further


class MotionMapper(nn.Module):
    """Maps (B, L, D) codes to (B, L, D) residuals.

    Args:
        codes: (T, L, D) codes of the clip, from which the principal components are computed.
        typical: the whitened latent space in which the output weights are learned.
        init: "zero", or "random" to start with small residuals.
        rows: the leading rows of the codes that are updated.
    """

    def __init__(
        self, codes: Tensor, typical: WhitenedLatentSpace, init: str = "zero", rows: int = UPDATED_ROWS
    ) -> None:
        super().__init__()
        centred = (codes - codes.mean(0)).flatten(1)
        _, singular_values, axes = torch.linalg.svd(centred, full_matrices=False)
        axes = axes[:COMPONENTS].T / singular_values[:COMPONENTS].clamp_min(1e-2).sqrt()  # half whitened
        self.mean, self.typical = nn.Buffer(codes.mean(0)), typical
        self.axes = nn.Buffer(axes / (centred @ axes).norm(dim=1).mean().clamp_min(1e-2))
        self.hidden = nn.Parameter(torch.randn(axes.shape[1] + 1, HIDDEN_UNITS))
        self.output = nn.Parameter(
            torch.randn(HIDDEN_UNITS, *codes[0, :rows].shape) * (STEP_SIZE if init == "random" else 0)
        )
        self.preconditioner = Preconditioner(typical, self.output.shape[1], GRADIENT_HISTORY)

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            scores = F.pad((codes - self.mean).flatten(1) @ self.axes, (0, 1), value=0.5)
            whitened_residual = torch.tensordot(F.normalize((scores @ self.hidden).tanh()), self.output, dims=1)
            residual = self.preconditioner(whitened_residual) @ self.typical.axes.T
        return F.pad(residual, (0, 0, 0, len(self.mean) - residual.shape[1]))

    def optimiser(self, lr: float) -> torch.optim.Optimizer:
        """Return plain SGD, because Adam would undo the preconditioning."""
        # The preconditioned gradient has length 1 / sqrt(n) for n values, and a step is equally long for any n.
        return torch.optim.SGD(self.parameters(), lr * STEP_SIZE * math.sqrt(STEP_VALUES * self.output[0].numel()) / 2)
