"""Wrinkle removal, closed eyes, make-up and face shapes, on a flat face whose parts are known."""

from dataclasses import replace

import cv2
import numpy as np
import pytest
from flat_face import CHEEK, CHIN, DARK_SKIN, LIGHT_SKIN, SIZE, face, near, noisy, painted
from videos import demo_clip

from tempcons.faces import mesh
from tempcons.faces.crop import source_to_crop
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.choice import choose_parser
from tempcons.faces.raster import fill_polygon
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.studio.effects.layers.eyelids import ClosedEyes
from tempcons.studio.effects.layers.scalp import ScalpBackground
from tempcons.studio.effects.layers.wrinkles import WrinkleRemoval
from tempcons.studio.effects.retouch import Retouch
from tempcons.studio.effects.table import effect_table
from tempcons.studio.filters.stored_layers import decode_layer, encode_layer
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

SKINS = pytest.mark.parametrize("skin", [LIGHT_SKIN, DARK_SKIN], ids=["light", "dark"])
# The scalp's background goes with a replacement, which is never stored.
STORED = [kind for kind in effect_table().effects if kind != "scalp"]
FOREHEAD = 151  # a mesh point


@pytest.fixture(scope="module")
def man():
    frames = map(RgbBuffer, read_pyav(probe(demo_clip()), [0]))
    [(frame, [(head, _)])] = Tracker(PersonChoice(), choose_parser(False), 30)(frames)
    return head, frame.pixels.astype(float)


def with_eyes(head, image):
    for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE):
        image += fill_polygon(head.points[eye], SIZE)[..., None] * (245 - image)
    return image


@pytest.mark.parametrize("kind", STORED)
def test_a_retouch_survives_a_filter_file(kind):
    layer = Retouch(kind, 0.8).layer()
    head, image = face()
    decoded = decode_layer(*encode_layer(layer))
    assert type(decoded) is type(layer)
    assert getattr(decoded, "only_grey", False) == (kind == "cover_grey")
    np.testing.assert_allclose(painted(decoded, head, noisy(image)), painted(layer, head, noisy(image)), atol=2)


@pytest.mark.parametrize("kind", STORED)
def test_half_a_head_is_edited_like_the_whole_and_one_outside_not_at_all(kind, man):
    head, image = man
    layer = Retouch(kind).layer()
    half = replace(head, points=head.points - [300, 0, 0], quad=head.quad - [300, 0])
    outside = replace(head, points=head.points - [2000, 0, 0], quad=head.quad - [2000, 0])
    whole = painted(layer, head, image)[:, 300:]
    error = np.abs(painted(layer, half, image[:, 300:]) - whole).mean()
    change = np.abs(image[:, 300:] - whole).mean()
    assert error <= 0.35 * change + 0.02
    np.testing.assert_allclose(painted(layer, outside, image), image, atol=0.5)


@SKINS
def test_a_crease_goes_and_pores_tone_and_jewellery_stay(skin):
    head, image = face(skin)
    rows, columns = near(head, CHEEK, 14)
    crease = np.s_[rows, columns.start + 13 : columns.start + 17]
    stud = near(head, FOREHEAD, 3)
    image[crease] *= [0.65, 0.58, 0.56]
    image[stud] = 250, 215, 60
    image = noisy(image, 0.015 * skin.mean())
    result = painted(WrinkleRemoval(may_have_beard=False), head, image)
    plain = near(head, 280, 6)
    np.testing.assert_allclose(result[crease].mean((0, 1)), skin, rtol=0.08)
    np.testing.assert_allclose(result[stud], image[stud], atol=6)
    np.testing.assert_allclose(result[plain].mean((0, 1)), skin, atol=2)
    assert result[plain][..., 1].std() > 0.6 * image[plain][..., 1].std()


def test_wrinkle_removal_leaves_a_grey_beard():
    head, image = face()
    beard = near(head, CHIN, 16)
    image[beard] = noisy(np.full_like(image, 150), 25)[beard]
    result = painted(WrinkleRemoval(), head, image)
    assert result[near(head, CHIN, 8)][..., 1].std() > 20


@SKINS
def test_closed_eyes_hide_the_whites_behind_lids_of_the_persons_own_tone(skin):
    head, image = face(skin)
    image = with_eyes(head, image)
    whites = [(painted(ClosedEyes(), head, image, amount)[..., 2] > 220)[:200, 30:].sum() for amount in (0, 0.4, 1)]
    assert whites[0] > 1.5 * whites[1] > 0 == whites[2]
    result = painted(ClosedEyes(), head, image)
    np.testing.assert_allclose(result[near(head, 159)].mean((0, 1)), skin, rtol=0.1)
    np.testing.assert_allclose(result[220:], image[220:], atol=0.5)


@SKINS
@pytest.mark.parametrize(("kind", "point"), [("eye_makeup", 29), ("blush", CHEEK), ("freckles", 101), ("brows", 105)])
def test_make_up_shows_in_its_place_and_leaves_chin_and_eyes(kind, point, skin):
    head, image = face(skin)
    image = with_eyes(head, image)
    change = np.abs(painted(Retouch(kind).layer(), head, image) - image).max(2)
    assert change[near(head, point, 5)].mean() > 0.05 * skin.mean()
    assert change[near(head, CHIN, 10)].max() <= 1
    inside = cv2.erode(fill_polygon(head.points[mesh.LEFT_EYE], SIZE), np.ones((7, 7))) == 1
    assert change[inside].mean() < 10


@SKINS
def test_eye_colour_dyes_the_iris_where_it_is_and_leaves_pupil_and_sclera(skin):
    head, image = face(skin)
    image = with_eyes(head, image)
    x, y = np.rint(head.points[mesh.LEFT_EYE, :2].mean(0)).astype(int) + np.array([4, 0])
    cv2.circle(image, (int(x), int(y)), 9, (45, 30, 20), -1)
    change = painted(Retouch("eyes", colour="blue").layer(), head, image) - image
    assert change[y, x - 6, 2] > 40
    assert change[y, x + 6, 2] > 40
    assert np.abs(change[y, x]).max() < 3
    assert np.abs(change[y, x - 13]).max() < 3


def test_hair_left_on_a_bald_head_becomes_skin_inside_the_skull_and_wall_outside():
    head, _ = face()
    head = replace(head, points=head.points + np.array([100, 150, 0]), quad=head.quad + np.array([100, 150]))
    image = np.full((550, 520, 3), (200.0, 210, 240))
    hair = np.zeros((550, 520), np.float32)
    cv2.ellipse(image, (260, 310), (100, 180), 0, 0, 360, LIGHT_SKIN.tolist(), -1)
    cv2.ellipse(hair, (260, 190), (110, 80), 0, 180, 360, 1.0, -1)
    image[hair > 0] = 25
    in_crop = cv2.warpAffine(hair, source_to_crop(head.quad, MASK_PX), (MASK_PX, MASK_PX))
    result = painted(ScalpBackground(), replace(head, masks=head.masks._replace(hair=in_crop)), image)
    np.testing.assert_allclose(result[170, 260], LIGHT_SKIN, atol=8)
    np.testing.assert_allclose(result[120, 260], (200, 210, 240), atol=8)
    np.testing.assert_array_equal(result[340:], image[340:])
