"""The interface of face generators, whichever network is behind it.

Images are (B, 3, S, S), nominally in [-1, 1], not clamped. W+ codes are (B, L, D): row r drives the r-th layer.
"""

import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from inspect import signature
from itertools import pairwise
from typing import Any, Literal

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.utils.checkpoint import checkpoint

from tempcons.errors import check_shape

LEAKY_SLOPE, ACTIVATION_GAIN = 0.2, math.sqrt(2.0)

CHANGES_UP_TO = 32  # px: what moves in finer noise is too little for its cost

Noise = Literal["const", "none"] | Sequence[Tensor]
# (B, C, H, W) of a layer; some networks have the image so far next to them.
Features = tuple[Tensor, ...]


class PixelNorm(nn.Module):
    """Scale each vector along dimension 1 to unit root mean square."""

    def forward(self, x: Tensor) -> Tensor:
        return x * torch.rsqrt(x.square().mean(dim=1, keepdim=True) + 1e-8)


class EqualLinear(nn.Module):
    """Linear layer with equalised learning rate; ``activate`` adds leaky ReLU and its gain."""

    def __init__(
        self, in_dim: int, out_dim: int, bias_init: float = 0.0, lr_mul: float = 1.0, activate: bool = False
    ) -> None:
        super().__init__()
        self.weight = nn.Parameter(torch.randn(out_dim, in_dim) / lr_mul)
        self.bias = nn.Parameter(torch.full((out_dim,), float(bias_init)))
        self.scale = lr_mul / math.sqrt(in_dim)
        self.lr_mul = lr_mul
        self.activate = activate

    def forward(self, x: Tensor) -> Tensor:
        with torch.autocast(x.device.type, enabled=False):  # codes of neighbouring frames would be rounded to the same
            out = F.linear(x.to(self.weight.dtype) * self.scale, self.weight, self.bias * self.lr_mul)
        return ACTIVATION_GAIN * F.leaky_relu(out, LEAKY_SLOPE) if self.activate else out


class ConstantInput(nn.Module):
    """The learned 4x4 start of the synthesis."""

    def __init__(self, channel: int) -> None:
        super().__init__()
        self.input = nn.Parameter(torch.randn(1, channel, 4, 4))

    def forward(self, batch: int) -> Tensor:
        return self.input.expand(batch, -1, -1, -1)


