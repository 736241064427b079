"""Stabilised crops, which follow the motion of the head.

Landmark jitter moves the crop, and so does a smile, which shifts all landmarks; an edit rendered in such crops drifts
on the head. The head's motion is therefore taken from the rigid part of the mesh instead.

Points are complex numbers x + iy in this module: a crop with centre c and half axis x consists of the points c + z x,
for z in the square from -1 - i to 1 + i.
"""

import numpy as np
from scipy.linalg import solve_banded

from tempcons.faces.crop import corners
from tempcons.faces.template import load_template

INLIER = 0.0016  # motion with a larger residual than this, in half sides of the crop, is down-weighted
IRLS_ITERATIONS = 10


def steady_quads(quads: np.ndarray, meshes: np.ndarray, time_scale: float) -> np.ndarray:
    """Return quads (T, 4, 2) that follow meshes (T, 468, 3) from frame to frame, and the given quads in the long run.

    Args:
        time_scale: the number of frames beyond which the given quads dominate.
    """
    centre = _complex(quads.mean(1))
    axis = _complex(quads[:, 3] - quads[:, 0]) / 2
    points = (_complex(meshes[:, load_template().rigid > 0]) - centre[:, None]) / axis[:, None]
    motions = np.array(list(map(fit_similarity, points[:-1], np.diff(points, axis=0), strict=True))).reshape(-1, 2)
    path = solve_head_path(motions, time_scale)
    # Each point z of the new square lies where z + a + b z lay in the old one, for (a, b) of the path.
    centre = centre + path[:, 0] * axis
    axis = axis + path[:, 1] * axis
    return corners(*(np.stack([z.real, z.imag], axis=-1) for z in (centre, axis)))


def solve_head_path(motions: np.ndarray, time_scale: float) -> np.ndarray:
    """Return the path p (T, K) that minimises sum |p_t+1 - p_t - d_t|^2 + sum |p_t|^2 / time_scale^2.

    ``motions`` (T - 1, K) is d, and ``time_scale`` is in frames.
    """
    count = len(motions) + 1
    # number of neighbours of each frame
    degrees = np.minimum(np.arange(count), 1) + np.minimum(np.arange(count)[::-1], 1)
    off_diagonal = np.full(count, -1.0)
    banded = np.stack([off_diagonal, degrees + time_scale**-2, off_diagonal])
    differences = np.diff(np.pad(motions, [(1, 1), (0, 0)]), axis=0)
    return solve_banded((1, 1), banded, -differences)


def fit_similarity(points: np.ndarray, displacements: np.ndarray) -> np.ndarray:
    """Fit a and b (2,) in ``displacements`` = a + b ``points``, both complex (N,) in half sides of the crop.

    Iteratively reweighted least squares minimises the absolute error, so that blinks and frowns have little effect.
    """
    design = np.stack([np.ones_like(points), points], axis=1)
    weights = np.ones(len(points))
    for _ in range(IRLS_ITERATIONS):
        solution = np.linalg.lstsq(design * weights[:, None], displacements * weights, rcond=None)[0]
        errors = np.abs(displacements - design @ solution)
        weights = (errors**2 + INLIER**2) ** -0.25
    return solution


def smooth(values: np.ndarray, times_s: np.ndarray, sigma_s: float) -> np.ndarray:
    """Smooth values (T, ...) at times (T,) by local linear regression with Gaussian weights of ``sigma_s`` seconds.

    Inside a clip of constant frame rate this equals a Gaussian filter; at the ends, the linear fit keeps a moving face
    from lagging. Constant values are preserved, and ``sigma_s`` 0 disables smoothing.
    """
    if sigma_s <= 0 or len(values) < 2:
        return values.copy()
    flat = values.reshape(len(values), -1)
    return np.stack([_local_linear_fit(flat, times_s, t, sigma_s) for t in range(len(flat))]).reshape(values.shape)


def _local_linear_fit(values: np.ndarray, times_s: np.ndarray, index: int, sigma_s: float) -> np.ndarray:
    first, last = np.searchsorted(times_s, times_s[index] + np.array([-4, 4]) * sigma_s)
    offset = (times_s[first:last] - times_s[index]) / sigma_s
    weights = np.exp(-0.5 * offset**2)
    weights /= weights.sum()
    mean = weights @ offset
    variance = weights @ (offset - mean) ** 2
    if variance > 1e-12:
        weights = weights * (1 - mean * (offset - mean) / variance)
    centre = values[index]
    return centre + weights @ (values[first:last] - centre)


def _complex(vectors: np.ndarray) -> np.ndarray:
    """Convert vectors (..., 2) to complex numbers (...)."""
    return vectors[..., 0] + 1j * vectors[..., 1]
