"""A phase that blurs is partly undone in the default recipe, and only reported in the paper's."""

import numpy as np
import pytest
import torch
from small_family import small_context
from tiny import tiny_edited, tiny_recipe
from torch import nn

import tempcons
from tempcons.base.frames import Frames
from tempcons.consistency.added_losses import AddedLoss
from tempcons.consistency.additions.sharpness_guard import last_sharp_state
from tempcons.consistency.driver import Phases
from tempcons.consistency.metrics.quality import sharpness
from tempcons.consistency.settings import LossConfig, PhaseSettings


class Blur(AddedLoss):
    def forward(self, pair, flow, batch):
        return sharpness(pair.images).mean().log()


class Texture(nn.Module):
    """A texture whose contrast is the product of a weight and a code's first value."""

    def __init__(self) -> None:
        super().__init__()
        self.texture = nn.Buffer(torch.rand(1, 3, 64, 64) - 0.5)
        self.contrast = nn.Parameter(torch.ones(()))

    def forward(self, codes):
        return self.contrast * codes[:, :1, None, None] * self.texture + 0.1 * codes[:, 1:, None, None]


def blurred(*settings):
    codes = torch.tensor([[1.08, -0.15], [0.89, 0.28], [0.95, -0.7], [1.02, 0.42]])
    blur = f"+losses.blur._target_={__name__}.Blur", "+losses.blur.weight=1e5", "flow=dis"
    return tempcons.make_consistent(Texture(), codes, *blur, *settings)


@pytest.mark.parametrize(
    "settings",
    [
        ("phase=latent", "mapper=frames", "phase1.lr=6", "phase1.epochs=1"),
        ("phase=generator", "phase2.lr=0.02"),
    ],
)
def test_the_default_recipe_keeps_the_last_good_state(settings, caplog):
    result = blurred(*settings)
    assert 0.9 <= result.metrics["sharpness"] < 0.99, "a part of the change is kept"
    assert "keeps its last good state" in caplog.text
    returned = sharpness(result.frames).mean().item()
    assert returned == pytest.approx(result.metrics["sharpness_abs"], rel=0.01)


def test_the_papers_recipe_only_warns(caplog):
    result = blurred("recipe=paper", "phase=generator", "phase2.lr=0.05", "phase2.epochs=1", "frozen_share=0")
    assert result.metrics["sharpness"] < 0.9
    assert "blur explains a part of its lower E_warp" in caplog.text


def test_a_run_stores_the_good_state_and_says_so_again_when_it_is_reused(tmp_path, caplog):
    losses = {"blur": LossConfig.of(Blur, 1e5)}
    edited = tiny_edited()
    recipe = tiny_recipe(losses=losses, min_sharpness=0.9, phase2=PhaseSettings(0.05, 1))
    for _ in range(2):
        result = Phases.of(edited, recipe, small_context(tmp_path)).run("generator")["phase2"]
    stored = result.generator.synthesis(result.codes).clamp(-1, 1)
    assert sharpness(stored).mean() >= 0.89 * sharpness(edited.frames.images()).mean()
    assert caplog.text.count("phase2 lowered the sharpness") == 2


def texture(contrast: float) -> Frames:
    return Frames((128 + contrast * np.random.default_rng(0).uniform(-100, 100, (1, 16, 16, 3))).astype(np.uint8))


def test_a_phase_that_sharpens_a_blurred_start_is_kept():
    frames, outcome = last_sharp_state(lambda share: texture(0.5 + 0.3 * share), texture(1), 0.9)
    assert outcome["share"] == 1
    assert np.array_equal(frames.take(0), texture(0.8).take(0))
