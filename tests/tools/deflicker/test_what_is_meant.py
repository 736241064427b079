"""Intended changes are kept: motion past the original's end, fades, flashes, captions and cuts."""

from collections.abc import Callable

import cv2
import numpy as np
import pytest
from per_frame import error, flickering, panning

from tempcons.base.frames import Frames
from tempcons.tools.deflicker.lighting import Lighting
from tempcons.tools.deflicker.settings import parse_steady_settings
from tempcons.tools.deflicker.steps import remove_flicker
from tempcons.video.encode import VideoSettings
from tempcons.video.signatures import FULL_AREA
from tempcons.video.write import write_video

pytestmark = pytest.mark.slow

TOTAL = 14


def faded(video: np.ndarray, opacity: np.ndarray, colour: int = 0) -> np.ndarray:
    return (colour + (video - float(colour)) * opacity[:, None, None, None]).astype(np.uint8)


@pytest.fixture
def steady(tmp_path) -> Callable[..., np.ndarray]:
    """Return a function that deflickers an edit as ``tempcons steady`` does, without compression."""

    def write(name: str, frames: np.ndarray) -> str:
        return str(write_video(tmp_path / name, frames, VideoSettings(25, lossless=True)))

    def run(edited: np.ndarray, original: np.ndarray | None = None) -> np.ndarray:
        source = None if original is None else write("original.mkv", original)
        settings = parse_steady_settings([f"output.cache={tmp_path}/cache"])
        return np.stack(list(remove_flicker(write("edited.mkv", edited), source, settings).stream()))

    return run


def test_motion_continues_past_the_end_of_the_original(steady, caplog):
    original = panning(7, speed=2)
    looped = np.concatenate([original, original[::-1]])
    assert error(steady(flickering(looped), original), looped).max() < 3
    assert "7 frames lie beyond the original's ends" in caplog.text


@pytest.mark.parametrize(
    ("opacity", "colour", "has_original"),
    [
        (np.clip((12 - np.arange(TOTAL)) / 6, 0, 1), 0, False),
        (np.clip(np.arange(TOTAL) / 6, 0, 1), 255, False),
        (np.clip((TOTAL - 1 - np.arange(TOTAL)) / 6, 0, 1), 0, True),
    ],
    ids=["to black", "from white", "in the edit only"],
)
def test_fade_is_kept(steady, opacity, colour, has_original):
    original = panning(TOTAL)
    edited = faded(flickering(original), opacity, colour)
    expected = faded(original, opacity, colour)
    result = steady(edited, original if has_original else None)
    assert error(result, expected).max() <= error(edited, expected).max() < 12  # a step of the fade is 21
    assert error(result, expected).mean() < error(edited, expected).mean()


@pytest.mark.parametrize("has_original", [False, True])
def test_slow_change_of_light_is_kept(has_original):
    """Too slow for a fade."""
    original = faded(panning(100, speed=0), np.linspace(1, 0.75, 100))
    lighting = Lighting(
        Frames(flickering(original)), Frames(original) if has_original else None, FULL_AREA, [range(100)]
    )
    assert np.abs(lighting.edit.luma.mean() * lighting.slow_light() - original.mean((1, 2, 3))).max() < 3


def test_a_time_lapse_at_dusk_has_no_steps(steady):
    dusk = faded(panning(16, speed=0), np.linspace(1, 0.5, 16))
    result = steady(flickering(dusk))
    assert np.abs(np.diff(result.mean((1, 2, 3)))).max() < 8
    assert error(result, dusk).max() < 5


def test_a_drift_that_the_original_lacks_is_flicker():
    original = panning(100, speed=0)
    lighting = Lighting(Frames(faded(original, np.linspace(1, 0.75, 100))), Frames(original), FULL_AREA, [range(100)])
    assert lighting.segments == [range(100)]
    assert (lighting.slow_light() == 1).all()


def test_pan_into_the_shade_is_not_a_fade():
    wide = panning(1)[0].repeat(4, 1) * np.linspace(1.4, 0.2, 448)[:, None]
    video = np.stack([wide[:, 4 * t : 4 * t + 112] for t in range(80)]).astype(np.uint8)
    assert Lighting(Frames(video), None, FULL_AREA, [range(80)]).segments == [range(80)]


@pytest.mark.parametrize(("frames", "gain"), [([8], 1.5), ([3, 4], 1.15)], ids=["on a reference frame", "weak"])
def test_flash_in_both_videos_is_kept(steady, frames, gain):
    original = panning(TOTAL)
    original[frames] = (original[frames] * gain).clip(0, 255)
    edited = flickering(original)
    result = steady(edited, original)
    assert np.abs(result[frames].mean() - edited[frames].mean()) < 1
    assert np.delete(error(result, original), frames).max() < 4


def test_captions_stay_readable_and_in_their_frames(steady):
    original = panning(TOTAL)
    captions = np.zeros(original.shape[:3], np.uint8)
    for t in range(4, 11):
        cv2.putText(captions[t], "HELLO" if t < 8 else "again", (24, 54), cv2.FONT_HERSHEY_SIMPLEX, 0.55, 255, 2)
    text = captions > 127
    edited = np.where(text[..., None], np.uint8([255, 255, 0]), flickering(original))
    expected = np.where(text[..., None], np.uint8([255, 255, 0]), original)
    difference = np.abs(steady(edited, original) - expected.astype(float)).mean(3)
    assert max(difference[t][text[t]].mean() for t in range(4, 11)) < 8
    ghosts = [difference[t][text.any(0) & ~text[t]].mean() for t in range(TOTAL)]
    assert max(ghosts[:4] + ghosts[11:]) < 3
    assert max(ghosts) < error(edited, expected).max()  # between the letters, some flicker is left
    assert difference[:, :30].mean() < 2  # the rest is steady


def test_lines_that_change_in_every_frame_are_not_a_caption(steady):
    original = panning(TOTAL)
    edited = np.where(np.random.default_rng(0).random((TOTAL, 64, 112, 1)) < 0.1, np.uint8(0), original)
    steps = [error(video[:-1, :, 1:], video[1:, :, :-1]).mean() for video in (steady(edited, original), edited)]
    assert steps[0] < 0.4 * steps[1]


@pytest.mark.parametrize("has_original", [True, False])
def test_no_colour_crosses_a_cut_between_bars(steady, has_original):
    shots = np.concatenate([panning(5), panning(5, seed=2)])
    tints = np.repeat([[1.3, 1, 0.7], [0.7, 1, 1.3]], 5, axis=0)[:, None, None]
    bars = ((0, 0), (16, 16), (0, 0), (0, 0))
    expected = np.pad((shots * tints).astype(np.uint8), bars)
    result = steady(flickering(expected), np.pad(shots, bars) if has_original else None)
    assert error(result, expected).max() < 3
