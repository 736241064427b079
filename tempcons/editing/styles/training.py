"""Fine-tune a generator until it renders people as their targets in a style."""

from typing import Any

import numpy as np
import torch
import torch.nn.functional as F
from pytorch_lightning.utilities.types import OptimizerLRScheduler
from torch import Tensor, nn

from tempcons.base.arrays import resized_square
from tempcons.base.frames import to_images
from tempcons.compositing.style_layer.frame_filter import CROP_PX
from tempcons.editing.styles.generated import NoisyGenerator, has_two_outputs
from tempcons.editing.styles.inverted import InvertedPeople
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.faces import mesh
from tempcons.networks.generator import FaceGenerator
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.training.module import PartialCheckpointModule, scheduled
from tempcons.networks.training.muon import Muon, is_kernel

# Training starts at this layer, of 16 px, which can still add ears. Training earlier layers loses the person's
# likeness.
FIRST_LAYER = 3
FROZEN_NAMES = "style.", "input.", "modulation", "noise"  # weights with one of these in their name are not trained
MOMENTUM = 0.9  # Muon's momentum for kernels
WINDOW = 0.5, 0.94  # height and width that a step renders, as fractions of the side
WINDOW_SPREAD = 0.12  # standard deviation of the window's distance from the nose, as a fraction of the side
FEATURES = mesh.LEFT_EYE, mesh.RIGHT_EYE, mesh.INNER_LIPS
GRID_PERIOD, GRID_CELLS = 8, 5  # the grid loss finds patterns that repeat every 8 px, over 5 periods
LAMBDA_L1, LAMBDA_GRID = 1.5, 6.0  # the weights of the losses, relative to LPIPS
FEATURE_WEIGHT = 4.0  # the extra weight of eyes and lips in the L1 loss


class PeopleTraining(PartialCheckpointModule):
    """Trains weights of a generator on people and their targets in a style.

    The data depend only on the seed and the step, so a resumed run sees the same.

    Args:
        generator: a copy of it is trained.
        codes: (N, L, D) the codes of the generated people.
        targets: the same people in the style.
        inverted: frames of inverted clips and their targets, which make up every second person.
    """

    trained = ("weights",)
    rate = 4e-3  # the learning rate, relative to each tensor's mean magnitude; kernels get twice as much

    def __init__(
        self,
        generator: FaceGenerator,
        codes: Tensor,
        targets: PortraitFolder,
        lpips: FeatureDistance,
        steps: int,
        seed: int = 0,
        inverted: InvertedPeople | None = None,
    ) -> None:
        super().__init__()
        self.generator = NoisyGenerator(generator)
        self.lpips = lpips
        self.codes = codes
        self.targets = targets
        self.inverted = inverted
        self.steps = steps
        self.seed = seed
        weights = self.trained_weights()
        self.base = {name: weight.clone() for name, weight in weights.items()}
        self.weights = nn.ParameterList(weights.values()).requires_grad_(True)

    def trained_weights(self) -> dict[str, nn.Parameter]:
        """Return the weights of the generator's copy that are trained, by name."""
        raise NotImplementedError

    def select(self, number: int) -> tuple[Tensor, AlignedPortrait]:
        """Give the generator the noise of the person with any number; return their code (1, L, D) and target."""
        if self.inverted is not None:
            number, is_inverted = divmod(number, 2)
            if is_inverted:
                index = int(np.random.default_rng([self.seed, number]).integers(len(self.inverted)))
                frame = self.inverted.frames[index]
                self.generator.select_inverted(frame.generator, frame.code)
                return frame.code.to(self.device), self.inverted[index]
        number %= len(self.codes)
        self.generator.select(number)
        return self.codes[[number]].to(self.device), self.targets[number]

    def configure_optimizers(self) -> OptimizerLRScheduler:
        """Return Muon with a cosine schedule, at rates relative to each tensor's scale, which varies a hundredfold."""
        groups = []
        for weight, base in zip(self.weights, self.base.values(), strict=True):
            lr = self.rate * base.abs().mean().item()
            options = {"lr": 2 * lr, "momentum": MOMENTUM} if is_kernel(weight) else {"lr": lr}
            groups.append({"params": [weight], **options})
        return scheduled(Muon(groups, betas=(0.9, 0.99), fused=True), self.steps, "cosine")

    def lpips_loss(self, image: Tensor, target: Tensor) -> Tensor:
        """Return the mean LPIPS of images (B, 3, H, W), which may exceed [-1, 1]."""
        return self.lpips.distance_of_features(self.lpips.features(image), self.lpips.features(target)).mean()

    def differences(self) -> dict[str, Tensor]:
        """Return the trained weights minus the generator's own."""
        pairs = zip(self.base.items(), self.weights, strict=True)
        return {name: weight.detach().cpu() - base for (name, base), weight in pairs}


