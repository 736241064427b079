"""The thumbnail head that comes with the package."""

import pytest
import torch
import torch.nn.functional as F

from tempcons.api import compose
from tempcons.family import load_family


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, torch.device("cpu"))


@torch.no_grad()
def test_thumbnails_show_the_generators_faces(family):
    codes = family.sample_codes(2, torch.Generator().manual_seed(0))
    small = family.thumbnails(family.generator).synthesis(codes).clamp(-1, 1)
    wanted = F.avg_pool2d(family.generator.synthesis(codes).clamp(-1, 1), 2)
    assert F.mse_loss(small, wanted) < 0.1 * F.mse_loss(small, wanted.flip(0))


@torch.no_grad()
def test_a_window_is_a_part_of_the_thumbnail(family):
    thumbnails, code, window = (
        family.thumbnails(family.generator),
        family.mean_code[None],
        (slice(48, 108), slice(36, 92)),
    )
    whole = thumbnails.synthesis(code)
    torch.testing.assert_close(thumbnails.draw_window(code, *window), whole[(..., *window)], atol=0.02, rtol=0)
