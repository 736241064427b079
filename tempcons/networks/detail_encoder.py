"""The detail encoder gives the noise maps with which the default generator renders a frame from an inexact code.

It corrects the generator's features from coarse to fine. Each stage reads the features that the earlier corrections
have led to, and the last one also sees the image that they give. So the fine maps hold only what is left, and a style,
which acts on the coarse features, finds the frame's own eyes and mouth there.

Related work: Wang et al., "High-Fidelity GAN Inversion for Image Attribute Editing", CVPR 2022.
"""

from typing import NamedTuple

import torch
import torch.nn.functional as F
from kornia.filters import gaussian_blur2d
from torch import Tensor, nn

from tempcons.base.resample import Window
from tempcons.networks.generator import LEAKY_SLOPE
from tempcons.networks.mobile_stylegan import BEFORE_HEAD, CHANNELS, HEAD_SIZE, MobileStyleGAN, scaled_window
from tempcons.networks.thumbnail import Thumbnails

SIZE = HEAD_SIZE  # the side in px of the frames that it reads, at any size of the generator
CELLS = 16  # the side in px of the coarsest map; a window is made of its pixels
ALL_CELLS = slice(0, CELLS), slice(0, CELLS)
LAYERS = {16: 4, 32: 6, 64: 8, 128: 10}  # by side in px, the generator's layer that gets a map
WIDTHS = {16: 128, 32: 96, 64: 64, 128: 40}  # by side in px, the encoder's channels
HEAD_ROWS = slice(11, 14)  # the rows of a code that the generator's head reads
ERROR_GAIN = 3.0  # brings the difference of two similar images to the scale of an image


class Detail(NamedTuple):
    """The result of the encoder for B frames, or for a window of them."""

    maps: dict[int, Tensor]  # (B, C, H, W) by the side of the full map; each replaces its layer's noise
    coarse_features: Tensor  # (B, C, H, W) the generator's features at 128 px without the finest map
    coarse_images: Tensor  # (B, 3, 2H, 2W) its images from these

    @property
    def features(self) -> Tensor:
        """The generator's features at 128 px with all maps."""
        return with_map(self.coarse_features, self.maps[BEFORE_HEAD])


