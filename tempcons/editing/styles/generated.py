"""Generated people to train a style on. They resemble inverted clips more than the generator's own samples do.

The generator's samples are well lit, smile, and have open eyes and plain noise maps. People in videos speak, blink and
sit in dim rooms, and an inversion keeps much of them in per-channel noise maps.
"""

import copy
from pathlib import Path
from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.arrays import blur, resized_square
from tempcons.base.frames import to_frames
from tempcons.base.resample import Window
from tempcons.base.runtime.progress import track
from tempcons.compositing.baking.close_up import STYLE_DETAIL_SIGMA
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.networks.context import Context
from tempcons.networks.family import load_own_encoder
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, HEAD_SIZE, MobileStyleGAN
from tempcons.networks.weights.assets import load_asset
from tempcons.networks.weights.stored import save_codes, saved_codes

USES_PER_PERSON, MIN_PEOPLE = 3, 2  # a training sees each person about three times
NOISE_SIZES = 16, 32, 64, 128  # the resolutions in px of the layers that get per-channel noise
NOISE_OCTAVES = {1: 0.06, 4: 0.03}  # standard deviation by the size of the grain in px
# Latent directions: the fraction of the people who get one, and the range of its strength.
VARIATIONS = {
    "smile": (0.7, -1.8, -0.5),
    "surprised": (0.35, 0.1, 0.8),
    "eyeglasses": (0.08, 0.8, 1.2),
    "beard": (0.12, 0.6, 1.2),
    "older": (0.2, 0.2, 0.8),
}
BLINK_STRENGTHS = 0.9, 1.3  # the range of strengths of the direction "closed_eyes"
BLINK_EVERY = 5  # every fifth person blinks
# This fraction of the people is relit, with an exposure and a gamma from these ranges.
RELIT_FRACTION, EXPOSURES, GAMMAS = 0.5, (0.35, 1.5), (0.8, 1.6)


class GeneratedPeople(PortraitFolder):
    """Portraits with their ``codes`` (N, L, D)."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.codes = saved_codes(folder / "codes.safetensors")

    def cache_key(self) -> list[Any]:
        return [*super().cache_key(), self.codes]


def count_people(images: int) -> int:
    """Return the number of generated people for a training that renders so many images."""
    return max(images // USES_PER_PERSON, MIN_PEOPLE)


def blinks(number: int) -> bool:
    """Return whether a generated person's eyes are closed."""
    return (number + 1) % BLINK_EVERY == 0


def has_two_outputs(generator: FaceGenerator) -> bool:
    """Return whether a generator renders ``HEAD_SIZE`` px with its head, and more with its last blocks."""
    return isinstance(generator, MobileStyleGAN) and generator.head is not None


