"""Train the layers above 128 px of a styled generator, so that 512 and 1024 px show the head's face with more detail.

The trunk, which makes the features at 128 px, and the 256 px head are frozen. The style at 256 px doesn't change.
"""

from functools import lru_cache
from typing import Any, NamedTuple

import cv2
import numpy as np
import torch
import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor, nn

from tempcons.base.arrays import blur, pixel_grid, resized_square, sample
from tempcons.base.frames import to_frames
from tempcons.compositing.style_layer.frame_filter import CROP_PX, luma
from tempcons.editing.styles.training import PeopleTraining, grid_loss, pixel_weights, window_around
from tempcons.faces import mesh
from tempcons.networks.flow import DISFlow
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, HEAD_SIZE, MobileStyleGAN, scaled_window
from tempcons.networks.training.losses import laplacian, sharpness_loss

FULL_SIZE = 2 * CROP_PX  # the side in px of the generator's largest images
# A step renders a window of the height and width WINDOW. Its distance from the nose has the standard deviation
# WINDOW_SPREAD. Both are fractions of the image's side.
WINDOW, WINDOW_SPREAD = (0.375, 0.375), 0.18
# A person's features take 16 MB, and computing them takes longer than a step. So the steps sample from POOL people, of
# whom one is replaced every STEPS_PER_PERSON steps.
POOL, STEPS_PER_PERSON = 24, 10
# An unsharp mask on the head's image, with its blur in px. Without it, the edges that an inversion keeps in its noise
# maps come out softer than the head renders them.
SHARPENING, SHARPENING_SIGMA = 0.5, 1.0
DETAIL_SIGMA = 1.5  # detail finer than this blur, in px at CROP_PX, comes from the target
GRID_PERIOD, GRID_CELLS = 4, 12  # the grid loss finds patterns that repeat every 4 px at CROP_PX, over 12 periods
# Grain is measured in blocks of GRAIN_BLOCK px at CROP_PX. GRAIN_FLOOR is the Laplacian that rounding leaves in a flat
# area, on the [-1, 1] scale.
GRAIN_BLOCK, GRAIN_FLOOR = 8, 0.02
# The weights of the losses, relative to LPIPS, which has the same weight at both sizes.
LAMBDA_L1, LAMBDA_SHARP, LAMBDA_GRID, LAMBDA_GRAIN, LAMBDA_BANDS = 1.0, 0.4, 20.0, 0.5, 4.0


class TrainingPerson(NamedTuple):
    """What the steps need of one person. Images are (1, 3, S, S) in [-1, 1]."""

    code: Tensor  # (1, L, D)
    features: Tensor  # (1, C, BEFORE_HEAD, BEFORE_HEAD)
    coarse: Tensor  # the image of the generator's 256 px head
    fine: Tensor  # ``coarse`` enlarged to CROP_PX, with the detail of the target
    weights: Tensor  # (HEAD_SIZE, HEAD_SIZE) the loss weight of each pixel
    nose: np.ndarray  # (2,) x and y as fractions of the side


