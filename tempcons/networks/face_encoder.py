"""The default family's encoder, which maps an aligned face to a latent code.

The trunk is EfficientNet-Lite0 (Tan and Le, "EfficientNet", ICML 2019; Lite: without squeeze-and-excitation, ReLU6),
with its batch norms folded into the convolutions.
"""

from collections.abc import Sequence

import torch
import torch.nn.functional as F
from torch import Tensor, nn

SIZE = 160  # the side of the trunk's input in px
IMAGENET_STATS = (0.485, 0.456, 0.406), (0.229, 0.224, 0.225)  # mean and standard deviation per channel
# For each stage: number of blocks, kernel size, stride, expansion, channels.
STAGES = [(1, 3, 1, 1, 16), (2, 3, 2, 6, 24), (2, 5, 2, 6, 40), (3, 3, 2, 6, 80), (3, 5, 1, 6, 112), (4, 5, 2, 6, 192)]
FEATURES, DETAILS = 9 * (40 + 112 + 192), 16 * 40 + 12 * 112 + 100 * 3  # feature lengths; see FaceEncoder


class SameConv(nn.Conv2d):
    """A convolution with TensorFlow's "same" padding: the output has 1 / stride of the input's size."""

    def forward(self, x: Tensor) -> Tensor:
        total = self.kernel_size[0] - self.stride[0]
        before = total // 2
        after = total - total // 2
        return super().forward(F.pad(x, (before, after, before, after)) if total else x)


class InvertedResidual(nn.Module):
    """An MBConv block: expansion, depthwise convolution, projection, and a skip connection if the shapes match."""

    def __init__(self, in_channel: int, out_channel: int, kernel: int, stride: int, expansion: int) -> None:
        super().__init__()
        expanded = in_channel * expansion
        self.expand = SameConv(in_channel, expanded, 1) if expansion > 1 else None
        self.spatial = SameConv(expanded, expanded, kernel, stride, groups=expanded)
        self.project = SameConv(expanded, out_channel, 1)
        self.residual = stride == 1 and in_channel == out_channel

    def forward(self, x: Tensor) -> Tensor:
        expanded = x if self.expand is None else F.relu6(self.expand(x))
        result = self.project(F.relu6(self.spatial(expanded)))
        return result + x if self.residual else result


def make_trunk(stages: Sequence[tuple[int, int, int, int, int]]) -> nn.ModuleList:
    """Build the stem and the blocks of ``stages``, a prefix of ``STAGES``."""
    trunk = nn.ModuleList([nn.Sequential(SameConv(3, 32, 3, 2), nn.ReLU6())])
    in_channels = 32
    for count, kernel, stride, expansion, channels in stages:
        for index in range(count):
            trunk.append(InvertedResidual(in_channels, channels, kernel, 1 if index else stride, expansion))
            in_channels = channels
    return trunk


def normalise(images: Tensor) -> Tensor:
    """Normalise images (B, 3, H, W) in [-1, 1] for the trunk, in channels-last layout."""
    shift, scale = images.new_tensor(IMAGENET_STATS)[..., None, None]
    return (((images + 1) / 2 - shift) / scale).contiguous(memory_format=torch.channels_last)


def trunk_features(trunk: nn.ModuleList, images: Tensor, layers: Sequence[int]) -> list[Tensor]:
    """Run a trunk on images (B, 3, H, W) in [-1, 1], and return the outputs of the layers with these indices."""
    x = normalise(images)
    outputs = []
    for index, layer in enumerate(trunk):
        x = layer(x)
        if index in layers:
            outputs.append(x)
    return outputs


class FaceEncoder(nn.Module):
    """Maps images (B, 3, S, S) in [-1, 1] to codes (B, L, D).

    The rows are grouped into levels, and all rows of a level are equal.

    Args:
        levels: number of rows in each level.
        style_dim: length D of a row.
        rank: rank of the linear map from features to codes.
    """

    TAPS = (5, 11, 15)  # layers of the trunk that the codes are read from: 20, 10 and 5 px

    def __init__(self, levels: tuple[int, ...] = (*[1] * 8, 10), style_dim: int = 512, rank: int = 320) -> None:
        super().__init__()
        self.levels = tuple(levels)
        self.style_dim = style_dim
        self.trunk = make_trunk(STAGES)
        self.reduce = nn.Linear(FEATURES + DETAILS, rank)
        self.codes = nn.Linear(rank, len(levels) * style_dim)

    def features(self, images: Tensor) -> Tensor:
        """Return features (B, FEATURES) of images (B, 3, S, S), pooled on a 3 x 3 grid."""
        return self.features_with_details(images)[:, :FEATURES]

    def features_with_details(self, images: Tensor) -> Tensor:
        """Return the features, then finer ones of eyes, mouth and inner face, and colours: (B, FEATURES + DETAILS)."""
        resized = F.interpolate(images, (SIZE, SIZE), mode="bilinear", antialias=True)
        taps = trunk_features(self.trunk, resized, self.TAPS)
        eyes = taps[0][..., 8:11, 6:14]
        mouth = taps[0][..., 13:18, 8:12]
        inner = taps[1][..., 3:9, 3:7]
        grids = [(tap, (3, 3)) for tap in taps] + [(eyes, (3, 2)), (mouth, (5, 2)), (inner, (6, 2)), (images, (10, 10))]
        return torch.cat([F.adaptive_avg_pool2d(part, grid).flatten(1) for part, grid in grids], dim=1)

    def forward(self, images: Tensor) -> Tensor:
        codes = self.codes(self.reduce(self.features_with_details(images))).unflatten(1, (-1, self.style_dim))
        return codes.repeat_interleave(torch.tensor(self.levels, device=codes.device), dim=1)
