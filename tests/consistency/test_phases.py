"""One step of each phase against reference versions of Eq. 3, 5 and 8, and which weights get gradients."""

from dataclasses import replace
from types import SimpleNamespace
from typing import Any

import pytest
import torch
from tiny import (
    CPU,
    SIZE,
    ZeroFlow,
    sample_codes,
    tiny_codes,
    tiny_edited,
    tiny_generator,
    tiny_lpips,
    tiny_mobile,
    tiny_recipe,
)
from torch import Tensor, nn

from tempcons.base.warp import round_trip_error, warp
from tempcons.consistency.edited_video import Domain
from tempcons.consistency.flow_masks import FlowMaskCallback, RenderedPair
from tempcons.consistency.generator_phase import GeneratorTunePhase, last_tuned_layer
from tempcons.consistency.latent_phase import LatentMLPPhase
from tempcons.consistency.pairs import AnchorPairDataModule, Batch, stack_pair
from tempcons.consistency.phase import ConsistencyPhase
from tempcons.consistency.settings import PhaseSettings, Recipe
from tempcons.networks.mapper import LevelsMapper
from tempcons.networks.stylegan2 import Generator
from tempcons.networks.training.fit import fit
from tempcons.networks.training.module import lr_factor

LPIPS = tiny_lpips()


class ColourFlow:
    """A fake flow computed from the images' colours, so that gradients pass through it."""

    name = "colours"

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        return 0.4 * a[:, :2], -0.3 * b[:, :2]


def make_phase(kind: str, domain: Domain, recipe: Recipe) -> tuple[Any, Batch]:
    """Return a phase that can run steps without a trainer, and a batch for it."""
    edited = tiny_edited(domain)
    phase = None
    torch.manual_seed(2)
    if kind == "latent":
        phase = LatentMLPPhase(edited.generator, LevelsMapper(16, 8, init="random"), LPIPS, recipe)
    else:
        # At distance 0, L_r is evaluated at the codes themselves.
        phase = GeneratorTunePhase(edited.generator, sample_codes, 0.0, LPIPS, recipe, domain == "in")
        phase.generator.conv1.conv.weight.data.mul_(1.5)
    phase.flow_masks = FlowMaskCallback(ColourFlow(), SIZE, recipe)
    set_step(phase, 0)
    target = edited.aligned if recipe.lambda_target else None
    return phase, next(iter(AnchorPairDataModule(edited, edited.codes, target=target).train_dataloader()))


def set_step(phase: ConsistencyPhase, step: int) -> None:
    """Attach a fake trainer at a given step. The values for the loggers are stored in ``phase.logged``."""
    phase.trainer = SimpleNamespace(world_size=1, global_rank=0, global_step=step, current_epoch=0)  # type: ignore[assignment]
    phase.log_dict = lambda values, logger=True, **_: logger and setattr(phase, "logged", values)  # type: ignore[method-assign, assignment]


def distance_map(x: Tensor, y: Tensor) -> Tensor:
    perceptual = LPIPS.map_of_features(LPIPS.features(x), LPIPS.features(y), x.shape[-2:])
    return perceptual + (x - y).abs().mean(1, keepdim=True)


def mean_over(values: Tensor, mask: Tensor) -> Tensor:
    return (values * mask).sum() / mask.sum()


def reference_losses(images: Tensor, batch: Batch, k: float, outside_power: float = 1.0) -> dict[str, Tensor]:
    """Compute L_photo, L_eps and, in-domain, L_M of one pair, one direction at a time."""
    images = images.clamp(-1, 1)
    forward, backward = ColourFlow().pair(images[:1], images[1:])
    terms = {"photo": torch.zeros(()), "eps": torch.zeros(()), "m": torch.zeros(())}
    for i, (flow, reverse_flow) in enumerate(((forward, backward), (backward, forward))):
        image, other = images[i : i + 1], images[1 - i : 2 - i]
        error = round_trip_error(flow, reverse_flow)
        warped, inside = warp(other, flow)
        visible = torch.exp(-k * error)
        mask = visible
        if "input" in batch:
            to_input = distance_map(image, batch["input"][:, i])
            changed = to_input.clamp(0, 1)
            mask = (visible + changed).clamp(0, 1)
            terms["m"] = terms["m"] + mean_over(to_input, (1 - changed) ** outside_power)
        terms["photo"] = terms["photo"] + mean_over(distance_map(image, warped), mask * inside)
        terms["eps"] = terms["eps"] + mean_over(error, visible * inside)
    return terms