class StyleTraining(PeopleTraining):
    """Minimises LPIPS and L1 between a window of one person's image and of their target, per step.

    As the window lies anywhere, the stride of the perceptual network prints no grid into the skin.
    """

    def trained_weights(self) -> dict[str, nn.Parameter]:
        """Return the kernels and biases from ``FIRST_LAYER`` on. The layers that modulate them stay frozen."""
        network = self.generator.network
        frozen = {id(p) for layer in network.convolutions()[:FIRST_LAYER] for p in layer.parameters()}
        return {
            name: weight
            for name, weight in network.named_parameters()
            if id(weight) not in frozen and not any(part in name for part in FROZEN_NAMES)
        }

    def training_step(self, batch: Any, batch_idx: int) -> Tensor:
        random = np.random.default_rng([self.seed, self.global_step])
        code, portrait = self.select(self.global_step)
        centre = random.normal(portrait.points[mesh.NOSE_TIP, :2] / CROP_PX - [0, 0.04], WINDOW_SPREAD)
        image, target, weight = self.render_pair(code, portrait, centre)
        loss = LAMBDA_L1 * (weight * (image - target).abs()).mean()
        loss = loss + LAMBDA_GRID * grid_loss(image - target, GRID_PERIOD, GRID_CELLS)
        loss = loss + self.lpips_loss(image, target)
        self.log("loss", loss.detach(), on_step=False, on_epoch=True, batch_size=1)
        return loss

    def render_pair(self, code: Tensor, portrait: AlignedPortrait, centre: np.ndarray) -> tuple[Tensor, Tensor, Tensor]:
        """Return a window (1, 3, h, w) of the image, the same window of its target, and the pixels' weights."""
        network = self.generator.network
        if isinstance(network, MobileStyleGAN) and has_two_outputs(network):
            size = network.size
            rows, columns = window_around(centre, WINDOW, size)
            image = network.render_window(code, rows, columns, size)
        else:  # this network renders the whole image anyway
            size = CROP_PX
            rows, columns = window_around(centre, (0.97, 0.97), size)
            image = F.interpolate(network.synthesis(code), size, mode="area")[..., rows, columns]
        target = F.avg_pool2d(to_images(portrait.pixels[None]), CROP_PX // size)[..., rows, columns]
        return image, target.to(image), pixel_weights(portrait, size)[rows, columns].to(image)

    def add_differences(self, differences: dict[str, Tensor]) -> None:
        """Add the result of an earlier training to the weights."""
        for name, weight in zip(self.base, self.weights, strict=True):
            weight.data += differences.get(name, 0)


def grid_loss(error: Tensor, period: int, cells: int) -> Tensor:
    """Return the amplitude of the patterns in an error (B, 3, H, W) that repeat every ``period`` px, ``cells`` times.

    Upsampling renders such patterns easily, and LPIPS takes them for the texture of skin.
    """
    whole = error[..., : error.shape[-2] // period * period, : error.shape[-1] // period * period]
    phases = F.pixel_unshuffle(whole, period)
    phases = F.avg_pool2d(phases, min(cells, *phases.shape[-2:])).unflatten(1, (3, -1))
    return (phases - phases.mean(2, keepdim=True)).abs().mean()


def window_around(centre: np.ndarray, extent: tuple[float, float], size: int) -> tuple[slice, slice]:
    """Return rows and columns around a point (x, y), reflected into the image. Both are fractions of its side."""
    sides = np.rint(size * np.array(extent))
    room = size - sides
    top, left = (room - abs(room - (size * centre[::-1] - sides / 2) % (2 * room))).astype(int).tolist()
    return slice(top, top + int(sides[0])), slice(left, left + int(sides[1]))


def pixel_weights(portrait: AlignedPortrait, size: int) -> Tensor:
    """Return weights (size, size) that favour eyes and lips, and whatever the style adds next to the face."""
    added = 0 if portrait.added is None else torch.from_numpy(resized_square(portrait.added, size)[..., 0])
    weights = torch.ones(size, size) + FEATURE_WEIGHT * added
    axis = torch.arange(size) / size
    for contour in FEATURES:
        x, y = portrait.points[contour, :2].mean(0) / CROP_PX
        down = (-(((axis - y) / 0.04) ** 2)).exp()
        across = (-(((axis - x) / 0.07) ** 2)).exp()
        weights += FEATURE_WEIGHT * torch.outer(down, across)
    return weights
