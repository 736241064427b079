"""One pair of glasses for a scene, on a drawn face whose frame is its crop."""

from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np
import pytest
from composed import parsed
from test_blinks_and_glasses import DARK, GLASSES, LEFT, RIGHT, ROW, SIDE, SKIN, aligned_of, arm_reaches, face

from tempcons.compositing.full_frames import full_frames
from tempcons.compositing.placement import steadied
from tempcons.frames import Frames
from tempcons.results import Clip

LENS = 21, 17  # half width and half height
FRAMES = 5


def glasses(shift: int = 0, far_rim: bool = True, filled: bool = False, height: int = LENS[1]) -> np.ndarray:
    image = face()
    for x, start in ((LEFT - 2, -60), (RIGHT + 2, -60 if far_rim else 60)):
        cv2.ellipse(image, (x + shift, ROW + 6), (LENS[0], height), 0, start, 300, DARK, -1 if filled else 2)
    return cv2.line(image, (LEFT + 17 + shift, ROW - 2), (RIGHT - 17 + shift, ROW - 2), DARK, 2)


def worn(after, noses=None, sources=None, hidden=None, cuts=()) -> np.ndarray:
    """Whole frames, of a generator that draws the plain face, and one picture for each frame with the edit."""
    aligned = aligned_of(sources or [face()] * len(after))
    landmarks = np.concatenate([aligned_of([face()], nose).landmarks for nose in noses or [0] * len(after)])
    aligned, ids = replace(aligned, landmarks=landmarks, cuts=cuts), aligned.frame_ids
    clip = Clip(aligned.frames, ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "clip")
    before, hidden = Frames(np.stack([face()] * len(after))), np.zeros((8, 8), np.float32) if hidden is None else hidden
    frames = full_frames(clip, aligned, before, GLASSES, Frames(np.stack(after)), parsed().stitch, lambda at: hidden)
    return np.stack([*frames])


def rim_columns(frame: np.ndarray) -> np.ndarray:
    return np.flatnonzero(frame[ROW + 9].mean(1) < 100)


def test_a_rim_that_the_generator_loses_is_whole():
    for frame in worn([glasses(far_rim=False)] * FRAMES):
        assert abs(rim_columns(frame)[-1] - (RIGHT + 2 + LENS[0])) <= 4


def test_a_second_line_in_some_frames_shows_in_none():
    doubled = cv2.line(glasses(), (LEFT - 16, ROW - 8), (LEFT - 16, ROW + 20), DARK, 2)
    frames = worn([doubled, doubled, glasses(), doubled, doubled])
    assert frames[:, ROW + 9, LEFT - 17 : LEFT - 14].min() > 100 and all(len(rim_columns(one)) for one in frames)


def test_the_pair_goes_where_the_generator_draws_glasses():
    frames = worn([glasses()] * 8 + [glasses(shift=4)] * 8)
    assert rim_columns(frames[-1]).mean() - rim_columns(frames[0]).mean() == pytest.approx(4, abs=1)


def test_a_frame_in_which_none_are_drawn_has_them_too():
    frames = worn([glasses(), glasses(), face(), face(), glasses()]).astype(int)
    assert len(rim_columns(frames[0])) and np.abs(frames[2] - frames[0]).max() < 12


def test_each_scene_has_its_own_pair():
    frames = worn([glasses()] * 2 + [glasses(height=22)] * 2, cuts=(2,))
    lowest = [np.flatnonzero(frame[:, LEFT].mean(1) < 100)[-1] for frame in frames]
    assert np.abs(np.array(lowest) - ROW - 7 - [17, 17, 22, 22]).max() <= 1


def test_rims_bring_no_skin_onto_the_wall():
    wall = face()
    wall[:, RIGHT + 14 :] = 40, 90, 240
    [*_, last] = worn([glasses()] * FRAMES, sources=[face()] * (FRAMES - 1) + [wall])
    assert rim_columns(last)[-1] > RIGHT + 18 and last[:, RIGHT + 16 :, 0].max() < 70


def test_an_arm_goes_from_the_hinge_to_the_ear_as_the_head_turns():
    front, *_, turned = worn([glasses()] * FRAMES, noses=[0, 3, 7, 11, 15])
    assert arm_reaches(front) > LEFT - 30 and arm_reaches(turned) < (LEFT + RIGHT) / 2 - 2 * (RIGHT - LEFT)
    assert (turned[ROW - 12 : ROW + 6, arm_reaches(turned) : LEFT].mean(2) < 90).any(0).all(), "without a gap"
    assert (turned[:, RIGHT + 45 :] == SKIN).all(), "the other one is behind the head"


def test_a_hand_stays_in_front_of_the_pair():
    hand = np.zeros((SIDE, SIDE), np.float32)
    hand[:, :120] = 1
    for frame in worn([glasses()] * 2, hidden=hand):
        assert (frame[:, :118] == face()[:, :118]).all() and len(rim_columns(frame))


def test_dark_glasses_keep_what_each_lens_mirrors():
    dark = cv2.circle(glasses(filled=True), (LEFT, ROW + 10), 2, (110, 110, 110), -1)
    [frame, _] = worn([dark] * 2)
    assert frame[ROW + 10, LEFT].min() > 80 and frame[ROW + 10, RIGHT - 4 : RIGHT + 4].max() < 50


def test_a_face_that_is_always_turned_far_keeps_what_is_drawn(caplog):
    caplog.set_level("INFO")
    [frame, _] = worn([glasses(far_rim=False)] * 2, noses=[20, 20])
    assert rim_columns(frame)[-1] < RIGHT and "each frame has its own glasses" in caplog.text


def test_corners_move_with_the_head_and_not_with_a_fit_that_went_astray():
    step = np.array([[1.0, 0, 2], [0, 1, 0]])
    true = np.zeros((15, 4, 2)) + np.arange(15)[:, None, None] * step[:, 2]
    fits = true.copy()
    fits[7, :, 1] += 20
    np.testing.assert_allclose(steadied(fits, [step] * 14), true, atol=0.5)
