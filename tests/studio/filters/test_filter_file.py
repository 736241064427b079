"""Filter files: what is stored comes back, and anything else is refused."""

import hashlib
import json
import pickle

import cv2
import numpy as np
import pytest
from safetensors import safe_open
from safetensors.numpy import load_file, save_file

from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.layers.displacement import Displacement
from tempcons.compositing.layers.glasses_model import LensShape
from tempcons.compositing.layers.surface import CHART, Surface
from tempcons.errors import ConfigError, InputError
from tempcons.faces.template import load_template
from tempcons.networks.weights.arrays import asset_path
from tempcons.studio.filters.file import FORMAT, MAX_BYTES, load_filter, save_filter
from tempcons.studio.filters.filter import Filter, stack

RAMP = np.linspace(0, 1, 3 * CHART**2, dtype=np.float32).reshape(CHART, CHART, 3)
SURFACE = Surface(-RAMP, 3 * RAMP[::-1], Displacement.none()._replace(gains=np.array([0.2, -0.1, 0])))
GLASSES = Glasses.of(LensShape(gap=0.16), np.full(3, 0.1), np.full(3, 0.9))


@pytest.fixture
def path(tmp_path):
    return save_filter(tmp_path / "a.safetensors", Filter("mine", (SURFACE, GLASSES), {"generator": "NC"}, False))


def rewrite(path, description=None, **arrays):
    with safe_open(path, "np") as file:
        header = json.loads(file.metadata()[FORMAT]) | (description or {})
    values = {name: one for name, one in (load_file(path) | arrays).items() if one is not None}
    save_file(values, path, {FORMAT: json.dumps(header)})


def test_a_filter_survives_saving_and_loading(path):
    loaded = load_filter(path)
    surface, glasses = loaded.layers
    assert (loaded.name, loaded.licences, loaded.commercial_use) == ("mine", {"generator": "NC"}, False)
    np.testing.assert_allclose(surface.darken, SURFACE.darken, atol=0.002)
    np.testing.assert_allclose(surface.brighten, SURFACE.brighten, atol=0.012)
    np.testing.assert_allclose(surface.displacement.gains, [0.2, -0.1, 0], atol=1e-6)
    assert glasses.model == GLASSES.model


def test_the_chart_of_format_1_is_unchanged():
    """Stored textures lie on it."""
    template = load_template()
    digest = hashlib.sha256(template.uv.tobytes() + template.triangles.tobytes()).hexdigest()
    assert digest[:16] == "b246160d5ed00178"


@pytest.mark.parametrize(
    "arrays",
    [
        {"0.darken": None},
        {"0.darken": np.zeros(9, np.uint8)},
        {"0.darken": cv2.imencode(".png", np.zeros((4000, 4000, 3), np.uint8))[1]},
        {"0.gains": np.full(3, np.nan)},
        {"0.offsets": np.zeros((1, 5, 3))},
        {"0.weights": np.zeros(1)},
        {"0.weights": np.array(1.0)},
        {"1.lens": np.full(8, 1e9)},
    ],
)
def test_wrong_arrays_are_refused(path, arrays):
    rewrite(path, **arrays)
    with pytest.raises(InputError, match="is damaged"):
        load_filter(path)


@pytest.mark.parametrize(
    ("description", "says"),
    [
        ({"version": 2}, "has format 2.*update tempcons"),
        ({"version": "1"}, "is damaged"),
        ({"layers": ["hologram"]}, "unknown kind"),
        ({"layers": ["surface"] * 100}, "100 layers"),
        ({"layers": 3}, "is damaged"),
        ({"name": None}, "is damaged"),
    ],
)
def test_a_wrong_description_is_refused(path, description, says):
    rewrite(path, description)
    with pytest.raises(InputError, match=says):
        load_filter(path)


def test_other_files_are_refused(path):
    for data, says in [(path.read_bytes()[:-9], "damaged"), (pickle.dumps(print), "damaged"), (b"", "damaged")]:
        path.write_bytes(data)
        with pytest.raises(InputError, match=says):
            load_filter(path)
    path.write_bytes(bytes(MAX_BYTES + 1))
    with pytest.raises(InputError, match="at most 16 MB"):
        load_filter(path)
    save_file({"weight": np.zeros(3)}, path)
    with pytest.raises(InputError, match="no filter"):
        load_filter(path)


def test_control_characters_are_removed_from_a_name(path):
    rewrite(path, {"name": "a\x1b[2Jb"})
    assert load_filter(path).name == "a [2Jb"


def test_a_stack_has_one_pair_of_glasses_on_top_and_the_strictest_licence():
    pair = Filter("pair", (GLASSES,), {"a": "NC"}, False)
    mark = Filter("mark", (SURFACE,), {"b": "MIT"}, True)
    both = stack([pair, mark])
    assert both.layers[1] is GLASSES
    assert not both.commercial_use
    assert both.licences == {"a": "NC", "b": "MIT"}
    with pytest.raises(ConfigError, match="more than one pair"):
        stack([pair, pair])


def test_a_style_is_named_with_the_command_that_takes_it():
    with pytest.raises(InputError, match=r"is a style, not a filter; .*edit=examples .*edit\.file="):
        load_filter(asset_path("nada_sketch"))
