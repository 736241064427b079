"""Trains only the phases in bfloat16, on any CPU. ``trainer.precision`` would also change the direct edit."""

from collections.abc import Callable
from typing import Any

import pytorch_lightning as pl
import torch
from pytorch_lightning.plugins import MixedPrecision
from torch import Tensor
from torch.utils._python_dispatch import TorchDispatchMode
from torch.utils._pytree import tree_map_only

PRODUCTS = {
    getattr(torch.ops.aten, name).default for name in ("convolution", "convolution_backward", "mm", "addmm", "bmm")
}


class RoundedProducts(TorchDispatchMode):
    """Multiplies bfloat16 tensors in float32, and rounds the result, as processors with bfloat16 instructions do.

    Without those instructions, PyTorch's own kernels for bfloat16 are too slow to train with.
    """

    def __torch_dispatch__(self, func: Callable, types: Any, args: Any = (), kwargs: Any = None) -> Any:
        if func not in PRODUCTS or args[0].dtype != torch.bfloat16:
            return func(*args, **(kwargs or {}))
        return tree_map_only(
            Tensor, Tensor.bfloat16, func(*tree_map_only(Tensor, Tensor.float, args), **(kwargs or {}))
        )


class InBfloat16(pl.Callback):
    """Gives a fit the mixed precision of ``trainer.precision=bf16-mixed``."""

    def on_train_start(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        trainer.strategy.precision_plugin = MixedPrecision("bf16-mixed", "cpu")
        self.products = RoundedProducts().__enter__()

    def on_train_end(self, trainer: pl.Trainer, pl_module: pl.LightningModule) -> None:
        self.products.__exit__(None, None, None)
