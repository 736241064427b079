"""A step on a patch renders exactly that part of both frames, and the steps together cover the crop."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
import torch
from composed import parsed
from tiny import STYLE_DIM, ZeroFlow, sample_codes, tiny_codes, tiny_lpips, tiny_recipe

from tempcons.consistency.additions.patches import ENTIRE_CROP, TrainingPatch
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.latent_phase import LatentMLPPhase
from tempcons.errors import ConfigError
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.mobile_stylegan import MobileStyleGAN

SIZE = 128


@pytest.fixture(scope="module")
def generator():
    torch.manual_seed(0)
    network = MobileStyleGAN(SIZE, {2**power: 8 for power in range(2, 8)}, STYLE_DIM, n_mlp=2, n_latent=12)
    for layer in network.convolutions():
        layer.noise["weight"].data.fill_(0.3)
    return network.requires_grad_(False)


@pytest.mark.parametrize("first", range(7))
def test_any_six_steps_cover_the_crop(first):
    visits = torch.zeros(SIZE, SIZE)
    for step in range(first, first + 6):
        TrainingPatch.at_step(step, 0.5, SIZE).crop(visits).add_(1)
    assert visits.sum() == 6 * 64**2
    assert visits.min() > 0


@pytest.mark.parametrize("fraction", [0.5, 0.625, 0.9, 1.0])
def test_every_third_patch_has_eyes_and_mouth(fraction):
    for step in range(2, 40, 3):
        rows, columns = TrainingPatch.at_step(step, fraction, SIZE).window(SIZE)
        assert 0 <= rows.start <= 0.4 * SIZE
        assert 0.85 * SIZE <= rows.stop <= SIZE
        assert 0 <= columns.start <= 0.3 * SIZE
        assert 0.7 * SIZE <= columns.stop <= SIZE


def test_a_patch_is_large_enough_for_the_flow():
    assert TrainingPatch.at_step(3, 0.1, 128).pixels(128) == 64
    assert TrainingPatch.at_step(3, 0.5, 32) == TrainingPatch.at_step(3, 1.0, 128) == ENTIRE_CROP


@pytest.mark.parametrize("noise", ["const", "none"])
def test_a_patch_has_the_pixels_of_the_image(generator, noise):
    codes = tiny_codes(generator, 2)
    patch = TrainingPatch(5, 0, 10)
    rendered = generator.render_window(codes, *patch.window(SIZE), noise=noise)
    torch.testing.assert_close(rendered, patch.crop(generator.synthesis(codes, noise)))


@pytest.mark.parametrize("step", range(5))
def test_a_patch_has_the_gradients_of_that_part_of_the_image(generator, step):
    codes = tiny_codes(generator, 2).requires_grad_(True)
    patch = TrainingPatch.at_step(step, 0.5, SIZE)
    images = generator.render_window(codes, *patch.window(SIZE)), patch.crop(generator.synthesis(codes))
    torch.testing.assert_close(*(torch.autograd.grad(image.square().mean(), codes) for image in images))


@pytest.mark.parametrize("name", ["phase1", "phase2"])
def test_a_step_compares_its_patch_with_the_same_part_of_the_target(generator, name):
    recipe = tiny_recipe(lambda_target=1.0)
    recipe = replace(recipe, **{name: replace(recipe.phase1, patch=0.5)})
    if name == "phase1":
        phase = LatentMLPPhase(generator, LevelsMapper(STYLE_DIM, 12, init="zero"), tiny_lpips(), recipe)
    else:
        phase = GeneratorTunePhase(generator, sample_codes, 0.0, tiny_lpips(), replace(recipe, lambda_r=0.0), False)
    phase.flow_masks = FlowMaskCallback(ZeroFlow(), SIZE, recipe)
    phase.log_dict = lambda *_, **__: None
    codes = tiny_codes(generator, 2)
    patch = TrainingPatch.at_step(1, 0.5, SIZE)
    direct = generator.synthesis(codes).clamp(-1, 1)
    target = -direct
    patch.crop(target).neg_()  # equal to the frames within the patch of step 1 only
    losses = []
    for step in (1, 2):
        phase.trainer = SimpleNamespace(world_size=1, global_rank=0, global_step=step, current_epoch=0)
        phase.training_step({"codes": codes[None], "direct": direct[None], "target": target[None]}, step)
        losses.append(phase.loss_terms["target"].item())
    assert losses[0] < 1e-4
    assert losses[1] > 1e-2


@pytest.mark.parametrize("fraction", [0.0, 1.5])
def test_an_impossible_patch_is_refused(fraction):
    with pytest.raises(ConfigError, match=r"phase2\.patch"):
        parsed(f"phase2.patch={fraction}")


def test_the_lazy_regularisation_sees_the_entire_crop(generator):
    recipe = tiny_recipe(regularise_every=4, phase2=replace(tiny_recipe().phase2, patch=0.5))
    phase = GeneratorTunePhase(generator, sample_codes, 0.0, tiny_lpips(), recipe, False)
    phase.flow_masks = FlowMaskCallback(ZeroFlow(), SIZE, recipe)
    visits = torch.zeros(SIZE, SIZE)
    phase.local_regularisation = lambda codes, patch: patch.crop(visits).add_(1).sum()
    for step in range(24):
        phase.trainer = SimpleNamespace(world_size=1, global_rank=0, global_step=step)
        phase.lazy_regularisation(tiny_codes(generator, 2))
    assert visits.min() > 0
