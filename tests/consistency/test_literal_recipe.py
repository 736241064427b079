"""``recipe=paper_literal`` against Eq. 3, 5 and 8, written out with the package ``lpips`` and PyTorch's own warp."""

from dataclasses import replace
from types import SimpleNamespace

import pytest
import torch
import torch.nn.functional as F
from oracle_lpips import their_lpips
from tiny import SIZE, sample_codes, tiny_edited, tiny_lpips
from torch import Tensor

from tempcons import compose
from tempcons.base.settings.catalogue import Catalogue
from tempcons.consistency.flow_masks import FlowMaskCallback
from tempcons.consistency.generator_phase import GeneratorTunePhase
from tempcons.consistency.latent_phase import LatentMLPPhase
from tempcons.consistency.pairs import AnchorPairDataModule
from tempcons.errors import ConfigError
from tempcons.networks.mapper import LevelsMapper

EDITS = {"in": "edit=angry", "out": "edit=nada_sketch"}
ALPHA_INTERP = 3.0
W_Z = sample_codes(1, torch.Generator().manual_seed(3))
# Each of the preset's settings, with the value of recipe=paper.
ADDITIONS = {"lambda_l1": 1.0, "mask_eps": True, "mask_parts": True, "r_factor": 0.1}


class ColourFlow:
    """A flow that depends on the images, and whose round trip has an error."""

    def pair(self, a: Tensor, b: Tensor) -> tuple[Tensor, Tensor]:
        return 0.4 * a[:, :2], -0.3 * b[:, :2]


def warp(image: Tensor, flow: Tensor) -> tuple[Tensor, Tensor]:
    """Return image(p + flow(p)), and where that lies within the image."""
    pixels = torch.stack(torch.meshgrid(torch.arange(SIZE), torch.arange(SIZE), indexing="xy"))
    grid = (pixels + flow) / (SIZE - 1) * 2 - 1
    return F.grid_sample(image, grid.permute(0, 2, 3, 1), align_corners=True), (grid.abs() <= 1).all(1, keepdim=True)


def shared_terms(images: Tensor, inputs: Tensor | None) -> tuple[Tensor, Tensor, Tensor]:
    """Return L_photo (Eq. 1), L_eps and L_M (Eq. 6) of the anchor and frame i. Sums over pixels are means."""
    distance = their_lpips(spatial=True)
    images = images.clamp(-1, 1).split(1)
    flows = ColourFlow().pair(*images)
    photo = eps = outside = torch.zeros(())
    for this, other in ((0, 1), (1, 0)):
        error = (flows[this] + warp(flows[other], flows[this])[0]).norm(dim=1, keepdim=True)
        mask = torch.exp(-10 * error)
        if inputs is not None:
            to_input = distance(images[this], inputs[:, this])
            difference = to_input.clamp(0, 1)
            mask = (mask + difference).clamp(0, 1)
            outside = outside + ((1 - difference) * to_input).sum() / (1 - difference).sum()
        warped, inside = warp(images[other], flows[this])
        photo = photo + (mask * inside * distance(images[this], warped)).sum() / (mask * inside).sum()
        eps = eps + error.mean()
    return photo, eps, outside


def losses(number: int, domain: str, **changes) -> tuple[dict[str, float], dict[str, float]]:
    """Return the weighted terms of a training step of phase 1 or 2, and those of the paper's equation."""
    recipe = replace(compose("recipe=paper_literal", EDITS[domain]).recipe, **changes)
    edited = tiny_edited(domain)
    batch = next(iter(AnchorPairDataModule(edited, edited.codes).train_dataloader()))
    batch["unoccluded"] = (torch.arange(SIZE) > 8).float().expand(1, 2, 1, SIZE, SIZE)  # as if an eye closed
    codes, original = batch["codes"][0], edited.generator
    if number == 1:
        phase = LatentMLPPhase(original, LevelsMapper(16, 8, init="random"), tiny_lpips(), recipe)
        residuals = phase.mapper(codes)
        images = original.synthesis(codes + 0.04 * residuals)  # Eq. 2
        if recipe.fixed_anchor:
            images[0] = batch["direct"][0, 0]
        photo, eps, outside = shared_terms(images, batch.get("input"))
        expected = {"photo": photo, "rf": 0.1 * sum(residual.abs().mean() for residual in residuals), "eps": 10 * eps}
        expected |= {"m": recipe.lambda_m_phase1 * outside} if recipe.lambda_m_phase1 else {}
    else:
        phase = GeneratorTunePhase(original, lambda *_: W_Z, ALPHA_INTERP, tiny_lpips(), recipe, domain == "in")
        phase.generator.conv1.conv.weight.data += 0.3 * torch.randn_like(original.conv1.conv.weight)
        photo, eps, outside = shared_terms(phase.generator.synthesis(codes), batch.get("input"))
        w_r = codes[:1] + ALPHA_INTERP * (W_Z - codes[:1]) / (W_Z - codes[:1]).norm()
        old = original.synthesis(w_r, noise="none")
        new = phase.generator.synthesis(w_r, noise="none")
        local = their_lpips(spatial=False)(old.clamp(-1, 1), new.clamp(-1, 1)) + F.mse_loss(old, new)  # Eq. 7
        expected = {"photo": photo, "eps": 10 * eps, "r": 200 * local} | (
            {"m": 7.5 * outside} if domain == "in" else {}
        )
    expected["total"] = sum(expected.values())
    return terms_of_step(phase, batch), {name: value.item() for name, value in expected.items()}


