"""Gradient descent whose learning rate has a unit, so that the optimiser shows the rate that the user has set."""

from collections.abc import Callable, Iterable
from typing import Any

import torch
from torch import Tensor, nn


class Descent(torch.optim.Optimizer):
    """Subtracts ``lr`` times ``unit`` times the :meth:`direction` of its gradient from each parameter."""

    def __init__(self, parameters: Iterable[nn.Parameter], lr: float, unit: float) -> None:
        super().__init__(parameters, {"lr": lr, "unit": unit})

    def direction(self, gradient: Tensor) -> Tensor:
        """Return what a step subtracts at a rate of 1, in the gradient's shape. By default, that is the gradient."""
        return gradient

    @torch.no_grad()
    def step(self, closure: Callable[[], Any] | None = None) -> Any:  # type: ignore[override]
        """Take a step, and return the result of ``closure``."""
        result = None if closure is None else torch.enable_grad()(closure)()
        for group in self.param_groups:
            for parameter in group["params"]:
                if parameter.grad is not None:
                    parameter.sub_(self.direction(parameter.grad), alpha=group["lr"] * group["unit"])
        return result
