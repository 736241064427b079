"""A low-resolution proxy of the default generator, which renders in a fifth of the time.

Pose, shape and expression are determined by the generator's features at 32 px, but most of the computation comes after
them. A narrow network, distilled from those later blocks, renders 128 px closely enough to do most of the optimisation
of the codes.
"""

import torch
from torch import Tensor, nn

from tempcons.networks.generator import EqualLinear
from tempcons.networks.mobile_stylegan import MobileStyleGAN, SeparableConv, ToBands, inverse_haar

SIZE, FEATURE_SIZE = 128, 32  # the sides in px of the images, and of the features that they are rendered from
ROW = 7  # the first row after those features
COLOUR_ROWS = slice(8, 14)  # the rows whose mean sets the colours
WIDTHS = (96, 64, 48)  # the channels of the three convolutions


class ThumbnailHead(nn.Module):
    """Maps features (B, C, H, W) and codes (B, L, D) to images (B, 3, 4H, 4W), nominally in [-1, 1]."""

    def __init__(self, in_channel: int = 512, style_dim: int = 512) -> None:
        super().__init__()
        self.modulation = EqualLinear(style_dim, in_channel, bias_init=1.0)
        self.conv1 = SeparableConv(in_channel // 4, WIDTHS[0], style_dim)
        self.conv2 = SeparableConv(*WIDTHS[:2], style_dim)
        self.conv3 = SeparableConv(*WIDTHS[1:], style_dim)
        self.output = ToBands(WIDTHS[2], style_dim)
        self.mean = nn.Buffer(torch.zeros(style_dim))

    def forward(self, x: Tensor, w: Tensor) -> Tensor:
        style = self.modulation(w[:, ROW])[:, :, None, None].to(x.dtype) / 2
        colours = w[:, COLOUR_ROWS].mean(1) - self.mean
        x = self.conv3(self.conv2(self.conv1(inverse_haar(x * style), w[:, ROW]), colours), colours)
        return inverse_haar(self.output(x, colours, 12).to(w.dtype))


class Thumbnails(nn.Module):
    """Replaces a generator whose blocks above ``FEATURE_SIZE`` px have the published weights."""

    size = SIZE

    def __init__(self, generator: MobileStyleGAN, head: ThumbnailHead) -> None:
        super().__init__()
        self.generator = generator
        self.head = head
        self.n_latent = generator.n_latent

    def synthesis(self, w: Tensor) -> Tensor:
        """Render images (B, 3, SIZE, SIZE) from codes (B, L, D)."""
        return self.head(*self.generator.features(w, FEATURE_SIZE), w)

    def render_window(self, w: Tensor, rows: slice, columns: slice) -> Tensor:
        """Render a window (B, 3, h, w) of the images of :meth:`synthesis`."""
        noises = self.generator.noises_of(w)
        x, window = self.generator.window_features(w, (rows, columns), SIZE, FEATURE_SIZE, noises, start=None)
        images: Tensor = self.head(x, w)[(..., *window)]
        return images
