"""How far phase 2 moves the generator on faces near the clip's, which is what L_r (Eq. 7) limits."""

from pathlib import Path

import torch
from torch import Tensor

from tempcons.base.frames import evenly_spaced
from tempcons.consistency.edited_video import Rendering
from tempcons.faces.edited_crops import EditedCrops
from tempcons.networks.context import Context
from tempcons.networks.training.losses import nearby_codes

SAMPLES = 4
SEED = 2**31 - 1  # this seed gives all runs the same directions, which differ from those of training


def generator_drift(edited: EditedCrops, tuned: Rendering, context: Context) -> float:
    """Return the mean LPIPS between the direct edit's generator and the tuned one at held-out codes W_r. Cached."""
    family = context.family

    @torch.no_grad()
    def make(_: Path) -> dict[str, float]:
        family.to_device()
        codes = edited.codes[evenly_spaced(len(edited.codes), SAMPLES)].to(family.device)
        sampled = family.sample_codes(len(codes), torch.Generator().manual_seed(SEED)).to(codes)
        generators = [rendering.generator.to(family.device) for rendering in (edited, tuned)]

        @torch.no_grad()
        def distance(code: Tensor) -> Tensor:
            return family.perceptual(*(generator.synthesis(code, "none").clamp(-1, 1) for generator in generators))

        held_out = nearby_codes(edited.generator.plain_codes(codes), sampled, family.alpha_interp)
        distances = list(tuned.generator.map_batches(distance, held_out, family.device))
        for generator in generators:
            generator.cpu()
        return {"drift": torch.cat(distances).mean().item()}

    depends = {"codes": edited.codes, "generators": [edited.generator, tuned.generator]}
    depends |= family.cache_key("generator", "perceptual")
    return context.cache.info(context.cache.get("metrics", depends, make))["drift"]
