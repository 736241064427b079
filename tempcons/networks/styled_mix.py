"""The pointwise half of a separable convolution, with all that follows it.

Done one by one, modulation, noise, bias and activation read and write the features as often as they are named, which
takes a CPU longer than the arithmetic; so does a gradient that comes back in another memory layout.
"""

from typing import Any

import torch
import torch.nn.functional as F
from torch import Tensor

SLOPE = 0.2


def styled_mix(x: Tensor, weight: Tensor, style: Tensor, bias: Tensor, noise: Tensor | None = None) -> Tensor:
    """leaky_relu(weight (style x) + noise + bias), pixel by pixel.

    Args:
        x: (B, C, H, W) features.
        weight: (C', C).
        style: (B, C).
        bias: (C',).
        noise: (1 or B, 1 or C', H, W).

    Returns:
        (B, C', H, W), channels last in memory.
    """
    if x[0, 0].numel() <= len(weight):  # fewer features than weights: these are the ones to scale
        y = F.linear(x.permute(0, 2, 3, 1) * style[:, None, None], weight, bias).permute(0, 3, 1, 2)
        return F.leaky_relu(y if noise is None else y + noise, SLOPE)
    values = _pixels(x), weight, style, bias, None if noise is None else _pixels(noise)
    mixed: Tensor = _StyledMix.apply(*values)  # type: ignore[no-untyped-call]
    return mixed.unflatten(1, x.shape[2:]).permute(0, 3, 1, 2)


def _pixels(x: Tensor) -> Tensor:
    """(B, C, H, W) to (B, H W, C)."""
    return x.permute(0, 2, 3, 1).flatten(1, 2)


class _StyledMix(torch.autograd.Function):
    """On (B, N, C) pixels. A batch goes image by image, as one product of all is slower on a CPU."""

    @staticmethod
    def forward(ctx: Any, x: Tensor, weight: Tensor, style: Tensor, bias: Tensor, noise: Tensor | None) -> Tensor:
        kernels, bias = (weight * style[:, None]).to(x.dtype), bias.to(x.dtype)
        y = x.new_empty(*x.shape[:2], len(weight))
        ctx.noise_shape = None if noise is None else noise.shape
        noises = [None] * len(x) if noise is None else noise.to(x.dtype).expand(len(x), -1, -1)
        for image, kernel, one, result in zip(x, kernels, noises, y, strict=True):
            if one is None:
                torch.addmm(bias, image, kernel.T, out=result)
            else:
                torch.add(one, bias, out=result).addmm_(image, kernel.T)
        F.leaky_relu_(y, SLOPE)
        ctx.save_for_backward(x, weight, style, y)
        return y

    @staticmethod
    def backward(ctx: Any, gradient: Tensor) -> tuple[Tensor | None, ...]:  # type: ignore[override]
        x, weight, style, y = ctx.saved_tensors
        for_x, for_weight, for_style, for_bias, for_noise = ctx.needs_input_grad
        to_y = torch.ops.aten.leaky_relu_backward(gradient.contiguous(), y, SLOPE, True)
        to_x = to_weight = to_style = None
        if for_x or for_style:
            to_x = to_y @ weight.to(x.dtype)  # times the style, below
        if for_weight:
            to_kernels = torch.stack([part.T @ image for part, image in zip(to_y, x, strict=True)]).to(weight.dtype)
            to_weight = (to_kernels * style[:, None]).sum(0)
            to_style = (to_kernels * weight).sum(1)
        elif for_style:
            to_style = (to_x * x).sum(1).to(style.dtype)
        to_bias = to_y.sum((0, 1)) if for_bias else None
        to_noise = to_y.sum_to_size(ctx.noise_shape) if for_noise else None
        if to_x is not None:
            to_x.mul_(style[:, None].to(x.dtype))
        return to_x, to_weight, to_style, to_bias, to_noise
