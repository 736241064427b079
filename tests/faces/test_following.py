"""Following people through streams made of the demo clip, with the real networks."""

import cv2
import numpy as np
import pytest
from videos import demo_clip

from tempcons.errors import ConfigError
from tempcons.faces.following import LAG, Follower, PersonChoice
from tempcons.faces.head_tracking import trained_parser
from tempcons.video.buffer import RgbBuffer
from tempcons.video.read import probe, read_pyav


@pytest.fixture(scope="module")
def man():
    return np.ascontiguousarray(next(read_pyav(probe(demo_clip()), [0]))[:, 140:500])


@pytest.fixture(scope="module")
def other(man):
    """Smaller, and in other colours."""
    return np.pad(cv2.resize(man[:, ::-1, ::-1], (240, 240)), [(60, 60), (60, 60), (0, 0)], "edge")


def follow(frames, face="auto", box=None):
    follower = Follower(PersonChoice(face, box), trained_parser, 30)
    return [heads for _, heads in follower(map(RgbBuffer, frames))]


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
    next(Follower(PersonChoice(), trained_parser, 30)(frames))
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


def test_two_equal_faces_need_a_choice(man):
    with pytest.raises(ConfigError, match="two faces are equally prominent"):
        follow([np.hstack([man, man])])


def test_small_and_rotated_faces_are_detected(man):
    far = np.pad(cv2.resize(man, (160, 160)), [(700, 220), (1400, 360), (0, 0)], "edge")
    assert [len(follow([frame])[0]) for frame in (far, np.ascontiguousarray(np.rot90(man, 2)))] == [1, 1]