class DetailTraining(PeopleTraining):
    """Fits a window of one person's image per step: to the head's image at 256 px, and to their target at 512 px.

    The generator is a MobileStyleGAN with a head, and is trained after :meth:`add_differences`. There are no targets
    at 1024 px. The wavelet bands for that size learn to interpolate the image of 512 px.
    """

    rate = 8e-3

    def __init__(self, *args: Any, **kwargs: Any) -> None:
        super().__init__(*args, **kwargs)
        self.start: dict[str, Tensor] = {}
        self.person = lru_cache(POOL + 8)(self._prepare)

    def trained_weights(self) -> dict[str, nn.Parameter]:
        """Return the kernels and biases above ``BEFORE_HEAD`` px. The weights that modulate them stay frozen."""
        layers = *self.network.blocks[list(self.network.channels).index(BEFORE_HEAD) :], self.network.output
        late = {id(parameter) for layer in layers for parameter in layer.parameters()}
        return {
            name: parameter
            for name, parameter in self.network.named_parameters()
            if id(parameter) in late and not name.endswith(("modulation.weight", "noise.weight"))
        }

    @property
    def network(self) -> MobileStyleGAN:
        assert isinstance(self.generator.network, MobileStyleGAN)
        return self.generator.network

    def training_step(self, batch: Any, batch_idx: int) -> Tensor:
        random = np.random.default_rng([self.seed, self.global_step])
        number = int(self.global_step // STEPS_PER_PERSON + random.integers(POOL))
        person = self.person(number % len(self.codes) if self.inverted is None else number)
        window = window_around(random.normal(person.nose - [0, 0.06], WINDOW_SPREAD), WINDOW, HEAD_SIZE)
        full = self.network.render_window(person.code, *scaled_window(window, 4), FULL_SIZE, start=person.features)
        fine = F.avg_pool2d(full, 2)
        coarse = F.avg_pool2d(fine, 2)
        head = person.coarse[(..., *window)]
        target = person.fine[(..., *scaled_window(window, 2))]
        top, left = random.integers(2, size=2)  # a random offset keeps the stride of LPIPS from printing a grid
        error = F.avg_pool2d((fine - target).abs(), 2) + (coarse - head).abs()
        loss = self.lpips_loss(coarse, head) + self.lpips_loss(fine[..., top:, left:], target[..., top:, left:])
        loss = loss + LAMBDA_L1 * (person.weights[window] * error).mean() + LAMBDA_SHARP * sharpness_loss(coarse, head)
        loss = loss + LAMBDA_GRID * grid_loss(fine - target, GRID_PERIOD, GRID_CELLS)
        loss = loss + LAMBDA_GRAIN * grain_loss(fine, target)
        loss = loss + LAMBDA_BANDS * interpolation_loss(full)
        self.log("loss", loss.detach(), on_step=False, on_epoch=True, batch_size=1)
        return loss

    def add_differences(self, differences: dict[str, Tensor]) -> None:
        """Add the style whose detail is learned to the weights."""
        self.start = differences
        state = self.network.state_dict()
        for name, difference in differences.items():
            state[name].add_(difference)

    def differences(self) -> dict[str, Tensor]:
        """Return the style's differences. Those of the frozen layers are the very tensors that were added."""
        return self.start | super().differences()

    @torch.no_grad()
    def _prepare(self, number: int) -> TrainingPerson:
        code, portrait = self.select(number)
        features = self.network.features(code, BEFORE_HEAD)
        coarse = self.network.synthesis_from(features, code).float()
        coarse = (coarse + SHARPENING * (coarse - gaussian_blur2d(coarse, 7, (SHARPENING_SIGMA,) * 2))).clamp(-1, 1)
        fine = torch.from_numpy(with_detail(to_frames(coarse)[0], portrait.pixels)).permute(2, 0, 1)[None] / 127.5 - 1
        weights = pixel_weights(portrait, HEAD_SIZE)
        nose = portrait.points[mesh.NOSE_TIP, :2] / CROP_PX
        return TrainingPerson(code, features[0], coarse, fine.to(coarse), weights.to(coarse), nose)


def with_detail(image: np.ndarray, target: np.ndarray) -> np.ndarray:
    """Enlarge an image (S, S, 3) uint8 to the size of a target (2S, 2S, 3) uint8, and give it the target's detail.

    The generator places edges up to a few pixels from where the target has them, so the target is first warped.

    Returns:
        (2S, 2S, 3) float32 from 0 to 255.
    """
    size = len(target)
    enlarged = resized_square(image.astype(np.float32), size)
    target = target.astype(np.float32)
    flow = DISFlow(upscale=1).estimate(*(luma(blur(x, 1.0)).clip(0, 255).astype(np.uint8) for x in (enlarged, target)))
    warped = sample(target, pixel_grid(target.shape) + blur(flow, 3.0), cv2.INTER_LANCZOS4)
    return (warped + blur(enlarged - warped, DETAIL_SIGMA)).clip(0, 255)


def interpolation_loss(images: Tensor) -> Tensor:
    """Return the L1 distance of the Haar details of images (B, 3, H, W) from those of a bicubic interpolation."""
    error = images - F.interpolate(F.avg_pool2d(images.detach(), 2), scale_factor=2, mode="bicubic")
    return (error - F.interpolate(F.avg_pool2d(error, 2), scale_factor=2)).abs().mean()


def grain_loss(images: Tensor, targets: Tensor) -> Tensor:
    """Return the fine detail that images (B, 3, H, W) have beyond their targets', as a fraction of the latter."""
    detail, allowed = (
        (F.avg_pool2d(laplacian(x).square().mean(1), GRAIN_BLOCK) + 1e-8).sqrt() for x in (images, targets)
    )
    return (F.relu(detail - allowed) / (allowed + GRAIN_FLOOR)).mean()
