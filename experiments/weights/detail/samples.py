"""The detail encoder's samples: a picture, a code that only resembles it, and what other generators should render."""

from dataclasses import dataclass, field, replace

import numpy as np
import torch
from numpy.random import Generator
from torch import Tensor

from experiments.weights.detail.occluders import occluded
from experiments.weights.detail.pictures import SHARP_PX, Photographs, as_image, blurred, displaced, recorded, relit
from tempcons.base.arrays import resized_square
from tempcons.base.frames import to_frames
from tempcons.base.settings.frame_filter import PENCIL
from tempcons.compositing.style_layer.frame_filter import apply_filter
from tempcons.networks.detail_encoder import SIZE
from tempcons.networks.family import Family
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.weights.assets import load_asset

SKETCH = "nada_sketch"
COLOURED = "nada_pixar", "nada_disney_princess", "nada_elf", "nada_zombie"
STYLES = SKETCH, *COLOURED
GENERATED_PEOPLE = 1000
# Latent directions: the fraction of the faces that get one, and the range of its strength.
EXPRESSIONS = {"closed_eyes": (0.22, 0.7, 1.9), "smile": (0.6, -1.6, 0.4), "surprised": (0.3, 0.1, 0.8)}
DISPLACEMENTS = 0.001, 0.003, 0.008, 0.02  # how far a picture lies from its code's face, in fractions of the side
GRAINS = 0.0, 0.0, 0.005, 0.01, 0.02  # standard deviations on the scale from 0 to 1


@dataclass(frozen=True)
class Sample:
    """Images are (1, 3, S, S) in [-1, 1]."""

    code: Tensor  # (1, L, D)
    picture: np.ndarray  # (SIZE, SIZE, 3) in [0, 1], which the plain generator should render
    visible: Tensor  # (1, 1, S, S), 0 on what was pasted over the face
    grain: float
    style: str | None = None
    styled: Tensor | None = None  # what the style should render, if that is known
    large: Tensor | None = None  # what the generator should render at 512 px
    is_generated: bool = False

    def frame(self, random: Generator) -> Tensor:
        """Return the encoder's input, each time with other noise."""
        return as_tensor(recorded(self.picture, random, self.grain))

    def shifted(self, shift: tuple[int, int]) -> Sample:
        """Return the sample after its picture has moved down and right by some px, while its code stays."""
        styled = None if self.styled is None else self.styled.roll(shift, (2, 3))
        picture = np.roll(self.picture, shift, (0, 1))
        return replace(self, picture=picture, visible=self.visible.roll(shift, (2, 3)), styled=styled, large=None)


def as_tensor(image: np.ndarray) -> Tensor:
    """Convert (S, S, 3) in [0, 1] to (1, 3, S, S) in [-1, 1]."""
    return torch.from_numpy(2 * image.astype(np.float32) - 1).permute(2, 0, 1)[None]


@dataclass
class Samples:
    """Makes random samples of photographs and of generated people."""

    photographs: Photographs
    family: Family
    styles: dict[str, MobileStyleGAN]
    directions: dict[str, Tensor] = field(default_factory=lambda: load_asset("directions").tensors)
    rendered: dict[int, np.ndarray] = field(default_factory=dict)  # of generated people: plain and styled, stacked

    @torch.no_grad()
    def real(self, random: Generator) -> Sample:
        """Return a photograph. Its second task is the sketch, a coloured style, or the size of 512 px."""
        task = random.choice(["sketch", "coloured", "large"], p=[0.25, 0.45, 0.3])
        image = self.photographs.face(random, SIZE if task == "coloured" else SHARP_PX)
        if random.random() < 0.7:
            image = relit(image, random)
        code = self.encode(image) + random.uniform(0, 0.25) * self.offsets(random)
        if random.random() < 0.4:
            code = code + self.expression(random)
        image = displaced(image, random, float(random.choice(DISPLACEMENTS)))
        image, visible = occluded(image, random, self.photographs, int(random.choice([0, 0, 1, 1, 2])))
        if random.random() < 0.12:
            image = blurred(image, random)
        mask = torch.from_numpy(resized_square(visible, SIZE)[..., 0])[None, None]
        sample = Sample(code, resized_square(image, SIZE), mask, float(random.choice(GRAINS)))
        if task == "large":
            return replace(sample, large=as_tensor(image))
        if task == "coloured":
            return replace(sample, style=random.choice(COLOURED))
        drawing = resized_square(apply_filter(image, PENCIL), SIZE)
        return replace(sample, style=SKETCH, styled=as_tensor(drawing), visible=torch.ones_like(mask))

    @torch.no_grad()
    def generated(self, random: Generator) -> Sample:
        """Return a generated person with a wrong code. Their style should look as it does with the true code."""
        number = int(random.integers(GENERATED_PEOPLE))
        style = STYLES[number % len(STYLES)]
        neutral, expression = self.person(number)
        true_code = neutral + expression
        if number not in self.rendered:
            pair = (generator.synthesis(true_code) for generator in (self.family.generator, self.styles[style]))
            self.rendered[number] = np.concatenate([to_frames(image)[0] for image in pair], axis=2)
        images = as_image(self.rendered[number])
        code = true_code.lerp(self.encode(images[..., :3]), min(1.0, random.uniform(0, 1.5)))
        if random.random() < 0.6:  # as a calm code, it misses a blink or a word
            code = code + random.uniform(0.5, 1) * (0.4 * self.expression(random) - expression)
        image, styled = np.split(displaced(images, random, float(random.choice(DISPLACEMENTS))), 2, axis=2)
        image, visible = occluded(image, random, self.photographs, int(random.choice([0, 0, 0, 1])))
        mask = torch.from_numpy(visible)[None, None]
        return Sample(code, image, mask, float(random.choice(GRAINS)), style, as_tensor(styled), is_generated=True)

    def person(self, number: int) -> tuple[Tensor, Tensor]:
        """Return a generated person's code (1, L, D), and the offset of their expression."""
        random = np.random.default_rng(number)
        if random.random() < 0.5:  # the codes of real people have their light and their glasses
            code = self.encode(relit(self.photographs.face(random, SIZE), random))
        else:
            code = self.family.mean_code + 0.75 * self.offsets(random)[:, :1]
        return code + random.uniform(0, 0.35) * self.offsets(random), self.expression(random)

    def encode(self, image: np.ndarray) -> Tensor:
        """Return the code (1, L, D) that the family's encoder gives an image."""
        assert self.family.encoder is not None
        code: Tensor = self.family.encoder(as_tensor(image))
        return code

    def offsets(self, random: Generator) -> Tensor:
        """Return (1, L, D), whose rows are the offsets of independent random codes from the mean."""
        mean = self.family.mean_code
        seeded = torch.Generator().manual_seed(int(random.integers(2**31)))
        return (self.family.generator.sample_codes(len(mean), seeded)[:, 0] - mean)[None]

    def expression(self, random: Generator) -> Tensor:
        """Return the offset (L, D) of a random expression."""
        offset = torch.zeros_like(self.family.mean_code)
        for name, (fraction, low, high) in EXPRESSIONS.items():
            offset += (random.random() < fraction) * random.uniform(low, high) * self.directions[name]
        return offset
