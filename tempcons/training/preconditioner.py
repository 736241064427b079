"""Preconditioned gradients of codes.

A few directions of the codes, light and pose, change an image far more than lids and lips do. They are most of every
gradient, and a learning rate that suits them hardly moves the rest. So gradients are divided by their own second
moment, as a natural gradient is: g' = (M^T M + damping I)^-1 g, with the latest gradients as the rows of M.

Source: the window of gradients is that of Agarwal et al., "Efficient Full-Matrix Adaptive Regularization", ICML 2019.
"""

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.training.typical_codes import TypicalCodes

DAMPING = 1e-3  # for each remembered gradient, which has length 1


class Preconditioner(nn.Module):
    """The identity on (B, L, D) coordinates, whose gradients are preconditioned, and as long as those of a mean.

    Args:
        typical: whose coordinates they are; those along its long axes have the largest gradients.
        rows: L.
        memory: gradients that are remembered.
    """

    scale: Tensor
    gradients: Tensor
    products: Tensor
    seen: Tensor

    def __init__(self, typical: TypicalCodes, rows: int, memory: int) -> None:
        super().__init__()
        self.register_buffer("scale", typical.axes.norm(dim=0).rsqrt())
        self.register_buffer("gradients", torch.zeros(memory, rows * len(self.scale)))
        self.register_buffer("products", torch.zeros(memory, memory))
        self.register_buffer("seen", torch.tensor(0))

    def forward(self, coordinates: Tensor) -> Tensor:
        same = coordinates.clone()
        if same.requires_grad:
            same.register_hook(lambda batch: torch.stack([self.precondition(one) for one in batch]) / len(batch))
        return same

    def precondition(self, gradient: Tensor) -> Tensor:
        """g' of one gradient (L, D), which is remembered in place of the oldest; by Woodbury's identity."""
        memory, g = len(self.gradients), F.normalize((gradient * self.scale).flatten(), dim=0)
        oldest = int(self.seen.add_(1)) % memory
        self.gradients[oldest] = g
        self.products[oldest] = self.products[:, oldest] = self.gradients @ g
        damped = self.products + g.new_full([memory], DAMPING * memory).diag()
        left = g - torch.linalg.solve(damped, self.products[oldest]) @ self.gradients
        return F.normalize((left.view_as(gradient) * self.scale).flatten(), dim=0).view_as(gradient) / len(g) ** 0.5
