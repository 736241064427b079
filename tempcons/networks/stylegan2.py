"""StyleGAN2's generator, with the parameter names of the widely used PyTorch port (rosinality).

W+ codes have L = 2 log2(size) - 2 rows: row 0 drives ``conv1``, row 1 ``to_rgb1`` and the first convolution of the next
block, and so on: block k uses rows 2k+1, 2k+2 and, for its RGB output, 2k+3.

Source: Karras et al., "Analyzing and Improving the Image Quality of StyleGAN", CVPR 2020.
"""

import math
from collections.abc import Sequence
from itertools import pairwise
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.generator import (
    ACTIVATION_GAIN,
    LEAKY_SLOPE,
    ConstantInput,
    EqualLinear,
    FaceGenerator,
    Features,
)

# Channels of the official networks by resolution: 512 up to 64 px, then half as many at each size.
CHANNELS = {size: min(512, 32768 // size) for size in (4, 8, 16, 32, 64, 128, 256, 512, 1024)}


def num_layers(size: int) -> int:
    """Number of W+ rows of a generator of ``size`` pixels: 18 at 1024, 12 at 128."""
    return 2 * int(math.log2(size)) - 2


class Blur(nn.Module):
    """Low-pass filter [1, 3, 3, 1] on both axes after a transposed convolution, which it brings to an even size."""

    def __init__(self) -> None:
        super().__init__()
        taps = torch.tensor([1.0, 3.0, 3.0, 1.0])
        self.kernel = nn.Buffer(torch.outer(taps, taps) / 16)  # sums to 4: three of four pixels are zero before

    def per_channel(self, x: Tensor) -> Tensor:
        """Return the kernel as depthwise weights for the channels of x."""
        return self.kernel.to(x.dtype).expand(x.shape[1], 1, 4, 4)

    def forward(self, x: Tensor) -> Tensor:
        return F.conv2d(x, self.per_channel(x), padding=1, groups=x.shape[1])


class Upsample(Blur):
    """Doubles the resolution by inserting zeros between pixels and low-pass filtering."""

    def forward(self, x: Tensor) -> Tensor:
        return F.conv_transpose2d(x, self.per_channel(x), stride=2, padding=1, groups=x.shape[1])


class ModulatedConv2d(nn.Module):
    """Convolution whose weights are modulated, and demodulated, by a style.

    The style scales the channels before and after an ordinary convolution. This equals modulating the weights per
    image, and needs no grouped convolution.
    """

    def __init__(
        self,
        in_channel: int,
        out_channel: int,
        kernel_size: int,
        style_dim: int,
        demodulate: bool = True,
        upsample: bool = False,
    ) -> None:
        super().__init__()
        self.weight = nn.Parameter(torch.randn(1, out_channel, in_channel, kernel_size, kernel_size))
        self.modulation = EqualLinear(style_dim, in_channel, bias_init=1.0)
        if upsample:
            self.blur = Blur()
        self.scale = 1.0 / math.sqrt(in_channel * kernel_size**2)
        self.demodulate = demodulate
        self.upsample = upsample

    def forward(self, x: Tensor, w: Tensor) -> Tensor:
        """(B, C, H, W) features and (B, D) codes to (B, C', H', W') features."""
        weight = self.weight.squeeze(0)
        style = self.scale * self.modulation(w)
        x = x * style[:, :, None, None].to(x.dtype)
        if self.upsample:
            x = self.blur(F.conv_transpose2d(x, weight.transpose(0, 1), stride=2))
        else:
            x = F.conv2d(x, weight, padding=weight.shape[-1] // 2)
        if self.demodulate:
            energy = weight.square().sum(dim=(2, 3))
            inverse_norm = torch.rsqrt(F.linear(style.square(), energy) + 1e-8)
            x = x * inverse_norm[:, :, None, None].to(x.dtype)
        return x


class StyledConv(nn.Module):
    """Modulated 3x3 convolution, noise, bias, leaky ReLU, and an optional clamp."""

    def __init__(self, in_channel: int, out_channel: int, style_dim: int, upsample: bool, clamp: float | None) -> None:
        super().__init__()
        self.conv = ModulatedConv2d(in_channel, out_channel, 3, style_dim, upsample=upsample)
        # The port has these in modules of their own: "noise.weight", "activate.bias".
        self.noise = nn.ParameterDict({"weight": torch.zeros(1)})
        self.activate = nn.ParameterDict({"bias": torch.zeros(out_channel)})
        self.clamp = clamp

    def forward(self, x: Tensor, w: Tensor, noise: Tensor | None) -> Tensor:
        x = self.conv(x, w)
        # Added together, as every pass over the features takes time.
        shift = self.activate["bias"][:, None, None]
        if noise is not None:
            shift = shift + self.noise["weight"] * noise
        x = ACTIVATION_GAIN * F.leaky_relu(x + shift.to(x.dtype), LEAKY_SLOPE, inplace=True)
        return x if self.clamp is None else x.clamp(-self.clamp, self.clamp)


class ToRGB(nn.Module):
    """Converts features to an image, and adds the upsampled image of the previous block."""

    def __init__(self, in_channel: int, style_dim: int, upsample: bool, clamp: float | None) -> None:
        super().__init__()
        if upsample:
            self.upsample = Upsample()
        self.conv = ModulatedConv2d(in_channel, 3, 1, style_dim, demodulate=False)
        self.bias = nn.Parameter(torch.zeros(1, 3, 1, 1))
        self.clamp = clamp

    def forward(self, x: Tensor, w: Tensor, skip: Tensor | None = None) -> Tensor:
        # As in NVIDIA's network, the image stays in float32. bfloat16 would round it to about 8 bits in each block.
        image = self.conv(x, w).to(self.bias.dtype) + self.bias
        if self.clamp is not None:
            image = image.clamp(-self.clamp, self.clamp)
        if skip is None:
            return image
        with torch.autocast(skip.device.type, enabled=False):
            return image + self.upsample(skip)


class Generator(FaceGenerator):
    """StyleGAN2's generator.

    Args:
        size: side of the images in px, a power of two from 8 to 1024.
        channels: channels by resolution; None: the official ones.
        conv_clamp: bound of the activations (NVIDIA's half-precision networks have 256).
        style_dim, n_mlp, z_dim: see :class:`FaceGenerator`.
    """

    def __init__(
        self,
        size: int,
        style_dim: int = 512,
        n_mlp: int = 8,
        channels: dict[int, int] | None = None,
        conv_clamp: float | None = None,
        z_dim: int | None = None,
    ) -> None:
        super().__init__(size, num_layers(size), style_dim, n_mlp, z_dim)
        self.channels = {r: c for r, c in (channels or CHANNELS).items() if r <= size}
        self.conv_clamp = conv_clamp
        first = self.channels[4]
        self.input = ConstantInput(first)
        self.conv1 = StyledConv(first, first, style_dim, False, conv_clamp)
        self.to_rgb1 = ToRGB(first, style_dim, False, conv_clamp)
        self.convs = nn.ModuleList()
        self.to_rgbs = nn.ModuleList()
        for in_channels, out_channels in pairwise(self.channels.values()):
            self.convs.append(StyledConv(in_channels, out_channels, style_dim, True, conv_clamp))
            self.convs.append(StyledConv(out_channels, out_channels, style_dim, False, conv_clamp))
            self.to_rgbs.append(ToRGB(out_channels, style_dim, True, conv_clamp))
        self.add_noises()

    def run_blocks(self, features: Features, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        """See :class:`FaceGenerator`; the features include the RGB skip image."""
        x, image = features if len(features) > 1 else (*features, self.to_rgb1(*features, w[:, 1]))
        for block in range(len(self.to_rgbs)):
            row = 2 * block + 1
            if x.shape[-1] == 2 ** (block + 2) < size:
                x, image = self.run(self._block, block, x, image, w[:, row : row + 3], noises[row : row + 2])
        return x, image

    def to_image(self, features: Features, w: Tensor) -> Tensor:
        return features[1].to(w.dtype)

    def _block(
        self, block: int, x: Tensor, image: Tensor, w: Tensor, noises: Sequence[Tensor | None]
    ) -> tuple[Tensor, Tensor]:
        """Double the resolution of features and image, driven by three rows of the codes (B, 3, D)."""
        x = self.convs[2 * block](x, w[:, 0], noises[0])
        x = self.convs[2 * block + 1](x, w[:, 1], noises[1])
        return x, self.to_rgbs[block](x, w[:, 2], image)

    def convolutions(self) -> list[Any]:
        return [self.conv1, *self.convs]

    def layer_parameters(self, first: int) -> list[nn.Parameter]:
        """Layer 0 is ``conv1``, layers from 1 on are ``convs``."""
        layers: list[nn.Module] = self.convolutions()[first:]
        layers += [self.to_rgb1, *self.to_rgbs][(first + 1) // 2 :]
        return [parameter for layer in layers for parameter in layer.parameters()]

    def row_styles(self) -> list[EqualLinear]:
        layers: list[Any] = [*self.convolutions(), self.to_rgbs[-1]]
        return [layer.conv.modulation for layer in layers]

    def style_space(self, with_rgb: bool) -> list[EqualLinear]:
        """Return, for each resolution, the affine layers of its convolutions and then of its RGB output."""
        layers: list[Any] = [self.conv1, self.to_rgb1]
        for block, output in enumerate(self.to_rgbs):
            layers += [*self.convs[2 * block : 2 * block + 2], output]
        return [layer.conv.modulation for layer in layers if with_rgb or isinstance(layer, StyledConv)]
