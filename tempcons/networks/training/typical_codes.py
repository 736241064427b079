"""A whitened latent space, in which the generator's own codes have zero mean and unit covariance.

Before the mapping network's last leaky ReLU, codes are nearly normally distributed. They are whitened there, so that
the norm of a code's coordinates measures how atypical it is.

Source: Zhu et al., "Improved StyleGAN Embedding: Where are the Good Latents?", arXiv:2012.09036 (P_N space).
"""

import copy

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.generator import LEAKY_SLOPE, FaceGenerator
from tempcons.networks.image_generator import ImageGenerator

SAMPLES = 10_000
MIN_VARIANCE = 1e-4  # relative to the largest variance; limits how far rare directions are stretched


class WhitenedLatentSpace(nn.Module):
    """Converts between codes (..., D) and whitened coordinates (..., D).

    Args:
        samples: (N, D) codes sampled from the mapping network.
        slope: the slope of the mapping network's last leaky ReLU; 1 if it has none.
    """

    def __init__(self, samples: Tensor, slope: float = LEAKY_SLOPE) -> None:
        super().__init__()
        self.slope = slope
        pre_activation = F.leaky_relu(samples, 1 / slope)
        variances, axes = torch.linalg.eigh(torch.atleast_2d(torch.cov(pre_activation.T)))
        self.mean = nn.Buffer(pre_activation.mean(0))
        self.axes = nn.Buffer(axes * variances.clamp_min(MIN_VARIANCE * variances.max()).sqrt())

    def whiten(self, codes: Tensor) -> Tensor:
        """Convert codes to whitened coordinates."""
        variances = self.axes.square().sum(0)
        return (F.leaky_relu(codes, 1 / self.slope) - self.mean) @ (self.axes / variances)

    def forward(self, coordinates: Tensor) -> Tensor:
        """Convert whitened coordinates to codes."""
        with torch.autocast(coordinates.device.type, enabled=False):
            return F.leaky_relu(coordinates @ self.axes.T + self.mean, self.slope)


_cache: dict[int, WhitenedLatentSpace] = {}  # keyed by a hash of the mapping network's weights


@torch.no_grad()
def typical_codes(generator: ImageGenerator) -> WhitenedLatentSpace:
    """Return the whitened latent space of a generator, on the CPU. The result is deterministic."""
    if not isinstance(generator, FaceGenerator):
        codes = generator.sample_codes(SAMPLES // generator.n_latent + 2, torch.Generator().manual_seed(0))
        return WhitenedLatentSpace(generator.to_rows(codes - codes.mean(0)).flatten(0, 1), slope=1.0)
    mapping = b"".join(weight.cpu().numpy().tobytes() for weight in generator.style.parameters())
    if (key := hash(mapping)) not in _cache:  # each stage has its own copy of the generator
        noise = torch.randn(SAMPLES, generator.z_dim, generator=torch.Generator().manual_seed(0))
        _cache[key] = WhitenedLatentSpace(generator.style(noise.to(generator.input.input)).cpu())
    return copy.deepcopy(_cache[key])


def atypicality(coordinates: Tensor) -> Tensor:
    """Return the mean square of coordinates (B, L, D) plus their variance across the L rows.

    The second term is 0 for sampled codes, whose rows are all equal.
    """
    return coordinates.square().mean() + (coordinates - coordinates.mean(1, keepdim=True)).square().mean()
