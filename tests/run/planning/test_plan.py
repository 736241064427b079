"""Which layers an edit is composited as."""

from dataclasses import replace
from types import SimpleNamespace

import numpy as np
import pytest
from composed import parsed
from small_family import small_clip, small_family
from template_face import geometry_of
from tiny_family import FACE

from tempcons.run.planning.plan import plan_layers, without_idle_removals

pytestmark = pytest.mark.slow


def planned(*settings, worn=(False, False, False)):
    family = small_family()
    config = parsed(*settings)
    aligned = small_clip(family)[1]
    geometry = geometry_of(replace(aligned, landmarks=np.stack([FACE] * len(aligned.frame_ids))), worn=worn)
    probe = SimpleNamespace(geometry=geometry, family=family, leaves_eyes_unchanged=lambda _: True)
    return plan_layers(config.edit, config.stitch, probe)


def plan(*settings, **options):
    return [(layer.edit.name, layer.spec.kind) for layer in planned(*settings, **options)]


@pytest.mark.parametrize(
    ("stack", "layers"),
    [
        ("eyeglasses,smile", [("smile", "surface"), ("eyeglasses", "accessory")]),
        ("smile,angry,beard_off", [("beard_off", "replacement"), ("angry", "ready"), ("smile+angry", "surface")]),
        ("eyeglasses,older", [*2 * [("older", "ready")], ("older", "surface"), ("eyeglasses", "accessory")]),
        ("blond hair,red lipstick", [("blond hair", "ready"), ("red lipstick", "ready")]),
        ("a bald man", [("a bald man", "replacement"), ("a bald man", "ready")]),
        ("eyeglasses,sunglasses", [("sunglasses", "accessory")]),
        ("eyeglasses:-1", [("eyeglasses", "replacement")]),
        ("smile,nada_sketch", [("nada_sketch+smile", "replacement")]),
    ],
)
def test_a_stack_composes_the_layers_of_its_edits(stack, layers):
    assert plan("edit=stack", f"edit.stack=[{stack}]") == layers


@pytest.mark.parametrize(
    ("text", "protected_region"), [("an open mouth", "upper_face"), ("earrings", "face"), ("bangs", "face")]
)
def test_a_replacement_spares_what_its_prompt_does_not_name(text, protected_region):
    assert [layer.spec.protected_region for layer in planned("edit=words", f"edit.target={text}")] == [protected_region]


@pytest.mark.parametrize(
    ("settings", "has_glasses", "strengths"),
    [
        (["edit=glasses_off"], False, [0]),
        (["edit=glasses_off"], True, [1]),
        (["edit=glasses_off", "edit.force=true"], False, [1]),
        (["edit=glasses_off", "edit.strength=-1"], False, [-1]),
        (["edit=stack", "edit.stack=[smile,beard_off]", "edit.strength=0.5"], False, [0.5, 0]),
        (["edit=stack", "edit.stack=[smile,beard_off]", "edit.force=true"], False, [1, 1]),
    ],
)
def test_an_edit_with_nothing_to_take_off_is_left_out(settings, has_glasses, strengths, caplog):
    aligned = small_clip(small_family())[1]
    aligned = replace(aligned, landmarks=np.stack([FACE] * len(aligned.frame_ids)))
    edit = without_idle_removals(parsed(*settings).edit, geometry_of(aligned, worn=(has_glasses, False, False)))
    assert [part.strength for part in edit.parts] == strengths
    assert ("edit.force=true" in caplog.text) == (0 in strengths)


def test_worn_glasses_are_removed_before_new_ones_are_added():
    assert plan("edit=sunglasses", worn=(True, False, False)) == [
        ("glasses_off", "replacement"),
        ("sunglasses", "accessory"),
    ]


def test_a_text_is_a_surface_only_if_it_stays_on_the_skin():
    assert [plan("edit=words", f"edit.target={text}")[0][1] for text in ("full lips", "curly hair")] == [
        "surface",
        "replacement",
    ]


def test_edits_without_a_layer_setting_get_their_default_kind():
    assert plan("edit=eyeglasses", "edit.layer=null")[0][1] == "accessory"
    assert plan("edit=beard", "edit.layer=null", "+edit.mobile.is_surface=true")[0][1] == "surface"
    assert plan("edit=older", "stitch.region=head")[0][1] == "replacement"
