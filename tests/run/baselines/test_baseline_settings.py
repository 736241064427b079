"""Selecting baselines on the command line."""

import pytest
from composed import parsed

from tempcons.run.baselines.methods import DeepVideoPriorBaseline, ExternalBaseline

pytestmark = pytest.mark.settings


def test_baselines_are_named_in_a_list(tmp_path):
    assert parsed().baselines == {}
    baselines = parsed("baselines=[dvp,wplus]", "baselines.dvp.epochs=3", f"+baselines.theirs={tmp_path}").baselines
    assert isinstance(baselines["dvp"], DeepVideoPriorBaseline)
    assert baselines["dvp"].epochs == 3
    assert baselines["theirs"] == ExternalBaseline(str(tmp_path))
    paper = parsed("family=ffhq", "edit=eyeglasses", "baselines=[latent_transformer]")
    assert "latent-transformer-eyeglasses" in paper.official_weights()
