"""The default generator with the detail of one clip, so that ``generator(codes)`` renders that clip's frames.

A frame's noise maps take 26 MB, so they are computed whenever it is rendered. Its code names it by a key
(:mod:`.frame_keys`).
"""

from collections.abc import Sequence
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Any, Self

import torch
import torch.nn.functional as F
from torch import Tensor, nn

from tempcons.base.cache import make_key
from tempcons.base.frames import Frames
from tempcons.base.resample import Window
from tempcons.base.warp import downscale
from tempcons.networks.detail_encoder import ALL_CELLS, CELLS, LAYERS, SIZE, DetailEncoder
from tempcons.networks.frame_keys import find_frames, has_key, without_keys
from tempcons.networks.image_generator import ImageGenerator, Noise
from tempcons.networks.mobile_stylegan import MobileStyleGAN, cells_around
from tempcons.networks.thumbnail import Thumbnails

MARGIN_CELLS = 2  # the maps of a window are computed with so many cells around it


class DetailNetworks(nn.Module):
    """The detail encoder, and the unedited generator with its proxy, for which the maps are computed."""

    def __init__(self, encoder: DetailEncoder, proxy: Thumbnails) -> None:
        super().__init__()
        self.encoder = encoder
        self.proxy = proxy
        self.requires_grad_(False).eval()

    @cached_property
    def key(self) -> str:
        """A digest of the weights."""
        return make_key("detail_networks", {"weights": self.state_dict()})


@dataclass(frozen=True, eq=False)
class ClipDetail:
    """What the noise maps of T frames are computed from. It never changes, so all copies of a generator share it.

    The maps make up the difference between a code and its frame. So they would cancel an edit if they were computed for
    the edited code, and would no longer fit if they ignored phase 1.
    """

    networks: DetailNetworks
    frames: Frames  # the aligned crops
    numbers: Tensor  # (T,) of the frames, as in their keys
    codes: Tensor  # (T, L, D) the unedited codes that the maps are computed for
    # (T, L, D) the direct edit's codes. What moves a code away from these moves ``codes`` alike. None keeps them fixed.
    followed: Tensor | None = None
    weight: Tensor = field(default_factory=lambda: torch.ones(1, 1, 1, 1))  # (1, 1, N, N) of the maps, from 0 to 1
    is_half: bool = False  # frames are always rendered in bfloat16, which changes them about as much as rounding does

    def __deepcopy__(self, memo: dict[int, Any]) -> Self:
        return self

    @cached_property
    def key(self) -> str:
        """A digest of the contents of all fields."""
        contents = [self.networks.key, self.frames, self.numbers, self.codes, self.followed, self.weight, self.is_half]
        return make_key("detail", {"contents": contents})

    def cache_key(self) -> str:
        return self.key

    def precision(self, device: torch.device) -> AbstractContextManager:
        """Return the context that frames are rendered in."""
        return torch.autocast(device.type, torch.bfloat16) if self.is_half else nullcontext()

    def unedited(self, w: Tensor) -> tuple[Tensor, Tensor]:
        """Return the indices (B,) of the frames of codes (B, L, D), and the codes that their maps are computed for."""
        indices = find_frames(w, self.numbers)
        codes = self.codes[indices].to(w.device)
        if self.followed is not None:
            codes = codes + (w - self.followed[indices].to(w.device))
        return indices, codes

    def fixed_at(self, w: Tensor) -> Self:
        """Return the detail of the frames of some codes (B, L, D), with their maps as they are now."""
        indices, codes = self.unedited(w.detach().cpu())
        frames = self.frames.select(indices.numpy())
        return replace(self, frames=frames, numbers=self.numbers[indices], codes=codes, followed=None)

    def maps(self, w: Tensor, cells: Window = ALL_CELLS) -> dict[int, Tensor]:
        """Compute the maps (B, C, S, S) of codes (B, L, D) by their side S. They are zero outside the cells."""
        indices, codes = self.unedited(w)
        frames = downscale(self.frames.images(indices.tolist()), SIZE).to(w.device)
        networks = self.networks
        if networks.proxy.head.mean.device != w.device:
            networks.to(w.device)
        with self.precision(w.device):
            maps: dict[int, Tensor] = networks.encoder(networks.proxy, frames, without_keys(codes), cells).maps
        if cells == ALL_CELLS:
            return maps
        rows, columns = cells
        padding = columns.start, CELLS - columns.stop, rows.start, CELLS - rows.stop
        return {side: F.pad(maps[side], [count * side // CELLS for count in padding]) for side in maps}


class DetailedGenerator(MobileStyleGAN):
    """A generator whose codes get their frame's noise maps. A code without a key gets the plain noise."""

    detail: ClipDetail

    @classmethod
    def of(cls, generator: MobileStyleGAN, detail: ClipDetail) -> Self:
        """Return a generator with this detail, which shares all its weights with the given one."""
        result = cls.__new__(cls)
        vars(result).update(vars(generator), detail=detail, _buffers=dict(generator._buffers))
        return result

    @property
    def is_fitted_to_clip(self) -> bool:
        return True

    @property
    def detail_weight(self) -> Tensor:
        return self.detail.weight

    def with_detail_weight(self, weight: Tensor) -> ImageGenerator:
        return self.of(self, replace(self.detail, weight=weight))

    def following(self, codes: Tensor) -> ImageGenerator:
        if not has_key(codes).all():
            return self
        return self.of(self, replace(self.detail.fixed_at(codes), followed=codes.detach().cpu()))

    def plain_codes(self, codes: Tensor) -> Tensor:
        return without_keys(codes)

    def to_rows(self, codes: Tensor) -> Tensor:
        return without_keys(codes)

    def from_rows(self, rows: Tensor) -> Tensor:
        """Return residuals (B, L, D) that leave the keys as they are."""
        return F.pad(rows[:, :-1], (0, 0, 0, 1))

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        with self.detail.precision(w.device):
            return super().synthesis(w, noise)

    def noises_for_window(self, w: Tensor, window: Window, size: int, noise: Noise) -> Sequence[Tensor | None]:
        """See the base class. The maps are computed only around the window, which changes them a little."""
        if noise != "const":
            return self.noises_of(w, noise)
        return self._with_maps(w, cells_around(window, size, CELLS, MARGIN_CELLS))

    def noises_of(self, w: Tensor, noise: Noise = "const") -> Sequence[Tensor | None]:
        return self._with_maps(w, ALL_CELLS) if noise == "const" else super().noises_of(w, noise)

    def _with_maps(self, w: Tensor, cells: Window) -> list[Tensor]:
        noises = self.const_noises()
        is_keyed = has_key(w)
        if not is_keyed.any():
            return noises
        weight = self.detail.weight.to(w.device) * is_keyed.view(-1, 1, 1, 1)
        is_faded = bool((weight < 1).any())
        for side, maps in self.detail.maps(w, cells).items():
            layer = LAYERS[side]
            if is_faded:
                plain = self.convolutions()[layer].noise["weight"] * noises[layer]
                kept = F.interpolate(weight, side, mode="bilinear", antialias=True)
                maps = ((1 - kept) * plain).to(maps.dtype).addcmul(maps, kept.to(maps.dtype))
            noises[layer] = maps
        return noises
