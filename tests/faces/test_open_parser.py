"""The masks of filters for commercial use, with the real networks."""

import cv2
import numpy as np
import pytest
from brushes import CHIN, FOREHEAD, LEFT_CHEEK, RIGHT_CHEEK, colour_at, shared_clip
from videos import demo_clip

from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.masks.open_parser import OpenParser
from tempcons.faces.tracking.tracker import PersonChoice, Tracker
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow

PLACES = [FOREHEAD, LEFT_CHEEK, RIGHT_CHEEK, CHIN]


def heads_of(frames):
    return [heads[0].head for _, heads in Tracker(PersonChoice(), OpenParser, 30)(map(RgbBuffer, frames))]


def visibility(heads):
    """(T, 4) at the ``PLACES``."""
    return np.array([visible_skin(head.masks)[tuple(head.in_masks[PLACES, 1::-1].astype(int).T)] for head in heads])


@pytest.fixture(scope="module")
def frames():
    return np.stack(list(read_pyav(probe(demo_clip()), range(0, 70, 5))))


def test_a_smile_changing_light_and_a_shadow_are_not_occluders(frames):
    time = np.linspace(0, 1, len(frames))[:, None, None, None]
    x = np.arange(640)[:, None]
    shadow = 1 - 0.45 / (1 + np.exp((x - 200 - 200 * time) / 8))
    lit = frames * shadow * (1 - time * np.array([0.2, 0.35, 0.5]))
    assert visibility(heads_of(lit.astype(np.uint8))).min() > 0.95


@pytest.mark.parametrize("exposure", [1, 0.3])
@pytest.mark.parametrize("colour", [(20, 20, 25), (30, 140, 60), (215, 160, 125)], ids=["black", "green", "skin"])
def test_an_occluder_masks_the_face_until_it_leaves(frames, colour, exposure):
    [head] = heads_of(frames[:1])
    (x, y), scale = head.points[LEFT_CHEEK, :2], head.pose.scale
    shifts = [-2, -2, -1.2, -0.8, -0.3, -0.2, -0.2, -0.9, -2, -2]
    axes = round(0.8 * scale), round(0.4 * scale)
    covered = [
        cv2.ellipse(frames[0].copy(), (round(x + shift * scale), round(y)), axes, 0, 0, 360, colour, -1, cv2.LINE_AA)
        for shift in shifts
    ]
    visible = visibility(heads_of((exposure * np.stack(covered)).astype(np.uint8)))
    assert visible[4:7, 1].max() < 0.05
    assert visible[[0, 1, -2, -1], 1].min() > 0.95
    assert visible[:, [0, 2]].min() > 0.95


def test_a_real_hand_occludes_the_chin():
    frames = list(read_pyav(probe(shared_clip("people/small_hand.mp4")), range(6, 32)))
    visible = visibility(heads_of(frames))
    assert visible[8:14, 3].max() < 0.1
    assert visible[[0, -1], 3].min() > 0.9
    assert visible[:, :3].min() > 0.9


def test_dark_skin_in_dim_light_is_visible():
    frames = list(read_pyav(probe(shared_clip("people/dim_studio.mp4")), range(0, 24, 3)))
    heads = heads_of(frames)
    assert colour_at(frames[0], heads[0], LEFT_CHEEK).mean() < 100
    assert visibility(heads).min() > 0.95
