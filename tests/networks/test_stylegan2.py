"""The generator's layers against their definitions."""

import pytest
import torch
import torch.nn.functional as F
from tiny import gradient, tiny_codes, tiny_generator
from torch import Tensor

from tempcons.networks.stylegan2 import ModulatedConv2d, ToRGB, Upsample


def modulated_weights(layer: ModulatedConv2d, x: Tensor, w: Tensor) -> Tensor:
    """Each image convolved with weights of its own (Karras et al. 2020, Section 2.2)."""
    images = []
    for image, style in zip(x, layer.modulation(w), strict=True):
        weight = layer.scale * layer.weight[0] * style[None, :, None, None]
        if layer.demodulate:
            weight = weight / (weight.square().sum(dim=(1, 2, 3), keepdim=True) + 1e-8).sqrt()
        if layer.upsample:
            output = layer.blur(F.conv_transpose2d(image[None], weight.transpose(0, 1), stride=2))
        else:
            output = F.conv2d(image[None], weight, padding="same")
        images.append(output)
    return torch.cat(images)


@pytest.mark.parametrize(("kernel", "demodulate", "upsample"), [(3, True, False), (3, True, True), (1, False, False)])
def test_scaling_activations_equals_modulating_weights(kernel, demodulate, upsample):
    layer = ModulatedConv2d(6, 5, kernel, 8, demodulate, upsample)
    x = torch.randn(3, 6, 7, 7)
    w = torch.randn(3, 8, requires_grad=True)
    actual = layer(x, w)
    expected = modulated_weights(layer, x, w)
    torch.testing.assert_close(actual, expected, rtol=1e-5, atol=1e-5)
    upstream = torch.randn_like(actual)
    gradients = (torch.autograd.grad(output, (w, layer.weight), upstream) for output in (actual, expected))
    for ours, theirs in zip(*gradients, strict=True):
        assert (ours - theirs).norm() < 1e-5 * theirs.norm()


def test_upsampling_is_zeros_between_pixels_and_a_low_pass_filter():
    x = torch.randn(2, 3, 5, 4)
    spread = torch.zeros(2, 3, 10, 8)
    spread[..., ::2, ::2] = x
    taps = torch.tensor([1.0, 3.0, 3.0, 1.0]) / 4
    kernel = torch.outer(taps, taps).expand(3, 1, 4, 4)
    expected = F.conv2d(F.pad(spread, (2, 1, 2, 1)), kernel, groups=3)
    torch.testing.assert_close(Upsample()(x), expected)


def test_gradients_reach_codes_of_a_frozen_generator():
    generator = tiny_generator()
    w = tiny_codes(generator, 2).requires_grad_()
    generator.synthesis(w).square().sum().backward()
    assert (gradient(w).abs().amax(dim=(0, 2)) > 0).all()
    assert all(parameter.grad is None for parameter in generator.parameters())


def test_freezing_the_last_layers_freezes_the_images_they_write():
    generator = tiny_generator()
    names = {id(parameter): name for name, parameter in generator.named_parameters()}
    tuned = {".".join(names[id(p)].split(".")[:2]) for p in generator.layer_parameters(5)}
    assert tuned == {"convs.4", "convs.5", "to_rgbs.2"}


def test_the_skip_image_stays_in_float32_in_mixed_precision():
    layer = ToRGB(4, 16, upsample=True, clamp=None)
    skip = torch.rand(1, 3, 4, 4)
    with torch.autocast("cpu", torch.bfloat16):
        image = layer(torch.zeros(1, 4, 8, 8, dtype=torch.bfloat16), torch.ones(1, 16), skip)
    torch.testing.assert_close(image, layer.upsample(skip))
