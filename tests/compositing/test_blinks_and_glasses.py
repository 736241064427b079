"""Blinks and glasses in whole frames, on a drawn face whose frame is its crop."""

from dataclasses import replace
from pathlib import Path

import cv2
import numpy as np
import pytest
from composed import parsed

from tempcons.compositing.blinks import find_blinks, with_blinks
from tempcons.compositing.full_frames import full_frames
from tempcons.compositing.glasses import behind_dark_lenses, glints_on_lids, new_rims
from tempcons.compositing.lips import own_lips
from tempcons.compositing.mask import glasses_that_come
from tempcons.faces.crop import corners
from tempcons.frames import Frames
from tempcons.results import Aligned, Change, Clip

SIDE, SKIN, DARK = 256, (190, 150, 130), (30, 30, 30)
LEFT, RIGHT, ROW = 110, 160, 120  # of the eyes
GLASSES = Change(domain="in", part="eyes", glasses="on")


def face(opening: int = 5, iris: tuple[int, int, int] = DARK) -> np.ndarray:
    image = np.full((SIDE, SIDE, 3), SKIN, np.uint8)
    for x in (LEFT, RIGHT):
        cv2.ellipse(image, (x, ROW), (11, opening), 0, 0, 360, (230, 230, 230), -1)
        cv2.ellipse(image, (x, ROW), (11, opening), 0, 0, 360, (90, 60, 50), 1)
        cv2.circle(image, (x, ROW), opening, iris, -1)
    return image


def with_glasses(stump: bool = True) -> np.ndarray:
    image = face()
    cv2.rectangle(image, (LEFT - 20, ROW - 8), (RIGHT + 20, ROW + 20), DARK, 2)
    return cv2.line(image, (LEFT - 20, ROW - 6), (LEFT - 40, ROW - 6), DARK, 2) if stump else image


def aligned_of(frames: list[np.ndarray], nose: int = 0) -> Aligned:
    middle, count = (LEFT + RIGHT) / 2, len(frames)
    points = np.array([[LEFT, ROW], [RIGHT, ROW], [middle + nose, 150], [middle - 20, 180], [middle + 20, 180]])
    quad = corners(np.full(2, SIDE / 2 - 0.5), np.array([SIDE / 2, 0.0]))
    points, quads = (np.repeat(values[None], count, 0) for values in (points, quad))
    return Aligned(Frames(np.stack(frames)), np.arange(count), points, quads, np.ones(count, bool), (), "aligned")


def pasted(aligned: Aligned, after: np.ndarray, change: Change, hidden=None, before=None) -> np.ndarray:
    """Whole frames, of a generator that draws the source as it is, or ``before``, and one picture with the edit."""
    ids, frames = aligned.frame_ids, aligned.frames
    clip = Clip(frames, ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "clip")
    frames = frames if before is None else Frames(before[None])
    edited, hidden = Frames(np.stack([after] * len(ids))), np.zeros((8, 8), np.float32) if hidden is None else hidden
    return np.stack([*full_frames(clip, aligned, frames, change, edited, parsed().stitch, in_front=lambda at: hidden)])


@pytest.mark.parametrize("iris", [DARK, (130, 150, 170)], ids=["brown", "blue"])
def test_a_blink_is_found_and_narrow_eyes_are_none(iris):
    blink = find_blinks(aligned_of([face(5, iris)] * 3 + [face(0, iris)]))
    assert not blink(0).any() and blink(3)[ROW, [LEFT, RIGHT]].min() > 0.99 and not blink(3)[160:].any()
    assert not find_blinks(aligned_of([face(1, iris)] * 4))(0).any()


def test_eyes_that_an_edit_opens_wide_still_blink():
    source, wide = [face()] * 3 + [face(0)] + [face()] * 3, face(10)
    result, eye = pasted(aligned_of(source), wide, Change(domain="in", part="face")), np.s_[112:129, 100:121]
    assert np.abs(result[0][eye].astype(int) - wide[eye]).mean() < 12
    assert np.abs(result[3][eye].astype(int) - source[3][eye]).mean() < 3


