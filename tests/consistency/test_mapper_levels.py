"""Which rows of the codes the paper's MLP moves: those that the authors' MLP moves for the same edit."""

from dataclasses import replace

import pytest
import torch
from small_family import one_edit, phases_of, small_clip, small_context, small_family
from tiny import CHANNELS, SIZE, STYLE_DIM

from tempcons import compose
from tempcons.editing.edit import edit
from tempcons.errors import ConfigError
from tempcons.networks.mapper import LEVELS, LevelsMapper
from tempcons.networks.mobile_stylegan import MobileStyleGAN

ROWS = 10  # The last two are the fine level. The generator has one more, which drives its noise.


def moved_rows(tmp_path, config, *settings):
    """Return the rows that phase 1's MLP gives a residual, and the levels in the recorded plan."""
    generator = MobileStyleGAN(SIZE, CHANNELS, STYLE_DIM, n_mlp=2, n_latent=ROWS + 1).requires_grad_(False).eval()
    family = replace(small_family(), generator=generator)
    edited = edit(*small_clip(family), config, small_context(tmp_path, family))
    phases = phases_of(edited, compose(*settings).recipe, tmp_path, family=family)
    residuals = phases.latent_phase().residuals(edited.codes)
    return residuals.abs().sum((0, 2)).nonzero().flatten().tolist(), phases.plan.phases["phase1"].record()["levels"]


@pytest.fixture
def direction(tmp_path):
    torch.save(torch.ones(STYLE_DIM), tmp_path / "direction.pt")
    return one_edit("direction", file=str(tmp_path / "direction.pt"))


@pytest.mark.parametrize("recipe", ["paper", "paper_literal", "released_code"])
def test_an_in_domain_edit_leaves_the_fine_rows(tmp_path, direction, recipe):
    assert moved_rows(tmp_path, direction, f"recipe={recipe}") == (list(range(8)), ["coarse", "medium"])


def test_the_setting_chooses_other_levels(tmp_path, direction):
    assert moved_rows(tmp_path, direction, "recipe=paper", "mapper_levels=[fine]") == ([8, 9], ["fine"])
    with pytest.raises(ConfigError, match="mapper_levels is empty"):
        compose("recipe=paper", "mapper_levels=[]")


def test_a_mappers_file_gives_its_own_levels(tmp_path):
    torch.save(LevelsMapper(STYLE_DIM, ROWS, list(LEVELS)[1:]).state_dict(), tmp_path / "mapper.pt")
    config = one_edit("mapper", file=str(tmp_path / "mapper.pt"))
    assert moved_rows(tmp_path, config, "recipe=paper") == (list(range(4, ROWS)), ["medium", "fine"])


def test_a_style_and_depp_have_all_levels(tmp_path, direction, monkeypatch):
    assert "fine" in compose("edit=depp").edit.single.mapper_levels
    monkeypatch.setattr(type(direction.editor), "domain", "out")
    assert moved_rows(tmp_path, direction, "recipe=paper")[0] == list(range(ROWS))
