from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import numpy as np
import pytest
from brushes import shared_clip
from composed import parsed
from small_family import small_context, small_family
from tiny_family import quad_from_landmarks

from tempcons.base.cache import Cache
from tempcons.base.frames import Frames
from tempcons.errors import ConfigError, InputError
from tempcons.faces.align import id_ranges, store_crops, track_face
from tempcons.faces.aligned import Aligned
from tempcons.faces.crop import source_to_crop, transform
from tempcons.networks.context import Context
from tempcons.video.clip import ClipConfig, read_clip
from tempcons.video.clip_frames import Clip

pytestmark = pytest.mark.slow

ALIGN = parsed().align
FACE = np.array([[43.5, 48], [56.5, 48], [50, 56], [45.5, 63.6], [54.5, 63.6]])
MOVING = FACE + np.arange(30)[:, None, None] * [0.5, 0.25]
NOWHERE = np.full((5, 2), np.nan)

Run = Callable[..., Aligned]


def align(clip, config, context):
    return store_crops(track_face(clip, config, context.family.size, context.cache).aligned, context.cache)


def make_clip(total: int = 10, first: int = 0, dark: int = 0) -> Clip:
    """Equal frames of noise, (100, 120), numbered in a corner; ``dark`` ones at first are a scene of their own."""
    frames = np.repeat(np.random.default_rng(0).integers(0, 255, (1, 100, 120, 3), dtype=np.uint8), total, 0)
    if dark:
        frames[:dark] //= 4
        frames[dark:] = 200
    frames[:, 0, 0, 0] = np.arange(total)
    ids = np.arange(first, first + total)
    return Clip(Frames(frames), ids, ids / 25, 25.0, Path("a.mp4"), "pyav", f"{total} {first} {dark}")


def missing(*positions: int, points: np.ndarray = MOVING[:10]) -> np.ndarray:
    """Return the landmarks without a face at the given positions."""
    points = points.copy()
    points[list(positions)] = np.nan
    return points


def jumping() -> np.ndarray:
    """A still face of 11 frames that is elsewhere from frame 5 on."""
    return np.stack([FACE + ([20, 10] if index >= 5 else [0, 0]) for index in range(11)])


def context(cache: Path | Cache, size: int) -> Context:
    """Crops of ``size`` px."""
    generator: Any = SimpleNamespace(size=size)
    return small_context(cache, replace(small_family(), generator=generator))


@pytest.fixture
def run(tmp_path) -> Run:
    """Align a clip by landmarks from a file; nothing is smoothed unless it is asked for."""

    def aligned(clip: Clip, points: np.ndarray, **settings: Any) -> Aligned:
        np.save(tmp_path / "points.npy", points)
        config = replace(
            ALIGN, **{"landmarks_path": str(tmp_path / "points.npy"), "smoothing_s": 0.0, "steady_s": 0.0, **settings}
        )
        return align(clip, config, context(tmp_path / "cache", 16))

    return aligned


def test_the_demo_face_sits_where_the_training_faces_do(tmp_path) -> None:
    cache = Cache(tmp_path)
    clip = read_clip(ClipConfig("demo", start=40, num_frames=4), cache)
    aligned = align(clip, ALIGN, context(cache, 128))
    assert aligned.frames.array.shape == (4, 128, 128, 3)
    assert aligned.frame_ids.tolist() == [40, 41, 42, 43]
    crops = zip(aligned.quads, aligned.landmarks, strict=True)
    points = np.mean([transform(source_to_crop(quad, 128), face) for quad, face in crops], axis=0)
    np.testing.assert_allclose(points[:2], [[48.3, 60.5], [79.7, 60.5]], atol=2)
    np.testing.assert_allclose(points[3:, 1], 93.8, atol=5)


