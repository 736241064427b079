"""The U-Net of Deep Video Prior (Lei, Xing and Chen, NeurIPS 2020), which is trained on a single video."""

from itertools import pairwise

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.errors import check_shape

LEVELS = 5
STRIDE = 2 ** (LEVELS - 1)
SLOPE = 0.2


class VideoPriorNet(nn.Module):
    """Maps an original frame to its edited frame; flicker is the last thing that it learns.

    Differs from the released code: frames of any size are padded and cropped back (there, they lose their
    right and lower border), and bilinear enlargement has half-pixel centres.

    Args:
        width: channels of the first of five levels; each next one has twice as many.
        seed: the seed of the initial weights.
    """

    def __init__(self, width: int = 32, seed: int = 0) -> None:
        super().__init__()
        widths = [width * 2**level for level in range(LEVELS)]
        self.down = nn.ModuleList([nn.Sequential(nn.Conv2d(3, width, 1), nn.LeakyReLU(SLOPE), *_conv(width, width))])
        self.reduce = nn.ModuleList()
        self.merge = nn.ModuleList()
        for narrow, wide in pairwise(widths):
            self.down.append(nn.Sequential(*_conv(narrow, wide), *_conv(wide, wide)))
            self.reduce.append(nn.Conv2d(wide, narrow, 3, padding=1))
            second = _conv(narrow, narrow) if narrow > width else []
            self.merge.append(nn.Sequential(*_conv(2 * narrow, narrow), *second))
        self.output = nn.Conv2d(width, 3, 3, padding=1)
        random = torch.Generator().manual_seed(seed)
        for module in self.modules():
            if isinstance(module, nn.Conv2d) and module.bias is not None:
                nn.init.xavier_uniform_(module.weight, generator=random)
                nn.init.zeros_(module.bias)

    def forward(self, frames: Tensor) -> Tensor:
        """Map frames (B, 3, H, W) in [0, 1] to frames of the same shape, about in [0, 1] but not clamped."""
        check_shape(frames, (None, 3, None, None), "frames")
        height, width = frames.shape[-2:]
        padding = (0, -width % STRIDE, 0, -height % STRIDE)
        x = F.pad(frames, padding, mode="replicate")
        skips = []
        for level, block in enumerate(self.down):
            x = block(F.max_pool2d(x, 2) if level else x)
            skips.append(x)
        for level in reversed(range(LEVELS - 1)):
            enlarged = F.interpolate(x, scale_factor=2, mode="bilinear", align_corners=False)
            x = self.merge[level](torch.cat([self.reduce[level](enlarged), skips[level]], dim=1))
        return self.output(x)[..., :height, :width]


def _conv(channels: int, outputs: int) -> list[nn.Module]:
    return [nn.Conv2d(channels, outputs, 3, padding=1), nn.LeakyReLU(SLOPE)]
