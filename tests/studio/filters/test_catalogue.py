"""Ready-made filters: their names, files and licences, and what each does to the demo clip's face."""

import subprocess
import sys

import numpy as np
import pytest
from command_line import ROOT
from PIL import Image
from videos import demo_clip

from tempcons.compositing.layers.surface import CHART, chart_points
from tempcons.errors import ConfigError
from tempcons.faces import mesh
from tempcons.faces.masks.choice import TrainedParser
from tempcons.faces.raster import fill_polygon
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.studio.commands.apply import main
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.effects.layers.effect_surface import effect_surface
from tempcons.studio.effects.table import effect_table
from tempcons.studio.filters.catalogue import FOLDER, READY_MADE, find_filter, is_filter_name
from tempcons.studio.filters.filter import stack
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

OPEN = {"lipstick", "smooth"}
COMPUTED = OPEN | {"hair"}  # these have no file
CHIN, JAW, UPPER_LIP, FOREHEAD, LENS = 199, 135, 167, 151, 230  # mesh points


@pytest.fixture(scope="module")
def demo():
    [pixels] = read_pyav(probe(demo_clip()), range(1))
    [(_, [(head, _)])] = Tracker(PersonChoice(), TrainedParser, 25)([RgbBuffer(pixels)])
    return pixels, head


def test_the_packaged_files_match_the_list_and_are_small():
    assert {path.stem for path in FOLDER.glob("*.safetensors")} == READY_MADE.keys() - COMPUTED
    assert sum(path.stat().st_size for path in FOLDER.iterdir()) < 1.5e6


@pytest.mark.parametrize("name", READY_MADE)
def test_each_filter_has_its_licences_and_is_documented(name, capsys):
    filter_ = find_filter(name)
    assert filter_.name == name
    assert filter_.commercial_use == (name in OPEN)
    assert (set(filter_.licences.values()) == {"Apache-2.0"}) == (name in OPEN)
    assert f"`{name}`" in (ROOT / "docs" / "filters.md").read_text(encoding="utf-8")
    assert name in COMPUTED or f"`{name}`" in (FOLDER / "README.md").read_text(encoding="utf-8")
    with pytest.raises(SystemExit):
        main(["--help"])
    assert f"{name:22}{READY_MADE[name]}" in capsys.readouterr().out


@pytest.mark.parametrize("name", READY_MADE)
def test_each_filter_changes_only_the_head(name, demo):
    pixels, head = demo
    frame = RgbBuffer(pixels)
    for layer in find_filter(name).layers:
        layer.fitted_to(head, frame).render(head, frame)
    changed = np.argwhere(np.abs(frame.pixels - pixels.astype(int)).max(2) > 3)[:, ::-1]
    assert len(changed) > 0.03 * head.pose.scale**2
    reach = 2.8 if name in ("hair", "older") else 2.2  # eye distances to the crown, and to the edge of the face
    assert np.linalg.norm(changed - head.points[:, :2].mean(0), axis=1).max() < reach * head.pose.scale


@pytest.mark.parametrize(
    ("name", "hairy", "bare"),
    [
        ("beard", [UPPER_LIP, CHIN, JAW], []),
        ("stubble", [UPPER_LIP, CHIN, JAW], []),
        ("goatee", [UPPER_LIP, CHIN], [JAW]),
        ("moustache", [UPPER_LIP], [CHIN, JAW]),
    ],
)
def test_facial_hair_stays_in_its_region(name, hairy, bare):
    [surface] = find_filter(name).layers
    points = chart_points().astype(int)
    darkening = {i: -surface.darken[y - 4 : y + 5, x - 4 : x + 5].mean() for i, (x, y) in enumerate(points[:468])}
    assert min(darkening[index] for index in hairy) > 0.1
    assert max(darkening[index] for index in [*bare, FOREHEAD, LENS, mesh.NOSE_TIP]) < 0.01


@pytest.mark.parametrize("name", ["beard", "older", "smile"])
def test_no_texture_has_brows_or_another_tone(name):
    surface = find_filter(name).layers[-1]
    change = surface.darken + surface.brighten
    points = chart_points()
    brow = fill_polygon(points[[63, 105, 52, 53]], (CHART, CHART)) == 1
    upper_face = fill_polygon(points[[10, 117, 346]], (CHART, CHART)) == 1
    assert np.abs(change[brow]).max() < 0.02
    assert np.abs(np.median(change[upper_face], axis=0)).max() < 0.02


