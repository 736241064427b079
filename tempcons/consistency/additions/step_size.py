"""How far phase 1 moves the codes, and how ``alpha`` limits that in our mappers. The limit is not in the paper.

The mappers bound the length of their output f(W) to one unit. So the update W + alpha f(W) of Eq. 2 moves a code by at
most ``alpha`` units. Their optimisers don't depend on ``alpha``, so a large value can't make training diverge.
"""

from dataclasses import dataclass

import torch
from torch import Tensor

from tempcons.consistency.edited_video import Rendering
from tempcons.consistency.settings import Recipe
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator

SAMPLES = 256  # codes from which the standard deviation of W is estimated
# Of a generator that isn't a StyleGAN, we may know only the clip's codes. The unit is then this many of their standard
# deviations over time. So at the paper's alpha of 0.04, a typical code can just reach the clip's mean.
CLIP_DEVIATIONS = 25
AT_BOUND = 0.99  # a code that has moved by this fraction of alpha counts as stopped by it
MIN_UNIT = 1e-6  # for a clip whose codes are all equal


@dataclass(frozen=True)
class CodeUnit:
    """The unit of ``alpha``. For a StyleGAN, it is the standard deviation of W."""

    rms: float  # the root mean square of a change by one unit
    rows: int  # the leading rows of a code that count, which are those that phase 1 trains

    @classmethod
    def of(cls, generator: ImageGenerator, codes: Tensor) -> CodeUnit:
        """Return the unit for a generator and a clip's codes (T, ...)."""
        if isinstance(generator, FaceGenerator):
            samples = generator.sample_codes(SAMPLES, torch.Generator().manual_seed(0))
        else:
            samples = CLIP_DEVIATIONS * codes
        return cls(max(samples.var(0, correction=0).mean().sqrt().item(), MIN_UNIT), generator.motion_rows)

    def squared_lengths(self, changes: Tensor) -> Tensor:
        """Return the squared lengths (B,) of changes (B, L, D), in this unit."""
        return (changes[:, : self.rows] / self.rms).square().mean((1, 2))

    def bounded(self, residuals: Tensor) -> Tensor:
        """Shorten each of the residuals (B, L, D) that is longer than one unit."""
        return residuals * self.squared_lengths(residuals).clamp_min(1).rsqrt()[:, None, None]


def step_metrics(video: Rendering, refined: Tensor, recipe: Recipe) -> dict[str, float]:
    """Measure how far the refined codes (T, ...) lie from a video's own.

    Returns:
        ``code_distance``, their mean distance in the unit of ``alpha``. If the mapper has a bound, also
        ``codes_at_alpha``, the fraction of the codes that have reached it.
    """
    changes = video.generator.to_rows(refined - video.codes)
    distances = CodeUnit.of(video.generator, video.codes).squared_lengths(changes).sqrt()
    metrics = {"code_distance": distances.mean().item()}
    if recipe.mapper != "levels":
        metrics["codes_at_alpha"] = (distances >= AT_BOUND * recipe.alpha).float().mean().item()
    return metrics
