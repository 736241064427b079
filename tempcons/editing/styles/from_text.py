"""A short second training that makes a style from StyleGAN-NADA suit video.

StyleGAN-NADA trains on the generator's own samples, which are well lit and have open eyes. Its styles darken a dim
face, and paint eyes on closed lids. The second training has the same CLIP loss, but on people who resemble inverted
clips, and with losses against those faults. Without the first training, the irises come out narrow.
"""

from dataclasses import replace
from typing import Any

import numpy as np
import torch
from torch import Tensor

from tempcons.base.resample import Window
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.editor_settings import TrainedEditor
from tempcons.editing.styles.generated import GeneratedPeople, NoisyGenerator, blinks, generate_people
from tempcons.editing.styles.likeness import (
    FaceView,
    eye_region,
    fine_grid_loss,
    mouth_region,
    structure_loss,
    tone_loss,
)
from tempcons.editing.styles.portrait import AlignedPortrait
from tempcons.editing.text import TextTraining, train_towards_text
from tempcons.faces import mesh
from tempcons.networks.context import Context
from tempcons.networks.mobile_stylegan import HEAD_SIZE
from tempcons.networks.weights.assets import Asset, load_asset

SIZES = HEAD_SIZE, CROP_PX  # the images alternate between these sides in px, which different last layers render
CROP_SIDES = 0.7, 0.95  # the range of the side of CLIP's random crop, as a fraction of the image's
CROP_CENTRES = (0.49, 0.46), (0.57, 0.54)  # the lowest and highest (y, x) of its centre, in the same unit
HEAD_MARGIN = 0.1  # the style may change this much around the face, as a fraction of the side, which includes the ears
CLOSED_STRENGTHS = 1.8, 2.5  # the strengths of the direction "closed_eyes" at which the lids meet
SPEECH_STRENGTHS = -0.3, 1.0  # those of the direction "surprised", which opens the mouth
FRACTION_IN_CODE = 0.2, 1.0  # the range of the fraction of an expression that the code has
NOISE_STEPS, NOISE_LR = 10, 0.02  # of fitting the noise maps to the rest of the expression
BETAS = 0.8, 0.9  # Adam's, which are low because there are few steps
WHITE_QUANTILE, MAX_GAIN = 0.99, 3.0  # CLIP's crop is brightened until this quantile is white, by at most this factor
# The weights of the losses, relative to the directional loss of one CLIP model.
LAMBDA_OUTSIDE, LAMBDA_TONE, LAMBDA_GRID = 2.0, 1.0, 15.0
LAMBDA_BLINK, LAMBDA_SPEECH = 4.0, 3.0
LR_FRACTION = 0.75  # the learning rate, relative to that of the first training


