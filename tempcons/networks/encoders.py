"""The official inversion encoders, which map faces at 256 px to W+ codes.

Parameter names are those of the released checkpoints, without the prefix ``encoder.``.
"""

import math
from collections.abc import Iterator
from itertools import accumulate

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.networks.generator import EqualLinear
from tempcons.networks.stylegan2 import Generator, num_layers

INPUT_SIZE = 256
# Residual units in each of the four stages; squeeze-and-excitation has a sixteenth of the channels.
UNITS, SE_REDUCTION = (3, 4, 14, 3), 16
# From these rows of W+ on, e4e uses features of twice and four times the resolution.
FIRST_MIDDLE_ROW, FIRST_FINE_ROW = 3, 7
ITERATIONS = 5


class SqueezeExcite(nn.Module):
    """Scales each channel by a factor computed from the means of all channels (Hu et al. 2018)."""

    def __init__(self, channels: int) -> None:
        super().__init__()
        hidden = max(1, channels // SE_REDUCTION)
        self.fc1 = nn.Conv2d(channels, hidden, 1, bias=False)
        self.fc2 = nn.Conv2d(hidden, channels, 1, bias=False)

    def forward(self, x: Tensor) -> Tensor:
        return x * self.fc2(self.fc1(F.adaptive_avg_pool2d(x, 1)).relu()).sigmoid()


class ResidualUnit(nn.Module):
    """Residual unit of ArcFace; the second convolution has the stride."""

    def __init__(self, in_channels: int, channels: int, stride: int) -> None:
        super().__init__()
        self.shortcut_layer: nn.Module = nn.MaxPool2d(1, stride)
        if in_channels != channels:
            self.shortcut_layer = nn.Sequential(
                nn.Conv2d(in_channels, channels, 1, stride, bias=False), nn.BatchNorm2d(channels)
            )
        self.res_layer = nn.Sequential(
            nn.BatchNorm2d(in_channels),
            nn.Conv2d(in_channels, channels, 3, 1, 1, bias=False),
            nn.PReLU(channels),
            nn.Conv2d(channels, channels, 3, stride, 1, bias=False),
            nn.BatchNorm2d(channels),
            SqueezeExcite(channels),
        )

    def forward(self, x: Tensor) -> Tensor:
        return self.shortcut_layer(x) + self.res_layer(x)


class IRBackbone(nn.Module):
    """The residual network of ArcFace, which is the backbone of all these encoders.

    Args:
        input_nc: channels of the input.
        dim: channels of the last stage; the stages before have 1/8, 1/4 and 1/2 of it.

    Source: Deng et al., "ArcFace", CVPR 2019.
    """

    def __init__(self, input_nc: int = 3, dim: int = 512) -> None:
        super().__init__()
        in_channels = dim // 8
        self.input_layer = nn.Sequential(
            nn.Conv2d(input_nc, in_channels, 3, 1, 1, bias=False), nn.BatchNorm2d(in_channels), nn.PReLU(in_channels)
        )
        self.body = nn.Sequential()
        for channels, count in zip((dim // 8, dim // 4, dim // 2, dim), UNITS, strict=True):
            for index in range(count):
                self.body.append(ResidualUnit(in_channels, channels, 1 if index else 2))
                in_channels = channels

    def stages(self, images: Tensor) -> Iterator[Tensor]:
        """Yield the features at the end of each stage, at 1/2, 1/4, 1/8 and 1/16 of the input size."""
        x = self.input_layer(images)
        for count, unit in enumerate(self.body, start=1):
            x = unit(x)
            if count in accumulate(UNITS):
                yield x


class StyleBlock(nn.Module):
    """Downsamples features (B, C, S, S) to one row (B, D) of the codes."""

    def __init__(self, channels: int, dim: int, side: int) -> None:
        super().__init__()
        self.convs = nn.Sequential()
        for _ in range(int(math.log2(side))):
            self.convs.extend([nn.Conv2d(channels, dim, 3, 2, 1), nn.LeakyReLU()])
            channels = dim
        self.linear = EqualLinear(dim, dim)

    def forward(self, x: Tensor) -> Tensor:
        return self.linear(self.convs(x).flatten(1))


class E4EEncoder(IRBackbone):
    """Maps images (B, 3, 256, 256) in [-1, 1] to codes (B, L, D) relative to the mean code.

    Row 0 comes from the coarsest features; every other row is row 0 plus an offset, read from finer features
    for later rows.

    Args:
        size: resolution of the generator, which fixes the number of rows L.
        dim: length D of a row.

    Source: Tov et al., "Designing an Encoder for StyleGAN Image Manipulation", SIGGRAPH 2021.
    """

    def __init__(self, size: int = 1024, dim: int = 512) -> None:
        super().__init__(3, dim)
        side = INPUT_SIZE // 16
        # Which features each row is read from: 0 coarse, 1 middle, 2 fine.
        self.levels = [(row >= FIRST_MIDDLE_ROW) + (row >= FIRST_FINE_ROW) for row in range(num_layers(size))]
        self.styles = nn.ModuleList(StyleBlock(dim, dim, side * 2**level) for level in self.levels)
        self.latlayer1 = nn.Conv2d(dim // 2, dim, 1)
        self.latlayer2 = nn.Conv2d(dim // 4, dim, 1)

    def forward(self, images: Tensor) -> Tensor:
        _, fine, middle, coarse = self.stages(images)
        middle = _upsample_add(coarse, self.latlayer1(middle))
        fine = _upsample_add(middle, self.latlayer2(fine))
        pyramid = (coarse, middle, fine)
        first, *offsets = (style(pyramid[level]) for level, style in zip(self.levels, self.styles, strict=True))
        return torch.stack([first, *(first + offset for offset in offsets)], dim=1)


class ReStyleEncoder(IRBackbone):
    """Maps an image and its current reconstruction (B, 6, 256, 256) to an update of the codes (B, L, D).

    Args:
        n_styles: number of rows L.
        progressive: False for the pSp variant, whose rows are independent; True for the e4e variant, whose
            rows are row 0 plus an offset. Both have the same parameters.
        dim: length D of a row.

    Source: Alaluf et al., "ReStyle: A Residual-Based StyleGAN Encoder via Iterative Refinement", ICCV 2021.
    """

    def __init__(self, n_styles: int = 18, progressive: bool = False, dim: int = 512) -> None:
        super().__init__(6, dim)
        self.progressive = progressive
        self.styles = nn.ModuleList(StyleBlock(dim, dim, INPUT_SIZE // 16) for _ in range(n_styles))

    def forward(self, images: Tensor) -> Tensor:
        *_, features = self.stages(images)
        rows = torch.stack([style(features) for style in self.styles], dim=1)
        if self.progressive:
            rows = torch.cat([rows[:, :1], rows[:, :1] + rows[:, 1:]], dim=1)
        return rows


class PretrainedEncoder(nn.Module):
    """Inverts images (B, 3, S, S) in [-1, 1] of any size to codes (B, L, D) with an encoder and its mean code.

    ReStyle's first step compares the images with the average image and starts from the mean code; each later
    one compares them with the last reconstruction.

    Args:
        encoder: e4e's or ReStyle's.
        latent_avg: (L, D) mean code.
        generator: the generator that ReStyle's encoder was trained with; None for e4e.
        iterations: steps of ReStyle.
    """

    def __init__(
        self,
        encoder: E4EEncoder | ReStyleEncoder,
        latent_avg: Tensor,
        generator: Generator | None = None,
        iterations: int = ITERATIONS,
    ) -> None:
        super().__init__()
        self.encoder = encoder
        self.generator = generator
        self.iterations = iterations
        self.latent_avg = nn.Buffer(latent_avg)
        self.requires_grad_(False).eval()

    def forward(self, images: Tensor) -> Tensor:
        images = _resize_to_input(images)
        codes = self.latent_avg.expand(len(images), -1, -1)
        if self.generator is None:
            return self.encoder(images) + codes
        current = _resize_to_input(self.generator.synthesis(codes[:1])).expand_as(images)
        for step in range(self.iterations):
            if step:
                current = _resize_to_input(self.generator.synthesis(codes))
            codes = codes + self.encoder(torch.cat([images, current], dim=1))
        return codes


def _resize_to_input(images: Tensor) -> Tensor:
    """Resize images to the encoders' 256 px by area averaging."""
    return F.adaptive_avg_pool2d(images, (INPUT_SIZE, INPUT_SIZE))


def _upsample_add(coarse: Tensor, fine: Tensor) -> Tensor:
    """Merge two levels of a feature pyramid."""
    return F.interpolate(coarse, size=fine.shape[2:], mode="bilinear", align_corners=True) + fine
