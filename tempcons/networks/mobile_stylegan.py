"""MobileStyleGAN: a small network distilled from StyleGAN2, which takes the same latent codes.

Convolutions are separable: a depthwise 3x3 one, then a pointwise one. Upsampling is an inverse Haar transform, and so
is the output.

At 512 px an image is the low band, which is the mean of each 2x2 pixels. At 256 px a small head takes the place of the
last blocks.

Source: Belousov, "MobileStyleGAN: A Lightweight Convolutional Neural Network for High-Fidelity Image Synthesis",
arXiv:2104.04767; the head is ours.
"""

import math
from collections.abc import Sequence
from itertools import count, pairwise
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.resample import Window
from tempcons.networks.generator import LEAKY_SLOPE, ConstantInput, EqualLinear, FaceGenerator, Features, Noise
from tempcons.networks.styled_mix import styled_mix

HEAD_SIZE, HEAD_WIDTHS = 256, (128, 96)  # the side in px of the head's images, and its layers' channels
BEFORE_HEAD = HEAD_SIZE // 2  # the side in px of the features that the head takes
# Tuning the layers above this size changes only texture, and accounts for half of the cost of a step.
MAX_TUNED_SIZE = 128  # px
# Learning rate of depthwise kernels and biases, relative to the pointwise kernels. At the same rate, a generator that
# is tuned on a clip without glasses can no longer render any.
SLOW_LR_MUL = 0.1
# The margin of a window in px of a block's input: one for its two convolutions, and one for all later layers.
RECEPTIVE_MARGIN = 2
CHANNELS = {4: 512, 8: 512, 16: 512, 32: 512, 64: 512, 128: 256, 256: 128, 512: 64}


def inverse_haar(bands: Tensor) -> Tensor:
    """Invert one level of Haar bands (B, 4C, H, W) to images (B, C, 2H, 2W) in channels-last layout.

    The C low-pass bands come first, then C each of the vertical, horizontal and diagonal details. The bands are halved,
    so the low-pass band is the mean of 2x2 pixels.
    """
    low, vertical, horizontal, diagonal = bands.permute(0, 2, 3, 1).chunk(4, dim=3)
    upper = _left_and_right(low + vertical, horizontal + diagonal)
    lower = _left_and_right(low - vertical, horizontal - diagonal)
    return torch.stack([upper, lower], dim=2).flatten(1, 2).permute(0, 3, 1, 2)


def _left_and_right(mean: Tensor, detail: Tensor) -> Tensor:
    """Interleave the sums and the differences of two bands (B, H, W, C) to (B, H, 2W, C)."""
    return torch.stack([mean + detail, mean - detail], dim=3).flatten(2, 3)


