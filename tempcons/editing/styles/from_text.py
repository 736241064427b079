"""Train the default generator towards a text prompt, so that the style suits video.

StyleGAN-NADA trains on the generator's own samples, which are well lit and have open eyes. Its styles are weak in a dim
room, and paint eyes on closed lids. This training has the same CLIP loss, but on people who resemble inverted clips.
"""

from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from kornia.color import rgb_to_grayscale
from kornia.filters import gaussian_blur2d
from torch import Tensor

from tempcons.base.arrays import resized_square
from tempcons.base.resample import Window
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.detail import grain_loss
from tempcons.editing.styles.generated import GeneratedPeople, NoisyGenerator, blinks
from tempcons.editing.styles.portrait import AlignedPortrait
from tempcons.editing.styles.training import GRID_CELLS, GRID_PERIOD, grid_loss
from tempcons.editing.text import TextTraining, unfreeze_for_text
from tempcons.faces import mesh
from tempcons.networks.mobile_stylegan import HEAD_SIZE, MobileStyleGAN
from tempcons.networks.weights.assets import load_asset

SIZES = HEAD_SIZE, CROP_PX  # the images alternate between these sides in px, which different last layers render
CROP_SIDES = 0.85, 1.0  # the range of the side of CLIP's random crop, as a fraction of the image's
CLOSED_STRENGTHS = 1.8, 2.5  # the strengths of the direction "closed_eyes" at which the lids meet
EYES_EXTENT = 0.1, 0.24  # half the height and half the width of the window around both eyes, as fractions of the side
EYE_RADII = 0.035, 0.06  # the vertical and horizontal radius of a closed eye with its lids, as fractions of the side
TONE_SIGMA = 8.0  # a change of colour that is smoother than this blur, in px at HEAD_SIZE, is allowed on closed eyes
FREE_CHANGE = 0.1  # a change of the log colour up to this is allowed too, so that lids can share the skin's style
WHITE_QUANTILE, MAX_GAIN = 0.99, 3.0  # CLIP's crop is brightened until this quantile is white, by at most this factor
BLACK = 0.1  # added before the logarithm of a colour in [0, 1], so that noise in the shadows counts little
# The weights of the losses, relative to the directional loss of one CLIP model.
LAMBDA_BRIGHTNESS, LAMBDA_BLINK, LAMBDA_GRID, LAMBDA_GRAIN = 1.0, 2.0, 2.0, 0.1


