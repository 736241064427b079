"""Coordinates in which the generator's own codes are a unit ball.

Before the last leaky ReLU of the mapping network, its codes are nearly normally distributed. There they are whitened,
so that a code's length says how typical it is.

Source: Zhu et al., "Improved StyleGAN Embedding: Where are the Good Latents?", arXiv:2012.09036 (P_N space).
"""

import copy

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.generator import LEAKY_SLOPE, FaceGenerator

SAMPLES = 10_000
SMALLEST = 1e-4  # of the largest variance: a direction that codes hardly take is not stretched further


class TypicalCodes(nn.Module):
    """Codes (..., D) to whitened coordinates (..., D), and back.

    Args:
        samples: (N, D) codes of the mapping network.
    """

    mean: Tensor
    axes: Tensor

    def __init__(self, samples: Tensor) -> None:
        super().__init__()
        before = F.leaky_relu(samples, 1 / LEAKY_SLOPE)
        variances, axes = torch.linalg.eigh(torch.cov(before.T))
        self.register_buffer("mean", before.mean(0))
        self.register_buffer("axes", axes * variances.clamp_min(SMALLEST * variances.max()).sqrt())

    def whiten(self, codes: Tensor) -> Tensor:
        """Coordinates of codes."""
        lengths = self.axes.square().sum(0)
        return (F.leaky_relu(codes, 1 / LEAKY_SLOPE) - self.mean) @ (self.axes / lengths)

    def forward(self, coordinates: Tensor) -> Tensor:
        """Codes at coordinates."""
        with torch.autocast(coordinates.device.type, enabled=False):
            return F.leaky_relu(coordinates @ self.axes.T + self.mean, LEAKY_SLOPE)


_known: dict[int, TypicalCodes] = {}  # by the weights of the mapping network


@torch.no_grad()
def typical_codes(generator: FaceGenerator) -> TypicalCodes:
    """The coordinates of a generator's codes, on the CPU; the same each time."""
    mapping = b"".join(weight.cpu().numpy().tobytes() for weight in generator.style.parameters())
    if (key := hash(mapping)) not in _known:  # each step has another copy of the generator
        noise = torch.randn(SAMPLES, generator.z_dim, generator=torch.Generator().manual_seed(0))
        _known[key] = TypicalCodes(generator.style(noise.to(generator.input.input)).cpu())
    return copy.deepcopy(_known[key])


def atypicality(coordinates: Tensor) -> Tensor:
    """Mean square of coordinates (B, L, D), and of the differences between their rows, which samples don't have."""
    return coordinates.square().mean() + (coordinates - coordinates.mean(1, keepdim=True)).square().mean()
