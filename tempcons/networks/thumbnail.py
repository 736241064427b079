"""Thumbnails of the small generator's images, in a fifth of the time.

Pose, shape and expression are settled in its features of 32 px; most of the arithmetic comes after them. A narrow
network has learned to imitate those blocks at 128 px, closely enough to lead codes most of their way.
"""

import torch
from torch import Tensor, nn

from tempcons.networks.generator import EqualLinear, Features
from tempcons.networks.mobile_stylegan import MobileStyleGAN, SeparableConv, ToBands, inverse_haar

SIZE, FEATURES = 128, 32  # px of the images, and of the features that they are drawn from
ROW, COLOUR_ROWS = 7, slice(8, 14)  # of the codes: the first after these features; those of which it reads the mean
WIDTHS = (96, 64, 48)  # channels


class ThumbnailHead(nn.Module):
    """Features (B, C, H, W) and codes (B, L, D) to images (B, 3, 4H, 4W), nominally in [-1, 1]."""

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
    """Stands in for a generator whose blocks after ``FEATURES`` px are the published ones."""

    size = SIZE

    def __init__(self, generator: MobileStyleGAN, head: ThumbnailHead) -> None:
        super().__init__()
        self.generator, self.head, self.n_latent = generator, head, generator.n_latent

    def synthesis(self, w: Tensor) -> Tensor:
        """Images (B, 3, SIZE, SIZE) of codes (B, L, D)."""
        return self.finish(self.features(w, FEATURES), w)

    def features(self, w: Tensor, size: int) -> Features:
        """The generator's own for codes (B, L, D), of at most ``FEATURES`` px; for :meth:`finish`."""
        return self.generator.features(w, size)

    def finish(self, features: Features, w: Tensor) -> Tensor:
        """The images of :meth:`synthesis`, from the features that lead to them."""
        image: Tensor = self.head(*self.generator.features(w, FEATURES, features), w)
        return image

    def draw_window(self, w: Tensor, rows: slice, columns: slice) -> Tensor:
        """(B, 3, h, w): these rows and columns of the same."""
        x, window = self.generator.features_around(w, rows, columns, SIZE, FEATURES)
        image: Tensor = self.head(x, w)[(..., *window)]
        return image
