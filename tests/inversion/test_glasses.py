"""Glasses and beards, with the networks that come with the package."""

import pytest
import torch

from tempcons.api import compose
from tempcons.faces.attributes import shows
from tempcons.family import load_family
from tempcons.frames import Frames, to_frames
from tempcons.inversion.glasses import settle_glasses
from tempcons.weights.assets import load_asset


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, torch.device("cpu"), "encoder")


def drawn(family, codes, edit="eyeglasses", strength=0.0):
    return Frames(to_frames(family.generator.synthesis(codes + strength * load_asset("directions").tensors[edit])))


@pytest.mark.parametrize(("edit", "attribute"), [("eyeglasses", "glasses"), ("beard", "beard")])
def test_what_can_be_taken_off_is_seen(family, edit, attribute):
    bare, edited = (drawn(family, family.mean_code[None], edit, strength) for strength in (0, 1.25))
    assert shows(edited, attribute) and not shows(bare, attribute)


def test_codes_start_with_glasses_where_the_frames_show_some(family):
    mean = family.mean_code[None]
    added, constraint = settle_glasses(drawn(family, mean, strength=1.25), family.encoder)
    assert shows(drawn(family, constraint(mean + added)), "glasses")


def test_codes_of_a_bare_face_cannot_rule_glasses_out(family):
    far = family.mean_code[None] - load_asset("directions").tensors["eyeglasses"]
    added, constraint = settle_glasses(drawn(family, far), family.encoder)
    assert added == 0 and not shows(drawn(family, far, strength=1.25), "glasses")
    assert [shows(drawn(family, constraint(far), strength=s), "glasses") for s in (0, 1.25)] == [False, True]
    torch.testing.assert_close(constraint(constraint(far)), constraint(far), atol=1e-3, rtol=0)
