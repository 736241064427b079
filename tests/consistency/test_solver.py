"""The solver on arrays: it removes wobble without blur, fills faulty frames, and keeps the edit's own motion."""

import gc

import cv2
import numpy as np
import pytest
from per_frame import error, flickering, panning, sharpness, with_rims

from tempcons.base.arrays import chained, estimate_flow, inverted, warp
from tempcons.consistency.solver.pixels import fill, weighted
from tempcons.consistency.solver.solve import SceneSolver, steady_frames
from tempcons.consistency.solver.survey import choose_references, survey_scene
from tempcons.consistency.solver.videos import Videos, working_size

pytestmark = pytest.mark.slow

TOTAL = 17
SOURCE = panning(TOTAL)
TRUTH = with_rims(SOURCE)
EDIT = flickering(with_rims(SOURCE, wobble_px=0.7))


def solved(edit: np.ndarray, source: np.ndarray | None = SOURCE, **options) -> np.ndarray:
    videos = Videos.of(edit, source)
    return np.stack(list(steady_frames(videos, [survey_scene(videos, range(len(edit)))], **options)))


def unsteadiness(video: np.ndarray) -> float:
    """The mean difference of neighbouring frames along the pan."""
    return float(error(video[:-1, :, 1:], video[1:, :, :-1]).mean())


@pytest.fixture(scope="module")
def result() -> np.ndarray:
    return solved(EDIT)


def test_flows_follow_the_warp_convention():
    first, second = SOURCE[[0, 3]].astype(np.float32)
    flow = estimate_flow(first, second)
    assert np.median(flow, (0, 1)) == pytest.approx((-3, 0), abs=0.1)
    assert np.abs(warp(second, flow) - first)[:, 4:].mean() < 1
    assert np.abs(chained(flow, inverted(flow))).mean() < 0.05


def test_a_hole_is_filled_from_its_surroundings():
    weight = np.ones((40, 40), np.float32)
    weight[8:32, 8:32] = 0
    assert fill(weighted(np.full((40, 40, 3), 7, np.float32), weight), weight, 1) == pytest.approx(7, abs=0.05)


@pytest.mark.parametrize(
    ("size", "expected"), [((64, 112), (64, 112)), ((512, 512), (256, 256)), ((2160, 3840), (270, 480))]
)
def test_large_frames_are_solved_at_a_reduced_size(size, expected):
    assert working_size(size) == expected


def test_wobble_goes_and_no_frame_is_blurred(result):
    assert unsteadiness(result) < 0.15 * unsteadiness(EDIT)
    assert error(result, TRUTH).mean() < 0.5 * error(EDIT, TRUTH).mean()
    relative = sharpness(result) / sharpness(EDIT).mean()
    assert relative.min() > 0.6  # resampling costs some of the finest detail
    assert np.abs(np.diff(relative)).max() < 0.12  # the reference frames don't pulse


def test_a_lower_strength_stays_closer_to_the_edit(result):
    half = solved(EDIT, strength=0.5)
    assert 0.3 < error(half, EDIT).mean() / error(result, EDIT).mean() < 0.7
    assert unsteadiness(result) < unsteadiness(half) < 0.7 * unsteadiness(EDIT)
    assert sharpness(half).min() > 0.6 * sharpness(EDIT).mean()


def test_the_frames_do_not_depend_on_where_the_solver_starts(result):
    assert np.array_equal(solved(EDIT, start=11), result[11:])


@pytest.mark.parametrize("threads", [1, 5])
def test_the_frames_do_not_depend_on_the_number_of_threads(result, threads):
    assert np.array_equal(solved(EDIT, threads=threads), result)


def test_the_solver_can_start_between_missed_frames():
    edit = np.concatenate([EDIT[:3], SOURCE[3:5], EDIT[5:8]])
    assert np.array_equal(solved(edit, SOURCE[:8], start=4), solved(edit, SOURCE[:8])[4:])


def test_only_one_scene_is_in_memory():
    videos = Videos.of(EDIT[:6], SOURCE[:6])
    frames = steady_frames(videos, [survey_scene(videos, range(start, start + 2)) for start in (0, 2, 4)])
    assert [sum(type(item) is SceneSolver for item in gc.get_objects()) for _ in frames] == [1] * 6


def test_reference_frames_are_the_best_near_their_places():
    scores = np.zeros(17)
    scores[[1, 5, 9, 10, 15]] = 1, 9, 1, 2, 1  # frame 5 is too far from every place
    assert choose_references(scores, np.arange(17)) == [1, 10, 15]


def test_missed_and_broken_frames_are_filled_and_never_references():
    edit = EDIT.copy()
    edit[[7, 8, 9]], edit[0] = SOURCE[[7, 8, 9]], 0
    survey = survey_scene(Videos.of(edit, SOURCE), range(TOTAL))
    assert (survey.missed, survey.broken) == ([7, 8, 9], [0])
    assert not {0, 7, 8, 9} & set(survey.references)
    assert error(solved(edit), TRUTH).max() < error(EDIT, TRUTH).mean()


