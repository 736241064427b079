"""Temporal alignment of an edit with its original."""

from pathlib import Path

import numpy as np
import pytest

from tempcons.base.frames import Frames
from tempcons.errors import InputError
from tempcons.tools.temporal_alignment import Alignment, match
from tempcons.video.clip_frames import Clip
from tempcons.video.signatures import common_area, cuts_from_signatures, signatures


def textured(total: int) -> np.ndarray:
    """Return (T, 72, 128, 3) frames that pan over a texture by 2 px per frame."""
    picture = np.random.default_rng(0).integers(0, 255, (9, 150)).astype(np.uint8).repeat(8, 0).repeat(8, 1)
    return np.stack([np.repeat(picture[:72, 2 * t : 2 * t + 128, None], 3, axis=2) for t in range(total)])


def clip(frames: np.ndarray, fps: float = 25.0, name: str = "a.mp4") -> Clip:
    ids = np.arange(len(frames))
    return Clip(Frames(frames), ids, ids / fps, fps, Path(name), "pyav", name)


def aligned(edited: Clip, original: Clip) -> Alignment:
    return match(edited, original, signatures(edited.frames.stream()), signatures(original.frames.stream()))


def matched(edited: Clip, original: Clip) -> list[int]:
    return np.rint(aligned(edited, original).positions).astype(int).tolist()


def frames_at(video: np.ndarray, positions: np.ndarray) -> np.ndarray:
    """Sample a video (T, H, W, 3) at positions (N,), blending between frames."""
    index = positions.astype(int)
    fraction = (positions % 1)[:, None, None, None]
    return ((1 - fraction) * video[index] + fraction * video[np.minimum(index + 1, len(video) - 1)]).astype(np.uint8)


ORIGINAL = textured(60)


@pytest.mark.parametrize(
    ("taken", "fps"),
    [
        (list(range(60)), 25.0),
        (list(range(17, 50)), 25.0),
        ([t for t in range(60) if t not in (20, 21, 40)], 25.0),
        (list(range(0, 60, 2)), 12.5),
    ],
    ids=["whole", "starts later", "lost frames", "half the rate"],
)
def test_edited_frames_are_matched_to_their_originals(taken, fps):
    colours = np.random.default_rng(1).uniform(0.5, 1, (len(taken), 1, 1, 3))
    edited = (ORIGINAL[taken] * colours).astype(np.uint8)
    assert matched(clip(edited, fps), clip(ORIGINAL)) == taken


@pytest.mark.parametrize(
    ("start", "stop", "step"),
    [(0, 60, 2), (1, 60, 3), (20, 44, 2), (0, 60, 0.5), (10, 20, 0.25), (0, 59, 2.5), (9, 39, 1)],
)
def test_rate_of_a_folder_is_estimated_from_its_content(tmp_path, start, stop, step):
    positions = np.arange(start, stop, step)
    alignment = aligned(clip(frames_at(ORIGINAL, positions), name=str(tmp_path)), clip(ORIGINAL))
    assert alignment.step == pytest.approx(step)
    assert alignment.is_interpolated == (step < 1)
    assert np.abs(alignment.positions - positions).max() <= 0.5
    assert not alignment.outside(len(ORIGINAL))


def test_static_video_keeps_the_nominal_rate(tmp_path):
    still = ORIGINAL[[0] * 20]
    assert matched(clip(still[:7], name=str(tmp_path)), clip(still)) == list(range(7))


@pytest.mark.parametrize("tail", [range(20), range(19, -1, -1), range(4)], ids=["loop", "back and forth", "a little"])
def test_frames_past_the_end_of_the_original_are_counted(tail):
    alignment = aligned(clip(ORIGINAL[[*range(20), *tail]]), clip(ORIGINAL[:20]))
    assert alignment.step == 1
    assert alignment.outside(20) == len(tail)


def test_mismatched_videos_are_rejected():
    with pytest.raises(InputError, match="another shape"):
        matched(clip(ORIGINAL[:, :, :72]), clip(ORIGINAL))
    with pytest.raises(InputError, match="doesn't show what"):
        matched(clip(ORIGINAL[:20, ::-1, ::-1]), clip(ORIGINAL))


def test_corrupted_frame_is_not_a_cut():
    frames = np.concatenate([ORIGINAL[:10], ORIGINAL[::-1, ::-1, ::-1][:10]])
    frames[5] = np.random.default_rng(2).integers(0, 255, frames[5].shape)
    assert cuts_from_signatures(signatures(frames)) == [10]


@pytest.mark.parametrize("padding", [((24, 24), (0, 0)), ((0, 0), (64, 64))], ids=["letterbox", "pillarbox"])
def test_bars_do_not_hide_a_cut(padding):
    shots = np.concatenate([ORIGINAL[:5], ORIGINAL[:5, ::-1, ::-1]]) // 4 + 150
    frames = np.pad(shots, ((0, 0), *padding, (0, 0)))
    assert cuts_from_signatures(signatures(frames, common_area(Frames(frames)))) == [5]
