"""A user's own file of effects."""

import re

import numpy as np
import pytest
from command_line import ROOT
from flat_face import CHEEK, face, near, painted
from PIL import Image
from videos import demo_clip, read_all

from tempcons.errors import ConfigError
from tempcons.studio.effects.retouch import Retouch
from tempcons.studio.filters.apply import apply_filters
from tempcons.studio.filters.catalogue import find_filter
from tempcons.studio.filters.people import find_filters
from tempcons.studio.filters.settings import parse_settings
from tempcons.studio.filters.stored_layers import decode_layer, encode_layer
from tempcons.studio.sentences.parser import retouches_for_prompt
from tempcons.video.output import Targets

pytestmark = pytest.mark.slow

NOSE_TIP = 4  # a mesh point


@pytest.fixture
def own_file(tmp_path, monkeypatch):
    monkeypatch.setenv("TEMPCONS_EFFECTS", str(tmp_path / "own.yaml"))
    return tmp_path / "own.yaml"


def test_the_manuals_file_of_effects_gives_working_filters_and_prompts(own_file):
    own_file.write_bytes(re.findall(rb"```yaml\n(.*?)```", (ROOT / "docs" / "filters.md").read_bytes(), re.DOTALL)[0])
    hair, _, nose = find_filter("clown").layers
    head, image = face()
    assert 255 * hair.colour == pytest.approx([0xB4, 0x56, 0x2A])
    green = painted(nose, head, image)[..., 1] / image[..., 1]
    assert green[near(head, NOSE_TIP, 2)].mean() < 0.4
    assert green[near(head, CHEEK, 2)].mean() > 0.98
    assert decode_layer(*encode_layer(find_filter("martian").layers[0])).absorption.tolist() == [0.5, 0, 0.4]
    retouches = retouches_for_prompt("light copper hair and a clown's nose")
    assert retouches == (Retouch("hair", colour="light copper"), Retouch("red_nose"))


def test_a_mask_path_is_relative_to_its_file_of_effects(own_file):
    own_file.write_bytes(b"effects: {soot: {pigments: [{absorption: [1, 1, 1], mask: soot.png}]}}")
    Image.new("L", (64, 64), 51).save(own_file.with_name("soot.png"))
    np.testing.assert_allclose(find_filter("soot").layers[0].darken, -0.2, atol=1e-6)


def test_yaml_comments_and_aliases_are_accepted(own_file):
    own_file.write_bytes(b"# a: #123\neffects: # b: #456\n  a: &a {layer: hair}\n  mine: {<<: *a, colour: red}")
    assert 255 * find_filter("mine").layers[0].colour == pytest.approx([0x9C, 0x3C, 0x1C])


@pytest.mark.parametrize(("opacity", "is_named"), [(0.002, True), (1, False)])
def test_an_effect_too_faint_to_show_gives_a_warning(own_file, tmp_path, caplog, opacity, is_named):
    own_file.write_bytes(pigment("absorption: [0.9, 0, 0]", f"centre: [0, 0.5], radius: [1, 1], opacity: {opacity}"))
    photo = tmp_path / "me.png"
    Image.fromarray(read_all(demo_clip())[0]).save(photo)
    apply_filters(find_filters(["mine"]), photo, Targets(tmp_path / "result"), parse_settings([]))
    assert ("mine changes no pixel of me.png" in caplog.text) == is_named


def pigment(coat: str = "colour: [1.5, 0.2, 0.2]", spot: str = "centre: [0, 0.5], radius: [0.2, 0.2]") -> bytes:
    return b"effects: {mine: {pigments: [{%s, spots: [{%s}]}]}}" % (coat.encode(), spot.encode())


@pytest.mark.parametrize(
    ("content", "message"),
    [
        (b"effects: [", "can't read .*own.yaml"),
        (b"shades: {hair: {mine: reddish}}", "own.yaml: the shade mine"),
        (b"effects: {mine: {pigmnts: []}}", "did you mean pigments"),
        (b"effects: {mine: {absorption: [1]}}", "a list of 3"),
        (b"effects: {mine: {pigments: [{colour: [1, 1, 1], mask: none.png}]}}", "can't read the mask"),
        (b"effects: {mine: {shifts: [{points: [999], shift: [0, 1]}]}}", "the mesh has"),
        (b"combinations: {mine: {parts: [{kind: blsh}]}}", "did you mean blush"),
        (pigment("colour: [200, 30, 30]"), r"mine: colour = \[200, 30, 30\]; .*skin's brightness.* from 0 to 10"),
        (pigment("absorption: [50, 0, 40]"), "a fraction, not a percentage"),
        (pigment(spot="centre: [290, 200], radius: [1, 1]"), "centre = .*eye distances.* from -4 to 4"),
        (pigment(spot="centre: [0, 0], radius: [10, 10]"), "radius = .*eye distances.* from 0 to 4"),
        (pigment(spot="centre: [0, 0], radius: [1, 1], opacity: 80"), "opacity = 80; .*not a percentage"),
        (b"effects: {mine: {shifts: [{points: [4], shift: [0, 12]}]}}", "shift = .*not pixels"),
        (b"effects: {mine: {furrows: [{path: [[0, 0], [90, 4]], width: 0.1, depth: 0.1}]}}", "path = .*not pixels"),
        (b"effects: {mine: {eye_opening: 30}}", "not a percentage"),
        (b"effects: {mine: {layer: skin_tone, absorption: [120, 0, 90]}}", "log intensities"),
        (b"effects: {mine: {absorption: [0.5, 0, 0.4]}}", "lacks the key layer; add layer: skin_tone"),
        (b"effects: {mine: {colour: red}}", "lacks the key layer; add layer: hair or layer: lipstick"),
        (b"effects: {mine: {layer: hair, eye_opening: 0.2}}", "layer: hair ignores eye_opening"),
        (b"effects: {mine: {layer: skin_tone}}", "changes no pixel; give it absorption"),
        (b"effects: {mine: {phrases: [a dot]}}", "changes no pixel; give it pigments"),
        (pigment(spot="centre: [3, 3], radius: [0.1, 0.1]"), "mine changes no pixel"),
        (pigment("absorption: [0, 0, 0]"), "mine changes no pixel"),
        (b"shades:\n  hair:\n    mine: #b4562a\n", 'line 3: # starts a comment.*mine: "#b4562a"'),
        (b"shades: {hair: {a: '#102030', mine: #b4562a}}", 'in quotes: mine: "#b4562a"'),
        (b"effects:\n  mine:\n    layer: hair\n    colour: #b4562a  # copper", "line 4: # starts a comment"),
        (b"shades:\n  hair: {a: '#102030'}\n  hair: {b: '#102030'}", "line 3: the key hair is repeated from line 2"),
        (pigment("colour: [1, 0, 0], colour: [0, 1, 0]"), "the key colour is repeated"),
        (b"combinations: {mine: {parts: [{kind: beard}]}}", "beard is a ready-made filter, not an effect"),
        (b"combinations: {mine: {parts: [{kind: makeup}]}}", "makeup is a combination"),
        (b"combinations: {mine: {parts: [{kind: blush, colour: red}]}}", "blush takes no colour"),
        (b"combinations: {mine: {parts: [{kind: blush, strength: 50}]}}", "not a percentage"),
        (b"combinations: {mine: {parts: []}}", "changes no pixel"),
    ],
)
def test_a_wrong_file_is_explained(own_file, content, message):
    own_file.write_bytes(content)
    with pytest.raises(ConfigError, match=message):
        find_filter("mine")
