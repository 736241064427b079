import numpy as np
from hypothesis import given, settings, strategies as st
from tiny_family import quad_from_landmarks

from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.steady import fit_similarity, smooth, solve_head_path, steady_quads
from tempcons.faces.template import load_template

FACE = np.array([[80.0, 90], [120, 90], [100, 114], [86, 138], [114, 138]])


def test_a_path_follows_motion_at_first_and_stays_near_zero_in_the_long_run() -> None:
    motions = np.ones((200, 1))
    near = solve_head_path(motions[:3], time_scale=1000)
    np.testing.assert_allclose(np.diff(near, axis=0), 1, atol=1e-4)
    far = solve_head_path(motions, time_scale=5)
    assert abs(far[100, 0]) < 1e-6
    assert np.abs(far).max() < 5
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
    landmarks = FACE + random.standard_normal((12, 5, 2))
    quads = quad_from_landmarks(landmarks)
    steady = steady_quads(quads, np.stack([load_template().fit_to_landmarks(FACE)] * 12), time_scale=250)

    def jitter(squares: np.ndarray) -> float:
        eyes = np.array([transform(source_to_crop(quad, 256), FACE[:2]) for quad in squares])
        return float(np.abs(np.diff(eyes, axis=0)).mean())

    assert jitter(steady) < 0.15 * jitter(quads)
    np.testing.assert_allclose(steady.mean(0), quads.mean(0), atol=1)


@given(st.integers(1, 40), st.floats(0, 1), st.floats(-1e3, 1e3))
@settings(deadline=None, max_examples=30)
def test_a_still_face_stays_still(total: int, sigma_s: float, value: float) -> None:
    still = np.full((total, 5, 2), value)
    np.testing.assert_array_equal(smooth(still, np.arange(total) / 25, sigma_s), still)


def test_steady_motion_does_not_lag() -> None:
    times = np.arange(30) / 30
    line = np.stack([3 * times, -times], axis=-1)
    np.testing.assert_allclose(smooth(line, times, 0.1), line, atol=1e-9)


def test_smoothing_is_a_gaussian_mean_in_seconds() -> None:
    times = np.arange(41) / 25
    impulse = np.zeros(41)
    impulse[20] = 1
    expected = np.exp(-0.5 * ((np.arange(41) - 20) / 2) ** 2)
    np.testing.assert_allclose(smooth(impulse, times, 0.08), expected / expected.sum(), atol=2e-3)
