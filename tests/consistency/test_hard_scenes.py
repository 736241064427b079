"""The solver where a mean along the flow would be wrong: fast motion, rival versions, grain and overlays."""

import cv2
import numpy as np
import pytest
from per_frame import flickering, panning

import tempcons
from tempcons.consistency.solver.morph import morph_references
from tempcons.consistency.solver.references import Reference
from tempcons.consistency.solver.scene import SceneFrames
from tempcons.consistency.solver.survey import survey_scene
from tempcons.consistency.solver.videos import Videos

pytestmark = pytest.mark.slow

TOTAL = 17
STILL = panning(TOTAL, speed=0)


def test_what_the_flow_loses_gets_steady_colours_and_no_fringe():
    source = STILL.copy()
    edit = (STILL * (0.9, 0.6, 0.5)).astype(np.uint8)
    places = [(t, 20 + 24 * (t % 2), 30 + 24 * (t // 2 % 2)) for t in range(TOTAL)]
    background = edit.astype(int)
    outside = np.ones(edit.shape[:3], np.uint8)
    for (t, y, x), colour in zip(places, np.random.default_rng(0).integers(150, 250, (TOTAL, 3)).tolist(), strict=True):
        cv2.circle(source[t], (x, y), 9, (250, 20, 20), -1)
        cv2.circle(edit[t], (x + 2, y), 9, colour, -1)  # the edit's outline is not the source's
        cv2.circle(outside[t], (x + 2, y), 10, 0, -1)
    result = tempcons.steady(source, edit)
    after = np.diff([result[place].astype(int) for place in places], axis=0).std()
    before = np.diff([edit[place].astype(int) for place in places], axis=0).std()
    assert after < 0.6 * before
    assert np.abs(result - background)[(outside > 0) & (source[..., 0] == 250)].mean() < 8


def test_a_caption_is_not_matched_by_appearance():
    source = STILL.copy()
    edit = STILL.copy()
    source[:, :24, :40] = (250, 20, 20)
    edit[:, :24, :40] = np.random.default_rng(0).integers(90, 200, (TOTAL, 1, 1, 3))
    edit[5:11, 44:60, 64:104] = 0
    assert np.abs(tempcons.steady(source, edit) - edit.astype(int))[:, 46:58, 66:102].mean((1, 2, 3)).max() < 10


def test_a_rare_colour_is_not_mixed_into_the_common_one():
    truth = (STILL * (0.6, 1, 0.6)).astype(np.uint8)
    edit = truth.copy()
    edit[2::4, 20:44, 40:64] = STILL[2::4, 20:44, 40:64] * (1.3, 0.65, 0.6)  # as bright, but red
    redness = (tempcons.steady(STILL, edit) - truth.astype(int))[:, 26:38, 46:58, 0].mean((1, 2))
    assert redness.max() < 8, redness.round().tolist()  # the mean of all frames has 21


def test_two_versions_of_a_thing_are_never_shown_together():
    edit = STILL[:9].copy()
    edit[:5, 20:44, 40:72:5] = 0  # seams that only the first version has
    videos = Videos.of(edit, STILL[:9])
    zeros = np.zeros((64, 112), np.float32)
    scene = SceneFrames(videos, survey_scene(videos, range(9)), np.s_[:, :], np.ones((9, 3)), window=9, threads=1)
    ends = [
        Reference(t, None, scene.edit(t), usable=1 - zeros, flicker=zeros, unrest=0, grain=zeros, noise=None)
        for t in (0, 8)
    ]
    shares = np.array([morph_references(scene, t, ends).detail_share for t in range(1, 8)])
    assert shares[:, 32, 56] == pytest.approx([0, 0, 0, 0, 1, 1, 1], abs=0.1)
    assert shares[:, 32, 5] == pytest.approx(np.arange(1, 8) / 8, abs=0.02)  # elsewhere, they are cross-faded


def test_grain_that_the_source_has_too_stays_alive():
    grain = np.random.default_rng(0).normal(0, 4, (9, 64, 112, 1))
    source = (STILL[:9] + grain).astype(np.uint8)
    result = tempcons.steady(source, flickering(source))
    assert np.corrcoef(np.diff(result[..., 1].astype(int), axis=0).ravel(), np.diff(grain, axis=0).ravel())[0, 1] > 0.9
    assert result.mean((1, 2)).std(0).max() < 1


def test_a_missed_mark_stays_opaque_while_the_source_moves_behind_it():
    source = panning(9, speed=2)
    edit = source.copy()
    edit[[0, 1, 2, 5, 6, 7, 8], 18:46, 50:58] = 18
    assert tempcons.steady(source, edit)[3:5, 18:46, 50:58].mean() < 22
