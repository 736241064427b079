"""The common interface of the StyleGAN generators, and the layers that they have in common.

Images are (B, 3, S, S), nominally in [-1, 1], not clamped. W+ codes are (B, L, D): row r drives the r-th layer.
"""

import math
from abc import abstractmethod
from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.utils.checkpoint import checkpoint

from tempcons.errors import ConfigError, check_shape
from tempcons.networks.image_generator import MEAN_SAMPLES, ImageGenerator, Noise

MOTION_ROWS = 8  # leading rows of W+ that control shape and motion; the later rows control colour
LEAKY_SLOPE = 0.2
ACTIVATION_GAIN = math.sqrt(2.0)

# The activations (B, C, H, W) of a layer; in some networks followed by the RGB skip image.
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
        # half precision would round the codes of neighbouring frames to the same values
        with torch.autocast(x.device.type, enabled=False):
            out = F.linear(x.to(self.weight.dtype) * self.scale, self.weight, self.bias * self.lr_mul)
        return ACTIVATION_GAIN * F.leaky_relu(out, LEAKY_SLOPE) if self.activate else out


class ConstantInput(nn.Module):
    """The learned 4x4 input of the synthesis network."""

    def __init__(self, channel: int) -> None:
        super().__init__()
        self.input = nn.Parameter(torch.randn(1, channel, 4, 4))

    def forward(self, batch: int) -> Tensor:
        return self.input.expand(batch, -1, -1, -1)


