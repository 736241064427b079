"""The filter and effect files of earlier releases keep their values, and render what those releases rendered."""

from pathlib import Path

import cv2
import numpy as np
import pytest
from flat_face import face
from PIL import Image

import tempcons
from tempcons.studio.effects.layers.hair_colour import HairColour
from tempcons.studio.effects.layers.tan import Tan
from tempcons.studio.effects.table import OWN_FILE_VARIABLE
from tempcons.studio.filters.stored_layers import encode_layer
from tempcons.video.buffer import RgbBuffer

STORED = Path(__file__).parent
# A network chooses where these layers apply. On a flat face its choice is arbitrary, so only their values are checked.
PARSED_LAYERS = Tan, HairColour
TOLERANCE = 3  # in intensity, for the mean of 8 x 8 pixels
# Lipstick adapts to the light in another way since f1b3dd8, which makes it up to 6 brighter on this face.
KNOWN_CHANGES = {"retouch.png": 6}

# The kinds of each file's layers, with some of the values that they were saved with.
LAYERS = {
    "f1b3dd8/textures": {"surface": {"gains": [0.25, -0.125, 0]}, "paint": {"skin": [180, 140, 120], "white": 230}},
    "f1b3dd8/retouch": {
        "smooth_skin": {"strength": 0.5},
        "wrinkle_removal": {"strength": 0.75},
        "tan": {"strength": 1.25},
        "lipstick": {"colour": [0.7, 0.1, 0.2], "coats": 1.5},
        "eye_colour": {"colour": [0.3, 0.45, 0.6], "coats": 0.8},
        "hair_colour": {"colour": [0.9, 0.7, 0.5], "coats": 0.6, "only_grey": 1},
        "closed_eyes": {"strength": 0.9},
        "glasses": {"colour": [0.1, 0.2, 0.3], "transmission": [0.5, 0.6, 0.7]},
    },
    "98f08d4/costume": {
        "portrait": {"strength": 0.9, "count": 1},
        "relief": {"peak": 1},
        "facial_hair": {"colour": [0.4, 0.25, 0.1]},
        "ageing": {"colour": [0.7, 0.7, 0.68], "coats": 0.8},
    },
    "604e33f/restyled": {"restyled": {"strength": 0.8, "side": 200, "gain": 0.5}},
}


@pytest.fixture
def own_effects(monkeypatch):
    monkeypatch.setenv(OWN_FILE_VARIABLE, str(STORED / "98f08d4" / "effects.yaml"))


def assert_layers(filter_, expected):
    layers = dict(map(encode_layer, filter_.layers))
    assert list(layers) == list(expected)
    for kind, values in expected.items():
        for name, value in values.items():
            np.testing.assert_allclose(layers[kind][name], value, atol=1e-6, err_msg=f"{kind}: {name}")


def assert_rendering(filter_, picture: Path):
    """Render a filter on the flat face, and compare that with a reduced picture."""
    head, image = face()
    frame = RgbBuffer(image.round().astype(np.uint8))
    layers = [layer.fitted_to(head, frame) for layer in filter_.layers if not isinstance(layer, PARSED_LAYERS)]
    for layer in layers:
        layer.render_background(0, frame, [head], 1.0)
        layer.render(head, frame)
    expected = Image.open(picture)
    reduced = cv2.resize(frame.pixels, expected.size, interpolation=cv2.INTER_AREA)
    assert np.abs(reduced - np.array(expected, int)).max() <= TOLERANCE + KNOWN_CHANGES.get(picture.name, 0)


@pytest.mark.parametrize("sample", LAYERS)
def test_a_filter_file_keeps_its_layers_and_its_rendering(sample):
    filter_ = tempcons.find_filter(STORED / f"{sample}.safetensors")
    assert filter_.name == Path(sample).name
    assert filter_.licences == {"sample": "Apache-2.0"}
    assert filter_.commercial_use == (filter_.name != "retouch")
    assert_layers(filter_, LAYERS[sample])
    assert_rendering(filter_, STORED / f"{sample}.png")


@pytest.mark.usefixtures("own_effects")
@pytest.mark.parametrize("name", ["clown", "war_paint", "grin"])
def test_an_effect_file_keeps_its_rendering(name):
    assert_rendering(tempcons.find_filter(name), STORED / "98f08d4" / f"{name}.png")


@pytest.mark.usefixtures("own_effects")
def test_an_effect_file_keeps_its_shades_skin_tones_and_phrases():
    copper = np.array([0xB4, 0x56, 0x2A]) / 255
    assert_layers(tempcons.find_filter("hair:copper"), {"hair_colour": {"colour": copper}})
    assert_layers(tempcons.find_filter("martian"), {"tan": {"absorption": [0.5, 0, 0.4]}})
    [by_phrase] = tempcons.find_filter("a clown's nose").layers
    [by_name] = tempcons.find_filter("red_nose").layers
    np.testing.assert_array_equal(by_phrase.darken, by_name.darken)
