"""The tests' cache of composed settings changes no result."""

import pytest
from omegaconf import OmegaConf
from shared_work import compose_from_cache, sources_from_cache

from tempcons.base.settings.folders import CONF
from tempcons.base.settings.hydra_internals import compose_privately, read_sources


@pytest.mark.parametrize(
    "overrides",
    [["edit.strength=2", "edit=beard", "+trainer.max_epochs=1"], ["experiment=table1", "~compare", "clip={end:5}"]],
)
def test_cached_settings_are_those_that_hydra_composes(overrides):
    compose_from_cache("config", [*overrides, "seed=7"])
    assert OmegaConf.to_yaml(compose_from_cache("config", overrides)) == OmegaConf.to_yaml(
        compose_privately("config", overrides)
    )
    assert sources_from_cache(CONF / "config", overrides, [CONF]) == read_sources(CONF / "config", overrides, [CONF])