def in_cells(values: Tensor, cells: Window) -> Tensor:
    """Crop square images or maps (..., S, S) to a window of cells."""
    return values[(..., *scaled_window(cells, values.shape[-1] // CELLS))]


def run_block(generator: MobileStyleGAN, side: int, x: Tensor, w: Tensor, cells: Window, maps: Tensor | None) -> Tensor:
    """Compute a generator's features at ``side`` px from those ``x`` of half that size, in a window of cells."""
    layer = LAYERS[side]
    noise = in_cells(generator.const_noises()[layer - 1], cells)
    features: Tensor = generator.blocks[layer // 2 - 1](x, w[:, layer - 1 : layer + 1], [noise, maps])
    return features


def with_map(features: Tensor, maps: Tensor) -> Tensor:
    """Return the features that a layer gives with a noise map, from those that it gives without any."""
    return F.leaky_relu_(_before_activation(features).add_(maps), LEAKY_SLOPE)


def _before_activation(features: Tensor) -> Tensor:
    return F.leaky_relu(features, 1 / LEAKY_SLOPE)


def large_images(generator: MobileStyleGAN, features: Tensor, w: Tensor) -> Tensor:
    """Render features (B, C, H, W) at 128 px with the last blocks, without noise, as (B, 3, 4H, 4W)."""
    row = HEAD_ROWS.start
    for block in generator.blocks[-2:]:
        features = block(features, w[:, row : row + 2], [None, None])
        row += 2
    images: Tensor = generator.output(features, w[:, row], 3)
    return images.to(w.dtype)


class Residual(nn.Module):
    """Two 3x3 convolutions and a skip connection."""

    def __init__(self, width: int) -> None:
        super().__init__()
        self.conv1 = nn.Conv2d(width, width, 3, padding=1)
        self.conv2 = nn.Conv2d(width, width, 3, padding=1)

    def forward(self, x: Tensor) -> Tensor:
        return x.add(self.conv2(F.leaky_relu(self.conv1(x), LEAKY_SLOPE)), alpha=0.5)


class MapStage(nn.Module):
    """Computes the map of one resolution. A gate can erase the generator's own features, as a hand over them needs.

    The finest stage has no gate, because the coarser ones have done that work where it costs less.
    """

    def __init__(self, side: int, depth: int) -> None:
        super().__init__()
        width = WIDTHS[side]
        self.below = nn.Conv2d(WIDTHS[side // 2], width, 1) if side > CELLS else None
        self.read = nn.Conv2d(CHANNELS[side], width, 1)
        self.mix = nn.Sequential(*(Residual(width) for _ in range(depth)))
        self.write = nn.Conv2d(width, CHANNELS[side], 1, bias=False)
        self.gate = nn.Conv2d(width, 1, 1) if side < BEFORE_HEAD else None
        nn.init.normal_(self.write.weight, std=0.004)

    def forward(self, seen: Tensor, below: Tensor | None, features: Tensor) -> tuple[Tensor, Tensor]:
        """Return the hidden state and the map.

        Args:
            seen: what the encoder has read from the frames at this resolution.
            below: the hidden state of the coarser stage.
            features: the generator's, without the map.
        """
        hidden = seen + self.read(features)
        if self.below is not None:
            hidden = hidden + F.interpolate(self.below(below), scale_factor=2, mode="bilinear")
        hidden = self.mix(hidden)
        maps = self.write(hidden)
        if self.gate is not None:
            maps = maps.addcmul(torch.sigmoid(self.gate(hidden) - 2), _before_activation(features), value=-1)
        return hidden, maps


class DetailEncoder(nn.Module):
    """Computes the noise maps of frames. It is convolutional, so it can compute a window of them."""

    def __init__(self) -> None:
        super().__init__()
        self.down64 = nn.Conv2d(9, WIDTHS[64], 4, 2, 1)
        self.down32 = nn.Conv2d(WIDTHS[64], WIDTHS[32], 4, 2, 1)
        self.down16 = nn.Conv2d(WIDTHS[32], WIDTHS[16], 4, 2, 1)
        self.down128 = nn.Conv2d(6, WIDTHS[128], 4, 2, 1)
        # What a map does to the image depends on the styles of the generator's head.
        self.head_styles = nn.Linear(CHANNELS[4], WIDTHS[128])
        self.stages = nn.ModuleDict({str(side): MapStage(side, 2 if side <= 32 else 1) for side in LAYERS})
        nn.init.zeros_(self.head_styles.weight)
        nn.init.zeros_(self.head_styles.bias)
        self.to(memory_format=torch.channels_last)  # type: ignore[call-overload]

    def forward(self, proxy: Thumbnails, frames: Tensor, w: Tensor, cells: Window = ALL_CELLS) -> Detail:
        """Encode aligned frames (B, 3, SIZE, SIZE) in [-1, 1] for their codes (B, L, D).

        Args:
            proxy: the published generator with its low-resolution proxy.
            cells: the window to compute. Its outermost cell differs from that of the entire frame.
        """
        generator = proxy.generator
        frames = in_cells(frames, cells).contiguous(memory_format=torch.channels_last)
        features = in_cells(generator.features(w, CELLS)[0], cells).contiguous(memory_format=torch.channels_last)
        preview = proxy.head(run_block(generator, 32, features, w, cells, None), w).clamp(-1, 1)
        small = F.avg_pool2d(frames, 2)
        seen = {64: self.down64(torch.cat([small, preview, ERROR_GAIN * (small - preview)], 1))}
        seen[32] = self.down32(F.leaky_relu(seen[64], LEAKY_SLOPE))
        seen[16] = self.down16(F.leaky_relu(seen[32], LEAKY_SLOPE))

        maps = {}
        hidden = None
        for side in 16, 32, 64:
            hidden, maps[side] = self.stages[str(side)](seen[side], hidden, features)
            features = run_block(generator, 2 * side, with_map(features, maps[side]), w, cells, None)

        coarse_images = generator.head(features, w[:, HEAD_ROWS])
        if not generator.uses_head:  # the last blocks give other colours than the head, so the goal makes up for that
            large = F.avg_pool2d(large_images(generator, features, w), 2)
            frames = frames - gaussian_blur2d(large - coarse_images, (7, 7), (1.5, 1.5))
        seen[128] = self.down128(torch.cat([frames, ERROR_GAIN * (frames - coarse_images)], 1))
        gains = 1 + self.head_styles(w[:, HEAD_ROWS].mean(1) - proxy.head.mean)
        _, maps[128] = self.stages["128"](seen[128] * gains[..., None, None], hidden, features)
        return Detail(maps, features, coarse_images)