class FaceGenerator(ImageGenerator):
    """A mapping network, and a synthesis network that renders images from its codes.

    Args:
        size, n_latent, style_dim: see the base class.
        n_mlp: layers of the mapping network.
        z_dim: length of its input; None: ``style_dim``.

    Attributes:
        input, conv1: the first layers of the synthesis network.
        channels: number of feature channels by resolution in px.
        noises: holds the noise maps.
        colour_map: None, or an affine map (3, 4) of the images' RGB values, which no training changes.
    """

    input: ConstantInput
    conv1: Any
    channels: dict[int, int]
    colour_map: Tensor | None

    def __init__(self, size: int, n_latent: int, style_dim: int, n_mlp: int, z_dim: int | None) -> None:
        super().__init__(size, n_latent, style_dim)
        self.n_mlp = n_mlp
        self.z_dim = z_dim or style_dim
        widths = [self.z_dim] + [style_dim] * n_mlp
        layers = [EqualLinear(a, b, lr_mul=0.01, activate=True) for a, b in pairwise(widths)]
        self.style = nn.Sequential(PixelNorm(), *layers)
        self.register_buffer("colour_map", None)

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        """Render images (B, 3, S, S) from codes (B, L, D).

        Noise is "const" (stored with the network), "none", or one map (B, 1, H, W) for each noisy layer.

        Raises:
            ValueError: the codes have the wrong shape.
        """
        check_shape(w, (None, self.n_latent, self.style_dim), "W+ codes")
        images = self.to_image(self._features_from_input(w, self.noises_of(w, noise), self.size), w)
        return self.map_colours(images)

    def map_colours(self, images: Tensor) -> Tensor:
        """Apply ``colour_map`` to images (B, 3, H, W), if there is one."""
        if self.colour_map is None:
            return images
        affine = self.colour_map.to(images)
        # Unlike a convolution, a sum keeps full precision under autocast and on a GPU.
        return (affine[:, :3, None, None] * images[:, None]).sum(2) + affine[:, 3, None, None]

    @property
    def num_layers(self) -> int:
        return self.n_latent - 1

    def unfreeze(self, first: int = 0, last: int | None = None) -> None:
        super().unfreeze(first, last)
        self.input.requires_grad_(first == 0)

    def features(self, w: Tensor, size: int, start: Features | None = None) -> Features:
        """Compute the features at ``size`` px of codes (B, L, D) with the stored noise, optionally from ``start``."""
        noises = self.noises_of(w)
        return self._features_from_input(w, noises, size) if start is None else self.run_blocks(start, w, noises, size)

    def synthesis_from(self, features: Features, w: Tensor) -> Tensor:
        """Render the images of :meth:`synthesis` from intermediate features."""
        return self.map_colours(self.to_image(self.features(w, self.size, features), w))

    def _features_from_input(self, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        return self.run_blocks((self.conv1(self.input(len(w)).to(w.dtype), w[:, 0], noises[0]),), w, noises, size)

    def noises_of(self, w: Tensor, noise: Noise = "const") -> Sequence[Tensor | None]:
        """Return each noisy layer's noise for codes (B, L, D); see :meth:`synthesis`."""
        if noise == "const":
            return list(map(per_channel, self.const_noises()))
        return [None] * len(self.convolutions()) if noise == "none" else noise

    @abstractmethod
    def run_blocks(self, features: Features, w: Tensor, noises: Sequence[Tensor | None], size: int) -> Features:
        """Run the synthesis blocks from the resolution of ``features`` up to ``size`` px."""

    @abstractmethod
    def to_image(self, features: Features, w: Tensor) -> Tensor:
        """Convert the last features to images, in full precision even under autocast, as flow and warping need."""

    @abstractmethod
    def convolutions(self) -> list[Any]:
        """Return the noisy layers: one at 4 px, then two per resolution. Each has its noise weight in ``noise``."""

    @abstractmethod
    def row_styles(self) -> list[EqualLinear]:
        """Return the affine layer that each row of the codes drives."""

    @abstractmethod
    def style_space(self, with_rgb: bool) -> list[EqualLinear]:
        """Return all affine layers in StyleSpace order; those of the RGB outputs only if ``with_rgb``."""

    def add_noises(self) -> None:
        """Register a random noise map for each noisy layer."""
        self.noises = nn.Module()
        for index in range(len(self.convolutions())):
            side = 2 ** ((index + 5) // 2)
            self.noises.register_buffer(f"noise_{index}", torch.randn(1, 1, side, side))

    def const_noises(self) -> list[Tensor]:
        """Return each noisy layer's stored noise map: (1, 1, H, W), or (1, H, W, C) with one for each channel."""
        return [getattr(self.noises, f"noise_{index}") for index in range(len(self.convolutions()))]

    @property
    def is_fitted_to_clip(self) -> bool:
        """Whether it has a clip's own noise maps, which suit only that clip's codes."""
        return any(maps.shape[1] > 1 for maps in self.const_noises())

    def adopt_buffers(self, state: dict[str, Tensor]) -> None:
        """Take the noise maps and the colour map from a state dict. Loading it would refuse their shapes."""
        for name, maps in list(self.noises.named_buffers()):
            setattr(self.noises, name, state.get(f"noises.{name}", maps).float().cpu().clone())
        if "colour_map" in state:
            self.colour_map = state["colour_map"].float().cpu().clone()

    def learn_noises(self, sizes: Sequence[int]) -> list[nn.Parameter]:
        """Give the last layer of each of ``sizes`` a trainable per-channel noise map (1, H, W, C), and return these."""
        learned = []
        for index, (layer, noise) in enumerate(zip(self.convolutions(), self.const_noises(), strict=True)):
            side = noise.shape[2]
            if side in sizes and index % 2 == 0:
                weight = layer.noise["weight"]
                maps = nn.Parameter(noise.new_zeros(1, side, side, self.channels[side]))
                maps.data[0] = (weight * noise)[0, 0, :, :, None]
                weight.data.fill_(1)
                setattr(self.noises, f"noise_{index}", maps)
                learned.append(maps)
        return learned

    @property
    def motion_rows(self) -> int:
        return MOTION_ROWS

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
        """Sample codes (count, L, D) whose rows are all equal; see :meth:`mapping`."""
        noise = torch.randn(count, self.z_dim, generator=random).to(self.input.input)
        return self.mapping(noise, truncation, mean)

    @torch.no_grad()
    def mean_code(self) -> Tensor:
        """Estimate the mean code (D,)."""
        return self.style(torch.randn(MEAN_SAMPLES, self.z_dim, generator=torch.Generator().manual_seed(0))).mean(0)

    def run(self, block: Callable[..., Any], *inputs: Any) -> Any:
        """Run a block, with gradient checkpointing if ``checkpointing`` is on."""
        return checkpoint(block, *inputs, use_reentrant=False) if self.checkpointing else block(*inputs)


def require_stylegan(generator: ImageGenerator, purpose: str) -> FaceGenerator:
    """Return a generator as a StyleGAN, or raise a ConfigError that names what needs its layers."""
    if not isinstance(generator, FaceGenerator):
        hint = "with a generator of your own, use inversion=optimization and an editor of the codes"
        raise ConfigError("family", f"{purpose} needs the layers of a StyleGAN", hint)
    return generator


def per_channel(maps: Tensor) -> Tensor:
    """Arrange stored noise maps (B, H, W, C) as (B, C, H, W). A plain map (1, 1, H, W) stays as it is."""
    return maps if maps.shape[1] == 1 else maps.permute(0, 3, 1, 2)
