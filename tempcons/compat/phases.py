"""The two modules of the phases with their first arguments, and ``tempcons.pipeline.run_phases``."""

from torch import nn

from tempcons.consistency import generator_phase, latent_phase
from tempcons.consistency.edited_video import EditedVideo, Rendering
from tempcons.consistency.settings import Recipe
from tempcons.networks.context import Context
from tempcons.networks.image_generator import ImageGenerator, Sampler
from tempcons.networks.perceptual import FeatureDistance
from tempcons.run.cached_phases import CachedPhases


class LatentMLPPhase(latent_phase.LatentMLPPhase):
    """Phase 1. Whether the edit is in-domain now follows from the batches."""

    def __init__(
        self, generator: ImageGenerator, mapper: nn.Module, perceptual: FeatureDistance, hyper: Recipe, in_domain: bool
    ) -> None:
        super().__init__(generator, mapper, perceptual, hyper)


class GeneratorTunePhase(generator_phase.GeneratorTunePhase):
    """Phase 2."""

    def __init__(
        self,
        generator: ImageGenerator,
        sample_codes: Sampler,
        perceptual: FeatureDistance,
        hyper: Recipe,
        in_domain: bool,
        alpha_interp: float,
        seed: int = 0,
    ) -> None:
        super().__init__(generator, sample_codes, alpha_interp, perceptual, hyper, in_domain, seed)


def run_phases(phase: str, edited: EditedVideo, recipe: Recipe, context: Context) -> dict[str, Rendering]:
    """Run the phases that ``phase`` selects, or take them from the cache."""
    return CachedPhases.of(edited, recipe, context).run(phase)
