"""An adapter that lets the phases train any module that renders images from codes."""

import math
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor, nn
from torch.utils.checkpoint import checkpoint, set_checkpoint_early_stop

from tempcons.errors import ConfigError, describe_error
from tempcons.networks.image_generator import MEAN_SAMPLES, ImageGenerator, Noise, Sampler
from tempcons.networks.module_checks import checked_gradients, checked_size, describe, images_of
from tempcons.networks.module_copy import copy_of

# LPIPS and the flow need a side of MIN_SIZE px, and the grid of patches needs a multiple of SIZE_STEP px.
MIN_SIZE, SIZE_STEP = 64, 16
MIN_WEIGHT_SCALE = 1e-2  # the smallest factor of a learning rate, so that tensors of zeros can still learn
MAX_ROW = 1024  # phase 1 has matrices of D x D for rows of length D, so a longer row is split into single values
MAX_SAMPLED_VALUES, MIN_SAMPLES = 1 << 24, 16  # fewer than MEAN_SAMPLES are drawn of large codes
CPU = torch.device("cpu")


class ModuleGenerator(ImageGenerator):
    """Adapts a module that maps codes (B, ...) to images (B, 3, H, W) in [-1, 1]. It is frozen and not copied.

    Small images are enlarged, and others than squares are padded; :meth:`to_square` does the same to source frames.
    The layers are the submodules that have parameters of their own, in the order of their definition.

    Args:
        module: is called in evaluation mode, and must be deterministic and differentiable. It may return an object
            that has the images as ``sample``, as the models of diffusers do. It is left on the CPU.
        code: one code to try it with. A code with three axes or more is spatial, with its channels first.
        sampler: samples the module's typical codes; None takes standard normal ones. It is called only here.
        device: where the module is tried, since some run only on CUDA.

    Raises:
        ConfigError: the module or the sampler fails, or gives something else (:mod:`.module_checks`).
    """

    renders_singly = True  # it may keep state between its layers, and we don't know how much memory an image needs

    def __init__(
        self, module: nn.Module, code: Tensor, sampler: Sampler | None = None, device: torch.device = CPU
    ) -> None:
        row = len(code) if code.ndim > 2 else math.prod(code.shape[-1:])
        row = row if row <= MAX_ROW else 1
        super().__init__(MIN_SIZE, code.numel() // row, row)
        self.module = module
        self.code_shape = tuple(code.shape)
        self.freeze()  # this records which weights the user has frozen
        self.unfreeze()
        # Whether phase 2 can change the images.
        self.is_tunable = checked_gradients(module.to(device), code.to(device))
        self.requires_grad_(False)
        self.samples = None if sampler is None else self._draw(sampler, device)
        other = self.sample_codes(1, torch.Generator().manual_seed(0))[0]
        self.image_size = checked_size(module.to(device), code.to(device), other.to(device))
        self.zoom = math.ceil(MIN_SIZE / max(self.image_size))
        self.size = SIZE_STEP * math.ceil(self.zoom * max(self.image_size) / SIZE_STEP)
        module.to(CPU)

    @classmethod
    def of_component(cls, module: nn.Module, device: torch.device) -> ImageGenerator:
        """Adapt the module that ``family.generator`` names. It has ``code_shape``, and may have ``sample_codes``."""
        if isinstance(module, ImageGenerator):
            return module.freeze()
        shape = tuple(getattr(module, "code_shape", ()))
        if len(shape) != 2:
            finding = f"family.generator: {type(module).__name__} doesn't tell the shape of its codes"
            raise ConfigError("config", finding, "give it the attribute code_shape = (L, D)")
        module = copy_of(module)  # phase 2 tunes a copy, so a copy must pass the checks
        return cls(module, torch.zeros(shape), getattr(module, "sample_codes", None), device)

    def synthesis(self, w: Tensor, noise: Noise = "const") -> Tensor:
        # Half precision would round the codes of neighbouring frames to the same values.
        with torch.autocast(w.device.type, enabled=False):
            if not (self.checkpointing and torch.is_grad_enabled()):
                return self.to_square(images_of(self.module(w)))
            with _checkpointed(self.module):  # image by image, so that only one block of one image is recomputed
                return self.to_square(torch.cat([images_of(self.module(code)) for code in w.split(1)]))

    def to_square(self, images: Tensor) -> Tensor:
        """Bring images (B, 3, H, W) of the module's size to (B, 3, S, S)."""
        if self.zoom > 1:
            images = F.interpolate(images, scale_factor=self.zoom, mode="bilinear")
        return F.pad(images, (0, self.size - images.shape[-1], 0, self.size - images.shape[-2]), mode="replicate")

    def own_flows(self, flows: Tensor) -> Tensor:
        flows = flows.float()
        height, width = (self.zoom * side / self.size for side in self.image_size)  # the part without the padding
        crop = flows.new_tensor([[width, 0, width - 1], [0, height, height - 1]]).expand(len(flows), 2, 3)
        grid = F.affine_grid(crop, list(flows.shape), align_corners=False)
        cropped = F.grid_sample(flows, grid, padding_mode="border", align_corners=False)
        return cropped / flows.new_tensor([width, height])[:, None, None]

    def to_rows(self, codes: Tensor) -> Tensor:
        """Arrange codes as (B, L, D). Each place of a spatial code becomes a row."""
        codes = codes.movedim(1, -1) if len(self.code_shape) > 2 else codes
        return codes.reshape(len(codes), self.n_latent, self.style_dim)

    def from_rows(self, rows: Tensor) -> Tensor:
        if len(self.code_shape) > 2:
            return rows.reshape(len(rows), *self.code_shape[1:], self.code_shape[0]).movedim(-1, 1).contiguous()
        return rows.reshape(len(rows), *self.code_shape)

    def sample_codes(self, count: int, random: torch.Generator) -> Tensor:
        if self.samples is None:
            return torch.randn(count, *self.code_shape, generator=random)
        order = torch.randperm(len(self.samples), generator=random)
        return self.samples[order[torch.arange(count) % len(order)]]

    @torch.no_grad()
    def _draw(self, sampler: Sampler, device: torch.device) -> Tensor:
        """Draw the codes that :meth:`sample_codes` chooses from.

        The sampler may use the module, so the module, the random generator and new tensors are all on one device. That
        is the CPU, which gives every machine the same codes, unless the sampler works only on the GPU.
        """
        shape = sample_count(self), *self.code_shape
        for place in dict.fromkeys([CPU, device]):
            self.module.to(place)
            try:
                with place:
                    codes = sampler(shape[0], torch.Generator(place).manual_seed(0))
                break
            except Exception as error:
                if place == device:
                    hint = "it must accept a count and a torch.Generator"
                    raise ConfigError("generator", f"sample_codes fails: {describe_error(error)}", hint) from error
        if not isinstance(codes, Tensor) or codes.shape != shape:
            raise ConfigError("generator", f"sample_codes gave {describe(codes)}", f"return a tensor of shape {shape}")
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


def sample_count(generator: ImageGenerator) -> int:
    """Return how many codes of a generator are sampled to describe their distribution."""
    return max(MIN_SAMPLES, min(MEAN_SAMPLES, MAX_SAMPLED_VALUES // (generator.n_latent * generator.style_dim)))


@contextmanager
def _checkpointed(module: nn.Module) -> Iterator[None]:
    """Let the blocks of a module keep only their inputs, and compute the rest again in the backward pass."""
    with ExitStack() as restore:
        restore.enter_context(set_checkpoint_early_stop(False))  # it stops by an exception, which breaks TorchScript
        for block in set(_blocks(module) or [module]):
            forward = block.forward
            attributes = vars(block)
            if "forward" in attributes:
                restore.callback(attributes.update, forward=forward)
            else:
                restore.callback(attributes.pop, "forward")
            attributes["forward"] = partial(_call_checkpointed, forward)
        yield


def _call_checkpointed(forward: Callable[..., Any], *args: Any, **kwargs: Any) -> Any:
    """Checkpoint a block, unless it gets a list or a dictionary. That may be a cache, which each call changes."""
    if any(isinstance(argument, list | dict) for argument in (*args, *kwargs.values())):
        return forward(*args, **kwargs)
    return checkpoint(forward, *args, use_reentrant=False, **kwargs)


def _blocks(module: nn.Module) -> list[nn.Module]:
    """Return the innermost submodules that consist of several layers, such as residual blocks."""
    blocks: list[nn.Module] = []
    for child in [] if isinstance(module, torch.jit.ScriptModule) else module.children():  # a script calls no Python
        is_list = isinstance(child, nn.ModuleList | nn.ModuleDict)
        blocks += _blocks(child) or ([child] if not is_list and len(list(child.children())) > 1 else [])
    return blocks


def unwrapped(generator: ImageGenerator) -> nn.Module:
    """Return the user's module within a generator of the phases."""
    return generator.module if isinstance(generator, ModuleGenerator) else generator