def test_points_from_a_file_give_their_quads_and_crops(run) -> None:
    clip = make_clip()
    ramp = np.broadcast_to(np.arange(120, dtype=np.uint8)[:, None], (10, 100, 120, 3))
    aligned = run(replace(clip, frames=Frames(ramp.copy())), MOVING[:10])
    np.testing.assert_allclose(aligned.quads, quad_from_landmarks(MOVING[:10]))
    assert aligned.found.all()
    left, right = aligned.quads[0, [0, 3], 0]
    expected = left + (np.arange(16) + 0.5) / 16 * (right - left)
    np.testing.assert_allclose(aligned.frames.array[0, 8, :, 0], expected, atol=0.6)


def test_points_of_the_whole_source_are_taken_by_frame_id(run) -> None:
    np.testing.assert_allclose(run(make_clip(first=7), MOVING).landmarks, MOVING[7:17])


@pytest.mark.parametrize("axes", [(0, 1, 2), (0, 2, 1)])
def test_the_depth_of_landmarks_is_left_out(run, axes) -> None:
    """face-alignment gives (T, 68, 3), 3DDFA_V2 (T, 3, 68)."""
    flat = np.random.default_rng(0).uniform(20, 60, (10, 68, 2)) + np.arange(68)[:, None] / 4
    deep = np.concatenate([flat, np.full((10, 68, 1), 7.0)], axis=2).transpose(axes)
    np.testing.assert_array_equal(run(make_clip(), deep).landmarks, flat)


def test_smoothing_reduces_jitter_of_the_crop(run) -> None:
    shaken = MOVING + np.random.default_rng(0).standard_normal(MOVING.shape)
    unsmoothed = run(make_clip(30), shaken, smoothing_s=0.0).quads
    smooth = run(make_clip(30), shaken, smoothing_s=0.12).quads
    assert np.diff(smooth, 2, axis=0).std() < 0.3 * np.diff(unsmoothed, 2, axis=0).std()


def test_missing_faces_are_an_error_that_lists_them(run) -> None:
    message = r"no face in frames 43-44, 48 \(3 of 10\).*on_missing=interpolate"
    with pytest.raises(InputError, match=message):
        run(make_clip(first=40), missing(3, 4, 8))


def test_missing_faces_are_interpolated(run, caplog) -> None:
    aligned = run(make_clip(first=40), missing(3, 4, 8), on_missing="interpolate")
    np.testing.assert_allclose(aligned.landmarks, MOVING[:10])
    assert np.flatnonzero(~aligned.found).tolist() == [3, 4, 8]
    assert "43-44, 48" in caplog.text


def test_frames_without_a_face_can_keep_the_original(run) -> None:
    points = missing(0, 3, 5, 9, points=jumping())
    aligned = run(make_clip(11, first=7, dark=5), points, on_missing="keep_original")
    assert aligned.frame_ids.tolist() == [8, 9, 11, 13, 14, 15, 17]
    assert aligned.cuts == (12,)
    assert aligned.scenes == [range(0, 3), range(3, 7)]
    assert len(aligned.frames) == len(aligned.quads) == 7
    with pytest.raises(InputError, match="only 1 of 10 frames shows the face"):
        run(make_clip(), missing(*range(9)), on_missing="keep_original")


def test_smoothing_does_not_reach_across_a_cut(run) -> None:
    clip = make_clip(11, first=40, dark=5)
    aligned = run(clip, jumping(), smoothing_s=0.12)
    np.testing.assert_allclose(aligned.quads, quad_from_landmarks(jumping()))
    assert aligned.cuts == (45,)
    blurred = run(clip, jumping(), smoothing_s=0.12, scene_cuts=False)
    assert blurred.cuts == ()
    assert np.abs(blurred.quads - aligned.quads).max() > 5


def test_scenes_of_single_frames_are_refused(run) -> None:
    with pytest.raises(InputError, match=r"all 2 scenes last a single frame.*align\.scene_cuts=false"):
        run(make_clip(2, dark=1), MOVING[:2])


