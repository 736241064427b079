"""LPIPS: equal to the package's, its map, cached features, and what is refused."""

import pytest
import torch
import torch.nn.functional as F
from oracle_lpips import their_lpips
from tiny import gradient, tiny_lpips

from tempcons.networks.perceptual import FeatureDistance


def images(seed: int = 0, size: int = 64) -> torch.Tensor:
    coarse = torch.rand(2, 3, 8, 8, generator=torch.Generator().manual_seed(seed)) * 2 - 1
    return F.interpolate(coarse, size=size, mode="bicubic").clamp(-1, 1)


@pytest.fixture(scope="module")
def distance() -> FeatureDistance:
    return tiny_lpips()


def spatial(distance: FeatureDistance, x: torch.Tensor, y: torch.Tensor) -> torch.Tensor:
    """(B, 1, H, W) distance at every pixel."""
    return distance.map_of_features(distance.features(x), distance.features(y), (x.shape[2], x.shape[3]))


@pytest.mark.filterwarnings("ignore::UserWarning")
def test_equals_the_package(distance):
    theirs = their_lpips(spatial=True)
    x = images(0)
    y = images(1)
    with torch.no_grad():
        torch.testing.assert_close(spatial(distance, x, y), theirs(x, y), rtol=1e-4, atol=1e-6)
        theirs.spatial = False
        torch.testing.assert_close(distance(x, y), theirs(x, y).flatten(), rtol=1e-4, atol=1e-6)


def test_cached_features_give_the_same_distance_at_any_size(distance):
    x = images(0)
    y = images(1)
    with torch.no_grad():
        cached = distance.features(y)
        assert torch.equal(distance.distance_of_features(distance.features(x), cached), distance(x, y))
        large = distance.map_of_features(distance.features(x), cached, (96, 80))
        assert large.shape == (2, 1, 96, 80)
        torch.testing.assert_close(large.mean((1, 2, 3)), distance(x, y), rtol=0.1, atol=0)


def test_the_map_shows_where_images_differ(distance):
    x = images(4, 128)
    y = x.clone()
    y[..., 32:64, 32:64] *= -1
    with torch.no_grad():
        distances = spatial(distance, x, y)[0, 0]
    assert distances[32:64, 32:64].mean() > 5 * distances[96:, 96:].mean()


def test_gradients_reach_images_only_and_stay_finite(distance):
    for x, y in ((images(0), images(1)), (torch.zeros(1, 3, 64, 64), torch.zeros(1, 3, 64, 64))):
        x.requires_grad_()
        distance(x, y).sum().backward()
        assert gradient(x).isfinite().all()
    assert all(not p.requires_grad and p.grad is None for p in distance.parameters())


def test_images_on_another_scale_are_refused(distance):
    good = torch.zeros(1, 3, 64, 64)
    for bad in (good + 1.1, good + float("nan"), good.byte(), good[:, :1]):
        with pytest.raises(ValueError):
            distance(bad, bad)
    with pytest.raises(ValueError, match="y must be"):
        distance(good, good[..., :32])