def test_a_look_blinks_as_its_direct_edit_does():
    source = aligned_of([face()] * 3 + [face(0)])
    direct, steady = Frames(source.frames.array // 2), Frames(np.stack([face() // 2 + 3] * 4))
    shown = with_blinks(steady, direct, source).take(slice(None))
    assert (shown[:3] == steady.array[:3]).all() and (shown[3, 160:] == steady.array[3, 160:]).all()
    np.testing.assert_allclose(shown[3, 115:126, 100:121].astype(int), direct.array[3, 115:126, 100:121], atol=1)


def arm_reaches(frame: np.ndarray) -> int:
    """The column farthest to the left in which a dark line is next to the eyes."""
    return int(np.flatnonzero((frame[ROW - 12 : ROW + 6].mean(2) < 90).any(0))[0])


def test_the_arm_of_a_turned_head_reaches_the_ear():
    turned, ear = aligned_of([face()], nose=15), (LEFT + RIGHT) / 2 - 2.15 * (RIGHT - LEFT)
    [frame] = pasted(turned, with_glasses(), GLASSES)
    assert ear < arm_reaches(frame) < ear + 8
    assert (frame[ROW - 12 : ROW + 6, arm_reaches(frame) : LEFT].mean(2) < 90).any(0).all(), "without a gap"
    assert (frame[:, RIGHT + 30 :] == SKIN).all(), "the other one is behind the head"


def test_no_arm_is_drawn_from_the_front_or_without_a_stump_or_over_a_hand():
    front, turned = (aligned_of([face()], nose) for nose in (0, 15))
    assert arm_reaches(pasted(front, with_glasses(), GLASSES)[0]) > LEFT - 44
    assert arm_reaches(pasted(turned, with_glasses(stump=False), GLASSES)[0]) > LEFT - 24
    hand = np.zeros((SIDE, SIDE), np.float32)
    hand[:, :55] = 1
    assert arm_reaches(pasted(turned, with_glasses(), GLASSES, hand)[0]) == 55


def test_of_what_glasses_change_only_their_lines_show():
    after = with_glasses()
    cv2.line(after, (60, 200), (200, 200), DARK, 2)
    cv2.line(after, (RIGHT + 10, ROW + 20), (RIGHT + 10, ROW + 34), DARK, 2)  # a cheek's outline
    aligned = aligned_of([face()], nose=15)
    shown = glasses_that_come(aligned, aligned.frames, Frames(after[None]), 0)
    assert shown[ROW + 20, LEFT:RIGHT].min() > 0.9 and shown[ROW - 6, LEFT - 36 : LEFT - 20].min() > 0.9
    assert not shown[ROW + 27 :].any() and not shown[ROW + 10, LEFT:RIGHT].any()


def test_a_rim_that_glints_on_a_lid_is_told_from_the_white_of_an_eye():
    source = cv2.line(face(), (LEFT - 25, ROW - 6), (LEFT + 20, ROW - 6), (250, 230, 190), 1)
    glints = glints_on_lids(aligned_of([source]), 0)
    assert glints[ROW - 6, LEFT - 8 : LEFT + 8].min() > 0.9 and not glints[ROW:].any() and not glints[:, 140:].any()


def test_a_line_on_the_wall_that_hangs_on_nothing_is_no_part_of_glasses():
    after, aligned = cv2.line(with_glasses(stump=False), (25, 112), (70, 112), DARK, 4), aligned_of([face()], nose=9)
    assert new_rims(aligned, 0, face().astype(np.float32), after.astype(np.float32))[112, 55:65].min() > 0.9
    assert not glasses_that_come(aligned, aligned.frames, Frames(after[None]), 0)[:, :75].any()


@pytest.mark.parametrize(("nose", "is_rim"), [(0, False), (8, True)], ids=["from the front", "turned"])
def test_a_brown_line_beside_the_face_is_an_ear_unless_the_face_hides_that(nose, is_rim):
    after, aligned = with_glasses(), aligned_of([face()], nose)
    cv2.line(after, (RIGHT + 20, ROW - 8), (RIGHT + 36, ROW - 8), DARK, 2)
    cv2.line(after, (RIGHT + 36, ROW - 8), (RIGHT + 36, ROW + 18), (70, 35, 20), 2)
    shown = glasses_that_come(aligned, aligned.frames, Frames(after[None]), 0)[ROW + 9 : ROW + 16, RIGHT + 36]
    assert shown.min() > 0.9 if is_rim else shown.max() < 0.1


def test_other_glasses_leave_nothing_of_the_persons_own():
    own = cv2.rectangle(face(), (LEFT - 16, ROW - 14), (RIGHT + 16, ROW + 12), DARK, 2)
    camera = cv2.line(own.copy(), (LEFT, ROW + 15), (RIGHT, ROW + 15), (255, 255, 255), 1)  # the generator has no glint
    aligned, other = aligned_of([camera]), replace(GLASSES, glasses="other")
    [frame] = pasted(aligned, with_glasses(), other, before=own)
    assert np.abs(frame[ROW + 11 : ROW + 17, LEFT:RIGHT].astype(int) - SKIN).max() < 15
    assert frame[ROW + 20, LEFT:RIGHT].max() < 60


def test_glasses_that_go_leave_the_persons_own_temples():
    def head(hair_from: int, wears: bool) -> np.ndarray:
        image = with_glasses() if wears else face()
        image[:, :hair_from], image[:150, hair_from:78] = 230, 70  # wall and hair
        return cv2.line(image, (LEFT - 20, ROW - 6), (55, ROW - 6), DARK, 2) if wears else image

    off, temple = replace(GLASSES, glasses="off"), np.s_[ROW - 14 : ROW + 4, 55:76]
    [frame] = pasted(aligned_of([head(62, True)]), head(70, False), off, before=head(70, True))  # drawn too narrow
    assert np.abs(frame[temple].astype(int) - head(62, False)[temple]).max() < 15


def test_a_dark_lens_hides_eyes_that_were_dark_before():
    shaded = cv2.ellipse(face(), (LEFT, ROW), (14, 9), 0, 0, 360, DARK, -1)
    after = cv2.rectangle(face(), (LEFT - 30, ROW - 12), (RIGHT + 30, ROW + 26), DARK, -1)
    lenses = behind_dark_lenses(shaded.astype(np.float32), after.astype(np.float32))
    assert lenses[ROW - 8 : ROW + 8, LEFT - 12 : LEFT + 12].min() > 0.95 and lenses[ROW + 32 :].max() < 0.01


def test_a_hat_stays_while_the_face_changes():
    older = Change(domain="in", part="head")
    after = face()
    after[:150] += 20
    bare, hat = (pasted(aligned_of([face()]), after, replace(older, spares_hat=on))[0] for on in (False, True))
    assert (bare[60, 125:145] > SKIN).all() and (hat[:70] == SKIN).all() and (hat[140, 125:145] > SKIN).all()


def speaking(opening: int, image: np.ndarray) -> np.ndarray:
    cv2.ellipse(image, (135, 180), (20, 5 + opening), 0, 0, 180, (190, 100, 110), -1)
    return cv2.ellipse(image, (135, 180), (14, opening), 0, 0, 180, (240, 240, 230), -1)


def test_a_beard_leaves_the_mouth_as_open_as_it_is():
    beard = face()
    beard[165:230, 100:170] = DARK
    source = [speaking(opening, face()) for opening in (0, 16)]
    change = Change(domain="in", part="face", spares_lips=True)
    closed, wide = (pasted(aligned_of([frame]), speaking(3, beard), change)[0].astype(int) for frame in source)
    assert np.abs(wide[182:197, 135] - source[1][182:197, 135]).max() < 12
    assert closed[192:205, 135].max() < 60 and wide[208:215, 135].max() < 60
    gray = np.repeat(source[1].mean(2, keepdims=True).astype(np.uint8), 3, axis=2)
    assert not own_lips(aligned_of([gray]), 0)[192:].any()


def test_the_pink_shadow_of_a_chin_is_no_lip():
    source = speaking(0, face())
    source[210:218, 110:160] = 170, 100, 100
    lips = own_lips(aligned_of([source]), 0)
    assert lips[182, 135] > 0.9 and not lips[194:].any()


def test_sunglasses_that_go_leave_the_drawn_eyes():
    worn = cv2.rectangle(face(), (LEFT - 22, ROW - 12), (RIGHT + 22, ROW + 30), DARK, -1)
    [frame] = pasted(aligned_of([worn]), face(), replace(GLASSES, glasses="off"))
    lens = np.s_[ROW - 12 : ROW + 31, LEFT - 12 : RIGHT + 12]
    assert np.abs(frame[lens].astype(int) - face()[lens]).max() < 12
