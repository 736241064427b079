"""What the method needs of a generator, and an adapter that gives it to any module."""

import math
from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from typing import Literal

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.utils.checkpoint import checkpoint

from tempcons.errors import ConfigError

Noise = Literal["const", "none"] | Sequence[Tensor]
Sampler = Callable[[int, torch.Generator], Tensor]  # a count n and a random generator to codes (n, L, D)

MEAN_SAMPLES = 4096  # codes that are averaged for a mean code
MIN_SIZE, SIZE_STEP = 64, 16  # px; LPIPS and the flow need the first, and the grid of patches the second
MAX_OVERSHOOT = 10.0  # images beyond this are on another scale; StyleGAN's leave [-1, 1] too, but not as far
MIN_WEIGHT_SCALE = 1e-2  # for tensors that are zero, such as fresh biases


class ImageGenerator(nn.Module, ABC):
    """Renders square images (B, 3, S, S), nominally in [-1, 1] and not clamped, from codes (B, L, D).

    Args:
        size: S, side of the images in px.
        n_latent: L, rows of a code.
        style_dim: D, length of a row.

    Attributes:
        checkpointing: enables gradient checkpointing, which saves memory and takes a third more time.
        spare_row: whether the network ignores the last row of the codes, which can then drive fitted noise maps.
    """

    spare_row = False

    def __init__(self, size: int, n_latent: int, style_dim: int) -> None:
        super().__init__()
        self.size, self.n_latent, self.style_dim, self.checkpointing = size, n_latent, style_dim, False

    @abstractmethod
    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        """Render images from codes. A network without noise inputs ignores ``noise``."""

    def render_window(self, w: Tensor, rows: slice, columns: slice, *, noise: Noise = "const") -> Tensor:
        """Render a window (B, 3, h, w) of the images of :meth:`synthesis`."""
        return self.synthesis(w, noise)[..., rows, columns]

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

    def unfreeze_moving_noises(self) -> list[nn.Parameter]:
        """Let the noise maps that change from frame to frame have gradients, and return them. Most have none."""
        return []

    @property
    def motion_rows(self) -> int:
        """The number of leading rows of a code that control shape and motion, and that phase 1 therefore updates."""
        return self.n_latent

    def lr_scale(self, parameter: Tensor) -> float:
        """Return the factor of a parameter's learning rate. Recipes assume StyleGAN's weights, whose variance is 1."""
        return 1.0


class ModuleGenerator(ImageGenerator):
    """Adapts a module that maps codes (B, L, D) to images (B, 3, H, W) in [-1, 1]. It is frozen and not copied.

    Small images are enlarged, and others than squares are padded; :meth:`to_square` does the same to source frames.
    The layers are the submodules that have parameters of their own, in the order of their definition.

    Args:
        module: is called in evaluation mode, and must be deterministic and differentiable.
        code: (L, D) a code to try it with.
        sampler: samples the module's typical codes; None takes standard normal ones.

    Raises:
        ConfigError: the module fails on the code, or gives no such images.
    """

    def __init__(self, module: nn.Module, code: Tensor, sampler: Sampler | None = None) -> None:
        self.image_size = _probe(module.requires_grad_(False).eval(), code)
        self.zoom = math.ceil(MIN_SIZE / max(self.image_size))
        super().__init__(SIZE_STEP * math.ceil(self.zoom * max(self.image_size) / SIZE_STEP), *code.shape)
        self.module, self.sampler = module, sampler

    @classmethod
    def of_component(cls, module: nn.Module) -> ImageGenerator:
        """Adapt the module that ``family.generator`` names. It has ``code_shape``, and may have ``sample_codes``."""
        if isinstance(module, ImageGenerator):
            return module.requires_grad_(False).eval()
        if len(shape := tuple(getattr(module, "code_shape", ()))) != 2:
            finding = f"family.generator: {type(module).__name__} doesn't tell the shape of its codes"
            raise ConfigError("config", finding, "give it the attribute code_shape = (L, D)")
        return cls(module.float().cpu(), torch.zeros(shape), getattr(module, "sample_codes", None))

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        # Half precision would round the codes of neighbouring frames to the same values.
        with torch.autocast(w.device.type, enabled=False):
            images = checkpoint(self.module, w, use_reentrant=False) if self.checkpointing else self.module(w)
        return self.to_square(images)

    def to_square(self, images: Tensor) -> Tensor:
        """Bring images (B, 3, H, W) of the module's size to (B, 3, S, S)."""
        if self.zoom > 1:
            images = F.interpolate(images, scale_factor=self.zoom, mode="bilinear")
        return F.pad(images, (0, self.size - images.shape[-1], 0, self.size - images.shape[-2]), mode="replicate")

    @torch.no_grad()
    def sample_codes(self, count: int, random: torch.Generator) -> Tensor:
        shape = count, self.n_latent, self.style_dim
        codes = torch.randn(shape, generator=random) if self.sampler is None else self.sampler(count, random)
        if codes.shape != shape:
            raise ConfigError("generator", f"sample_codes gave {tuple(codes.shape)}", f"{shape} expected")
        return codes.float().cpu()

    @property
    def num_layers(self) -> int:
        return len(self._layers())

    def layer_parameters(self, first: int) -> list[nn.Parameter]:
        return [parameter for layer in self._layers()[first:] for parameter in layer]

    def lr_scale(self, parameter: Tensor) -> float:
        return max(MIN_WEIGHT_SCALE, parameter.detach().square().mean().sqrt().item())

    def _layers(self) -> list[list[nn.Parameter]]:
        layers = ([p for p in part.parameters(recurse=False) if p.is_floating_point()] for part in self.modules())
        return [layer for layer in layers if layer]


def _probe(module: nn.Module, code: Tensor) -> tuple[int, int]:
    """Render one code, and return the height and width of its image."""
    name, hint = type(module).__name__, "a generator maps codes (B, L, D) to images (B, 3, H, W) in [-1, 1]"
    try:
        with torch.enable_grad():
            image = module(code[None].clone().requires_grad_(True))
    except Exception as error:
        finding = f"{name} fails on codes {(1, *code.shape)}: {type(error).__name__}: {error}"
        raise ConfigError("generator", " ".join(finding.split()), hint) from error
    if not isinstance(image, Tensor) or image.ndim != 4 or image.shape[:2] != (1, 3):
        result = tuple(image.shape) if isinstance(image, Tensor) else f"a {type(image).__name__}"
        raise ConfigError("generator", f"{name} gives {result} for one code", hint)
    if not image.requires_grad:
        raise ConfigError("generator", f"{name} has no gradient for its codes", "remove no_grad() and detach()")
    if not (largest := image.detach().abs().max().item()) <= MAX_OVERSHOOT:
        raise ConfigError("generator", f"{name} gives values of up to {largest:.4g}", hint)
    return image.shape[2], image.shape[3]
