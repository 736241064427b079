"""Constant tensors that stay on a GPU. Each copy from the host would make the CPU wait until the GPU is idle."""

from collections.abc import Callable, Hashable
from functools import lru_cache, partial

import torch
from torch import Tensor

_exactly = partial(torch.tensor, dtype=torch.float64)


def constant(values: tuple, like: Tensor) -> Tensor:
    """Return nested tuples of numbers as a tensor with the device and dtype of ``like``. Don't change it in place."""
    return computed_constant(_exactly, values, like=like)


def computed_constant(compute: Callable[..., Tensor], *arguments: Hashable, like: Tensor) -> Tensor:
    """Like :func:`constant`, for the tensor that ``compute(*arguments)`` returns on the CPU."""
    return _on_gpu(compute, arguments, like.device, like.dtype) if like.is_cuda else compute(*arguments).to(like)


@lru_cache(256)
@torch.inference_mode(False)  # training can't use a tensor that was made in this mode
def _on_gpu(compute: Callable[..., Tensor], arguments: tuple, device: torch.device, dtype: torch.dtype) -> Tensor:
    return compute(*arguments).to(device, dtype)
