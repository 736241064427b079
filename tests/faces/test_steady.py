from __future__ import annotations

from pathlib import Path

import cv2
import numpy as np
from tiny_family import quad_from_landmarks

from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.steady import fit_similarity, solve_head_path, steady_quads
from tempcons.frames import Frames
from tempcons.results import Clip

FACE = np.array([[80.0, 90], [120, 90], [100, 114], [86, 138], [114, 138]])


def test_a_path_follows_motion_at_first_and_stays_near_zero_in_the_long_run() -> None:
    motions = np.ones((200, 1))
    near = solve_head_path(motions[:3], time_scale=1000)
    np.testing.assert_allclose(np.diff(near, axis=0), 1, atol=1e-4)
    far = solve_head_path(motions, time_scale=5)
    assert abs(far[100, 0]) < 1e-6 and np.abs(far).max() < 5
    solved = np.linalg.solve(*_normal_equations(motions, 5))
    np.testing.assert_allclose(far, solved, atol=1e-9)
    np.testing.assert_array_equal(solve_head_path(motions[:0], time_scale=5), [[0]])  # a scene that shows the face once


def _normal_equations(motions: np.ndarray, time_scale: float) -> tuple[np.ndarray, np.ndarray]:
    step = np.diff(np.eye(len(motions) + 1), axis=0)
    return step.T @ step + np.eye(len(motions) + 1) / time_scale**2, step.T @ motions


def test_a_similarity_ignores_outliers() -> None:
    points = np.random.default_rng(0).uniform(-1, 1, (200, 2)) @ [1, 1j]
    displacements = 0.01 - 0.02j + (0.01 + 0.03j) * points
    displacements[:50] += 0.2
    np.testing.assert_allclose(fit_similarity(points, displacements), [0.01 - 0.02j, 0.01 + 0.03j], atol=1e-3)


def test_the_crop_keeps_the_head_in_place_though_landmarks_jitter() -> None:
    """The image is still and the landmarks are off by a pixel, which would shake an unstabilised crop."""
    random = np.random.default_rng(0)
    picture = cv2.GaussianBlur(random.integers(0, 255, (220, 200, 3), dtype=np.uint8), (0, 0), 3)
    picture = cv2.normalize(picture, None, 0, 255, cv2.NORM_MINMAX)
    ids = np.arange(12)
    clip = Clip(Frames(np.repeat(picture[None], 12, 0)), ids, ids / 25, 25.0, Path("a.mp4"), "pyav", "still")
    landmarks = FACE + random.standard_normal((12, 5, 2))
    quads = quad_from_landmarks(landmarks)
    scenes = [(part, {"quads": quads[part], "landmarks": landmarks[part]}) for part in (ids[:6], ids[6:])]
    steady = np.concatenate([steady_quads(clip, *scene, time_scale_s=10) for scene in scenes])

    def jitter(squares: np.ndarray) -> float:
        eyes = np.array([transform(source_to_crop(quad, 256), FACE[:2]) for quad in squares])
        return float(np.abs(np.diff(eyes, axis=0))[[0, 1, 2, 3, 4, 6, 7, 8, 9, 10]].mean())

    assert jitter(steady) < 0.15 * jitter(quads)
    np.testing.assert_allclose(steady.mean(0), quads.mean(0), atol=1)