def cells_around(window: Window, size: int, side: int, margin: int) -> Window:
    """Return the part of a map of ``side`` px under a window of an image of ``size`` px, with a margin in the map."""
    rows, columns = (
        slice(max(0, part.start * side // size - margin), min(side, math.ceil(part.stop * side / size) + margin))
        for part in window
    )
    return rows, columns


def scaled_window(window: Window, factor: int) -> Window:
    """Return the same window in an image that is ``factor`` times as large."""
    rows, columns = (slice(factor * part.start, factor * part.stop) for part in window)
    return rows, columns


def _within(window: Window, outer: Window) -> Window:
    """Return a window relative to the corner of a larger one."""
    rows, columns = (slice(a.start - b.start, a.stop - b.start) for a, b in zip(window, outer, strict=True))
    return rows, columns


def _crop(x: Tensor, window: Window) -> Tensor:
    """Crop features (B, C, H, W). Unlike a slice, negative padding keeps the gradient in channels-last layout."""
    rows, columns = window
    return F.pad(x, (-columns.start, columns.stop - x.shape[3], -rows.start, rows.stop - x.shape[2]))


class SeparableConv(nn.Module):
    """Modulation, a depthwise 3x3 convolution, a pointwise one, noise, bias, leaky ReLU.

    Weights are scaled by their fan-in, as StyleGAN2's are, so that learning rates mean the same.
    """

    def __init__(self, in_channel: int, out_channel: int, style_dim: int) -> None:
        super().__init__()
        self.modulation = EqualLinear(style_dim, in_channel, bias_init=1.0)
        self.spatial = nn.Parameter(torch.randn(in_channel, 1, 3, 3) / (3 * SLOW_LR_MUL))
        self.weight = nn.Parameter(torch.randn(out_channel, in_channel, 1, 1))
        self.noise = nn.ParameterDict({"weight": torch.zeros(1)})
        self.bias = nn.Parameter(torch.zeros(out_channel))
        self.scale = 1 / math.sqrt(in_channel)

    def forward(self, x: Tensor, w: Tensor, noise: Tensor | None = None, window: Window | None = None) -> Tensor:
        """(B, C, H, W) features and (B, D) codes to (B, C', H, W) features, or to a window of them."""
        x = F.conv2d(x, (self.spatial * SLOW_LR_MUL).to(x.dtype), padding=1, groups=x.shape[1])
        if window is not None:
            x = _crop(x, window)
            noise = None if noise is None else noise[(..., *window)]
        if noise is not None and noise.shape[1] == 1:  # a per-channel map already includes its weight
            noise = self.noise["weight"] * noise
        return styled_mix(x, self.weight.flatten(1), self.modulation(w) * self.scale, self.bias * SLOW_LR_MUL, noise)


class FirstConv(nn.Module):
    """The first layer, at 4x4: like :class:`SeparableConv`, but with one ordinary 3x3 convolution."""

    def __init__(self, channel: int, style_dim: int) -> None:
        super().__init__()
        self.modulation = EqualLinear(style_dim, channel, bias_init=1.0)
        self.weight = nn.Parameter(torch.randn(channel, channel, 3, 3))
        self.noise = nn.ParameterDict({"weight": torch.zeros(1)})
        self.bias = nn.Parameter(torch.zeros(channel))
        self.scale = 1 / math.sqrt(channel * 9)

    def forward(self, x: Tensor, w: Tensor, noise: Tensor | None) -> Tensor:
        style = self.modulation(w)[:, :, None, None] * self.scale
        patches = F.unfold(x * style, 3, padding=1).mT  # conv2d would rearrange 2 million weights for 16 pixels
        x = F.linear(patches.contiguous(), self.weight.flatten(1), self.bias * SLOW_LR_MUL).mT.reshape(x.shape)
        return F.leaky_relu(x if noise is None else x + self.noise["weight"] * noise, LEAKY_SLOPE)


class Block(nn.Module):
    """Doubles the resolution of the features, driven by two rows of the codes."""

    def __init__(self, in_channel: int, out_channel: int, style_dim: int) -> None:
        super().__init__()
        self.modulation = EqualLinear(style_dim, in_channel, bias_init=1.0)
        self.conv1 = SeparableConv(in_channel // 4, out_channel, style_dim)
        self.conv2 = SeparableConv(out_channel, out_channel, style_dim)

    def forward(self, x: Tensor, w: Tensor, noises: Sequence[Tensor | None], window: Window | None = None) -> Tensor:
        """Features (B, C, H, W) to (B, C', 2H, 2W), or to a window of them."""
        style = self.modulation(w[:, 0])[:, :, None, None].to(x.dtype) / 2
        x = self.conv1(inverse_haar(x * style), w[:, 0], noises[0])
        return self.conv2(x, w[:, 1], noises[1], window)


class ToBands(nn.Module):
    """Maps features to the wavelet bands of an RGB image; the 3 low-pass bands come first."""

    def __init__(self, in_channel: int, style_dim: int) -> None:
        super().__init__()
        self.modulation = EqualLinear(style_dim, in_channel, bias_init=1.0)
        self.weight = nn.Parameter(torch.randn(12, in_channel, 1, 1))
        self.bias = nn.Parameter(torch.zeros(12))
        self.scale = 1 / math.sqrt(in_channel)

    def forward(self, x: Tensor, w: Tensor, bands: int) -> Tensor:
        """Return the first ``bands`` wavelet bands (B, bands, H, W), halved."""
        x = x * self.modulation(w)[:, :, None, None].to(x.dtype)
        return F.conv2d(x, self.weight[:bands] * (self.scale / 2), self.bias[:bands] / 2)


class OutputHead(nn.Module):
    """Renders ``HEAD_SIZE`` px from features of half that size; it is distilled from the blocks that it replaces."""

    def __init__(self, in_channel: int, style_dim: int) -> None:
        super().__init__()
        self.conv1 = SeparableConv(in_channel, HEAD_WIDTHS[0], style_dim)
        self.conv2 = SeparableConv(*HEAD_WIDTHS, style_dim)
        self.output = ToBands(HEAD_WIDTHS[1], style_dim)

    def forward(self, x: Tensor, w: Tensor) -> Tensor:
        """Features (B, C, H, W) and codes (B, 3, D) to (B, 3, 2H, 2W)."""
        x = self.conv2(self.conv1(x, w[:, 0]), w[:, 1])
        return inverse_haar(self.output(x, w[:, 2], 12).to(w.dtype))


class MobileStyleGAN(FaceGenerator):
    """The MobileStyleGAN generator.

    Args:
        size: side of the images in px: twice that of the last features, the same, or ``HEAD_SIZE``.
        channels: channels by resolution; None: the published ones.
        n_latent: rows of the teacher's codes; the last one is not read.
        style_dim, n_mlp: see :class:`FaceGenerator`.
    """

    spare_row = True
    blocks: Any  # a ModuleList of Block
    head: Any  # a Head, or None if the network has no features of its input size

    def __init__(
        self,
        size: int = 1024,
        channels: dict[int, int] | None = None,
        style_dim: int = 512,
        n_mlp: int = 8,
        n_latent: int = 18,
    ) -> None:
        super().__init__(size, n_latent, style_dim, n_mlp, None)
        self.channels = dict(channels or CHANNELS)
        first = self.channels[4]
        last = self.channels[max(self.channels)]
        self.input = ConstantInput(first)
        self.conv1 = FirstConv(first, style_dim)
        self.blocks = nn.ModuleList(Block(a, b, style_dim) for a, b in pairwise(self.channels.values()))
        self.output = ToBands(last, style_dim)
        self.head = OutputHead(self.channels[BEFORE_HEAD], style_dim) if BEFORE_HEAD in self.channels else None
        self.add_noises()

    @property
    def uses_head(self) -> bool:
        """Whether the head renders the images."""
        return self.size == HEAD_SIZE and self.head is not None

    def run_blocks(self, features: Features, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        (x,) = features
        for row, _, block in self._blocks(x.shape[-1], min(size, BEFORE_HEAD) if self.uses_head else size):
            x = self.run(block, x, w[:, row : row + 2], noises[row : row + 2])
        return (x,)

    def _blocks(self, above: int, size: int) -> list[tuple[int, int, Block]]:
        """Return first row, resolution and block for the resolutions after ``above``, up to ``size`` px."""
        blocks = zip(count(1, 2), list(self.channels)[1:], self.blocks, strict=False)
        return [entry for entry in blocks if above < entry[1] <= size]

    def render_window(
        self,
        w: Tensor,
        rows: slice,
        columns: slice,
        size: int | None = None,
        *,
        noise: Noise = "const",
        start: Tensor | None = None,
    ) -> Tensor:
        """Render a window (B, 3, h, w) of the images, computing only the features in its receptive field.

        Args:
            w: (B, L, D) codes.
            size: side of the full images in px; None for the generator's size.
            start: (B, C, S, S) features of the full images to go on from; None starts at the input.
        """
        size = size or self.size
        last = BEFORE_HEAD if self.uses_head and size == HEAD_SIZE else min(size, max(self.channels))
        noises = self.noises_for_window(w, (rows, columns), size, noise)
        x, inner = self.window_features(w, (rows, columns), size, last, noises, start)
        return self.map_colours(self._image(x, w, last, size)[(..., *inner)])

    def noises_for_window(self, w: Tensor, window: Window, size: int, noise: Noise) -> Sequence[Tensor | None]:
        """Like :meth:`noises_of`, but the maps need to be right only around a window of images of ``size`` px."""
        return self.noises_of(w, noise)

    def window_features(
        self, w: Tensor, window: Window, size: int, last: int, noises: Sequence[Tensor | None], start: Tensor | None
    ) -> tuple[Tensor, Window]:
        """Return the features at ``last`` px that a window of an image depends on, and its slices in their output."""
        start = self._features_from_input(w, noises, 4)[0] if start is None else start
        field = cells_around(window, size, start.shape[-1], RECEPTIVE_MARGIN)
        x = _crop(start, field)
        for row, side, block in self._blocks(start.shape[-1], last):
            upsampled = scaled_window(field, 2)
            field = cells_around(window, size, side, RECEPTIVE_MARGIN)
            window_noises = [None if maps is None else maps[(..., *upsampled)] for maps in noises[row : row + 2]]
            x = self.run(block, x, w[:, row : row + 2], window_noises, _within(field, upsampled))
        return x, _within(window, scaled_window(field, size // last))

    def to_image(self, features: Features, w: Tensor) -> Tensor:
        (x,) = features
        return self._image(x, w, x.shape[-1], self.size)

    def _image(self, x: Tensor, w: Tensor, side: int, size: int) -> Tensor:
        """Convert features of ``side`` px, or a window of them, to images of ``size`` px."""
        row = 2 * list(self.channels).index(side) + 1
        if self.uses_head and size == HEAD_SIZE:
            image: Tensor = self.head(x, w[:, row : row + 3])
            return image
        image = self.output(x, w[:, row], 12 if size > side else 3).to(w.dtype)
        return (inverse_haar(image) if size > side else image).contiguous()

    def layer_parameters(self, first: int) -> list[nn.Parameter]:
        """See :class:`FaceGenerator`; the layers above 128 px and the noise weights are excluded."""
        layers: list[nn.Module] = [self.conv1]
        for block, side in zip(self.blocks, list(self.channels)[1:], strict=True):
            if side <= MAX_TUNED_SIZE:
                layers += [nn.ModuleList([block.modulation, block.conv1]), block.conv2]
        # a head that is tuned on a clip without glasses can no longer render any
        last = [] if self.size == HEAD_SIZE else [self.output]
        named = (pair for layer in [*layers[first:], *last] for pair in layer.named_parameters())
        return [parameter for name, parameter in named if not name.endswith("noise.weight")]

    def convolutions(self) -> list[Any]:
        return [self.conv1, *(conv for block in self.blocks for conv in (block.conv1, block.conv2))]

    def row_styles(self) -> list[EqualLinear]:
        return [layer.modulation for layer in [*self.convolutions(), self.output]]

    def style_space(self, with_rgb: bool) -> list[EqualLinear]:
        return self.row_styles()[: None if with_rgb else -1]