class VideoStyleTraining(TextTraining):
    """Goes on training the differences ``start`` to a MobileStyleGAN's weights, on generated people.

    CLIP sees only people with open eyes, because it rewards those. The same people are also rendered in a blink and
    while they speak. The style may then change little but the tone of their lids and their mouth.
    """

    network: NoisyGenerator
    # A cosine ignores the length of a change, so the other losses would shrink the style until it fades.
    min_change = 0.85

    def __init__(self, *arguments: Any, people: GeneratedPeople, start: dict[str, Tensor]) -> None:
        super().__init__(*arguments)
        self.base = NoisyGenerator(self.generator)
        self.network = NoisyGenerator(self.generator)
        for name, difference in start.items():
            self.network.network.get_parameter(name).add_(difference).requires_grad_(True)
        self.people = people
        self.open_eyed = [number for number in range(len(people)) if not blinks(number)]
        self.directions_in_w = load_asset("directions").tensors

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
            view = self.random_view(code, portrait, SIZES[index % len(SIZES)], random)
            total = total + self.style_loss(view) + self.likeness_loss(view)
            total = total + self.blink_loss(code, portrait, random) + self.speech_loss(code, portrait, random)
        return total / batch

    def random_view(self, code: Tensor, portrait: AlignedPortrait, size: int, random: np.random.Generator) -> FaceView:
        """Render a random crop of the selected person, who has this code (1, L, D), at ``size`` px."""
        crop = random_crop(size, random)
        before, after = self.render(code, crop, size)
        gain = exposure_gain(before)
        before, after = (gain * (image + 1) - 1 for image in (before, after))
        return FaceView(before, after, portrait.points[:, :2] / CROP_PX, crop, size)

    def style_loss(self, view: FaceView) -> Tensor:
        """Return CLIP's loss of the styled head in its own surroundings, which is what a video shows."""
        head = view.mask(mesh.OUTLINE, margin=HEAD_MARGIN, softness=0.2 * HEAD_MARGIN)
        change = view.after - view.before
        loss = self.text_loss(view.before.clamp(-1, 1), (view.before + head * change).clamp(-1, 1))
        return loss + LAMBDA_OUTSIDE * ((1 - head) * change.abs()).mean()

    def likeness_loss(self, view: FaceView) -> Tensor:
        """Return the losses that keep the face's tone, and that suppress a grid."""
        loss = LAMBDA_TONE * tone_loss(view.before, view.after, view.mask(mesh.OUTLINE))
        return loss + LAMBDA_GRID * fine_grid_loss(view.after - view.before, view.size)

    def blink_loss(self, code: Tensor, portrait: AlignedPortrait, random: np.random.Generator) -> Tensor:
        """Return the loss of the selected person's closed eyes."""
        blink = random.uniform(*CLOSED_STRENGTHS) * self.directions_in_w["closed_eyes"]
        return LAMBDA_BLINK * self.expression_loss(code, blink, *eye_region(portrait.points), random)

    def speech_loss(self, code: Tensor, portrait: AlignedPortrait, random: np.random.Generator) -> Tensor:
        """Return the loss of the selected person's mouth, when it opens or closes."""
        opening = random.uniform(*SPEECH_STRENGTHS) * self.directions_in_w["surprised"]
        return LAMBDA_SPEECH * self.expression_loss(code, opening, *mouth_region(portrait.points), random)

    def expression_loss(
        self, code: Tensor, expression: Tensor, window: Window, mask: Tensor, random: np.random.Generator
    ) -> Tensor:
        """Return how much the style changes the structure of an expression (L, D), within a window's mask (h, w).

        An inversion's codes miss much of a quick expression, and its noise maps paint the rest. This expression is made
        in the same way. Otherwise the style would follow the codes, and draw an iris on a painted lid.
        """
        target = self.base.render_window((code + expression).to(self.device), window, HEAD_SIZE)
        partial = (code + random.uniform(*FRACTION_IN_CODE) * expression).to(self.device)
        mask = mask.to(target)
        fit_noise(self.base, partial, window, target, mask)
        self.network.copy_noise(self.base)
        return structure_loss(*self.render(partial, window, HEAD_SIZE), mask, HEAD_SIZE)

    def render(self, code: Tensor, window: Window, size: int) -> tuple[Tensor, Tensor]:
        """Render a window (1, 3, h, w) of the selected person's image of ``size`` px, without and with the style."""
        code = code.to(self.device)
        return self.base.render_window(code, window, size), self.network.render_window(code, window, size)

    def result(self) -> dict[str, Tensor]:
        """Return the generator's trained weights minus its own."""
        base = self.base.network.state_dict()
        weights = self.network.network.named_parameters()
        return {name: weight.detach() - base[name] for name, weight in weights if weight.requires_grad}


def train_for_video(
    editor: TrainedEditor,
    steps: int,
    context: Context,
    module_type: type[VideoStyleTraining] = VideoStyleTraining,
    **options: Any,
) -> Asset:
    """Train the style in ``editor.trained`` for so many further steps. The result is cached for all clips.

    Args:
        options: further arguments of ``module_type``.

    Raises:
        KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
    """
    training = replace(editor.training, steps=steps, lr=LR_FRACTION * editor.training.lr)
    people = generate_people(steps * training.batch, context)
    options |= {"people": people, "start": editor.trained.tensors}
    return train_towards_text(replace(editor, training=training), module_type, context, **options)


def fit_noise(generator: NoisyGenerator, code: Tensor, window: Window, target: Tensor, mask: Tensor) -> None:
    """Fit the selected noise, so that a code's window at ``HEAD_SIZE`` shows ``target`` within a mask (h, w)."""
    maps = [noise.requires_grad_(True) for noise in generator.maps]
    optimiser = torch.optim.Adam(maps, NOISE_LR, BETAS)
    for _ in range(NOISE_STEPS):
        error = generator.render_window(code, window, HEAD_SIZE) - target
        (mask * error.square()).sum().backward()
        optimiser.step()
        optimiser.zero_grad()
    generator.requires_grad_(False)


def random_crop(size: int, random: np.random.Generator) -> Window:
    """Return a square in an image of ``size`` px. Fixed patches of CLIP would print their pattern into the style."""
    side = round(size * random.uniform(*CROP_SIDES))
    corner = size * random.uniform(*CROP_CENTRES) - side / 2
    top, left = corner.clip(0, size - side).astype(int).tolist()
    return slice(top, top + side), slice(left, left + side)


def exposure_gain(image: Tensor) -> Tensor:
    """Return the factor by which a camera would brighten an image in [-1, 1]."""
    white = ((image.float() + 1) / 2).quantile(WHITE_QUANTILE)
    return 1 / white.clamp(1 / MAX_GAIN, 1)
