"""Sources that could mislead the motion step. The edit is a still picture, so the right warp is known."""

import cv2
import numpy as np
import pytest
import torch
from test_motion import EYES, MOUTH, flows_px, swaying

from tempcons.base.frames import Frames
from tempcons.consistency.additions.motion import strain
from tempcons.faces.opening_masks import OpeningMasks

LENGTH = 20
Y, X = np.indices((256, 256))
HEAD = np.hypot((X - 128) / 80, (Y - 128) / 115) < 1
ON_GRID = np.s_[2::4, 2::4]
FACE = (np.hypot((X - 128) / 60, (Y - 140) / 80) < 1)[ON_GRID]
EARS = (np.hypot((abs(X - 128) - 97) / 17, (Y - 130) / 28) < 1)[ON_GRID]  # beside the source's head
WALL = swaying([0], seed=3).take(0)


def portrait(seed):
    """A head with dark eyes and lips, and with little other texture, before a pale wall."""
    grain = swaying([0], seed, sigma=1.5).take(0) / 6
    image = grain + np.where(HEAD[..., None], 130, 170 + WALL / 8)
    for part in (MOUTH, *EYES):
        x, y, width, height = (round(256 * value) for value in part[:4])
        cv2.ellipse(image, (x, y), (width, height), 0, 0, 360, (50, 50, 50), -1)
    return cv2.GaussianBlur(image, (0, 0), 0.7).astype(np.uint8)


PHOTO = portrait(0)


def lit(gain):
    return PHOTO * np.atleast_3d(gain)


def written(text, left):
    return cv2.putText(PHOTO.copy(), text, (left, 185), cv2.FONT_HERSHEY_SIMPLEX, 0.7, (255, 255, 255), 2)


def shifted(x, y=0.0):
    maps = (X - x).astype(np.float32), (Y - y).astype(np.float32)
    return cv2.remap(PHOTO, *maps, cv2.INTER_LANCZOS4, borderMode=cv2.BORDER_REFLECT)


def warp_px(source, has_masks=False, **fields):
    """Return the flows (T, G, G, 2) for a still edit."""
    if has_masks:
        person = torch.from_numpy(cv2.GaussianBlur(HEAD[ON_GRID].astype(np.float32), (0, 0), 0.7))
        fields["masks"] = OpeningMasks(torch.tensor([[MOUTH, *EYES]] * len(source)), person.expand(len(source), -1, -1))
    edit = Frames(np.stack([portrait(1)] * len(source)))
    source = Frames(np.clip(source, 0, 255).round().astype(np.uint8))
    return flows_px(edit, source, **fields).permute(0, 2, 3, 1).numpy()


def restored(flows, place, sway):
    steps = -np.diff(flows[:, place, 0].mean(1))
    return np.polyfit(np.diff(sway), steps, 1)[0]


@pytest.mark.parametrize(
    ("frame", "limit_px"),
    [
        pytest.param(lambda t: lit(0.5 if t % 6 < 3 else 1), 1.5, id="flashing light"),
        pytest.param(lambda t: lit(np.interp(X if t % 6 < 3 else 255 - X, (80, 176), (0.4, 1))), 1.5, id="side light"),
        pytest.param(lambda t: lit(1 - 0.4 / np.cosh((X - 12 * t) / 20)), 1.5, id="passing shadow"),
        pytest.param(lambda t: written(("Good morning", "to all of you")[t // 5 % 2], 50), 3.5, id="captions"),
        pytest.param(lambda t: written("Rain in the north, and later some sun", -3 * t), 3.5, id="ticker"),
        pytest.param(lambda t: lit(0.25) + np.random.default_rng(t).normal(0, 5, (256, 256, 1)), 3.5, id="noise"),
    ],
)
def test_a_still_head_stays_still(frame, limit_px):
    flows = warp_px([frame(t) for t in range(LENGTH)])
    assert np.linalg.norm(flows[:, FACE | EARS], axis=-1).max() < limit_px


@pytest.mark.parametrize("speed_px", [1, 4])
def test_added_ears_ignore_a_passing_background(speed_px):
    source = [np.where(HEAD[..., None], PHOTO, np.roll(WALL, speed_px * t, 1)) for t in range(LENGTH)]
    assert np.linalg.norm(warp_px(source, has_masks=True)[:, EARS], axis=-1).max() < 2


def test_added_ears_move_with_the_head_before_a_still_background():
    sway = np.array([0, 1, 2, 1, 0, -1, -2, -1, 0])
    source = [np.where(np.roll(HEAD, x, 1)[..., None], shifted(x), WALL) for x in sway]
    assert restored(warp_px(source, has_masks=True), EARS, sway) > 0.8


def test_a_slow_sway_is_restored_alike_at_any_frame_rate():
    fractions = []
    for fps in (30, 60):
        sway = 2 * np.cos(np.linspace(0, 2 * np.pi, 2 * fps))
        fractions.append(restored(warp_px([shifted(x) for x in sway], fps=fps), FACE, sway))
    assert fractions[0] > 0.6
    assert fractions[1] == pytest.approx(fractions[0], abs=0.1)


def test_a_source_that_tears_does_not_crumple_the_edit():
    flows = warp_px([shifted(0, 0.7 * t * np.sign(X - 128)) for t in range(LENGTH)])
    assert 0.1 < max(strain(flow / 256).max() for flow in flows) < 0.3


def test_a_smile_that_the_edit_lacks_gives_no_sad_mouth_before_it():
    corners = np.exp(-(np.hypot(abs(X - 128) - 20, Y - 205) ** 2) / 200)
    source = [shifted(0, -corners * np.clip(t - 8, 0, 4)) for t in range(LENGTH)]
    lowered = np.abs(warp_px(source, has_masks=True)[:, 51, 27, 1])
    assert lowered[0] < 0.3 < lowered[8]


def test_glasses_move_as_one_piece_with_a_slow_head():
    flows = warp_px([shifted(0.3 * t) for t in range(LENGTH)], has_masks=True, domain="in")
    glasses = flows[0, 14:25, 18:46, 0]
    assert glasses.min() > 1.5
    assert np.ptp(glasses) < 0.5


def test_a_brow_that_jumps_is_no_outlier():
    source = [cv2.ellipse(PHOTO.copy(), (97, y), (20, 4), 0, 0, 360, (50, 50, 50), -1) for y in (54, 54, 49, 49)]
    brow = warp_px(source, has_masks=True)[:, 13, 24, 1]
    assert brow[2] - brow[1] > 2.5