class VideoStyleTraining(TextTraining):
    """Trains a copy of a MobileStyleGAN from row ``first_layer`` of W+ up to 128 px, on generated people.

    CLIP sees only people with open eyes, because it rewards those. The same people are also rendered in a blink, where
    the style may change little but the tone of their lids. Further losses keep the brightness of each face, and
    suppress grids and grain.
    """

    network: NoisyGenerator

    def __init__(self, *arguments: Any, people: GeneratedPeople, first_layer: int) -> None:
        super().__init__(*arguments)
        self.base = NoisyGenerator(self.generator)
        self.network = NoisyGenerator(self.generator)
        unfreeze_for_text(self.network.network, first_layer)
        self.people = people
        self.open_eyed = [number for number in range(len(people)) if not blinks(number)]
        self.closed_eyes = load_asset("directions").tensors["closed_eyes"]

    def loss(self, seed: int) -> Tensor:
        random = np.random.default_rng(seed)
        batch = self.settings.batch
        total = torch.zeros((), device=self.device)
        for index in range(batch * self.global_step, batch * (self.global_step + 1)):
            number = int(random.choice(self.open_eyed))
            self.base.select(number)
            self.network.select(number)
            code = self.people.codes[[number]]
            portrait = self.people[number]
            total = total + self.style_loss(code, portrait, SIZES[index % len(SIZES)], random)
            total = total + self.blink_loss(code, portrait, random)
        return total / batch

    def style_loss(self, code: Tensor, portrait: AlignedPortrait, size: int, random: np.random.Generator) -> Tensor:
        """Return the loss of a random crop of the selected person, whose code (1, L, D) is rendered at ``size`` px."""
        crop = random_crop(size, random)
        before, after = self.render(code, crop, size)
        face = torch.from_numpy(resized_square(portrait.masks.face, size)[crop]).to(before)
        gain = exposure_gain(before)
        before, after = (gain * (image + 1) - 1 for image in (before, after))
        loss = self.text_loss(before.clamp(-1, 1), after.clamp(-1, 1))
        loss = loss + LAMBDA_BRIGHTNESS * brightness_loss(before, after, face[..., 0])
        loss = loss + LAMBDA_GRID * grid_loss(after - before, GRID_PERIOD * size // HEAD_SIZE, GRID_CELLS)
        return loss + LAMBDA_GRAIN * grain_loss(after, before)

    def blink_loss(self, code: Tensor, portrait: AlignedPortrait, random: np.random.Generator) -> Tensor:
        """Return the loss of the selected person's closed eyes. It grows from 0, so that open eyes learn first."""
        window, lids = eye_region(portrait.points)
        blinking = code + random.uniform(*CLOSED_STRENGTHS) * self.closed_eyes
        before, after = self.render(blinking, window, HEAD_SIZE)
        progress = self.global_step / self.settings.steps
        return progress * LAMBDA_BLINK * structure_loss(before, after, lids.to(before))

    def render(self, code: Tensor, window: Window, size: int) -> tuple[Tensor, Tensor]:
        """Render a window (1, 3, h, w) of the selected person's image of ``size`` px, without and with the style."""
        base, styled = self.base.network, self.network.network
        assert isinstance(base, MobileStyleGAN)
        assert isinstance(styled, MobileStyleGAN)
        code = code.to(self.device)
        return base.render_window(code, *window, size), styled.render_window(code, *window, size)

    def result(self) -> dict[str, Tensor]:
        """Return the generator's trained weights minus its own."""
        base = self.base.network.state_dict()
        weights = self.network.network.named_parameters()
        return {name: weight.detach() - base[name] for name, weight in weights if weight.requires_grad}


def random_crop(size: int, random: np.random.Generator) -> Window:
    """Return a square in an image of ``size`` px. Fixed patches of CLIP would print their pattern into the style."""
    side = round(size * random.uniform(*CROP_SIDES))
    top, left = random.integers(size - side + 1, size=2).tolist()
    return slice(top, top + side), slice(left, left + side)


def eye_region(points: np.ndarray) -> tuple[Window, Tensor]:
    """Return a window around both eyes of a mesh (468, 3) at ``CROP_PX``, and their mask in it, at ``HEAD_SIZE``."""
    eyes = np.array([points[eye, :2].mean(0) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)]) / CROP_PX
    axis = torch.arange(HEAD_SIZE) / HEAD_SIZE
    mask = torch.zeros(HEAD_SIZE, HEAD_SIZE)
    for x, y in eyes:
        distance = ((axis[:, None] - y) / EYE_RADII[0]) ** 2 + ((axis - x) / EYE_RADII[1]) ** 2
        mask += torch.exp(-distance.square())
    centre = eyes.mean(0)[::-1]
    corners = np.clip([centre - EYES_EXTENT, centre + EYES_EXTENT], 0, 1)
    (top, left), (bottom, right) = np.rint(HEAD_SIZE * corners).astype(int).tolist()
    window = slice(top, bottom), slice(left, right)
    return window, mask[window]


def exposure_gain(image: Tensor) -> Tensor:
    """Return the factor by which a camera would brighten an image in [-1, 1]."""
    white = ((image.float() + 1) / 2).quantile(WHITE_QUANTILE)
    return 1 / white.clamp(1 / MAX_GAIN, 1)


def log_colour(images: Tensor) -> Tensor:
    """Return the logarithm of images in [-1, 1], in which a change of the light is the same offset everywhere."""
    return (((images + 1) / 2).clamp_min(0) + BLACK).log()


def brightness_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return the magnitude of the mean change in log brightness of images (B, 3, H, W), within a mask (H, W)."""
    change = log_colour(rgb_to_grayscale(after)) - log_colour(rgb_to_grayscale(before))
    return (mask * change).mean().abs() / mask.mean().clamp_min(1e-3)


def structure_loss(before: Tensor, after: Tensor, mask: Tensor) -> Tensor:
    """Return the mean change in log colour of images (B, 3, H, W) within a mask (H, W), without its smooth part."""
    change = log_colour(after) - log_colour(before)
    smooth = gaussian_blur2d(change, 4 * round(TONE_SIGMA) + 1, (TONE_SIGMA, TONE_SIGMA), border_type="replicate")
    excess = F.relu((change - smooth).abs() - FREE_CHANGE)
    return (mask * excess).mean() / mask.mean()
