"""Frames of an edit and its source are matched exactly, also where little moves."""

from pathlib import Path

import cv2
import numpy as np
import pytest

from tempcons.base.frames import Frames
from tempcons.errors import InputError
from tempcons.tools.comparison.matching import describe_match, match_frames
from tempcons.video.clip_frames import Clip

COUNT = 40


def scene(seed: int = 0) -> np.ndarray:
    """(T, 72, 128, 3): a still texture, in which a patch sways by less than a pixel from frame to frame."""
    random = np.random.default_rng(seed)
    texture = cv2.resize(
        random.integers(40, 200, (12, 20, 3), dtype=np.uint8), (128, 72), interpolation=cv2.INTER_CUBIC
    )
    frames = np.repeat(texture[None], COUNT, 0)
    for frame, (x, y) in zip(frames, random.normal(0, 0.4, (COUNT, 2)).cumsum(0), strict=True):
        frame[16:56, 44:84] = cv2.warpAffine(texture, np.array([[1, 0, x], [0, 1, y]]), (128, 72))[16:56, 44:84]
    return frames


def edited(frames: np.ndarray) -> np.ndarray:
    """Add a dark bar to the patch."""
    frames = frames.copy()
    frames[:, 30:36, 50:78] //= 3
    return frames


def clip(frames: np.ndarray, fps: float = 30.0) -> Clip:
    ids = np.arange(len(frames))
    return Clip(Frames(frames), ids, ids / fps, fps, Path("video.mp4"), "pyav", "key")


@pytest.mark.parametrize(
    ("shown", "fps", "note"),
    [
        (range(COUNT), 30, None),
        (range(COUNT - 1), 29.97, None),
        (range(1, COUNT), 30, "its frame 0 shows the source's frame 1"),
        (range(15, 30), 30, "its frame 0 shows the source's frame 15"),
        ([*range(20), *range(21, COUNT)], 30, "drops or repeats frames before the source's 21"),
        (range(0, COUNT, 2), 15, "another frame rate"),
        (np.arange(0, COUNT, 1.25).astype(int), 24, "another frame rate"),
    ],
    ids=["same", "shorter", "early", "excerpt", "dropped", "half rate", "24 of 30"],
)
def test_each_frame_is_matched_exactly(shown, fps, note):
    source = scene()
    frames = match_frames(clip(edited(source[list(shown)]), fps), clip(source))
    assert frames == {frame_id: index for index, frame_id in enumerate(shown)}
    assert describe_match(frames) is None if note is None else note in describe_match(frames)


def test_frames_beyond_the_source_are_left_out():
    frames = scene()
    assert match_frames(clip(edited(frames)), clip(frames[1:30])) == {index: index + 1 for index in range(29)}


def test_static_video_is_matched_one_to_one():
    still = np.repeat(scene()[:1], 8, 0)
    assert match_frames(clip(edited(still)), clip(still)) == {index: index for index in range(8)}


@pytest.mark.parametrize(("other", "message"), [(scene(1), "doesn't show"), (scene()[:, :, :72], "another shape")])
def test_another_video_is_refused(other, message):
    with pytest.raises(InputError, match=f"^compare: .*{message}.*; give the source first"):
        match_frames(clip(other), clip(scene()))
