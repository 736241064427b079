"""Gradient preconditioning for latent codes.

A few latent directions, such as lighting and pose, change an image far more than eyelids and lips do. They dominate
every gradient, and a learning rate that suits them hardly moves the rest. Gradients are therefore divided by their
second moment, like a natural gradient: g' = (M^T M + damping I)^-1 g, where the rows of M are the latest gradients.

Source: the window of gradients follows Agarwal et al., "Efficient Full-Matrix Adaptive Regularization", ICML 2019.
"""

from collections.abc import Iterator
from contextlib import contextmanager

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.training.typical_codes import WhitenedLatentSpace

DAMPING = 1e-3  # the damping for each stored gradient, which has unit length


class Preconditioner(nn.Module):
    """The identity on (B, L, D) whitened coordinates, with a preconditioned backward pass.

    Gradients are normalised to the magnitude that the gradient of a mean has.

    Args:
        typical: the whitened latent space. Coordinates along its high-variance axes have the largest gradients.
        rows: L.
        memory: number of gradients to store.
    """

    def __init__(self, typical: WhitenedLatentSpace, rows: int, memory: int) -> None:
        super().__init__()
        self.scale = nn.Buffer(typical.axes.norm(dim=0).rsqrt())
        self.gradients = nn.Buffer(torch.zeros(memory, rows * len(self.scale)))
        self.products = nn.Buffer(torch.zeros(memory, memory))
        self.seen = nn.Buffer(torch.tensor(0))
        self.is_bypassed = False  # see :func:`without_preconditioning`

    def forward(self, coordinates: Tensor) -> Tensor:
        output = coordinates.clone()
        if output.requires_grad:
            output.register_hook(self._on_backward)
        return output

    def _on_backward(self, batch: Tensor) -> Tensor:
        return batch if self.is_bypassed else torch.stack([self.precondition(row) for row in batch]) / len(batch)

    def precondition(self, gradient: Tensor) -> Tensor:
        """Store a gradient (L, D) in place of the oldest, and return g', computed with the Woodbury identity."""
        memory = len(self.gradients)
        g = F.normalize((gradient * self.scale).flatten(), dim=0)
        oldest = int(self.seen.add_(1)) % memory
        self.gradients[oldest] = g
        self.products[oldest] = self.products[:, oldest] = self.gradients @ g
        damped = self.products + g.new_full([memory], DAMPING * memory).diag()
        solved = g - torch.linalg.solve(damped, self.products[oldest]) @ self.gradients
        return F.normalize((solved.view_as(gradient) * self.scale).flatten(), dim=0).view_as(gradient) / len(g) ** 0.5


@contextmanager
def without_preconditioning(network: nn.Module) -> Iterator[None]:
    """Let backward passes through a network give plain gradients, which its preconditioners don't store."""
    preconditioners = [module for module in network.modules() if isinstance(module, Preconditioner)]
    for preconditioner in preconditioners:
        preconditioner.is_bypassed = True
    try:
        yield
    finally:
        for preconditioner in preconditioners:
            preconditioner.is_bypassed = False
