"""Renders the results of format 1, whose generators had noise maps and a warp that were fitted to one clip."""

from collections.abc import Mapping, Sequence
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.resample import warp_images
from tempcons.networks.generator import FaceGenerator, per_channel
from tempcons.networks.image_generator import ImageGenerator, Noise
from tempcons.networks.mobile_stylegan import MobileStyleGAN
from tempcons.networks.stylegan2 import Generator


class FittedGenerator(FaceGenerator):
    """Adds to a StyleGAN what the last row of a frame's code has selected.

    A noise map (1 + K, H, W, C) is a base and K components, which that row's first K entries weight.

    Attributes:
        motion: None, or K flow fields (K, 2, G, G) that warp the images. The row's last K entries weight them.
        late_fields: None, or how many of the leading flow fields form a second warp.
    """

    motion: Tensor | None
    late_fields: Tensor | None
    is_fitted_to_clip = True

    def noises_of(self, w: Tensor, noise: Noise = "const") -> Sequence[Tensor | None]:
        if noise != "const":
            return super().noises_of(w, noise)
        return [per_channel(_mixed(maps, w[:, -1])) for maps in self.const_noises()]

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        images = super().synthesis(w, noise)
        if self.motion is None or noise != "const":
            return images
        weights = w.detach()[:, -1, -len(self.motion) :].float()
        late = 0 if self.late_fields is None else int(self.late_fields)
        with torch.autocast(w.device.type, enabled=False):
            images = warp_images(images, torch.tensordot(weights[:, late:], self.motion[late:], dims=1))
            if late:
                images = warp_images(images.clamp(-1, 1), torch.tensordot(weights[:, :late], self.motion[:late], 1))
        return images

    def render_window(self, w: Tensor, rows: slice, columns: slice, *arguments: Any, **options: Any) -> Tensor:
        if self.motion is None:
            return super().render_window(w, rows, columns, *arguments, **options)
        return ImageGenerator.render_window(self, w, rows, columns, noise=options.get("noise", "const"))


class FittedMobileStyleGAN(FittedGenerator, MobileStyleGAN):
    """The default generator of such a result."""


class FittedStyleGAN2(FittedGenerator, Generator):
    """The official generator of such a result."""


def adapt_to_format_1(generator: nn.Module, state: Mapping[str, Tensor]) -> None:
    """Let a bundled generator render a state dict's warp and changing noise maps, if it has any."""
    has_components = any(name.startswith("noises.") and len(maps) > 1 for name, maps in state.items())
    if "motion" in state or has_components:
        generator.__class__ = FittedMobileStyleGAN if isinstance(generator, MobileStyleGAN) else FittedStyleGAN2
        for name in "motion", "late_fields":
            generator.register_buffer(name, state[name].float() if name in state else None)


def _mixed(maps: Tensor, row: Tensor) -> Tensor:
    if len(maps) == 1:
        return maps
    weights = F.pad(row.detach()[:, : len(maps) - 1], (1, 0), value=1.0).to(maps)
    with torch.autocast(row.device.type, enabled=False):
        return torch.tensordot(weights, maps, dims=1)
