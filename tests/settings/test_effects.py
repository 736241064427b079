"""A user's own file of effects."""

import re

import numpy as np
import pytest
from command_line import ROOT
from flat_face import CHEEK, face, near, painted
from PIL import Image

from tempcons.compositing.stack import decode_layer, encode_layer
from tempcons.errors import ConfigError
from tempcons.filters.catalogue import find_filter
from tempcons.settings.retouch import Retouch
from tempcons.settings.text.parser import retouches_for_prompt

NOSE_TIP = 4  # a mesh point


@pytest.fixture
def own_file(tmp_path, monkeypatch):
    monkeypatch.setenv("TEMPCONS_EFFECTS", str(tmp_path / "own.yaml"))
    return tmp_path / "own.yaml"


def test_the_manuals_example(own_file):
    own_file.write_bytes(re.findall(rb"```yaml\n(.*?)```", (ROOT / "docs" / "filters.md").read_bytes(), re.DOTALL)[0])
    (hair, _, nose), (head, image) = find_filter("clown").layers, face()
    assert 255 * hair.colour == pytest.approx([0xB4, 0x56, 0x2A])
    green = painted(nose, head, image)[..., 1] / image[..., 1]
    assert green[near(head, NOSE_TIP, 2)].mean() < 0.4 and green[near(head, CHEEK, 2)].mean() > 0.98
    assert decode_layer(*encode_layer(find_filter("martian").layers[0])).absorption.tolist() == [0.5, 0, 0.4]
    retouches = retouches_for_prompt("light copper hair and a clown's nose")
    assert retouches == (Retouch("hair", colour="light copper"), Retouch("red_nose"))


def test_a_texture_lies_next_to_its_file(own_file):
    own_file.write_bytes(b"effects: {soot: {pigments: [{absorption: [1, 1, 1], mask: soot.png}]}}")
    Image.new("L", (64, 64), 51).save(own_file.with_name("soot.png"))
    np.testing.assert_allclose(find_filter("soot").layers[0].darken, -0.2, atol=1e-6)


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
    ],
)
def test_a_wrong_file_is_explained(own_file, content, message):
    own_file.write_bytes(content)
    with pytest.raises(ConfigError, match=message):
        find_filter("mine")
