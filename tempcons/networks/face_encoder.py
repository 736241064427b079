"""Encoder of the default family: an aligned face to a code of the generator.

The trunk is EfficientNet-Lite0 (Tan and Le, "EfficientNet", ICML 2019; Lite: without squeeze-and-excitation, ReLU6),
batch norms folded into the convolutions.
"""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor, nn

SIZE = 160  # px of the trunk's input
COLOURS = (0.485, 0.456, 0.406), (0.229, 0.224, 0.225)  # mean and standard deviation of ImageNet's
# Blocks of a stage, kernel, stride, expansion, channels.
STAGES = [(1, 3, 1, 1, 16), (2, 3, 2, 6, 24), (2, 5, 2, 6, 40), (3, 3, 2, 6, 80), (3, 5, 1, 6, 112), (4, 5, 2, 6, 192)]
FEATURES, DETAILS = 9 * (40 + 112 + 192), 16 * 40 + 12 * 112 + 100 * 3  # lengths; see FaceEncoder


class SameConv(nn.Conv2d):
    """A convolution whose output has 1 / stride of the input's size, as TensorFlow pads it."""

    def forward(self, x: Tensor) -> Tensor:
        total = self.kernel_size[0] - self.stride[0]
        before, after = total // 2, total - total // 2
        return super().forward(F.pad(x, (before, after, before, after)) if total else x)


class InvertedResidual(nn.Module):
    """Widen, a depthwise convolution, narrow; added to the input where the shapes are the same."""

    def __init__(self, in_channel: int, out_channel: int, kernel: int, stride: int, expansion: int) -> None:
        super().__init__()
        wide = in_channel * expansion
        self.expand = SameConv(in_channel, wide, 1) if expansion > 1 else None
        self.spatial = SameConv(wide, wide, kernel, stride, groups=wide)
        self.project = SameConv(wide, out_channel, 1)
        self.residual = stride == 1 and in_channel == out_channel

    def forward(self, x: Tensor) -> Tensor:
        wide = x if self.expand is None else F.relu6(self.expand(x))
        result = self.project(F.relu6(self.spatial(wide)))
        return result + x if self.residual else result


def make_trunk(stages: Sequence[tuple[int, int, int, int, int]]) -> nn.ModuleList:
    """The stem, and the blocks of the first ``STAGES``."""
    trunk, before = nn.ModuleList([nn.Sequential(SameConv(3, 32, 3, 2), nn.ReLU6())]), 32
    for count, kernel, stride, expansion, channels in stages:
        for number in range(count):
            trunk.append(InvertedResidual(before, channels, kernel, 1 if number else stride, expansion))
            before = channels
    return trunk


def normalise(images: Tensor) -> Tensor:
    """Images (B, 3, H, W) in [-1, 1] as the trunk takes them."""
    shift, scale = images.new_tensor(COLOURS)[..., None, None]
    return (((images + 1) / 2 - shift) / scale).contiguous(memory_format=torch.channels_last)


class FaceEncoder(nn.Module):
    """(B, 3, S, S) images in [-1, 1] to (B, L, D) codes.

    Rows fall into levels, which have a code each.

    Args:
        levels: number of rows of each.
        style_dim: length D of a row.
        rank: of the linear layer from features to codes.
    """

    TAPS = (5, 11, 15)  # layers of the trunk that the codes are read from: 20, 10 and 5 px

    def __init__(self, levels: tuple[int, ...] = (*[1] * 8, 10), style_dim: int = 512, rank: int = 320) -> None:
        super().__init__()
        self.levels, self.style_dim = tuple(levels), style_dim
        self.trunk = make_trunk(STAGES)
        self.reduce = nn.Linear(FEATURES + DETAILS, rank)
        self.codes = nn.Linear(rank, len(levels) * style_dim)

    def features(self, images: Tensor) -> Tensor:
        """(B, FEATURES) of images (B, 3, S, S), on a grid of 3 x 3."""
        return self.with_details(images)[:, :FEATURES]

    def with_details(self, images: Tensor) -> Tensor:
        """(B, FEATURES + DETAILS): after the features, finer ones of eyes, mouth and inner face, and the colours."""
        x, taps = normalise(F.interpolate(images, (SIZE, SIZE), mode="bilinear", antialias=True)), []
        for number, layer in enumerate(self.trunk):
            x = layer(x)
            if number in self.TAPS:
                taps.append(x)
        eyes, mouth, inner = taps[0][..., 8:11, 6:14], taps[0][..., 13:18, 8:12], taps[1][..., 3:9, 3:7]
        grids = [(tap, (3, 3)) for tap in taps] + [(eyes, (3, 2)), (mouth, (5, 2)), (inner, (6, 2)), (images, (10, 10))]
        return torch.cat([F.adaptive_avg_pool2d(part, grid).flatten(1) for part, grid in grids], dim=1)

    def forward(self, images: Tensor) -> Tensor:
        codes = self.codes(self.reduce(self.with_details(images))).unflatten(1, (-1, self.style_dim))
        return codes.repeat_interleave(torch.tensor(self.levels, device=codes.device), dim=1)
