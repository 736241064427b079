"""``alpha`` is how far phase 1 may move the codes."""

import pytest
import torch
from tiny import tiny_edited, tiny_recipe
from torch import nn

import tempcons
from tempcons.consistency.additions.step_size import step_metrics
from tempcons.consistency.latent_phase import build_mapper


@pytest.mark.parametrize("mapper", ["motion", "frames"])
def test_a_code_moves_as_far_as_it_should_but_at_most_by_alpha(mapper):
    edited = tiny_edited()
    generator, codes = edited.generator, edited.codes
    wanted = 0.5 * generator.sample_codes(2000, torch.Generator()).std(0) * torch.randn_like(codes).sign()

    def measured(alpha):
        recipe = tiny_recipe(mapper=mapper, mapper_init="solved", alpha=alpha)
        residuals = build_mapper(edited, recipe, wanted)(codes)
        return step_metrics(edited, codes + alpha * residuals, recipe)

    for alpha in (0, 0.01, 0.12):
        assert measured(alpha) == pytest.approx({"code_distance": alpha, "codes_at_alpha": 1}, rel=1e-3)
    assert measured(100.0) == pytest.approx({"code_distance": 0.5, "codes_at_alpha": 0}, rel=0.1)


def test_a_larger_alpha_moves_the_codes_further_and_removes_more_flicker():
    layers = nn.Flatten(), nn.Linear(16, 192), nn.Unflatten(1, (3, 8, 8)), nn.Upsample(64, mode="bicubic"), nn.Tanh()
    codes = torch.randn(1, 1, 16) + 0.1 * torch.randn(12, 1, 16)
    settings = ("phase=latent", "phase1.steps=2")
    small, large = (
        tempcons.make_consistent(nn.Sequential(*layers), codes, *settings, f"alpha={alpha}").metrics
        for alpha in (0.01, 0.12)
    )
    assert 0 < 2 * small["code_distance"] < large["code_distance"] < 0.12
    assert large["e_warp"] < 0.7 * small["e_warp"]