def test_a_smile_raises_both_corners_and_moves_what_is_stacked(demo):
    _, head = demo
    lipstick, beard, smile = stack([find_filter(name) for name in ("smile", "lipstick", "beard")]).layers
    assert lipstick.coats == 1
    assert not beard.displacement.offsets.any()
    offsets = smile.displacement.of(head.points) @ head.pose.rotation / head.pose.scale
    left, right = offsets[mesh.OUTER_LIPS[[0, 10]]]
    assert left[0] < -0.02 < 0.02 < right[0]
    assert max(left[1], right[1]) < -0.03


@pytest.mark.parametrize(
    ("text", "name"),
    [
        ("eyeglasses", "glasses"),
        ("Round-Glasses", "round_glasses"),
        ("mustache", "moustache"),
        ("a grey goatee", "goatee:grey"),
        ("shades", "sunglasses"),
    ],
)
def test_an_alias_finds_its_filter(text, name):
    assert is_filter_name(text)
    assert find_filter(text).name == name


@pytest.mark.parametrize("text", ["crimson", "Crimson", "#DC143C", "dc143c", "rgb(220, 20, 60)"])
def test_all_notations_of_a_colour_give_the_same_lipstick(text):
    assert is_filter_name(f"lipstick:{text}")
    assert 255 * find_filter(f"lipstick:{text}").layers[0].colour == pytest.approx([220, 20, 60])
    assert parse_colour("dark red") == pytest.approx(parse_colour("#8b0000"))


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("baerd", "did you mean beard"),
        ("lipstik:red", "did you mean lipstick"),
        ("lipstick:crimsn", "'crimsn' is not a colour.*lipstick:crimson"),
        ("lipstick:", "not a colour"),
        ("lipstick:#a0103", "not a colour"),
        ("lipstick:#a0103080", "not a colour"),
        ("lipstick:rgb(300,0,0)", "not a colour"),
        ("beard:gry", "not a colour"),
        ("older:grey", "only lipstick, hair, facial hair and eyes"),
        ("beard:0.5", "strength=0.5"),
        ("glasses_off", "can't be a filter.*edit=glasses_off"),
        ("nada_sketch", "can't be a filter.*edit=nada_sketch"),
        ("no beard", "can't be a filter.*'edit=no beard'"),
        ("younger", "no ready-made filter.*edit=younger.*filter.safetensors"),
        ("stop smiling", "no ready-made filter"),
    ],
)
def test_wrong_names_say_what_to_do(text, message):
    assert is_filter_name(text)
    with pytest.raises(ConfigError, match=message):
        find_filter(text)


def test_clip_names_are_not_mistaken_for_filters(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "smile").mkdir()
    assert not any(map(is_filter_name, ["smile", "beard.mp4", "photos", "takes/beard", "C:\\beard"]))


def test_the_command_stacks_filters_without_torch(tmp_path, demo):
    Image.fromarray(demo[0]).save(tmp_path / "me.png")
    arguments = ["beard", "lipstick:#a01030", "smooth", str(tmp_path / "me.png"), f"output.root={tmp_path}"]
    code = "import sys, tempcons.__main__ as m; m.main(); assert 'torch' not in sys.modules"
    subprocess.run([sys.executable, "-c", code, "apply", *arguments], cwd=ROOT, check=True)
    [result] = (tmp_path / "applied").glob("me_beard+lipstick_a01030+smooth.*")
    x, y = demo[1].points[CHIN, :2].astype(int)
    assert np.array(Image.open(result))[y, x].sum() < 0.7 * demo[0][y, x].sum()


def test_older_lowers_the_jowls_and_leaves_the_lips():
    """Thinner or dragged lips make speech harder to read. The filter file has the effect's displacement."""
    offsets = find_filter("older").layers[-1].displacement.offsets
    np.testing.assert_allclose(
        offsets, effect_surface(effect_table().effects["sagging"]).displacement.offsets, atol=1e-4
    )
    assert np.abs(offsets[0, mesh.OUTER_LIPS]).max() < 0.1 * offsets[0, :, 1].max()