@pytest.mark.parametrize("domain", ["in", "out"])
def test_phase_1_minimises_eq_3(domain):
    phase, batch = make_phase("latent", domain, tiny_recipe(lambda_photo=1.3, visibility=3.0))
    codes = stack_pair(batch["codes"])
    residual = phase.mapper(codes)
    terms = reference_losses(phase.generator.synthesis(codes + 0.1 * residual), batch, 3.0)
    expected = 1.3 * terms["photo"] + 10 * terms["eps"] + 0.1 * 2 * residual.abs().mean()
    assert phase.training_step(batch, 0).item() == pytest.approx(expected.item(), rel=1e-4)
    assert set(phase.logged) == {"loss", "loss/photo", "loss/eps", "loss/rf"}


def test_phase_1_with_fixed_anchor_uses_the_direct_edit_as_anchor():
    phase, batch = make_phase("latent", "out", tiny_recipe(fixed_anchor=True, lambda_rf=0.0))
    codes = stack_pair(batch["codes"])
    frame = phase.generator.synthesis(codes + 0.1 * phase.mapper(codes))[1:]
    terms = reference_losses(torch.cat([batch["direct"][:, 0], frame]), batch, 10.0)
    assert phase.training_step(batch, 0).item() == pytest.approx((terms["photo"] + 10 * terms["eps"]).item(), rel=1e-4)


@pytest.mark.parametrize("domain", ["in", "out"])
def test_phase_2_minimises_eq_5_and_8(domain):
    phase, batch = make_phase("generator", domain, tiny_recipe(lambda_r=200.0, visibility=3.0))
    codes = stack_pair(batch["codes"])
    terms = reference_losses(phase.generator.synthesis(codes), batch, 3.0)
    new = phase.generator.synthesis(codes[:1], "none")
    old = phase.original.synthesis(codes[:1], "none")
    distance = LPIPS(new.clamp(-1, 1), old.clamp(-1, 1)) + (new.clamp(-1, 1) - old.clamp(-1, 1)).abs().mean()
    r = 0.1 * (distance.mean() + (new - old).square().mean())
    expected = terms["photo"] + 10 * terms["eps"] + 200 * r + 7.5 * terms["m"]
    assert r > 0
    assert (terms["m"] > 0) == (domain == "in")
    assert phase.training_step(batch, 0).item() == pytest.approx(expected.item(), rel=1e-4)
    assert ("loss/m" in phase.logged) == (domain == "in")


def test_outside_power_reaches_eq_6():
    phase, batch = make_phase("generator", "in", tiny_recipe(outside_power=4.0, lambda_m=1.0))
    images = phase.generator.synthesis(stack_pair(batch["codes"]))
    expected = reference_losses(images, batch, 10.0, outside_power=4.0)["m"]
    phase.training_step(batch, 0)
    assert phase.logged["loss/m"].item() == pytest.approx(expected.item(), rel=1e-4)


def test_added_losses_are_included_when_weighted():
    recipe = tiny_recipe(lambda_target=100.0, lambda_sharp=10.0)
    phase, batch = make_phase("latent", "in", recipe)
    assert phase.training_step(batch, 0).item() == pytest.approx(phase.logged["loss"].item())
    images = phase.render(stack_pair(batch["codes"])).clamp(-1, 1)
    target = stack_pair(batch["target"])
    expected = 100 * (LPIPS(images, target).mean() + (images - target).abs().mean())
    assert phase.logged["loss/target"].item() == pytest.approx(expected.item(), rel=1e-4)
    assert phase.logged["loss/sharp"] > 0


def test_lazy_regularisation_is_scaled_by_its_interval():
    phase, batch = make_phase("generator", "out", tiny_recipe())
    phase.training_step(batch, 0)
    once = phase.logged["loss/r"].item()
    phase.recipe = tiny_recipe(regularise_every=2)
    phase.training_step(batch, 0)
    assert phase.logged["loss/r"].item() == pytest.approx(2 * once)
    set_step(phase, 1)
    phase.training_step(batch, 0)
    assert phase.logged["loss/r"] == 0, "the terms add up to the loss, as means over an epoch too"


def with_gradient(module: nn.Module) -> set[str]:
    """Return the names of the parameters with a non-zero gradient."""
    return {name for name, p in module.named_parameters() if p.grad is not None and p.grad.any()}


def test_phase_1_trains_the_mapper_alone():
    phase, batch = make_phase("latent", "in", tiny_recipe())
    phase.training_step(batch, 0).backward()
    assert with_gradient(phase) == {f"mapper.{name}" for name, _ in phase.mapper.named_parameters()}


def test_phase_2_trains_the_synthesis_of_its_own_generator():
    phase, batch = make_phase("generator", "in", tiny_recipe())
    phase.training_step(batch, 0).backward()
    assert {
        "generator.input.input",
        "generator.conv1.conv.weight",
        "generator.convs.5.conv.weight",
    } <= with_gradient(phase)
    assert not [name for name in with_gradient(phase) if not name.startswith("generator.") or ".style." in name]


