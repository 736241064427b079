"""The detail encoder's losses. Each sample is computed in a random window of cells."""

from dataclasses import dataclass

import torch
import torch.nn.functional as F
from numpy.random import Generator
from torch import Tensor

from experiments.weights.detail.samples import Sample, as_tensor
from tempcons.base.resample import Window
from tempcons.networks.detail_encoder import (
    CELLS,
    HEAD_ROWS,
    SIZE,
    Detail,
    DetailEncoder,
    in_cells,
    large_images,
    run_block,
    with_map,
)
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, MobileStyleGAN
from tempcons.networks.perceptual import FeatureDistance
from tempcons.networks.thumbnail import Thumbnails

WINDOW = 10  # cells on a side
BORDER_PX = 10  # a window's border has no loss, unless it is the picture's
LARGE_WINDOW_PX = 48  # of the features at 128 px, from which a part is rendered at 512 px
# Large maps overwrite the features that a style acts on, and fine ones show through it.
MAP_PENALTIES = {16: 0.02, 32: 0.02, 64: 0.12, 128: 0.5}
LAMBDA_COARSE = 1.5
LAMBDA_STYLE = {"generated": 2.0, "sketch": 0.5, "strength": 14.0}
LAMBDA_LARGE = 0.6
LAMBDA_STEADY = 4.0
STRENGTH_GAIN = 1.2  # a style that lies a little off is best matched by a weaker one, so more of it is asked for
STRENGTH_PX = 4  # a style's effect on a photograph is compared in blocks of this side
MISMATCH = 0.25  # the comparison fades where the code's image differs from the photograph by more than this


def charbonnier(error: Tensor) -> Tensor:
    """Return the mean absolute error, rounded off near zero."""
    return (error.square() + 4e-5).sqrt().mean()


def random_cells(random: Generator, on_face: bool) -> Window:
    """Return a window that lies anywhere, or around the face."""
    last = CELLS - WINDOW
    top, left = random.integers([2, 1], [last + 1, last]) if on_face else random.integers(-1, last + 2, 2).clip(0, last)
    return slice(top, top + WINDOW), slice(left, left + WINDOW)


def interior(cells: Window) -> Tensor:
    """Return the mask (1, 1, h, w) of a window's pixels that have a loss."""
    step = SIZE // CELLS
    rows, columns = (
        slice(step * part.start + BORDER_PX * (part.start > 0), step * part.stop - BORDER_PX * (part.stop < CELLS))
        for part in cells
    )
    mask = torch.zeros(1, 1, SIZE, SIZE)
    mask[..., rows, columns] = 1
    return in_cells(mask, cells)


def render(generator: MobileStyleGAN, code: Tensor, cells: Window, maps: dict[int, Tensor]) -> Tensor:
    """Render a window (1, 3, h, w) with the maps of that window, or without any."""
    features = in_cells(generator.features(code, CELLS)[0], cells).contiguous(memory_format=torch.channels_last)
    if maps:
        features = with_map(features, maps[CELLS])
    for side in 32, 64, 128:
        features = run_block(generator, side, features, code, cells, maps.get(side))
    return generator.map_colours(generator.head(features, code[:, HEAD_ROWS]))


