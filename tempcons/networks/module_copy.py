"""Copies a user's module, so that the phases can move and tune it without touching the original."""

import copy
from typing import Any

import torch
from torch import Tensor, nn
from torch.utils._pytree import tree_leaves

from tempcons.errors import InputError, describe_error

# The attributes in which the results of torch.compile keep the module or the function that they wrap.
COMPILED_MODULE, COMPILED_FUNCTION = "_orig_mod", "_torchdynamo_orig_callable"


def copy_of(generator: nn.Module) -> nn.Module:
    """Return a float32 copy of a module on the CPU, without the wrappers of ``torch.compile``.

    A compiled method would go on calling the original, and a compiled module has other names for its weights.

    Raises:
        InputError: it is no module, or can't be copied.
    """
    if not isinstance(generator, nn.Module):
        raise InputError("generator", f"the generator is a {type(generator).__name__}", "wrap it in an nn.Module")
    # Some modules, such as weight normalisation, keep results of the last forward pass. deepcopy refuses their graph.
    values = tree_leaves([vars(part) for part in generator.modules()])
    copies = {id(value): value.detach() for value in values if isinstance(value, Tensor) and not value.is_leaf}
    try:
        with torch.no_grad():  # else TorchScript's copied weights would pass their gradients to the original
            module = copy.deepcopy(generator, copies)
    except (TypeError, RuntimeError) as error:
        finding = f"{type(generator).__name__} can't be copied: {describe_error(error)}"
        raise InputError("generator", finding, "pass a module that copy.deepcopy accepts") from error
    for weight, original in zip(module.parameters(), generator.parameters(), strict=True):
        weight.requires_grad_(original.requires_grad)
    return _without_compilation(module, copies).float().cpu()


def _without_compilation(module: nn.Module, copies: dict[int, Any]) -> nn.Module:
    """Unwrap a copied module and all its parts. ``copies`` has the copy of each original object, by its id."""
    children = dict(module.named_children())
    if COMPILED_MODULE in children:
        return _without_compilation(children[COMPILED_MODULE], copies)
    for name, child in children.items():
        if (plain := _without_compilation(child, copies)) is not child:
            setattr(module, name, plain)
    for name, value in vars(module).items():
        if callable(value) and hasattr(value, COMPILED_FUNCTION):
            vars(module)[name] = copy.deepcopy(getattr(value, COMPILED_FUNCTION), copies)  # binds a method to the copy
    return module
