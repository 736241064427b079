"""The MLP of phase 1 in ``recipe=tempcons``. Its input is a frame's deviation from the clip's mean code.

The codes of a clip are nearly identical, so an MLP on the raw codes gives nearly the same residual for all frames. This
MLP takes their principal components instead. It is trained with preconditioned gradients, as in the inversion.
Training visits only a few frames of a long clip. So the MLP can have further hidden units, which are fitted once to
give every frame a chosen initial residual.
"""

import math

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.frames import evenly_spaced
from tempcons.consistency.additions.step_size import CodeUnit
from tempcons.consistency.settings import MOTION_WARM_UP_STEPS
from tempcons.networks.training.descent import Descent
from tempcons.networks.training.preconditioner import Preconditioner
from tempcons.networks.training.typical_codes import WhitenedLatentSpace

COMPONENTS = 16  # principal components in the input
HIDDEN_UNITS = 64
GRADIENT_HISTORY = 128  # gradients that the preconditioner stores
STEP_SIZE = 0.15  # how far one pair moves its residuals at a learning rate of 1, in standard deviations of W
TUNED_ROWS = 8
STEP_VALUES = TUNED_ROWS * 512  # STEP_SIZE holds for residuals with this many values; fewer values move further
TUNED_ALPHA = 0.04  # STEP_SIZE holds at this alpha; any other is compensated, and only limits the total distance
# The units that give the initial residuals: the principal components of their input and output, the number of units
# for each frame, and the largest number in total.
START_COMPONENTS, UNITS_PER_FRAME, MAX_START_UNITS = 256, 3, 3072
MAX_PCA_FRAMES = 512


class MotionMapper(nn.Module):
    """Maps (B, L, D) codes to (B, L, D) residuals.

    Args:
        codes: (T, L, D) codes of the clip, from which the principal components are computed.
        typical: the whitened latent space in which the output weights are learned.
        init: "zero", or "random" to start with small residuals.
        rows: the leading rows of the codes that are trained.
        alpha: the step size of the code update (Eq. 2).
        start: (T, L, D) changes of the codes that the untrained MLP gives; None for none.
        unit: bounds the residuals (:mod:`.step_size`); None leaves them unbounded.
    """

    warm_up_steps = MOTION_WARM_UP_STEPS

    def __init__(
        self,
        codes: Tensor,
        typical: WhitenedLatentSpace,
        init: str = "zero",
        rows: int = TUNED_ROWS,
        alpha: float = TUNED_ALPHA,
        start: Tensor | None = None,
        unit: CodeUnit | None = None,
    ) -> None:
        super().__init__()
        centred = (codes - codes.mean(0)).flatten(1)
        self.gain = TUNED_ALPHA / alpha if alpha else 1.0
        singular_values, axes = principal_axes(centred)
        axes = axes[:COMPONENTS].T / singular_values[:COMPONENTS].clamp_min(1e-2).sqrt()  # half whitened
        self.mean = nn.Buffer(codes.mean(0))
        self.typical = typical
        self.unit = unit
        self.axes = nn.Buffer(axes / (centred @ axes).norm(dim=1).mean().clamp_min(1e-2))
        self.hidden = nn.Parameter(torch.randn(axes.shape[1] + 1, HIDDEN_UNITS))
        spread = STEP_SIZE if init == "random" else 0
        self.output = nn.Parameter(torch.randn(HIDDEN_UNITS, *codes[0, :rows].shape) * spread)
        self.preconditioner = Preconditioner(typical, self.output.shape[1], GRADIENT_HISTORY)
        self.start = None if start is None or not alpha else FittedLayers(centred, start.flatten(1) / alpha)

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            centred = (codes - self.mean).flatten(1)
            scores = F.pad(centred @ self.axes, (0, 1), value=0.5)
            activations = F.normalize((scores @ self.hidden).tanh())
            whitened_residual = torch.tensordot(activations, self.output, dims=1)
            residual = self.gain * self.preconditioner(whitened_residual) @ self.typical.axes.T
            residual = F.pad(residual, (0, 0, 0, len(self.mean) - residual.shape[1]))
            if self.start is not None:
                residual = residual + self.start(centred).view_as(residual)
            return residual if self.unit is None else self.unit.bounded(residual)

    def optimiser(self, lr: float) -> torch.optim.Optimizer:
        """Return plain gradient descent, because Adam would undo the preconditioning."""
        # The preconditioned gradient of n values has length 1 / sqrt(n). This factor makes a step independent of n.
        return Descent(self.parameters(), lr, unit=STEP_SIZE * math.sqrt(STEP_VALUES * self.output[0].numel()) / 2)


class FittedLayers(nn.Module):
    """A random hidden layer, and an output layer that least squares fits to map inputs (T, N) to outputs (T, M)."""

    def __init__(self, inputs: Tensor, outputs: Tensor) -> None:
        super().__init__()
        singular_values, axes = principal_axes(inputs)
        singular_values = singular_values[:START_COMPONENTS]
        axes = axes[:START_COMPONENTS]
        axes = axes.T / singular_values.clamp_min(1e-3 * singular_values[0] + 1e-6)
        units = min(UNITS_PER_FRAME * len(inputs), MAX_START_UNITS)
        self.axes = nn.Buffer(axes / (inputs @ axes).norm(dim=1).mean().clamp_min(1e-6))
        self.hidden = nn.Buffer(torch.randn(axes.shape[1], units))
        self.bias = nn.Buffer(torch.randn(units))
        self.basis = nn.Buffer(principal_axes(outputs)[1][:START_COMPONENTS].clone())
        features = self.features(inputs)
        gram = features.T @ features + 1e-3 * len(inputs) * torch.eye(units)
        self.output = nn.Buffer(torch.linalg.solve(gram, features.T @ (outputs @ self.basis.T)))

    def features(self, inputs: Tensor) -> Tensor:
        """Return the hidden units (B, H) of inputs (B, N)."""
        return (inputs @ self.axes @ self.hidden + self.bias).tanh()

    def forward(self, inputs: Tensor) -> Tensor:
        return self.features(inputs) @ self.output @ self.basis


def principal_axes(values: Tensor) -> tuple[Tensor, Tensor]:
    """Return the singular values (K,) and axes (K, N) of evenly spaced rows of (T, N), the largest first."""
    _, singular_values, axes = torch.linalg.svd(values[evenly_spaced(len(values), MAX_PCA_FRAMES)], full_matrices=False)
    return singular_values, axes
