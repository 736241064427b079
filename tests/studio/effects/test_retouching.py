"""Lipstick and smooth skin, on a flat face whose parts are known."""

from dataclasses import replace

import numpy as np
import pytest
from flat_face import CHEEK, CHIN, DARK_SKIN, LIGHT_SKIN, LOWER_LIP, SIZE, face, near, noisy, painted

from tempcons.base.arrays import blur
from tempcons.faces.mesh_tracking import head_quad
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template
from tempcons.studio.effects.layers.lipstick import Lipstick
from tempcons.studio.effects.layers.smooth_skin import BROWS, SmoothSkin
from tempcons.studio.filters.stored_layers import decode_layer, encode_layer

pytestmark = pytest.mark.slow

BLUE = Lipstick(np.array([0.1, 0.2, 0.8]))
LAYERS = [BLUE, SmoothSkin()]


@pytest.mark.parametrize("skin", [LIGHT_SKIN, DARK_SKIN], ids=["light", "dark"])
@pytest.mark.parametrize("off_by", [0, 2])
def test_lipstick_is_on_the_lips_and_not_on_teeth_or_skin(skin, off_by):
    head, image = face(skin, off_by)
    result = painted(BLUE, head, image)
    red, _, blue = result[near(head, LOWER_LIP)].mean((0, 1))
    assert blue > 2 * red
    is_lip = np.abs(image - skin * [0.9, 0.7, 0.8]).max(2) < 1
    off_lips = blur(is_lip.astype(np.float32), 1) < 0.01
    assert np.abs(result - image)[off_lips].max() < 12


def test_lipstick_is_in_the_scenes_light_and_keeps_highlights():
    head, image = face()
    window = near(head, LOWER_LIP)
    warm = np.array([0.6, 0.5, 0.35])
    plain = painted(BLUE, head, image)[window].mean((0, 1))
    dim = painted(BLUE, replace(head, light=head.light * warm), image * warm)[window].mean((0, 1))
    assert dim / plain == pytest.approx(warm, abs=0.08)
    image[window] += 40
    assert (painted(BLUE, head, image)[window].mean((0, 1)) > plain + 20).all()


def test_lipstick_in_grey_video_stays_grey_and_warns_once(caplog):
    head, image = face()
    head = replace(head, light=np.full(3, head.light.mean()))
    grey = image.mean(2, keepdims=True).repeat(3, 2)
    layer = BLUE.scaled(1)
    painted(layer, head, grey)  # as in an earlier scene
    result = painted(layer, head, grey)
    assert np.ptp(result, axis=2).max() <= 1
    assert result[near(head, LOWER_LIP)].mean() < 90
    assert caplog.text.count("has no colour") == 1


@pytest.mark.parametrize("skin", [LIGHT_SKIN, DARK_SKIN], ids=["light", "dark"])
def test_smoothing_removes_blemishes_and_keeps_pores_and_features(skin):
    head, image = face(skin)
    image[near(head, CHEEK, 2)] *= 0.85
    brow = fill_polygon(head.points[BROWS[0]], SIZE) == 1
    image[brow] *= 0.8
    image[near(head, CHIN, 14)] *= np.random.default_rng(1).uniform(0.8, 1.2, (29, 29, 1))  # grey stubble
    image = noisy(image, 0.012 * skin.mean()).round()
    result = painted(SmoothSkin(), head, image)
    assert result[near(head, CHEEK)].mean() > 0.93 * skin.mean()
    other_cheek = near(head, load_template().mirror[CHEEK], 10)
    assert 0.3 < result[other_cheek][..., 0].std() / image[other_cheek][..., 0].std() < 0.8
    for kept in (brow, near(head, LOWER_LIP, 3), near(head, CHIN, 8), near(head, 159, 2)):
        assert np.abs(result - image)[kept].mean() < 0.3


@pytest.mark.parametrize("layer", LAYERS, ids=["lipstick", "smooth"])
class TestBoth:
    def test_strength_and_fading(self, layer):
        head, image = face()
        image = noisy(image).round()
        weak = np.abs(painted(layer.scaled(0.4), head, image) - image).sum()
        usual = np.abs(painted(layer.scaled(1), head, image) - image).sum()
        strong = np.abs(painted(layer.scaled(2), head, image) - image).sum()
        assert 0 < weak < 0.8 * usual < 0.75 * strong
        assert np.array_equal(painted(layer, head, image, amount=0), image)

    def test_an_occluder_hides_the_layer(self, layer):
        head, image = face()
        head = replace(head, masks=head.masks._replace(occluder=head.masks.face))
        image = noisy(image).round()
        assert np.array_equal(painted(layer, head, image), image)

    def test_a_jittering_mesh_hardly_shows(self, layer):
        head, image = face()
        image = noisy(image)
        first, second = (painted(layer, replace(head, points=head.points + shift), image) for shift in (0, 0.3))
        assert np.abs(first - second).sum() < 0.08 * np.abs(first - image).sum()

    @pytest.mark.parametrize(("scale", "shift"), [(1, 158), (1, 250), (1, 900), (0.08, 0), (0.01, 0)])
    @pytest.mark.filterwarnings("error")
    def test_faces_that_are_tiny_or_leave_a_black_frame(self, layer, scale, shift):
        head, image = face()
        points = scale * head.points + [shift, 0, 0]
        head = replace(head, points=points, quad=head_quad(points), light=np.ones(3), velocity=np.array([900.0, 0]))
        assert painted(layer, head, 0 * image).max() <= 2

    def test_the_layer_round_trips_and_nan_is_refused(self, layer):
        head, image = face()
        kind, arrays = encode_layer(layer.scaled(0.5))
        results = [painted(variant, head, noisy(image)) for variant in (decode_layer(kind, arrays), layer.scaled(0.5))]
        assert np.array_equal(*results)
        for name in arrays:
            with pytest.raises(ValueError, match=name):
                decode_layer(kind, {**arrays, name: np.nan * arrays[name]})
