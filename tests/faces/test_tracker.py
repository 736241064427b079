"""Following people through streams made of the demo clip, with the real networks."""

import cv2
import numpy as np
import pytest
from brushes import shared_clip
from videos import demo_clip

from tempcons.errors import ConfigError
from tempcons.faces.masks.choice import TrainedParser
from tempcons.faces.mesh import CHIN, FOREHEAD, RIGHT_EYE
from tempcons.faces.tracking.tracker import LAG, PersonChoice, Tracker
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def man():
    return np.ascontiguousarray(next(read_pyav(probe(demo_clip()), [0]))[:, 140:500])


@pytest.fixture(scope="module")
def other(man):
    """Smaller, and in other colours."""
    return np.pad(cv2.resize(man[:, ::-1, ::-1], (240, 240)), [(60, 60), (60, 60), (0, 0)], "edge")


def follow(frames, face="auto", box=None):
    tracker = Tracker(PersonChoice(face, box), TrainedParser, 30)
    return [heads for _, heads in tracker(map(RgbBuffer, frames))]


def sides(followed):
    """For each frame, in which squares of 360 px its heads are."""
    return [sorted(int(one.head.points[:, 0].mean() // 360) for one in heads) for heads in followed]


def test_a_moving_head_is_followed_without_lag_or_jitter(man):
    noise = np.random.default_rng(0).normal(0, 3, (16, *man.shape))
    frames = [(np.roll(man, 3 * t, 1) + noise[t]).clip(0, 255).astype(np.uint8) for t in range(16)]
    heads = [one.head for [one] in follow(frames)]
    still = np.stack([head.points[:, :2] - [3 * t, 0] for t, head in enumerate(heads)])
    assert still.std(0).mean() < 0.25
    assert heads[8].velocity == pytest.approx([90, 0], abs=5)


def test_frames_are_held_only_for_the_lag(man):
    read = []
    frames = (read.append(t) or RgbBuffer(man) for t in range(100))
    next(Tracker(PersonChoice(), TrainedParser, 30)(frames))
    assert len(read) == LAG + 1


def test_a_face_that_leaves_is_redetected_and_leaves_no_stale_head(man):
    wall = np.full_like(man, 200)
    followed = follow([wall] * 2 + [man] * 3 + [wall] * 3 + [man] * 2)
    assert [len(heads) for heads in followed] == [0, 0, 1, 1, 1, 0, 0, 0, 1, 1]
    assert followed[2][0].track == followed[4][0].track != followed[8][0].track


@pytest.mark.parametrize(
    ("face", "box", "expected"),
    [
        ("auto", None, [1]),
        ("1", None, [0]),
        ("all", None, [0, 1]),
        ("auto", [130, 110, 230, 240], [0]),
        ("2", None, []),
    ],
)
def test_people_are_chosen_as_in_a_run(man, other, face, box, expected):
    assert sides(follow([np.hstack([other, man])] * 2, face, box)) == [expected] * 2


def test_a_selected_person_is_reidentified_after_a_cut_and_never_replaced(man, other):
    wall = np.zeros_like(man)
    scenes = [np.hstack([other, man]), np.hstack([man, wall]), np.hstack([wall, other])]
    assert sides(follow([frame for frame in scenes for _ in range(4)], "1")) == [[0]] * 4 + [[]] * 4 + [[1]] * 4


def test_a_cut_that_changes_only_the_face_is_found(speaker):
    stranger = next(read_pyav(probe(shared_clip("people/speaker.mp4")), [0]))
    [[theirs]] = follow([stranger])
    [[his]] = follow(speaker[-1:])
    matrix = cv2.estimateAffinePartial2D(*(tracked.head.points[:, :2].astype(np.float32) for tracked in (theirs, his)))[
        0
    ]
    swapped = speaker[-1].copy()
    swapped[90:270, 120:245] = cv2.warpAffine(stranger, matrix, (360, 360))[90:270, 120:245]
    assert [len(heads) for heads in follow([*speaker, *[swapped] * 3])] == [1] * len(speaker) + [0] * 3


def test_two_equal_faces_need_a_choice(man):
    with pytest.raises(ConfigError, match="two faces are equally prominent"):
        follow([np.hstack([man, man])])


def test_small_and_rotated_faces_are_detected(man):
    far = np.pad(cv2.resize(man, (160, 160)), [(700, 220), (1400, 360), (0, 0)], "edge")
    assert [len(follow([frame])[0]) for frame in (far, np.ascontiguousarray(np.rot90(man, 2)))] == [1, 1]


@pytest.fixture(scope="module")
def speaker():
    """The man as he begins to smile, smaller."""
    frames = read_pyav(probe(demo_clip()), range(0, 72, 4))
    return [np.pad(cv2.resize(frame[:, 140:500], (280, 280)), [(40, 40), (40, 40), (0, 0)], "edge") for frame in frames]


@pytest.mark.parametrize("pan_px", [0, 1.3])
def test_a_larger_portrait_loses_to_a_living_face(man, speaker, pan_px):
    frames = [
        cv2.warpAffine(np.hstack([man, frame]), np.array([[1.0, 0, pan_px * t], [0, 1, 0]]), (720, 360))
        for t, frame in enumerate(speaker)
    ]
    assert sides(follow(frames)) == [[1]] * len(frames)
    assert sides(follow(frames[:4], "0")) == [[0]] * 4


def test_a_portrait_gives_way_to_somebody_who_comes_later(man, speaker):
    hidden = speaker[0].copy()
    hidden[60:280, 110:250] = 200
    followed = sides(follow([np.hstack([man, frame]) for frame in [hidden] * 12 + speaker + [hidden] * 12]))
    assert followed[12:] == [[1]] * len(speaker) + [[]] * 12


@pytest.mark.parametrize(("face", "other_heads"), [("auto", 0), ("largest", 1)])
def test_after_a_cut_the_edit_stays_with_its_person_even_in_other_light(speaker, other, face, other_heads):
    frames = [*speaker, *[other] * 4, *[(0.6 * speaker[0]).astype(np.uint8)] * 2]
    assert [len(heads) for heads in follow(frames, face)] == [1] * len(speaker) + [other_heads] * 4 + [1] * 2


@pytest.mark.parametrize("quarters", [1, 2, 3])
@pytest.mark.parametrize("name", [None, "people/speaker.mp4", "people/phone_at_cheek.mp4", "people/dim_studio.mp4"])
def test_the_chin_of_a_rotated_face_is_found(man, name, quarters):
    frame = man if name is None else next(read_pyav(probe(shared_clip(name)), [0]))
    [[upright]] = follow([frame])
    [[turned]] = follow([np.ascontiguousarray(np.rot90(frame, quarters))])
    expected, found = (complex(*(head.points[CHIN] - head.points[FOREHEAD])[:2]) for head, _ in (upright, turned))
    assert found * 1j**quarters / expected == pytest.approx(1, abs=0.1)


def test_a_face_is_followed_out_of_the_frame_until_its_last_eye_is_gone(man):
    wide = np.pad(man, [(0, 0), (0, 300), (0, 0)], "edge")
    offsets = range(110, 290, 6)
    followed = follow([np.ascontiguousarray(wide[:, left : left + 360]) for left in offsets])
    eye = followed[0][0].head.points[RIGHT_EYE, :2].mean(0) + np.array([offsets[0], 0])
    for left, heads in zip(offsets, followed, strict=True):
        if left < eye[0]:
            assert heads[0].head.points[RIGHT_EYE, :2].mean(0) == pytest.approx(eye - [left, 0], abs=5), left
    assert not followed[-1]