class FaceGenerator(nn.Module, ABC):
    """A mapping network, and a synthesis network that draws from its codes.

    Args:
        size: S, side of the images in px.
        n_latent: L, rows of a code.
        style_dim: D, length of a row.
        n_mlp: layers of the mapping network.
        z_dim: length of its input; None: ``style_dim``.

    Attributes:
        input, conv1: start of the synthesis.
        channels: of the features, by their size in px.
        noises: holds the noise images.
        checkpointing: compute blocks again in the backward pass: less memory, a third more time.
        spare_row: the network doesn't read the last row of the codes, and learned noise images may.
    """

    spare_row = False
    input: ConstantInput
    conv1: Any
    channels: dict[int, int]

    def __init__(self, size: int, n_latent: int, style_dim: int, n_mlp: int, z_dim: int | None) -> None:
        super().__init__()
        self.size, self.n_latent, self.style_dim, self.n_mlp = size, n_latent, style_dim, n_mlp
        self.z_dim = z_dim or style_dim
        self.checkpointing = False
        widths = [self.z_dim] + [style_dim] * n_mlp
        layers = [EqualLinear(a, b, lr_mul=0.01, activate=True) for a, b in pairwise(widths)]
        self.style = nn.Sequential(PixelNorm(), *layers)

    @property
    def config(self) -> dict[str, Any]:
        """Constructor arguments, as plain types."""
        return {name: getattr(self, name) for name in signature(type(self)).parameters}

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        """Draw images (B, 3, S, S) from codes (B, L, D).

        Noise is "const" (stored with the network), "none", or one image (B, 1, H, W) for each noisy layer.

        Raises:
            ValueError: codes of another shape.
        """
        check_shape(w, (None, self.n_latent, self.style_dim), "W+ codes")
        noises: Sequence[Tensor | None]
        if noise == "const":
            noises = self._stored_noises(w)
        else:
            noises = [None] * len(self.convolutions()) if noise == "none" else noise
        return self.draw(self._grown(w, noises, self.size), w)

    def draw_window(self, w: Tensor, rows: slice, columns: slice) -> Tensor:
        """(B, 3, h, w): these rows and columns of the images of codes (B, L, D)."""
        return self.synthesis(w)[..., rows, columns]

    def features(self, w: Tensor, size: int, smaller: Features | None = None) -> Features:
        """Features of the layers up to ``size`` px for codes (B, L, D), with the stored noise; from ``smaller`` on."""
        noises = self._stored_noises(w)
        return self._grown(w, noises, size) if smaller is None else self.grow(smaller, w, noises, size)

    def finish(self, features: Features, w: Tensor) -> Tensor:
        """The images of :meth:`synthesis`, from the features that lead to them."""
        return self.draw(self.features(w, self.size, features), w)

    def _grown(self, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        return self.grow((self.conv1(self.input(len(w)).to(w.dtype), w[:, 0], noises[0]),), w, noises, size)

    def _stored_noises(self, w: Tensor) -> list[Tensor]:
        return [noise_at(images, w[:, -1]) for images in self.const_noises()]

    @abstractmethod
    def grow(self, features: Features, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        """Features of up to ``size`` px from smaller ones, at first those of the first layer."""

    @abstractmethod
    def draw(self, features: Features, w: Tensor) -> Tensor:
        """Images from the last features, in full precision under autocast too: flow and warps need it."""

    @abstractmethod
    def convolutions(self) -> list[Any]:
        """The noisy layers, the first at 4 px, then two at each size; each has its noise's weight at ``noise``."""

    @abstractmethod
    def layer_parameters(self, first: int) -> list[nn.Parameter]:
        """Parameters of the layers that codes drive, from row ``first`` on, and of the outputs that follow them."""

    @abstractmethod
    def row_styles(self) -> list[EqualLinear]:
        """The affine layer that each row of the codes drives."""

    @abstractmethod
    def style_space(self, with_rgb: bool) -> list[EqualLinear]:
        """All affine layers in the order of style space, those of RGB outputs only if asked for."""

    def add_noises(self) -> None:
        """Store a random noise image for each noisy layer."""
        self.noises = nn.Module()
        for number in range(len(self.convolutions())):
            side = 2 ** ((number + 5) // 2)
            self.noises.register_buffer(f"noise_{number}", torch.randn(1, 1, side, side))

    def const_noises(self) -> list[Tensor]:
        """The noise stored with the network, for each noisy layer: (1, 1, H, W), or (1 + K, H, W, C) learned."""
        return [getattr(self.noises, f"noise_{number}") for number in range(len(self.convolutions()))]

    def learn_noises(self, sizes: Sequence[int], changes: int = 0) -> list[nn.Parameter]:
        """Give the last layer of these sizes noise images of its own, to be learned: see :func:`noise_at`.

        They hold what all frames of a clip share, such as hair and a wall, and leave the weights as they are. Where the
        codes have a spare row, those up to ``CHANGES_UP_TO`` have ``changes`` more.
        """
        learned = []
        for number, (layer, noise) in enumerate(zip(self.convolutions(), self.const_noises(), strict=True)):
            side = noise.shape[2]
            if side in sizes and number % 2 == 0:
                weight = layer.noise["weight"]
                count = 1 + changes if self.spare_row and side <= CHANGES_UP_TO else 1
                images = nn.Parameter(noise.new_zeros(count, side, side, self.channels[side]))
                images.data[0] = (weight * noise)[0, 0, :, :, None]
                weight.data.fill_(1)
                setattr(self.noises, f"noise_{number}", images)
                learned.append(images)
        return learned

    def mapping(self, z: Tensor, truncation: float = 1.0, mean: Tensor | None = None) -> Tensor:
        """Map noise (B, z_dim) to codes (B, L, D); truncation 1 leaves them as they are, 0 gives the mean code (D,)."""
        w = self.style(z)
        if truncation != 1.0:
            assert mean is not None, "truncation needs the mean code"
            mean = mean.to(w)
            w = mean + truncation * (w - mean)
        return w[:, None].repeat(1, self.n_latent, 1)

    @torch.no_grad()
    def sample_codes(
        self, count: int, random: torch.Generator, truncation: float = 1.0, mean: Tensor | None = None
    ) -> Tensor:
        """Plausible codes (count, L, D), whose rows are all the same: see :meth:`mapping`."""
        noise = torch.randn(count, self.z_dim, generator=random).to(self.input.input)
        return self.mapping(noise, truncation, mean)

    def run(self, block: Callable[..., Any], *inputs: Any) -> Any:
        """Run a block, with gradient checkpointing if ``checkpointing`` is on."""
        return checkpoint(block, *inputs, use_reentrant=False) if self.checkpointing else block(*inputs)


def noise_at(images: Tensor, row: Tensor) -> Tensor:
    """Noise (1 or B, 1 or C, H, W) of frames whose codes have the last row (B, D).

    Args:
        images: (1, 1, H, W) is the noise; or (1 + K, H, W, C), learned: first the noise of each channel, then what the
            row's first K numbers, which get no gradient, add to it.
    """
    if images.shape[1] == 1:
        return images
    if len(images) > 1:
        shares = F.pad(row.detach()[:, : len(images) - 1], (1, 0), value=1.0).to(images)
        with torch.autocast(row.device.type, enabled=False):  # casting would take longer than the sum
            images = torch.tensordot(shares, images, dims=1)
    return images.permute(0, 3, 1, 2)
