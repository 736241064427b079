"""The layers above 128 px of a style: their training, and the sharpness of the bundled styles at every size."""

import numpy as np
import pytest
import torch
import torch.nn.functional as F
from tiny import CPU, tiny_lpips
from torch.utils.data import DataLoader, TensorDataset

from experiments.weights.generated_faces import load_base
from tempcons.base.arrays import blur, resized_square
from tempcons.consistency.metrics.quality import sharpness
from tempcons.editing.adaptation import add_difference
from tempcons.editing.styles.detail import DetailTraining, grain_loss, with_detail
from tempcons.editing.styles.file import StyleFile, decode_style
from tempcons.editing.styles.generated import NoisyGenerator
from tempcons.editing.styles.portrait import AlignedPortrait, PortraitFolder
from tempcons.editing.styles.training import grid_loss
from tempcons.networks.mobile_stylegan import BEFORE_HEAD
from tempcons.networks.training.fit import fit
from tempcons.networks.weights.assets import list_assets, load_asset

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def base():
    generator, mean = load_base(256)
    return generator.requires_grad_(False), generator.sample_codes(1, torch.Generator().manual_seed(2), 0.7, mean)


def at_all_sizes(generator, code) -> list[torch.Tensor]:
    """Render a code with per-channel noise maps at 256, 512 and 1024 px, each scaled to 256 px."""
    noisy = NoisyGenerator(generator)
    noisy.select(0)
    network, images = noisy.network, []
    features = network.features(code, BEFORE_HEAD)
    for network.size in 256, 512, 1024:
        images.append(F.adaptive_avg_pool2d(network.synthesis_from(features, code).clamp(-1, 1), 256))
    return images


@pytest.mark.parametrize("name", [name for name in list_assets() if name.startswith("nada_")])
def test_a_bundled_style_shows_the_same_face_as_sharply_at_every_size(base, name):
    style = decode_style(load_asset(name))
    head, *larger = at_all_sizes(add_difference(base[0], style, 1.0), base[1])
    assert style.size == 1024
    for image in larger:
        assert sharpness(image) > 0.9 * sharpness(head)
        assert (image - head).abs().mean() < 0.08


def test_the_last_layers_learn_the_heads_image_and_leave_it_unchanged(base, tmp_path):
    generator, code = base
    start = StyleFile(
        {"head.output.bias": torch.tensor([0.6, 0, -0.6] + 9 * [0])}, None, {}
    )  # tints only the head's image
    styled = add_difference(generator, start, 1.0)
    AlignedPortrait.of(NoisyGenerator(styled).render(code)).save(tmp_path, 0)
    module = DetailTraining(generator, code, PortraitFolder(tmp_path), tiny_lpips(), steps=20)
    module.add_differences(start.differences)
    fit(module, DataLoader(TensorDataset(torch.arange(20))), tmp_path, CPU, "detail", steps=20)
    before = at_all_sizes(styled, code)
    after = at_all_sizes(add_difference(generator, StyleFile(module.differences(), None, {}), 1.0), code)
    assert torch.equal(after[0], before[0])
    for old, new in zip(before[1:], after[1:], strict=True):
        assert (new - before[0]).abs().mean() < 0.6 * (old - before[0]).abs().mean()


def test_a_window_from_given_features_is_that_of_the_whole_network(base):
    generator, code = base
    window = (slice(200, 264), slice(0, 96))
    (features,) = generator.features(code, BEFORE_HEAD)
    whole = generator.render_window(code, *window, 1024, start=None)
    resumed = generator.render_window(code, *window, 1024, start=features)
    torch.testing.assert_close(resumed, whole, atol=1e-4, rtol=0)


def test_the_targets_detail_moves_to_where_the_image_has_its_edges():
    noise = np.random.default_rng(0).normal(size=(128, 128, 1)).astype(np.float32).repeat(3, 2)
    truth = (128 + 300 * blur(noise, 3.0) + 30 * blur(noise, 0.7)).clip(0, 255).astype(np.uint8)
    small = resized_square(truth, 64)
    results = with_detail(small, np.roll(truth, 2, 1)), resized_square(small.astype(np.float32), 128)
    detailed, enlarged = (abs(result - truth)[16:-16, 16:-16].mean() for result in results)
    assert detailed < 0.6 * enlarged


def test_a_grid_costs_more_than_noise_or_a_tint():
    grid = torch.tensor([[1.0, -1.0], [-1.0, 1.0]]).repeat(1, 3, 48, 48)
    periodic = grid_loss(grid, 4, 12)
    noise = grid_loss(torch.randn_like(grid), 4, 12)
    flat = grid_loss(torch.ones_like(grid), 4, 12)
    assert periodic > 10 * noise > flat == 0


def test_grain_costs_on_flat_skin_but_not_where_the_target_has_as_much():
    grain, other = 0.02 * torch.randn(2, 1, 3, 66, 66)
    flat = torch.zeros_like(grain)
    assert grain_loss(grain, flat) > 50 * grain_loss(grain, other) > grain_loss(flat, other) == 0
