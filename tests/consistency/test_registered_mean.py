"""The registered mean removes flicker and drift, and keeps shapes, detail and real changes."""

import tracemalloc
from dataclasses import replace

import cv2
import numpy as np
import pytest
import torch
from tiny import tiny_edited

from tempcons.base.arrays import fine_flow
from tempcons.base.frames import Frames, to_images
from tempcons.consistency.additions import registered_mean
from tempcons.consistency.additions.registered_mean import RegisteredMean
from tempcons.consistency.edited_video import anchor_windows
from tempcons.consistency.metrics.quality import coarse_detail
from tempcons.faces.opening_masks import OpeningMasks

SIDE, COUNT = 64, 12
STILL = np.zeros(COUNT)
SWAY = 2 * np.sin(np.arange(COUNT) / 2)
JITTER = np.resize([1, -1], COUNT)
INNER, EYE = np.s_[16:-16, 16:-16], np.s_[14:18, 12:20]


def moving(shifts, brightness=0, seed=0):
    """Frames of a texture that moves to the right by these px."""
    texture = cv2.GaussianBlur(np.random.default_rng(seed).normal(size=(SIDE, SIDE)), (0, 0), 2)
    options = {"flags": cv2.INTER_LANCZOS4, "borderMode": cv2.BORDER_REFLECT}
    moved = [cv2.warpAffine(texture, np.array([[1.0, 0, x], [0, 1, 0]]), (SIDE, SIDE), **options) for x in shifts]
    grey = 110 + 150 * np.stack(moved) + np.reshape(brightness, (-1, 1, 1))
    return grey.round().astype(np.uint8)[..., None].repeat(3, -1)


def solver(edit, source, anchor_weight=8, data_weight=0.1, window=None, **fields):
    fields = {"scenes": (range(len(edit)),), "frame_ids": np.arange(len(edit))} | fields
    fields |= {"frames": Frames(edit), "aligned": None if source is None else Frames(source)}
    edited = replace(tiny_edited(), windows=anchor_windows(fields["scenes"], window, None), **fields)
    return RegisteredMean(edited, anchor_weight, data_weight)


def solved(*arguments, **options):
    return np.stack(list(solver(*arguments, **options)))


def steps(video):
    return np.array([fine_flow(video[t], video[t + 1])[INNER][..., 0].mean() for t in range(len(video) - 1)])


def brightness(video):
    return video.mean((1, 2, 3))


def eye_masks(gaps):
    return OpeningMasks(torch.tensor([[[0.25, 0.25, 0.12, 0.06, gap]] * 3 for gap in gaps]).float())


@pytest.mark.parametrize("shift", [0.1, 0.6, -3.3])
def test_the_flow_is_right_to_a_twentieth_of_a_pixel_although_the_brightness_changes(shift):
    assert np.abs(fine_flow(*moving([0, shift], [0, 15]))[INNER] - [shift, 0]).mean() < 0.05


@pytest.mark.parametrize("source", [moving(SWAY, seed=1), None])
def test_flicker_is_removed_and_motion_is_kept(source):
    video = solved(moving(SWAY, 6 * JITTER), source)
    assert np.abs(np.diff(brightness(video - moving(SWAY)))).max() < 1.5
    assert steps(video) == pytest.approx(np.diff(SWAY), abs=0.1)


@pytest.mark.parametrize("solved_px", [SIDE, 48])
def test_a_wobbling_edit_keeps_its_shapes_and_does_not_fade(monkeypatch, solved_px):
    monkeypatch.setattr(registered_mean, "SOLVED_PX", solved_px)
    edit = moving(SWAY + JITTER)
    video = solved(edit, moving(SWAY, seed=1))
    assert steps(video) == pytest.approx(np.diff(SWAY + JITTER), abs=0.25)
    kept = coarse_detail(to_images(video[:, *INNER])).mean()
    direct = coarse_detail(to_images(edit[:, *INNER])).mean()
    assert (kept / direct).item() == pytest.approx(1, abs=0.1)


def test_the_anchor_removes_drift_and_the_data_weight_keeps_the_edit():
    edit = moving(np.zeros(40), np.arange(40))
    source = moving(np.zeros(40))
    tied = np.ptp(brightness(solved(edit, source, 8, 0.1)))
    free = np.ptp(brightness(solved(edit, source, 0, 0.1)))
    kept = np.ptp(brightness(solved(edit, source, 8, 1000.0)))
    assert tied < 0.2 * free
    assert kept == pytest.approx(39, abs=1)


def test_changes_in_the_source_and_cuts_are_kept():
    edit = moving(STILL, 60 * (np.arange(COUNT) >= 5))
    assert np.abs(solved(edit, edit) - edit).max() < 1
    assert np.abs(solved(edit, moving(STILL), scenes=(range(5), range(5, 6), range(6, COUNT))) - edit).max() < 1


def test_a_gradual_wink_is_kept_although_it_hardly_shows_in_dim_footage():
    closed = np.array([0, 0.5, 1, 0.5, *STILL[4:]])
    edit = moving(STILL)
    edit[:, *EYE] += (30 * closed[:, None, None, None]).astype(np.uint8)
    videos = (solved(edit, moving(STILL), masks=masks) for masks in (eye_masks(0.03 - 0.02 * closed), None))
    kept, damped = ((video[2] - edit[0])[EYE].mean() for video in videos)
    assert kept == pytest.approx(30, abs=1)
    assert damped < kept / 2


@pytest.mark.slow
def test_blocks_and_windows_leave_no_seam(monkeypatch):
    edit = moving(np.zeros(110), np.arange(110) // 2)
    source = moving(np.zeros(110))
    in_blocks = solved(edit, source, window=40)
    assert np.abs(np.diff(brightness(in_blocks))).max() < 0.8
    monkeypatch.setattr(registered_mean, "BLOCK", 110)
    assert np.abs(solved(edit, source, window=40) - in_blocks).max() < 0.5


def test_memory_does_not_grow_with_the_clip(monkeypatch):
    for name in "BLOCK", "LOOK_AHEAD":
        monkeypatch.setattr(registered_mean, name, 8)
    peaks = []
    for count in 32, 96:
        frames = solver(*2 * [moving(np.zeros(count))], anchor_weight=0)
        tracemalloc.start()
        assert sum(1 for _ in frames) == count
        peaks.append(tracemalloc.get_traced_memory()[1])
        tracemalloc.stop()
    assert peaks[1] < 1.3 * peaks[0]
