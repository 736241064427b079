"""A training on targets that also teaches a style to close its eyes when only the noise maps blink."""

from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import to_images
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.from_text import fit_noise
from tempcons.editing.styles.generated import BLINK_STRENGTHS, NoisyGenerator, blinks
from tempcons.editing.styles.likeness import eye_region
from tempcons.editing.styles.training import FEATURE_WEIGHT, LAMBDA_L1, StyleTraining
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import HEAD_SIZE
from tempcons.networks.weights.assets import load_asset

EXTRA_STRENGTH = 0.8  # more of the direction "closed_eyes" than a generated person has, so that their lids meet
GLASSES_EVERY = 3  # every third person who blinks gets glasses, behind which an inversion closes the eyes least
PAINTED_EVERY = 5  # every fifth step shows a painted blink; an even number would replace only generated people
PAINTED_FRACTIONS = 0.5, 1.1  # the range of the fraction of a blink that the code lacks


def with_closed_lids(codes: Tensor) -> Tensor:
    """Return the codes (N, L, D) of generated people, with the eyes of those who blink fully closed."""
    is_blinking = torch.tensor([blinks(number) for number in range(len(codes))])
    has_glasses = is_blinking & (is_blinking.cumsum(0) % GLASSES_EVERY == 0)
    directions = load_asset("directions").tensors
    closed = codes + EXTRA_STRENGTH * is_blinking[:, None, None] * directions["closed_eyes"]
    return closed + has_glasses[:, None, None] * directions["eyeglasses"]


class PaintedBlinkTraining(StyleTraining):
    """Some steps show a person whose code has open eyes, while the noise maps paint closed ones.

    An inversion renders a quick blink in that way. A style with enlarged eyes would show an iris through the lids. The
    codes of the generated people must come from :func:`with_closed_lids`.
    """

    def __init__(self, generator: FaceGenerator, *arguments: Any) -> None:
        super().__init__(generator, *arguments)
        self.plain = NoisyGenerator(generator)
        self.blinking = [number for number in range(len(self.codes)) if blinks(number)]
        strength = EXTRA_STRENGTH + sum(BLINK_STRENGTHS) / 2
        self.blink = strength * load_asset("directions").tensors["closed_eyes"]

    def training_step(self, batch: Any, batch_idx: int) -> Tensor:
        if (self.global_step + 1) % PAINTED_EVERY:
            return super().training_step(batch, batch_idx)
        random = np.random.default_rng([self.seed, self.global_step])
        number = int(random.choice(self.blinking))
        portrait = self.targets[number]
        window, lids = eye_region(portrait.points)
        code = self.codes[[number]].to(self.device)
        opened = code - random.uniform(*PAINTED_FRACTIONS) * self.blink.to(code)
        self.plain.select(number)
        closed = self.plain.render_window(code, window, HEAD_SIZE)
        lids = lids.to(closed)
        fit_noise(self.plain, opened, window, closed, lids)
        self.generator.copy_noise(self.plain)
        image = self.generator.render_window(opened, window, HEAD_SIZE)
        target = F.avg_pool2d(to_images(portrait.pixels[None]), CROP_PX // HEAD_SIZE)[(..., *window)].to(image)
        # The direction also moves the brows and the cheeks, so only the lids have a target.
        painted = target + lids * (image - target)
        return LAMBDA_L1 * FEATURE_WEIGHT * (painted - target).abs().mean() + self.lpips_loss(painted, target)