class NoisyGenerator(nn.Module):
    """A copy of a generator, with other per-channel noise maps for each person."""

    def __init__(self, generator: FaceGenerator) -> None:
        super().__init__()
        self.network = copy.deepcopy(generator).cpu()
        if has_two_outputs(generator):
            self.network.size = HEAD_SIZE
        self.maps = self.network.learn_noises(NOISE_SIZES)
        self.requires_grad_(False)
        random = torch.Generator().manual_seed(0)
        self.fields = [(maps.data[..., :1].clone(), _random_maps(maps, random)) for maps in self.maps]

    def select(self, person: int) -> None:
        """Set the noise of the person with this number."""
        for maps, (plain, field) in zip(self.maps, self.fields, strict=True):
            maps.data = field.roll(person, -1).add_(plain).to(maps)

    @torch.no_grad()
    def select_inverted(self, inverted: FaceGenerator, code: Tensor) -> None:
        """Set the noise that a clip's generator has for a code (1, L, D)."""
        noises = inverted.noises_of(code.to(self.network.input.input))
        per_channel = {noise.shape[2]: noise for noise in noises if noise is not None and noise.shape[1] > 1}
        for maps, (plain, _) in zip(self.maps, self.fields, strict=True):
            noise = per_channel.get(maps.shape[1])
            values = plain if noise is None else noise.permute(0, 2, 3, 1)
            maps.data = values.expand_as(maps).contiguous().to(maps)

    def copy_noise(self, other: NoisyGenerator) -> None:
        """Set the noise that another copy of the generator has."""
        for maps, others in zip(self.maps, other.maps, strict=True):
            maps.data = others.data.clone()

    def render_window(self, code: Tensor, window: Window, size: int) -> Tensor:
        """Render a window (1, 3, h, w) of a code's image of ``size`` px. Only the default generator can."""
        assert isinstance(self.network, MobileStyleGAN)
        return self.network.render_window(code, *window, size)

    @torch.no_grad()
    def render(self, code: Tensor) -> np.ndarray:
        """Render a code (1, L, D) as compositing does for a large face: (CROP_PX, CROP_PX, 3) uint8."""
        network = self.network
        if not has_two_outputs(network):
            return resized_square(to_frames(network.synthesis(code).clamp(-1, 1))[0], CROP_PX)
        features = network.features(code, BEFORE_HEAD)
        images = []
        for network.size in CROP_PX, HEAD_SIZE:
            images.append(resized_square(to_frames(network.synthesis_from(features, code).clamp(-1, 1))[0], CROP_PX))
        fine, coarse = np.array(images, np.float32)
        return np.rint(fine + blur(coarse - fine, STYLE_DETAIL_SIGMA)).clip(0, 255).astype(np.uint8)


def generate_people(count: int, context: Context) -> GeneratedPeople:
    """Generate people. The result is cached, and all styles share it."""
    family = context.family
    directions = load_asset("directions")

    @torch.no_grad()
    def make(folder: Path) -> None:
        generator = NoisyGenerator(family.stylegan("a style")).to(family.device)
        encoder = load_own_encoder()[0]
        codes = []
        for number in track(range(count), "generating faces", count):
            random = np.random.default_rng([context.seed, number])
            generator.select(number)
            code = _sample_code(generator.network, family.mean_code, random)
            if random.random() < RELIT_FRACTION:
                image = generator.network.synthesis(code.to(family.device)).clamp(-1, 1).cpu() / 2 + 0.5
                code = encoder((2 * random.uniform(*EXPOSURES) * image ** random.uniform(*GAMMAS) - 1).clamp(-1, 1))
            for name, (fraction, low, high) in VARIATIONS.items():
                code += (random.random() < fraction) * random.uniform(low, high) * directions.tensors[name]
            codes.append(code + blinks(number) * random.uniform(*BLINK_STRENGTHS) * directions.tensors["closed_eyes"])
            AlignedPortrait.of(generator.render(codes[-1].to(family.device))).save(folder, number)
        save_codes(folder / "codes.safetensors", torch.cat(codes))

    depends = {"count": count, "seed": context.seed, "directions": directions.record["sha256"]}
    return GeneratedPeople(context.cache.get("style_people", depends | family.cache_key("generator"), make))


def _sample_code(generator: FaceGenerator, mean: Tensor, random: np.random.Generator) -> Tensor:
    """Sample a code (1, L, D) whose rows differ, as an inverted one's do."""
    seeded = torch.Generator().manual_seed(int(random.integers(2**31)))
    offsets = generator.sample_codes(1 + len(mean), seeded)[:, 0].cpu() - mean[0]
    return (mean + 0.75 * offsets[0] + random.uniform(0, 0.4) * offsets[1:])[None]


def _random_maps(like: Tensor, random: torch.Generator) -> Tensor:
    _, side, _, channels = like.shape
    total = torch.zeros_like(like)
    for grain, deviation in NOISE_OCTAVES.items():
        octave = deviation * torch.randn(1, channels, side // grain, side // grain, generator=random)
        total += F.interpolate(octave, side, mode="bilinear").permute(0, 2, 3, 1)
    return total
