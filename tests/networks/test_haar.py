"""The inverse Haar transform against the definition of the bands."""

import torch
import torch.nn.functional as F

from tempcons.networks.mobile_stylegan import inverse_haar

SIGNS = torch.tensor([[[1, 1], [1, 1]], [[1, 1], [-1, -1]], [[1, -1], [1, -1]], [[1, -1], [-1, 1]]])


def bands(images: torch.Tensor) -> torch.Tensor:
    """Means of 2x2 pixels, and their vertical, horizontal and diagonal details."""
    kernels = (SIGNS / 4).to(images)[:, None]
    channels = [F.conv2d(channel, kernels, stride=2) for channel in images.split(1, dim=1)]
    return torch.stack(channels, dim=2).flatten(1, 2)


def test_it_undoes_the_transform():
    images = torch.randn(2, 3, 8, 6)
    restored = inverse_haar(bands(images))
    torch.testing.assert_close(restored, images)
    assert restored.is_contiguous(memory_format=torch.channels_last)


def test_its_gradient():
    assert torch.autograd.gradcheck(inverse_haar, torch.randn(2, 8, 3, 2, dtype=torch.float64, requires_grad=True))