@dataclass(frozen=True)
class Losses:
    """Computes weighted losses by name."""

    network: DetailEncoder
    proxy: Thumbnails
    styles: dict[str, MobileStyleGAN]
    lpips: FeatureDistance

    def of_view(self, sample: Sample, cells: Window, random: Generator) -> tuple[dict[str, Tensor], Tensor]:
        """Return a sample's losses, and its plain and styled images (1 or 2, 3, h, w)."""
        detail: Detail = self.network(self.proxy, sample.frame(random), sample.code, cells)
        mask = interior(cells)
        picture = in_cells(as_tensor(sample.picture), cells)
        features = detail.features
        image = self.proxy.generator.head(features, sample.code[:, HEAD_ROWS])
        penalties = [weight * detail.maps[side].square().mean().float() for side, weight in MAP_PENALTIES.items()]
        losses = {
            "plain": self.distance(image, picture, mask),
            "coarse": LAMBDA_COARSE * charbonnier(F.avg_pool2d(mask * (detail.coarse_images - picture), 2)),
            "maps": torch.stack(penalties).sum(),
        }
        if sample.large is not None:
            losses["large"] = LAMBDA_LARGE * self.large_loss(
                features, sample.code, in_cells(sample.large, cells), random
            )
        if sample.style is None:
            return losses, image
        styled = render(self.styles[sample.style], sample.code, cells, detail.maps)
        mask = mask * in_cells(sample.visible, cells)
        if sample.styled is None:
            losses["strength"] = LAMBDA_STYLE["strength"] * self.strength_loss(styled, picture, mask, sample, cells)
        else:
            name = "generated" if sample.is_generated else "sketch"
            losses[name] = LAMBDA_STYLE[name] * self.distance(styled, in_cells(sample.styled, cells), mask)
        return losses, torch.cat([image, styled])

    def of_motion(self, sample: Sample, cells: Window, random: Generator) -> dict[str, Tensor]:
        """Return the losses of two views with other noise and a small shift. Their images should differ only by it."""
        down, right = random.integers(-3, 4, 2).tolist()
        losses, images = self.of_view(sample, cells, random)
        moved_losses, moved = self.of_view(sample.shifted((down, right)), cells, random)
        losses |= {name: (losses[name] + value) / 2 for name, value in moved_losses.items()}
        change = images[: len(moved)].roll((down, right), (2, 3)) - moved
        inner = slice(BORDER_PX, -BORDER_PX)
        return losses | {"steady": LAMBDA_STEADY * len(moved) * charbonnier(change[..., inner, inner])}

    def distance(self, image: Tensor, target: Tensor, mask: Tensor) -> Tensor:
        """Sum LPIPS and the errors of the pixels within a mask. Beyond the range of colours, a target is met."""
        is_met = (target.abs() > 0.995) & (image / target > 1)
        image = target.lerp(image, mask * ~is_met)
        with torch.no_grad():
            wanted = self.lpips.features(target)
        perceptual = self.lpips.distance_of_features(self.lpips.features(image), wanted).mean()
        return perceptual + 3 * charbonnier(image - target) + 4 * F.mse_loss(image, target)

    def strength_loss(self, styled: Tensor, picture: Tensor, mask: Tensor, sample: Sample, cells: Window) -> Tensor:
        """Ask that a style changes a photograph about as it changes its code's image.

        The encoder could otherwise learn to spare the styles only on generated faces.
        """
        assert sample.style is not None
        with torch.no_grad():
            before = render(self.proxy.generator, sample.code, cells, {}).clamp(-1, 1)
            after = render(self.styles[sample.style], sample.code, cells, {}).clamp(-1, 1)
            mismatch = F.avg_pool2d((before - picture).abs().mean(1, keepdim=True), STRENGTH_PX)
            weight = F.avg_pool2d(mask, STRENGTH_PX) * torch.exp(-((mismatch / MISMATCH) ** 2))
            wanted = (picture + STRENGTH_GAIN * (after - before)).clamp(-1, 1)
        return charbonnier(weight * F.avg_pool2d(styled - wanted, STRENGTH_PX))

    def large_loss(self, features: Tensor, code: Tensor, target: Tensor, random: Generator) -> Tensor:
        """Compare a part of the image at 512 px, which the generator's last blocks render instead of its head."""
        top, left = random.integers(4, features.shape[-1] - LARGE_WINDOW_PX - 3, 2)
        features = features[..., top : top + LARGE_WINDOW_PX, left : left + LARGE_WINDOW_PX]
        image = large_images(self.proxy.generator, features, code)
        scale = 2 * SIZE // BEFORE_HEAD
        target = target[..., scale * top :, scale * left :][..., : image.shape[2], : image.shape[3]]
        inner = (..., slice(2 * scale, -2 * scale), slice(2 * scale, -2 * scale))
        return self.distance(image[inner], target[inner], torch.ones(()))
