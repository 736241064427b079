"""Glasses and beards, with the networks that come with the package."""

from pathlib import Path

import pytest
import torch

from experiments.weights.classifier import read_faces
from tempcons.api import compose
from tempcons.base.frames import Frames, to_frames
from tempcons.editing.inversion.glasses import glasses_prior
from tempcons.editing.load import load_edit
from tempcons.faces.attributes import detect_attributes
from tempcons.networks.family import load_family
from tempcons.networks.weights.assets import load_asset

pytestmark = pytest.mark.slow

PORTRAITS = Path(__file__).parents[4] / "shared/data/ffhq128"


@pytest.fixture(scope="module")
def family():
    return load_family(compose().family, torch.device("cpu"), "encoder")


def has_attribute(frames, attribute):
    return attribute in detect_attributes(frames, [attribute])


def render(family, codes, edit="eyeglasses", strength=0.0):
    return Frames(to_frames(family.generator.synthesis(codes + strength * load_asset("directions").tensors[edit])))


@pytest.mark.parametrize(("edit", "attribute"), [("eyeglasses", "glasses"), ("beard", "beard")])
def test_removable_attributes_are_detected(family, edit, attribute):
    bare = render(family, family.mean_code[None], edit, 0)
    edited = render(family, family.mean_code[None], edit, 1.25)
    assert has_attribute(edited, attribute)
    assert not has_attribute(bare, attribute)


def test_codes_start_with_glasses_where_the_frames_show_some(family):
    mean = family.mean_code[None]
    added, constraint = glasses_prior(render(family, mean, strength=1.25), family.encoder)
    assert has_attribute(render(family, constraint(mean + added)), "glasses")


def test_codes_of_a_bare_face_cannot_rule_glasses_out(family):
    far = family.mean_code[None] - load_asset("directions").tensors["eyeglasses"]
    added, constraint = glasses_prior(render(family, far), family.encoder)
    assert added == 0
    assert not has_attribute(render(family, far, strength=1.25), "glasses")
    assert [has_attribute(render(family, constraint(far), strength=s), "glasses") for s in (0, 1.25)] == [False, True]
    torch.testing.assert_close(constraint(constraint(far)), constraint(far), atol=1e-3, rtol=0)


@pytest.mark.parametrize(
    ("on", "off", "attribute"), [("eyeglasses", "glasses_off", "glasses"), ("beard", "beard_off", "beard")]
)
@torch.no_grad()
def test_an_attribute_is_added_and_removed_however_much_of_it_the_codes_have(family, on, off, attribute):
    def edited(name, initial, strength=1.0):
        codes = family.mean_code[None] + initial * load_asset("directions").tensors[on]
        edit = load_edit(compose(f"edit={name}", f"edit.strength={strength}").edit, family)
        return codes, edit.apply(codes, family.generator)[0]

    assert all(has_attribute(render(family, edited(on, initial)[1]), attribute) for initial in (-1.0, 0.0, 1.25))
    assert not any(has_attribute(render(family, edited(off, initial)[1]), attribute) for initial in (0.0, 1.0, 1.5))
    assert torch.equal(*edited(on, 1.25, strength=0.0))


@pytest.mark.skipif(not PORTRAITS.is_dir(), reason="no portraits beside the project")
def test_hats_are_detected_in_held_out_photographs():
    portraits = read_faces(PORTRAITS)[0].permute(0, 2, 3, 1).numpy()
    detected = {index for index in range(16) if has_attribute(Frames(portraits[[index]]), "hat")}
    assert detected - {2} == {7}  # a baseball cap; the woolly one of 2 is mostly beyond the picture
    assert [detect_attributes(Frames(portraits[[index]])) for index in (0, 17, 7)] == [
        [],
        ["glasses", "beard"],
        ["hat"],
    ]