def test_last_layers_are_frozen_out_of_domain():
    phase, batch = make_phase("generator", "out", tiny_recipe(frozen_share=4 / 9))
    phase.training_step(batch, 0).backward()
    frozen = tuple(f"generator.{name}" for name in ("convs.3.", "convs.4.", "convs.5.", "to_rgbs.1.", "to_rgbs.2."))
    assert {"generator.conv1.conv.weight", "generator.convs.2.conv.weight"} <= with_gradient(phase)
    assert not [name for name in with_gradient(phase) if name.startswith(frozen)]


def test_layers_after_last_layer_are_frozen_in_domain_too():
    phase, batch = make_phase("generator", "in", tiny_recipe(last_layer=2))
    phase.training_step(batch, 0).backward()
    assert {"generator.conv1.conv.weight", "generator.convs.1.conv.weight"} <= with_gradient(phase)
    assert not [
        name for name in with_gradient(phase) if name.startswith(tuple(f"generator.convs.{n}." for n in range(2, 6)))
    ]


@pytest.mark.parametrize("kind", [tiny_generator, tiny_mobile])
def test_fraction_0_freezes_nothing(kind):
    generator = kind()
    generator.unfreeze(0, last_tuned_layer(generator, tiny_recipe(frozen_share=0.0), in_domain=False))
    assert all(p.requires_grad for p in generator.layer_parameters(0))


def test_the_paper_freezes_eight_layers_at_1024_px():
    with torch.device("meta"):
        generator = Generator(1024, 8, 1, {4 * 2**k: 4 for k in range(9)})
    generator.unfreeze(0, last_tuned_layer(generator, tiny_recipe(frozen_share=0.4444), in_domain=False))
    kept = [
        p.requires_grad
        for name, p in generator.named_parameters()
        if name.endswith("conv.weight") and "rgb" not in name
    ]
    assert kept == [True] * 9 + [False] * 8


def test_masks_have_gradients_unless_detached():
    inputs = tiny_edited().aligned.images([0, 1])
    for detached in (True, False):
        images = tiny_edited().frames.images([0, 1]).requires_grad_(True)
        callback = FlowMaskCallback(ColourFlow(), SIZE, tiny_recipe(detach_masks=detached))
        result = callback(RenderedPair(images, SIZE, LPIPS), inputs)
        assert result.mask.requires_grad is not detached
        assert result.error.requires_grad
        assert result.warped.requires_grad


def test_flow_is_computed_at_its_own_resolution():
    images = torch.rand(2, 3, 2 * SIZE, 2 * SIZE)
    pair = RenderedPair(images, SIZE, LPIPS)
    torch.testing.assert_close(pair.small, nn.functional.avg_pool2d(images, 2))
    result = FlowMaskCallback(ZeroFlow(), SIZE, tiny_recipe())(pair, images.flip(3))
    assert result.mask.shape[-1] == SIZE
    assert result.difference is not None
    assert result.difference.shape[-1] == 2 * SIZE


def test_learning_rate_warms_up_and_decays():
    assert [lr_factor(step, 100, "constant") for step in (0, 4, 99)] == pytest.approx([0.2, 1, 1])
    assert [lr_factor(step, 100, "cosine") for step in (50, 100)] == pytest.approx([0.5, 0])


def tune(generator, recipe, folder):
    edited = replace(tiny_edited("out"), generator=generator, codes=tiny_codes(generator))
    phase = GeneratorTunePhase(generator, sample_codes, 1.0, tiny_lpips(), recipe, False)
    phase.flow_masks = FlowMaskCallback(ZeroFlow(), SIZE, recipe)
    fit(phase, AnchorPairDataModule(edited, edited.codes), folder, CPU, "phase2", epochs=3)
    return phase.generator


def test_more_lambda_r_moves_the_weights_less_under_muon(tmp_path):
    generator = tiny_generator()
    distances = []
    for lambda_r in 20.0, 200.0, 2000.0:
        recipe = tiny_recipe(lambda_r=lambda_r, weight_decay=1e-3, phase2=PhaseSettings(1e-3, 3, kernel_lr=0.02))
        tuned = tune(generator, recipe, tmp_path / str(lambda_r))
        pairs = zip(tuned.parameters(), generator.parameters(), strict=True)
        distances.append(sum((new - old).square().sum().item() for new, old in pairs))
    assert distances[0] > 2 * distances[1] > 4 * distances[2] > 0


@pytest.mark.parametrize(("lambda_r", "decay", "weight"), [(5.0, 1e-4, 5), (200.0, 1e-4, 20), (200.0, 0.0, 200)])
def test_the_weight_of_l_r_is_limited_only_where_the_decay_takes_over(lambda_r, decay, weight):
    assert tiny_recipe(lambda_r=lambda_r, weight_decay=decay, max_r_weight=20.0).r_weight == weight
