"""Tries on a user's module what the phases assume about it. Each check raises a ConfigError with the remedy."""

import io
import pickle
import sys
from typing import Any

import torch
from torch import Tensor, nn

from tempcons.errors import ConfigError, describe_error

MAX_OVERSHOOT = 10.0  # images beyond this are on another scale; StyleGAN's leave [-1, 1] too, but not as far
# Two renderings count as equal up to this root mean square difference, which is half of an 8-bit level. Rounding in
# half precision, as on a GPU, gives about a tenth of that.
ROUNDING = 1 / 255
CONTRACT = "a generator must map codes (B, ...) to images (B, 3, H, W) in [-1, 1]"
WRAPPER = (
    "wrap it in an nn.Module that returns only the images. For rosinality's StyleGAN2, that is: "
    "def forward(self, w): return self.g([w], input_is_latent=True, randomize_noise=False)[0]"
)


def images_of(output: Tensor) -> Tensor:
    """Return the images in a module's output, which are its ``sample`` if it has one."""
    return getattr(output, "sample", output)


def are_equal(images: Tensor, others: Tensor) -> bool:
    """Return whether two renderings in [-1, 1] differ only by rounding."""
    return images.shape == others.shape and bool((images - others).float().square().mean().sqrt() <= ROUNDING)


def checked_size(module: nn.Module, code: Tensor, other: Tensor) -> tuple[int, int]:
    """Check that an image depends on nothing but its code, and return its height and width.

    Args:
        other: a second code, which is rendered between two calls, and in one batch with the first.
    """
    with torch.no_grad():
        first = _render(module, code[None].clone()).clone()
        _render(module, other[None].clone())
        again = _render(module, code[None].clone()).clone()
        in_batch = _render(module, torch.stack([other, code]))[1:]
    name = type(module).__name__
    if not (largest := first.abs().max().item()) <= MAX_OVERSHOOT:
        raise ConfigError("generator", f"{name} gives values of up to {largest:.4g}", CONTRACT)
    if not are_equal(first, again):
        remedy = (
            'wrap it in a module that fixes its noise and resets its state: noise_mode="const" for StyleGAN2-ADA, '
            "and randomize_noise=False for rosinality's StyleGAN2"
        )
        raise ConfigError("generator", f"{name} gives another image in each call with the same code", remedy)
    if not are_equal(first, in_batch):
        finding = f"the image that {name} gives for a code depends on the other codes in the batch"
        raise ConfigError("generator", finding, "wrap it in a module that renders one code at a time")
    return first.shape[2], first.shape[3]


def checked_gradients(module: nn.Module, code: Tensor) -> bool:
    """Check that gradients reach the code and no other module, and return whether they reach any of its weights."""
    name = type(module).__name__
    codes = code[None].clone().requires_grad_(True)
    # Nothing is saved for a backward pass, which would take gigabytes for a large image.
    with torch.enable_grad(), torch.autograd.graph.saved_tensors_hooks(lambda tensor: None, lambda none: none):
        reached = _graph_leaves(_render(module, codes))
    if codes not in reached:
        raise ConfigError("generator", f"{name} has no gradient for its codes", "remove no_grad() and detach()")
    if any(isinstance(leaf, nn.Parameter) for leaf in reached - set(module.parameters())):
        finding = f"a copy of {name} still uses weights outside itself, so no gradient would reach their copy"
        remedy = "keep each network as an attribute of the module, and not in a lambda, a list or a global variable"
        raise ConfigError("generator", finding, remedy)
    return not reached.isdisjoint(module.parameters())


def check_picklable(module: nn.Module) -> None:
    """Check that a module can be sent to the processes that train on several devices."""
    try:
        _StructurePickler(io.BytesIO()).dump(module)
    except Exception as error:
        finding = f"the generator can't be sent to other processes: {describe_error(error).partition('. ')[0]}"
        remedy = (
            "set trainer.devices=1, or define its classes in a file, "
            "and remove its parametrizations with torch.nn.utils.parametrize.remove_parametrizations"
        )
        raise ConfigError("generator", finding, remedy) from error


class _StructurePickler(pickle.Pickler):
    """Pickles everything but the tensors, which are large and always work."""

    def persistent_id(self, value: Any) -> int | None:
        if type(value).__module__ == "__main__" and not hasattr(sys.modules["__main__"], "__file__"):
            raise pickle.PicklingError(f"{type(value).__name__} is defined in a notebook")
        return 0 if isinstance(value, Tensor) else None


def _render(module: nn.Module, codes: Tensor) -> Tensor:
    name = type(module).__name__
    shape = tuple(codes.shape)
    try:
        images = images_of(module(codes))
    except Exception as error:
        raise ConfigError("generator", f"{name} fails on codes {shape}: {describe_error(error)}", CONTRACT) from error
    if not isinstance(images, Tensor) or images.ndim != 4 or images.shape[:2] != (len(codes), 3):
        # The first item of a tuple isn't taken, as rosinality's generator would then silently read W+ codes as z.
        remedy = CONTRACT if isinstance(images, Tensor) else WRAPPER
        given = "one code" if len(codes) == 1 else f"{len(codes)} codes"
        raise ConfigError("generator", f"{name} gives {describe(images)} for {given}", remedy)
    return images


def _graph_leaves(result: Tensor) -> set[Tensor]:
    """Return the tensors that would get a gradient from ``result``."""
    visited = set[Any]()
    pending = [result.grad_fn]
    while pending:
        if (node := pending.pop()) is not None and node not in visited:
            visited.add(node)
            pending += [earlier for earlier, _ in node.next_functions]
    return {node.variable for node in visited if hasattr(node, "variable")} if visited else {result}


def describe(value: object) -> str:
    """Return the shape of a tensor, or the type of anything else."""
    return str(tuple(value.shape)) if isinstance(value, Tensor) else f"a {type(value).__name__}"
