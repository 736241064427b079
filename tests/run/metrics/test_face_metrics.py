"""Metrics of the face in full frames, compared with the source."""

import cv2
import numpy as np
import pytest

from tempcons.networks.flow import DISFlow
from tempcons.run.metrics.full_frames import FaceMetrics, compare_faces, face_box

QUAD = np.array([[10, 10], [10, 50], [50, 50], [50, 10]], float)
BOX = face_box(QUAD, (60, 90))
FRAMES = 5


def frames() -> np.ndarray:
    noise = np.random.default_rng(0).integers(60, 190, (60, 90, 3), dtype=np.uint8)
    still = cv2.GaussianBlur(noise, (0, 0), 1.0)
    return np.repeat(still[None], FRAMES, axis=0)


def watched(video: np.ndarray, cuts: tuple[int, ...] = (), without_face: tuple[int, ...] = ()) -> FaceMetrics:
    metrics = FaceMetrics([None if t in without_face else BOX for t in range(FRAMES)], DISFlow(), cuts)
    assert np.array_equal(np.stack(list(metrics.watch(video))), video), "frames pass by unchanged"
    return metrics


def measure(video: np.ndarray, **options) -> dict:
    return watched(video, **options).compute()


def test_box_is_the_middle_of_the_crop():
    assert face_box(QUAD, (60, 90)) == (slice(16, 44), slice(16, 44))
    assert face_box(QUAD - [35, 0], (60, 90)) is None, "mostly outside"
    assert face_box(QUAD - [20, 0], (60, 90)) == (slice(16, 44), slice(0, 24))


def test_only_the_face_counts():
    source = frames()
    result = frames()
    result[:, :, 60:] = 0
    assert measure(result) == measure(source)


def test_blur_and_flicker_are_compared_with_the_source():
    source = frames()
    source += np.arange(FRAMES, dtype=np.uint8)[:, None, None, None]
    blurred = np.stack([cv2.GaussianBlur(frame, (0, 0), 2) for frame in source])
    flickering = source + 8 * (np.arange(FRAMES, dtype=np.uint8) % 2)[:, None, None, None]
    black = 0 * source
    videos = {"source": source, "direct": flickering, "result": blurred, "black": black}
    scores = compare_faces({name: watched(video) for name, video in videos.items()})
    assert scores["source"]["sharpness"] == 1
    assert scores["direct"]["e_warp"] > 10 * scores["source"]["e_warp"]
    assert scores["direct"]["sharpness"] == pytest.approx(1, abs=0.1)
    assert scores["result"]["sharpness"] < 0.3
    assert set(scores["black"].values()) == {None}


def test_no_pair_across_a_cut_or_without_a_face():
    video = frames()
    video[2:] += 60
    assert measure(video, cuts=(2,))["e_warp"] < 1e-6 < measure(video)["e_warp"]
    metrics = FaceMetrics([None] * FRAMES, DISFlow())
    list(metrics.watch(video))
    assert set(metrics.compute().values()) == {None}


def test_a_scene_that_begins_without_a_face_is_compared_with_itself():
    video = frames()
    video[2:] += 60
    assert measure(video, cuts=(2,), without_face=(2,))["e_long"] < 1e-6 < measure(video, without_face=(2,))["e_long"]


def test_e_long_detects_slow_drift():
    still = frames()
    fading = frames()
    fading += np.arange(FRAMES, dtype=np.uint8)[:, None, None, None] * 3
    scores = measure(fading)
    assert scores["e_long"] > 10 * scores["e_warp"] > measure(still)["e_long"]


def test_a_frozen_face_has_an_error_along_the_sources_flow():
    source = FaceMetrics([BOX] * FRAMES, DISFlow())
    list(source.watch(np.roll(frame, t, axis=1) for t, frame in enumerate(frames())))
    frozen = FaceMetrics([BOX] * FRAMES, DISFlow(), source=source)
    list(frozen.watch(frames()))
    assert frozen.compute()["e_warp"] == 0
    assert frozen.compute()["e_warp_lai2018"] > 5 * source.compute()["e_warp_lai2018"]
