"""What the method needs of a generator. :mod:`.module_generator` gives that to any module."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterator, Sequence
from typing import Literal, Self

import torch
from torch import Tensor, nn

from tempcons.base.runtime.threads import in_threads

Noise = Literal["const", "none"] | Sequence[Tensor]
Sampler = Callable[[int, torch.Generator], Tensor]  # a count n and a random generator to codes (n, L, D)

MEAN_SAMPLES = 4096  # codes that are averaged for a mean code


class ImageGenerator(nn.Module, ABC):
    """Renders square images (B, 3, S, S), nominally in [-1, 1] and not clamped, from codes (B, L, D).

    Args:
        size: S, side of the images in px.
        n_latent: L, rows of a code.
        style_dim: D, length of a row.

    Attributes:
        checkpointing: enables gradient checkpointing, which saves memory and takes a third more time.
        spare_row: whether the network ignores the last row of the codes, which can then name a code's frame.
        frozen: names of the parameters that the user has frozen, and that are therefore never tuned.
        renders_singly: whether a clip must be rendered one frame at a time, without threads or large batches.
    """

    spare_row = renders_singly = False
    frozen: frozenset[str] = frozenset()

    def __init__(self, size: int, n_latent: int, style_dim: int) -> None:
        super().__init__()
        self.size = size
        self.n_latent = n_latent
        self.style_dim = style_dim
        self.checkpointing = False

    @abstractmethod
    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        """Render images from codes. A network without noise inputs ignores ``noise``."""

    def forward(self, codes: Tensor) -> Tensor:
        """Render images (B, 3, S, S) from codes, so that it can be called like a user's generator."""
        return self.synthesis(codes)

    def map_batches[Result](
        self, render: Callable[[Tensor], Result], codes: Tensor, device: torch.device, batch_size: int = 1
    ) -> Iterator[Result]:
        """Apply a function that calls this generator to batches of codes (T, ...), in threads if that is safe."""
        if self.renders_singly:
            return map(render, codes.split(1))
        return in_threads(render, codes.split(batch_size), device)

    def render_window(self, w: Tensor, rows: slice, columns: slice, *, noise: Noise = "const") -> Tensor:
        """Render a window (B, 3, h, w) of the images of :meth:`synthesis`."""
        return self.synthesis(w, noise)[..., rows, columns]

    def to_rows(self, codes: Tensor) -> Tensor:
        """Arrange codes as (B, L, D), which phase 1's MLP reads. Those of a StyleGAN have that shape already."""
        return codes

    def from_rows(self, rows: Tensor) -> Tensor:
        """Undo :meth:`to_rows`."""
        return rows

    def own_flows(self, flows: Tensor) -> Tensor:
        """Convert flows (T, 2, G, G) on the square images, in fractions of their side, to a user's own images."""
        return flows

    @abstractmethod
    def sample_codes(self, count: int, random: torch.Generator) -> Tensor:
        """Sample typical codes (count, L, D)."""

    @property
    @abstractmethod
    def num_layers(self) -> int:
        """The number of layers that :meth:`layer_parameters` counts."""

    @abstractmethod
    def layer_parameters(self, first: int) -> list[nn.Parameter]:
        """Return the parameters of layer ``first`` and all later ones. In a StyleGAN, row r of W+ drives layer r."""

    def unfreeze(self, first: int = 0, last: int | None = None) -> None:
        """Let only the layers from ``first`` to ``last`` have gradients; None is the last of all."""
        self.requires_grad_(False)
        for parameter in self.layer_parameters(first):
            parameter.requires_grad_(True)
        for parameter in [] if last is None else self.layer_parameters(last + 1):
            parameter.requires_grad_(False)
        for name, parameter in self.named_parameters():
            if name in self.frozen:
                parameter.requires_grad_(False)

    def freeze(self) -> Self:
        """Freeze all weights. If only some were frozen before, :meth:`unfreeze` will leave those frozen."""
        frozen = {name: not parameter.requires_grad for name, parameter in self.named_parameters()}
        if not all(frozen.values()):
            self.frozen = frozenset(name for name in frozen if frozen[name])
        return self.requires_grad_(False).eval()

    @property
    def detail_weight(self) -> Tensor | None:
        """The weight (1, 1, N, N) of each frame's own detail (:mod:`.clip_detail`); None if the frames have none."""
        return None

    def with_detail_weight(self, weight: Tensor) -> ImageGenerator:
        """Return this generator with the frames' detail faded out where ``weight`` (1, 1, N, N) is 0."""
        return self

    def following(self, codes: Tensor) -> ImageGenerator:
        """Return this generator for the phases on some codes (T, ...). Their frames' detail follows any change."""
        return self

    def plain_codes(self, codes: Tensor) -> Tensor:
        """Return codes (B, ...) that belong to no frame, and are rendered without its detail."""
        return codes

    @property
    def motion_rows(self) -> int:
        """The number of leading rows of a code that control shape and motion, and that phase 1 therefore updates."""
        return self.n_latent

    def lr_scale(self, parameter: Tensor) -> float:
        """Return the factor of a parameter's learning rate. Recipes assume StyleGAN's weights, whose variance is 1."""
        return 1.0
