"""The pointwise half of a separable convolution, fused with modulation, noise, bias and activation.

As separate operations, each of these reads and writes all features, which takes a CPU longer than the arithmetic; so
does a gradient that arrives in another memory layout.
"""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.networks.generator import LEAKY_SLOPE
from tempcons.networks.matmul import linear


def styled_mix(x: Tensor, weight: Tensor, style: Tensor, bias: Tensor, noise: Tensor | None = None) -> Tensor:
    """Compute leaky_relu(weight (style x) + noise + bias) at every pixel.

    Args:
        x: (B, C, H, W) features.
        weight: (C', C).
        style: (B, C).
        bias: (C',).
        noise: (1 or B, 1 or C', H, W).

    Returns:
        (B, C', H, W), channels last in memory.
    """
    if x[0, 0].numel() <= len(weight):  # there are fewer features than weights, so it is cheaper to scale the features
        y = F.linear(x.permute(0, 2, 3, 1) * style[:, None, None], weight, bias).permute(0, 3, 1, 2)
        return F.leaky_relu(y if noise is None else y + noise, LEAKY_SLOPE)
    values = _flatten_pixels(x), weight, style, bias, None if noise is None else _flatten_pixels(noise)
    mixed: Tensor = _StyledMix.apply(*values)  # type: ignore[no-untyped-call]
    return mixed.unflatten(1, x.shape[2:]).permute(0, 3, 1, 2)


def _flatten_pixels(x: Tensor) -> Tensor:
    """Reshape (B, C, H, W) to (B, H W, C)."""
    return x.permute(0, 2, 3, 1).flatten(1, 2)


class _StyledMix(torch.autograd.Function):
    """The fused operation on pixels (B, N, C). It loops over the batch, as a batched product is slower on a CPU."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, weight: Tensor, style: Tensor, bias: Tensor, noise: Tensor | None) -> Tensor:
        kernels = (weight * style[:, None]).to(x.dtype)
        bias = bias.to(x.dtype)
        ctx.noise_shape = None if noise is None else noise.shape
        with torch.autocast(x.device.type, enabled=False):  # the backward pass expects the type of x
            images = [linear(image, kernel, bias) for image, kernel in zip(x, kernels, strict=True)]
        y = images[0][None] if len(x) == 1 else torch.stack(images)
        if noise is not None:
            y.add_(noise.to(y.dtype))  # with mixed types, PyTorch would convert all features there and back
        F.leaky_relu_(y, LEAKY_SLOPE)
        ctx.save_for_backward(x, weight, style, y)
        return y

    @staticmethod
    def backward(ctx: Any, gradient: Tensor) -> tuple[Tensor | None, ...]:  # type: ignore[override]
        x, weight, style, y = ctx.saved_tensors
        needs_x, needs_weight, needs_style, needs_bias, needs_noise = ctx.needs_input_grad
        grad_y = torch.ops.aten.leaky_relu_backward(gradient.contiguous(), y, LEAKY_SLOPE, True)
        grad_x = grad_weight = grad_style = None
        if needs_x or needs_style:
            grad_x = linear(grad_y.flatten(0, 1), weight.T.to(x.dtype)).view_as(x)  # times the style, below
        if needs_weight:
            grad_kernels = torch.stack([grad.T @ image for grad, image in zip(grad_y, x, strict=True)]).to(weight.dtype)
            grad_weight = (grad_kernels * style[:, None]).sum(0)
            grad_style = (grad_kernels * weight).sum(1)
        elif needs_style:
            grad_style = (grad_x * x).sum(1).to(style.dtype)
        grad_bias = grad_y.sum((0, 1)) if needs_bias else None
        grad_noise = grad_y.sum_to_size(ctx.noise_shape) if needs_noise else None
        if grad_x is not None:
            grad_x.mul_(style[:, None].to(x.dtype))
        return grad_x, grad_weight, grad_style, grad_bias, grad_noise
