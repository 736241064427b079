"""How much of the clip's learned noise an edit leaves.

The noise holds the detail of the unedited person that codes can't reproduce. Where an edit changes the face, the old
one would show through: rims of glasses that were removed, a closed mouth under a smile. So the noise is faded out where
images rendered from the codes alone differ with and without the edit.
"""

import copy
from collections.abc import Callable
from dataclasses import replace

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.editing.config import EditConfig
from tempcons.editing.load import load_edit
from tempcons.family import Family
from tempcons.frames import evenly_spaced
from tempcons.networks.generator import FaceGenerator
from tempcons.results import Latents

FRAMES, GRID = 4, 64  # of a clip that are compared; px: side at which that is done
AROUND_GONE = 4  # px of the grid: what an edit takes away is larger in the clip than the codes draw it
CHANGE = 0.02, 0.08  # of [-1, 1]: all noise is kept below the first, none above the second
OF_A_LOOK = 0.6  # share that a look (out-of-domain edit) keeps: its lines follow those in the noise

# See change_at_strength_1.
ChangeOf = Callable[[EditConfig, Tensor, Family], Tensor]


def generator_for_edit(
    config: EditConfig, latents: Latents, family: Family, change_of: ChangeOf | None = None
) -> FaceGenerator:
    """The clip's generator, with as much of its learned noise as an edit leaves."""
    return attenuate_noise(latents.generator, family.generator, noise_weight(config, latents, family, change_of))


def noise_weight(config: EditConfig, latents: Latents, family: Family, change_of: ChangeOf | None = None) -> Tensor:
    """(1, 1, N, N) in [0, 1]: how much of the learned noise an edit leaves."""
    if all(noise.shape[1] == 1 for noise in latents.generator.const_noises()):
        return torch.ones(1, 1, 1, 1)
    if config.domain == "out":
        strength = sum(abs(part.strength) for part in config.parts if part.domain == "out")
        return torch.full((1, 1, 1, 1), OF_A_LOOK**strength)
    change_of = change_of or change_at_strength_1
    changes = [abs(part.strength) * change_of(part, latents.codes, family) for part in config.parts]
    gone = ((torch.stack(changes).sum(0) - CHANGE[0]) / (CHANGE[1] - CHANGE[0])).clamp(0, 1)
    return 1 - gone * gone * (3 - 2 * gone)


@torch.no_grad()
def change_at_strength_1(part: EditConfig, codes: Tensor, family: Family) -> Tensor:
    """(1, 1, GRID, GRID) mean change of the colours that an edit makes, drawn without learned noise.

    Args:
        part: a single in-domain edit; of its strength only the sign counts.
        codes: (T, L, D) of the clip.
    """
    some = codes[evenly_spaced(len(codes), FRAMES)]
    edit = load_edit(replace(part, strength=-1.0 if part.strength < 0 else 1.0), family)
    before = _drawn(some, family.generator, family.device)
    after = _drawn(*edit.apply(some, family.generator), family.device)
    change = F.interpolate((after - before).abs().mean((0, 1), keepdim=True), (GRID, GRID), mode="area")
    if part.strength * part.source_for(family.name).strength < 0:
        change = F.max_pool2d(change, 2 * AROUND_GONE + 1, 1, AROUND_GONE)
    return F.avg_pool2d(change, 5, 1, 2, count_include_pad=False)


@torch.no_grad()
def attenuate_noise(generator: FaceGenerator, base: FaceGenerator, kept: Tensor) -> FaceGenerator:
    """The clip's generator, whose learned noise is the base's where ``kept`` (1, 1, N, N) is 0.

    It shares all weights with the clip's.
    """
    less = copy.copy(generator)
    less._modules = dict(generator._modules)
    less.noises = nn.Module()
    layers = zip(base.convolutions(), base.const_noises(), generator.const_noises(), strict=True)
    for number, (layer, plain, noise) in enumerate(layers):
        if noise.shape[1] > 1:
            share = F.interpolate(kept, noise.shape[1:3], mode="bilinear", antialias=True)[0, 0, :, :, None]
            shared, changes = (noise * share).split([1, len(noise) - 1])
            first = (layer.noise["weight"] * plain)[0, 0, :, :, None].to(noise)
            noise = torch.cat([shared + (1 - share) * first, changes])
        less.noises.register_buffer(f"noise_{number}", noise)
    return less


def _drawn(codes: Tensor, generator: FaceGenerator, device: torch.device) -> Tensor:
    generator.to(device)
    images = torch.cat([generator.synthesis(code[None].to(device)).clamp(-1, 1).cpu() for code in codes])
    generator.to("cpu")
    return images
