"""Attenuate the clip's learned noise where an edit changes the face.

The noise holds detail of the unedited person that the codes can't reproduce. Where an edit changes the face, that
detail would show through: the rims of removed glasses, a closed mouth under a smile. So the noise is faded out where
images rendered from the codes alone differ before and after the edit.
"""

import copy
from collections.abc import Callable
from dataclasses import replace

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.frames import evenly_spaced
from tempcons.editing.config import EditConfig
from tempcons.editing.inversion.latents import Latents
from tempcons.editing.load import load_edit
from tempcons.networks.family import Family
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.image_generator import ImageGenerator

SAMPLED_FRAMES, GRID = 4, 64  # 4 frames are compared, at 64 x 64 px
# If an edit removes something, such as glasses, its area is dilated by this many px at the size GRID. The real object
# is larger than the generator's rendering of it.
REMOVAL_DILATION = 4
CHANGE_RAMP = 0.02, 0.08  # the noise fades out over this range of the image's change, on the [-1, 1] scale
STYLE_NOISE_WEIGHT = 0.8  # weight of the noise under a style (out-of-domain edit), whose lines follow the noise

# The signature of change_at_strength_1, which callers may wrap in a cache.
ChangeFunction = Callable[[EditConfig, Tensor, Family], Tensor]


def generator_for_edit(
    config: EditConfig, latents: Latents, family: Family, change_of: ChangeFunction | None = None
) -> ImageGenerator:
    """Return the clip's generator with its learned noise attenuated for an edit."""
    return attenuate_noise(latents.generator, family.generator, noise_weight(config, latents, family, change_of))


def with_style_noise(latents: Latents, family: Family) -> Latents:
    """Return the inversion with its learned noise weakened, as a style of strength 1 weakens it."""
    kept = torch.full((1, 1, 1, 1), STYLE_NOISE_WEIGHT)
    return replace(latents, generator=attenuate_noise(latents.generator, family.generator, kept))


def noise_weight(
    config: EditConfig, latents: Latents, family: Family, change_of: ChangeFunction | None = None
) -> Tensor:
    """Return the weight (1, 1, N, N) in [0, 1] that the learned noise keeps under an edit."""
    generator = latents.generator
    if not isinstance(generator, FaceGenerator) or all(noise.shape[1] == 1 for noise in generator.const_noises()):
        return torch.ones(1, 1, 1, 1)
    if config.domain == "out":
        strength = sum(abs(part.strength) for part in config.parts if part.domain == "out")
        return torch.full((1, 1, 1, 1), STYLE_NOISE_WEIGHT**strength)
    change_of = change_of or change_at_strength_1
    changes = [abs(part.strength) * change_of(part, latents.codes, family) for part in config.parts]
    removed = ((torch.stack(changes).sum(0) - CHANGE_RAMP[0]) / (CHANGE_RAMP[1] - CHANGE_RAMP[0])).clamp(0, 1)
    return 1 - removed * removed * (3 - 2 * removed)


@torch.no_grad()
def change_at_strength_1(part: EditConfig, codes: Tensor, family: Family) -> Tensor:
    """Measure the mean colour change (1, 1, GRID, GRID) of an edit, rendered without the learned noise.

    Args:
        part: a single in-domain edit; only the sign of its strength is used.
        codes: (T, L, D) the clip's codes.
    """
    sampled = codes[evenly_spaced(len(codes), SAMPLED_FRAMES)]
    edit = load_edit(replace(part, strength=-1.0 if part.strength < 0 else 1.0), family)
    before = _render(sampled, family.generator, family.device)
    after = _render(*edit.apply(sampled, family.generator), family.device)
    change = F.interpolate((after - before).abs().mean((0, 1), keepdim=True), (GRID, GRID), mode="area")
    if part.total_strength < 0:
        change = F.max_pool2d(change, 2 * REMOVAL_DILATION + 1, 1, REMOVAL_DILATION)
    return F.avg_pool2d(change, 5, 1, 2, count_include_pad=False)


@torch.no_grad()
def attenuate_noise(generator: ImageGenerator, base: ImageGenerator, kept: Tensor) -> ImageGenerator:
    """Return the clip's generator with its learned noise faded to the base's noise where ``kept`` (1, 1, N, N) is 0.

    The result shares all its weights with the clip's generator.
    """
    if not isinstance(generator, FaceGenerator) or not isinstance(base, FaceGenerator):
        return generator
    result = copy.copy(generator)
    result._modules = dict(generator._modules)
    result.noises = nn.Module()
    layers = zip(base.convolutions(), base.const_noises(), generator.const_noises(), strict=True)
    for number, (layer, base_noise, noise) in enumerate(layers):
        if noise.shape[1] > 1:
            weight = F.interpolate(kept, noise.shape[1:3], mode="bilinear", antialias=True)[0, 0, :, :, None]
            shared, changes = (noise * weight).split([1, len(noise) - 1])
            base_term = (layer.noise["weight"] * base_noise)[0, 0, :, :, None].to(noise)
            noise = torch.cat([shared + (1 - weight) * base_term, changes])
        result.noises.register_buffer(f"noise_{number}", noise)
    return result


def _render(codes: Tensor, generator: ImageGenerator, device: torch.device) -> Tensor:
    generator.to(device)
    images = torch.cat([generator.synthesis(code[None].to(device)).clamp(-1, 1).cpu() for code in codes])
    generator.to("cpu")
    return images