def test_gaps_are_filled_within_their_scene(run) -> None:
    clip = make_clip(11, first=40, dark=5)
    aligned = run(clip, missing(4, 5, points=jumping()), on_missing="interpolate")
    np.testing.assert_allclose(aligned.landmarks, jumping())
    with pytest.raises(InputError, match=r"whole scene of frames 45-50.*keep_original"):
        run(clip, missing(*range(5, 11), points=jumping()), on_missing="interpolate")


def test_a_small_face_and_one_that_leaves_give_warnings(run, caplog) -> None:
    run(make_clip(), MOVING[:10] - [45, 0])
    assert "the face is small: its crop is 56 px wide" in caplog.text
    assert "leaves the image in frames 0-" in caplog.text


@pytest.mark.parametrize(
    ("points", "message"),
    [
        (np.zeros((10, 7, 2)), r"\(10, 7, 2\)"),
        (MOVING[:5], "5 rows"),
        (missing(*range(10)), "no face"),
        (np.array(["text"], dtype=object), r"not a \.npy file"),
    ],
)
def test_invalid_landmarks_are_refused(run, points, message: str) -> None:
    with pytest.raises(InputError, match=message):
        run(make_clip(), points)
    with pytest.raises(InputError, match="no such file"):
        run(make_clip(), points, landmarks_path="nowhere.npy")


def test_consecutive_ids_are_written_as_ranges() -> None:
    assert id_ranges([41, 42, 43, 44, 50]) == "41-44, 50"
    assert id_ranges([]) == ""


def tracked(tmp_path, name, **settings):
    clip = read_clip(ClipConfig(str(shared_clip(f"inputs/{name}.mp4"))), Cache(tmp_path))
    return track_face(clip, replace(ALIGN, **settings), 64, Cache(tmp_path)).aligned


def test_people_who_cross_keep_their_edits_and_a_hidden_one_has_none(tmp_path, caplog) -> None:
    front, back = sorted((tracked(tmp_path, "two_pass", face=face) for face in (0, 1)), key=lambda a: a.quads[0, 0, 0])
    assert len(front.frames) == 72
    assert np.diff(front.landmarks[:, 2, 0]).min() > 0
    assert 45 < len(back.frames) < 66
    assert np.diff(back.landmarks[::3, 2, 0]).max() < 0
    assert 36 not in back.frame_ids
    assert "show other people, or the chosen face behind somebody" in caplog.text


@pytest.mark.parametrize(
    ("face", "frames"), [("auto", [*range(10), *range(18, 25)]), (1, range(10, 18)), ("largest", range(25))]
)
def test_a_run_keeps_to_its_person_after_a_cut(tmp_path, face, frames) -> None:
    assert tracked(tmp_path, "filters/02_cut", face=face).frame_ids.tolist() == list(frames)


def test_somebody_who_keeps_still_loses_the_edit_only_to_a_face_that_moves(tmp_path) -> None:
    assert tracked(tmp_path, "interview").frame_ids.tolist() == list(range(12))


def test_a_choice_of_nobody_is_an_error(tmp_path) -> None:
    clip = read_clip(ClipConfig("demo", num_frames=2), Cache(tmp_path))
    with pytest.raises(ConfigError, match=r"no face for align\.face_box"):
        align(clip, replace(ALIGN, face_box=[0.0, 0.0, 5.0, 5.0]), context(tmp_path, 64))


@pytest.mark.parametrize("quarters", [1, 2, 3])
def test_a_rotated_video_gives_upright_crops(tmp_path, quarters: int) -> None:
    clip = read_clip(ClipConfig("demo", start=40, num_frames=2), Cache(tmp_path))
    upright = align(clip, ALIGN, context(tmp_path, 64))
    rotated = Frames(np.ascontiguousarray(np.rot90(clip.frames.array, -quarters, axes=(1, 2))))
    turned = align(replace(clip, frames=rotated, key="lying"), ALIGN, context(tmp_path, 64))
    difference = np.abs(turned.frames.array.astype(int) - upright.frames.array)
    assert difference.mean() < 1.5  # the mesh is fitted in the rotated frame, so it differs by a fraction of a pixel
