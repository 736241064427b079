"""Hair colour and a tan, on the demo clip."""

import logging
from dataclasses import replace

import cv2
import numpy as np
import pytest

from tempcons.compositing.image_ops import guided_filter
from tempcons.compositing.renderer import Renderer
from tempcons.faces.masks.choice import TrainedParser
from tempcons.faces.raster import silhouette
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.networks.weights import registry
from tempcons.studio.effects.colours import find_colour, parse_colour
from tempcons.studio.effects.layers.hair_colour import HairColour
from tempcons.studio.effects.layers.hair_mask import HairCrop, _reconstruct
from tempcons.studio.effects.layers.strands import straightness
from tempcons.studio.effects.layers.tan import Tan
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

BLUE = HairColour(parse_colour("blue", "hair"))


@pytest.fixture(scope="module")
def tracked():
    frames = read_pyav(probe(registry.require(["demo-clip"])["demo-clip"]), range(4))
    tracker = Tracker(PersonChoice(), TrainedParser, 25)
    return [(frame.pixels, heads[0].head) for frame, heads in tracker(map(RgbBuffer, frames))]


def change(layer, frame, head, amount=1.0):
    buffer = RgbBuffer(frame)
    layer.render(head, buffer, amount)
    return buffer.pixels.astype(np.float32) - frame


def test_hair_changes_and_face_and_background_do_not(tracked):
    frame, head = tracked[0]
    difference = change(BLUE.fitted_to(head, RgbBuffer(frame)), frame, head)
    x, y, _ = head.pose.to_image(np.array([0, -1.6, 0.5])).round().astype(int)
    crown = difference[y - 3 : y + 4, x - 3 : x + 4].mean((0, 1))
    assert crown[2] - crown[0] > 40
    assert np.abs(difference[silhouette(head.points, frame.shape[:2]) > 0.5]).mean() < 2
    far = np.hypot(*(np.indices(frame.shape[:2]).T - head.quad.mean(0)[::-1]).T) > 3 * head.pose.scale
    assert np.abs(difference[far]).mean() < 0.1


def test_the_dye_is_steady_and_fades(tracked):
    layer = BLUE.fitted_to(tracked[0][1], RgbBuffer(tracked[0][0]))
    totals = np.array([np.abs(change(layer, *one)).sum() for one in tracked])
    assert totals.std() < 0.05 * totals.mean()
    assert np.abs(change(layer, *tracked[0], 0.5)).sum() == pytest.approx(totals[0] / 2, rel=0.15)


def test_without_certain_hair_nothing_changes_and_a_warning_says_so(tracked, monkeypatch, caplog):
    frame, head = tracked[0]
    crop = HairCrop.from_frame(head, RgbBuffer(frame))
    monkeypatch.setattr(HairCrop, "from_frame", lambda *_: replace(crop, probability=0.6 * crop.probability))
    with caplog.at_level(logging.WARNING):
        assert not change(BLUE.fitted_to(head, RgbBuffer(frame)), frame, head).any()
    assert "no hair is visible" in caplog.text


def test_hair_that_comes_into_view_later_is_dyed(tracked):
    frame, head = tracked[0]
    tops = np.linspace(head.pose.to_image(np.array([0, -0.5, 0]))[1], 0, 14).astype(int)
    tilting = [RgbBuffer(frame[top : top + 240]) for top in tops]
    renderer = Renderer([BLUE])
    for index, (buffer, heads) in enumerate(Tracker(PersonChoice(), TrainedParser, 25)(tilting)):
        renderer.render(index, buffer, heads)
    expected = change(BLUE.fitted_to(head, RgbBuffer(frame)), frame, head)[:240]
    assert np.abs(tilting[-1].pixels - (frame[:240] + expected)).sum() < 0.35 * np.abs(expected).sum()


def test_the_scalp_between_braids_is_not_dyed(tracked):
    frame, head = tracked[0]
    x, y, _ = head.pose.to_image(np.array([0, -1.6, 0.5])).round().astype(int)
    parted = frame.copy()
    partings = np.s_[y - 8 : y + 8, [x - 12, x - 11, x, x + 1, x + 12, x + 13]]
    parted[partings] = 0.9 * head.light
    difference = change(BLUE.fitted_to(head, RgbBuffer(parted)), parted, head)
    assert np.abs(difference[partings]).mean() < 3
    assert difference[y, [x - 6, x + 6], 2].min() > 40


def test_a_head_at_the_edge_of_the_frame_is_dyed_without_an_error(tracked):
    frame, head = tracked[0]
    layer = BLUE.fitted_to(head, RgbBuffer(frame))
    assert change(layer, frame[:, : int(head.quad.mean(0)[0])], head).any()
    assert not change(layer, frame[:8, :8], head).any()


def test_only_grey_hair_is_covered(tracked):
    frame, head = tracked[0]
    cover = HairColour(parse_colour("brunette", "hair"), only_grey=True)
    assert not change(cover.fitted_to(head, RgbBuffer(frame)), frame, head).any()
    greying = change(HairColour(parse_colour("grey", "hair")).fitted_to(head, RgbBuffer(frame)), frame, head)
    grey = (frame + greying).astype(np.uint8)
    is_hair = greying.mean(2) > 50
    covering = change(cover.fitted_to(head, RgbBuffer(grey)), grey, head)
    assert covering[is_hair].mean() < -0.5 * greying[is_hair].mean()


def test_only_a_mass_of_parallel_strands_counts_as_straight():
    noise = np.random.default_rng(0).normal(0, 20, (120, 120)).astype(np.float32)
    mass = np.ones((120, 120), np.float32)
    straight = cv2.blur(noise, (1, 25))
    curly = cv2.blur(noise, (3, 3))
    thin = mass * (np.arange(120) % 20 < 8)
    assert straightness(straight, mass, 40) == 1
    assert straightness(curly, mass, 40) == straightness(straight, thin, 40) == 0


def test_a_tan_darkens_face_and_neck_and_leaves_the_background(tracked):
    frame, head = tracked[0]
    relative = change(Tan().fitted_to(head, RgbBuffer(frame)), frame, head).sum(2) / (frame.sum(2) + 1)
    cheek, neck, wall = head.pose.to_image(np.array([[0.5, 0.5, 0], [0, 2.05, 0.7], [2.3, 0, 0]])).round().astype(int)
    assert relative[cheek[1], cheek[0]] < -0.2
    assert relative[neck[1], neck[0]] < -0.15
    assert abs(relative[wall[1], wall[0]]) < 0.01


def test_the_guided_filter_moves_a_mask_onto_an_edge():
    image = np.zeros((40, 40, 3), np.float32)
    mask = np.zeros((40, 40), np.float32)
    image[:, 20:, 1], mask[:, 20:] = 200, 1
    slopes, offset = guided_filter(image, cv2.blur(mask, (7, 7)), 8, 1.0)
    fitted = (slopes * image).sum(2) + offset
    assert fitted[20, 20] - fitted[20, 19] > 0.6


def test_red_hair_is_not_the_red_of_lipstick():
    assert np.abs(parse_colour("red", "hair") - parse_colour("red", "lipstick")).max() > 0.1
    assert find_colour("curly", "hair") is None


def test_a_loose_lock_is_followed_from_the_hair_and_a_separate_one_is_not():
    locks = np.zeros((9, 20), np.float32)
    locks[2, :12] = locks[6, :12] = 1
    seeds = np.zeros_like(locks)
    seeds[2, 0] = 1
    kept = _reconstruct(seeds, locks)
    assert kept[2, :12].min() == 1
    assert kept.sum() == 12
