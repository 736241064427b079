"""The low-resolution proxy that ships with the package."""

import pytest
import torch
import torch.nn.functional as F

from tempcons.api import compose
from tempcons.networks.family import load_family


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, torch.device("cpu"))


@torch.no_grad()
def test_the_proxy_renders_the_generators_faces(family):
    codes = family.sample_codes(2, torch.Generator().manual_seed(0))
    small = family.thumbnails(family.generator).synthesis(codes).clamp(-1, 1)
    expected = F.avg_pool2d(family.generator.synthesis(codes).clamp(-1, 1), 2)
    assert F.mse_loss(small, expected) < 0.1 * F.mse_loss(small, expected.flip(0))


@torch.no_grad()
def test_a_window_is_a_part_of_the_proxy_image(family):
    proxy = family.thumbnails(family.generator)
    code = family.mean_code[None]
    window = (slice(48, 108), slice(36, 92))
    whole = proxy.synthesis(code)
    torch.testing.assert_close(proxy.render_window(code, *window), whole[(..., *window)], atol=0.02, rtol=0)
