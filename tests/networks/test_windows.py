"""A window of an image, rendered from only the features in its receptive field."""

import pytest
import torch

from tempcons.networks.mobile_stylegan import CHANNELS, MobileStyleGAN

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("size", [256, 512, 1024])
@pytest.mark.parametrize("window", [(slice(96, 216), slice(72, 184)), (slice(0, 33), slice(201, 256))])
def test_a_window_has_the_pixels_and_gradients_of_the_whole_image(size, window):
    generator = MobileStyleGAN(size, dict.fromkeys(CHANNELS, 8), style_dim=8, n_mlp=1).double()
    for layer in generator.convolutions():
        layer.noise["weight"].data.fill_(0.1)
    for noise in generator.learn_noises([16, 64]):
        noise.data.normal_(std=0.1)
    codes = torch.randn(2, 18, 8, dtype=torch.float64, requires_grad=True)
    both = generator.render_window(codes, *window), generator.synthesis(codes)[(..., *window)]
    torch.testing.assert_close(*both)
    torch.testing.assert_close(*(torch.autograd.grad(image.square().sum(), codes) for image in both))
