"""The tests' caches change no result."""

import numpy as np
import pytest
from composed import parsed
from omegaconf import OmegaConf
from remembered import remembered
from shared_settings import share_composition, share_recipes

from tempcons.base.settings.hydra_internals import compose_privately
from tempcons.base.settings.origin import Origin


def settings_of(*overrides):
    composed = compose_privately("config", overrides, with_hydra=True)
    return OmegaConf.to_yaml(composed), Origin.of_overrides(overrides).sources, parsed(*overrides)


@pytest.mark.settings  # there, the expected settings are composed without any cache
@pytest.mark.parametrize(
    "overrides",
    [["edit.strength=2", "edit=beard", "+trainer.max_epochs=1"], ["experiment=table1", "~compare", "clip={end:5}"]],
)
def test_cached_settings_are_those_that_hydra_composes(overrides, monkeypatch):
    expected = settings_of(*overrides)
    share_composition(monkeypatch)
    share_recipes(monkeypatch)
    for other in "lambda_r=7", "seed=7":
        assert settings_of(*overrides, other) != expected
    assert settings_of(*overrides) == expected


def test_a_changed_file_is_composed_again(tmp_path):
    (tmp_path / "experiment").mkdir()
    for seed in 1, 2:
        (tmp_path / "experiment" / "mine.yaml").write_text(f"seed: {seed}", encoding="utf-8")
        assert parsed(f"hydra.searchpath=['file://{tmp_path}']", "experiment=mine").seed == seed


def test_a_remembered_result_follows_the_pixels_and_is_the_callers_own():
    negative = remembered(np.negative)
    image = np.ones((50, 50))
    for _ in range(2):
        negative(image).fill(0)
    assert negative(image).max() == -1
    image[25, 25] = -3
    assert negative(image).max() == 3