def test_one_edited_frame_fills_all_others():
    edit = np.concatenate([SOURCE[:1], TRUTH[1:2], SOURCE[2:3]])
    assert error(solved(edit, SOURCE[:3]), TRUTH[:3]).max() < 1


def test_an_edit_that_pauses_for_long_was_not_missed():
    edit = np.concatenate([TRUTH[:2], SOURCE[2:15], TRUTH[15:]])
    assert survey_scene(Videos.of(edit, SOURCE), range(TOTAL)).missed == []


def test_what_the_source_shows_only_once_comes_from_that_frames_own_edit():
    source = SOURCE.copy()
    source[4, 26:38, 38:50] = 240  # as teeth, inside a ring
    assert solved(flickering(with_rims(source, 0.7)), source)[4, 29:35, 41:47].min() > 215


def test_a_faint_shadow_that_the_source_has_too_is_not_averaged_away():
    source = panning(TOTAL, speed=0).astype(float)
    source[:, :, :40] -= np.linspace(0, 12, TOTAL)[:, None, None, None]
    result = solved(flickering(source), source.astype(np.uint8))
    shade = result[:, :, 48:].mean((1, 2, 3)) - result[:, :, :32].mean((1, 2, 3))
    assert shade[-1] - shade[0] > 8


def test_lips_that_move_only_in_the_edit_still_close():
    source = panning(TOTAL, speed=0)
    truth = panning(TOTAL, speed=0)
    for frame, height in zip(truth, [0, 2, 4, 6, 8, 6, 4, 2] * 3, strict=False):
        cv2.ellipse(frame, (56, 40), (16, height), 0, 0, 360, (20, 20, 20), -1)
    dark = (solved(flickering(truth), source).mean(3) < 55).sum((1, 2))
    expected = (truth.mean(3) < 55).sum((1, 2))
    assert np.abs(dark - expected).max() < 0.05 * expected.max()


def test_held_drawings_stay_alike():
    truth = TRUTH[np.arange(TOTAL) // 3 * 3]
    result = solved(flickering(truth))
    assert error(result, truth).max() < 3
    assert error(result[0:15:3], result[2::3]).max() < 1


def test_a_texture_that_is_new_in_every_frame_becomes_steady():
    noise = np.stack([cv2.GaussianBlur(n, (0, 0), 1) for n in np.random.default_rng(0).normal(0, 60, (TOTAL, 64, 112))])
    edit = (SOURCE + noise[..., None]).clip(0, 255).astype(np.uint8)
    result = solved(edit)
    assert unsteadiness(result) < 0.1 * unsteadiness(edit)
    assert sharpness(result).min() > 0.4 * sharpness(edit).mean()  # the mean of all frames has 0.06


def test_a_face_that_boils_in_a_calm_picture_is_no_motion():
    source = np.tile(panning(TOTAL, speed=0), (1, 3, 2, 1))
    noise = np.stack([cv2.GaussianBlur(n, (0, 0), 2) for n in np.random.default_rng(0).normal(0, 200, (TOTAL, 80, 80))])
    edit = flickering(source)
    edit[:, 56:136, 72:152] = (128 + noise[..., None]).clip(0, 255)
    steps = [
        error(video[1:], video[:-1]).mean() for video in (solved(edit, source)[:, 56:136, 72:152], noise[..., None])
    ]
    assert steps[0] < 0.15 * steps[1]


def test_scrolling_text_as_bright_as_its_background_is_kept():
    truth = SOURCE.copy()
    for t, frame in enumerate(truth):
        cv2.putText(frame, "the end", (30, 50 - t), cv2.FONT_HERSHEY_SIMPLEX, 0.4, (255, 80, 60), 1, cv2.LINE_AA)
    text = np.abs(truth - SOURCE.astype(int)).max(3) > 40
    assert np.abs(solved(flickering(truth)) - truth)[text].mean() < 6


def test_what_the_tool_did_not_change_is_left_alone():
    edit = SOURCE.copy()
    edit[:, 16:48, 16:48] = flickering(SOURCE[:, 16:48, 16:48] // 2)
    assert np.array_equal(solved(edit)[:, :, 76:], SOURCE[:, :, 76:])


def test_colours_agree_over_long_ranges():
    source = panning(48)
    edit = (source * (1 + 0.1 * np.sin(np.arange(48) / 4))[:, None, None, None]).astype(np.uint8)
    drifts = [np.ptp(video.mean((1, 2, 3)) / source.mean((1, 2, 3))) for video in (solved(edit, source), edit)]
    assert drifts[0] < 0.25 * drifts[1]
