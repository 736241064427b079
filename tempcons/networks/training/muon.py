"""Muon: Adam for most parameters, orthogonalised momentum for convolution kernels."""

import math
from collections.abc import Callable, Iterable
from typing import Any

import torch
from torch import Tensor, nn

from tempcons.networks.matmul import linear

MOMENTUM = 0.95
# Coefficients and number of steps of the Newton-Schulz iteration. Source: Jordan 2024.
NEWTON_SCHULZ, ITERATIONS = (3.4445, -4.7750, 2.0315), 5
# Root mean square of an update at a learning rate of 1, chosen to match Adam's. Source: Liu 2025.
RMS = 0.2
NORM_FLOOR = 1e-7
# Larger kernels are left to Adam: their matrix products would take longer than the rest of a step.
MAX_MULTIPLICATIONS = 512**3
MAX_IMAGE_CHANNELS = 12  # a layer with at most this many channels reads or writes an image, and is left to Adam


def orthogonalise(matrix: Tensor) -> Tensor:
    """Bring all singular values of an (M, N) matrix close to 1 (0.7 to 1.2), keeping its singular vectors.

    Source: Jordan 2024, "Muon: An optimizer for hidden layers in neural networks", fifth-order Newton-Schulz iteration.
    An approximation is enough for Muon, and takes five iterations on the Gram matrix of the shorter side.
    """
    a, b, c = NEWTON_SCHULZ
    tall = matrix.shape[0] > matrix.shape[1]
    x = matrix.T.contiguous() if tall else matrix
    x = x / x.norm().clamp(min=NORM_FLOOR)
    for _ in range(ITERATIONS):
        gram = linear(x, x)
        x = torch.addmm(x, linear(gram, gram).add_(gram, alpha=b / c), x, beta=a, alpha=c)
    return x.T if tall else x


def is_kernel(parameter: Tensor) -> bool:
    """Return whether Muon trains a parameter: a kernel (1, O, I, K, K) or (O, I, K, K) that mixes channels."""
    if parameter.ndim < 4 or parameter.shape[-3] == 1:
        return False
    outputs = parameter.shape[-4]
    inputs = math.prod(parameter.shape[-3:])
    return min(outputs, inputs) > MAX_IMAGE_CHANNELS and outputs * inputs * min(outputs, inputs) <= MAX_MULTIPLICATIONS


class Muon(torch.optim.Adam):
    """Applies Muon to parameter groups that have ``momentum``, and Adam to all other groups.

    Each kernel is treated as an (O, I K K) matrix. The singular values of its momentum are set to 1, so that an update
    isn't dominated by the few directions in which gradients agree. A generator then fits a clip better in the same
    number of steps.

    ``torch.optim.Muon`` isn't used because it takes only matrices, and Lightning's automatic optimisation only one
    optimiser.

    Source: Jordan 2024. The update is scaled as in Liu 2025, "Muon is Scalable for LLM Training", so that learning
    rates are comparable to Adam's.
    """

    @torch.no_grad()
    def step(self, closure: Callable[[], Any] | None = None) -> Any:  # type: ignore[override]
        """Update all groups, and return the result of ``closure``."""
        # Call the closure while all groups are in place, so that it clears every gradient.
        result = None if closure is None else torch.enable_grad()(closure)()
        groups = self.param_groups
        # Hide the Muon groups from Adam's step.
        self.param_groups = [group for group in groups if group.get("momentum") is None]
        try:
            super().step()
        finally:
            self.param_groups = groups
        for group in groups:
            if group.get("momentum") is not None:
                for parameter in group["params"]:
                    self._orthogonal_step(parameter, group["momentum"], group["lr"])
        return result

    def _orthogonal_step(self, parameter: Tensor, momentum: float, lr: float) -> None:
        """Update one kernel in place, unless it has no gradient."""
        if parameter.grad is None:
            return
        state = self.state[parameter]
        if not state:
            # When Adam loads a checkpoint, it expects a "step" entry in every parameter's state.
            state |= {"step": torch.tensor(0.0), "momentum": torch.zeros_like(parameter)}
        state["step"] += 1
        buffer = state["momentum"]
        buffer.lerp_(parameter.grad, 1 - momentum)
        # Nesterov momentum: the buffer as it would be after applying the same gradient again.
        lookahead = buffer.lerp(parameter.grad, 1 - momentum)
        matrix = lookahead.reshape(parameter.shape[-4], -1)
        update = orthogonalise(matrix) * (RMS * math.sqrt(max(matrix.shape)))
        parameter.sub_(update.reshape(parameter.shape), alpha=lr)


def parameter_groups(
    parameters: Iterable[nn.Parameter],
    lr: float,
    kernel_lr: float | None,
    scale: Callable[[Tensor], float] = lambda parameter: 1.0,
) -> list[dict[str, Any]]:
    """Split parameters for :class:`Muon`: kernels at ``kernel_lr``, and the rest (all, if it is None) for Adam.

    ``scale`` gives the factor of a parameter's learning rate. Each group keeps it, and the name of its ``setting``.
    """
    members: dict[tuple[bool, float], list[nn.Parameter]] = {}
    for parameter in parameters:
        members.setdefault((kernel_lr is not None and is_kernel(parameter), scale(parameter)), []).append(parameter)
    groups = []
    for are_kernels, factor in sorted(members):
        group = {"params": members[are_kernels, factor], "lr": factor * lr, "scale": factor, "setting": "lr"}
        if are_kernels:
            group |= {"lr": factor * (kernel_lr or 0), "momentum": MOMENTUM, "setting": "kernel_lr"}
        groups.append(group)
    return groups
