"""Which edits keep the person's own eyes."""

import pytest
import torch

from tempcons.api import compose
from tempcons.networks.family import load_family
from tempcons.run.planning.plan import leaves_eyes_unchanged

pytestmark = pytest.mark.slow


def test_only_edits_about_the_eyes_replace_them():
    family = load_family(compose().family, torch.device("cpu"))
    edits = ["beard", "smile", "younger", "angry", "surprised", "sunglasses", "nada_sketch"]
    assert [name for name in edits if leaves_eyes_unchanged(compose(f"edit={name}").edit, family)] == edits[:4]
    assert not leaves_eyes_unchanged(compose("edit=smile", "edit.strength=5").edit, family)