def terms_of_step(phase, batch) -> dict[str, float]:
    phase.flow_masks = FlowMaskCallback(ColourFlow(), SIZE, phase.recipe)
    phase.trainer = SimpleNamespace(world_size=1, global_rank=0, global_step=0, current_epoch=0)
    phase.log_dict = lambda *_, **__: None
    terms = {"total": phase.training_step(batch, 0)} | phase.loss_terms
    return {name: value.item() for name, value in terms.items()}


@pytest.mark.parametrize("domain", EDITS)
@pytest.mark.parametrize(("number", "changes"), [(1, {}), (1, {"fixed_anchor": False}), (2, {})])
def test_the_loss_is_the_papers(number, domain, changes):
    terms, expected = losses(number, domain, **changes)
    assert terms == pytest.approx(expected, rel=1e-3)
    assert min(expected.values()) > 0


def test_only_the_released_code_has_l_m_in_phase_1():
    weights = {name: compose(f"recipe={name}").recipe.lambda_m_phase1 for name in Catalogue().names("recipe")}
    assert {name: weight for name, weight in weights.items() if weight} == {"released_code": 0.5}
    terms, expected = losses(1, "in", lambda_m_phase1=0.5)
    assert terms == pytest.approx(expected, rel=1e-3)


@pytest.mark.parametrize("name", Catalogue().names("recipe"))
def test_ten_times_lambda_r_gives_ten_times_the_term_of_l_r(name):
    edited = tiny_edited()
    batch = next(iter(AnchorPairDataModule(edited, edited.codes).train_dataloader()))
    change = 0.3 * torch.randn_like(edited.generator.conv1.conv.weight)
    terms = []
    for lambda_r in (20, 200, 2000):
        settings = f"recipe={name}", f"lambda_r={lambda_r}", "lambda_target=0", "first_layer=0"
        recipe = compose(*settings).recipe
        phase = GeneratorTunePhase(edited.generator, lambda *_: W_Z, ALPHA_INTERP, tiny_lpips(), recipe, True)
        phase.generator.conv1.conv.weight.data += change
        terms.append(terms_of_step(phase, batch)["r"])
    assert terms[0] > 0
    assert terms[1:] == pytest.approx([10 * terms[0], 100 * terms[0]], rel=1e-4)


@pytest.mark.parametrize("name", ADDITIONS)
def test_each_addition_would_be_noticed(name):
    terms, expected = losses(2 if name == "r_factor" else 1, "out", **{name: ADDITIONS[name]})
    assert terms != pytest.approx(expected, rel=3e-3)


@pytest.mark.parametrize("edit", EDITS.values())
def test_the_preset_is_the_papers_recipe_without_additions_and_calibration(edit):
    literal = compose("recipe=paper_literal", edit).recipe
    paper = compose("family=ffhq", edit).recipe
    phases = {name: replace(getattr(literal, name), warm_up=0.05) for name in ("phase1", "phase2")}
    assert replace(literal, recipe="paper", **phases, **ADDITIONS) == paper
    assert literal.phase1.warm_up == literal.phase2.warm_up == 0


@pytest.mark.parametrize(("recipe", "first_rate"), [("paper_literal", 0.05), ("paper", 0.01)])
def test_only_the_literal_recipe_starts_at_its_full_learning_rate(recipe, first_rate):
    settings = compose(f"recipe={recipe}").recipe
    phase = LatentMLPPhase(tiny_edited().generator, LevelsMapper(16, 8), tiny_lpips(), settings)
    phase.trainer = SimpleNamespace(estimated_stepping_batches=100, gradient_clip_val=None)
    assert phase.configure_optimizers()["optimizer"].param_groups[0]["lr"] == pytest.approx(first_rate)


def test_only_in_domain_edits_get_stitch_tuning():
    inside, outside = (compose("family=ffhq", "recipe=paper_literal", edit).stitch for edit in EDITS.values())
    assert inside == compose("stitch=tuned").stitch
    assert outside == compose("stitch=feather").stitch
    with pytest.raises(ConfigError, match="set stitch=feather"):  # before any work
        compose("recipe=paper_literal", "edit=[smile,nada_elf]")
