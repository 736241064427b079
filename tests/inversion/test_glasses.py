"""Glasses and beards, with the networks that come with the package."""

from pathlib import Path

import pytest
import torch

from experiments.judge import read_faces
from tempcons.api import compose
from tempcons.editing.load import load_edit
from tempcons.faces.attributes import shows, worn
from tempcons.family import load_family
from tempcons.frames import Frames, to_frames
from tempcons.inversion.glasses import settle_glasses
from tempcons.weights.assets import load_asset

PORTRAITS = Path(__file__).parents[3] / "shared/data/ffhq128"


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


@pytest.mark.parametrize(
    ("on", "off", "thing"), [("eyeglasses", "glasses_off", "glasses"), ("beard", "beard_off", "beard")]
)
@torch.no_grad()
def test_a_thing_comes_and_goes_however_much_of_it_the_codes_have(family, on, off, thing):
    def edited(name, own, strength=1.0):
        codes = family.mean_code[None] + own * load_asset("directions").tensors[on]
        edit = load_edit(compose(f"edit={name}", f"edit.strength={strength}").edit, family)
        return codes, edit.apply(codes, family.generator)[0]

    assert all(shows(drawn(family, edited(on, own)[1]), thing) for own in (-1.0, 0.0, 1.25))
    assert not any(shows(drawn(family, edited(off, own)[1]), thing) for own in (0.0, 1.0, 1.5))
    assert torch.equal(*edited(on, 1.25, strength=0.0))


@pytest.mark.skipif(not PORTRAITS.is_dir(), reason="no portraits beside the project")
def test_hats_are_seen_in_photographs_that_were_not_learned_from():
    portraits = read_faces(PORTRAITS)[0].permute(0, 2, 3, 1).numpy()
    seen = {at for at in range(16) if shows(Frames(portraits[[at]]), "hat")}
    assert seen - {2} == {7}  # a baseball cap; the woolly one of 2 is mostly beyond the picture
    assert [worn(Frames(portraits[[at]])) for at in (0, 17, 7)] == [[], ["glasses", "beard"], ["hat"]]
