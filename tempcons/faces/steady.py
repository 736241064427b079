"""Stabilised crops, which follow the motion of the head.

Jitter of the landmarks moves the crop, and so does a smile, which shifts them all; an edit drawn in such crops drifts
on the head. So the head's motion is estimated from optical flow instead.

Squares and points are complex numbers here, x + iy: a centre c and a half axis x hold the point c + z x for each z in
the square from -1 - i to 1 + i.
"""

from collections.abc import Iterator, Mapping
from itertools import pairwise

import cv2
import numpy as np
from scipy.linalg import solve_banded

from tempcons.faces.crop import corners, face_axes, source_to_crop, transform
from tempcons.frames import Frames
from tempcons.networks.flow import DISFlow
from tempcons.results import Clip
from tempcons.runtime.threads import in_threads

GRID = 256  # px: side at which flow is measured
EVERY = 11  # pixel of the face is fitted
EXACT = 0.2  # px: flow that a head can't explain counts less from here on
FITS = 10
# What moves with the skull: towards the mouth, and to either side, in eye-to-mouth or eye distances.
ABOVE, BELOW, BESIDE = -0.55, 0.7, 1.45


def steady_quads(clip: Clip, scene: np.ndarray, tracked: Mapping[str, np.ndarray], reach_s: float) -> np.ndarray:
    """Quads (T, 4, 2) that follow the head from frame to frame, and the landmarks in the long run.

    Args:
        scene: positions (T,) of its frames in the clip.
        tracked: "quads" (T, 4, 2) and "landmarks" (T, K, 2) of these, in source pixels.
        reach_s: seconds after which the landmarks win.
    """
    quads = tracked["quads"]
    moves = np.array(list(_head_moves(clip.frames, scene, quads, tracked["landmarks"]))).reshape(-1, 2)
    path = head_path(moves, reach_s * clip.fps)
    # Each point z of the new square lies where z + a + b z lay in the old one, for (a, b) of the path.
    centre, axis = _complex(quads.mean(1)), _complex(quads[:, 3] - quads[:, 0]) / 2
    centre, axis = centre + path[:, 0] * axis, axis + path[:, 1] * axis
    return corners(*(np.stack([z.real, z.imag], axis=-1) for z in (centre, axis)))


def head_path(moves: np.ndarray, reach: float) -> np.ndarray:
    """The path p (T, K) that minimises sum |p_t+1 - p_t - d_t|^2 + sum |p_t|^2 / reach^2 for moves d (T - 1, K)."""
    count = len(moves) + 1
    ends = np.minimum(np.arange(count), 1) + np.minimum(np.arange(count)[::-1], 1)  # neighbours of each frame
    off_diagonal = np.full(count, -1.0)
    banded = np.stack([off_diagonal, ends + reach**-2, off_diagonal])
    pulled = np.diff(np.pad(moves, [(1, 1), (0, 0)]), axis=0)
    return solve_banded((1, 1), banded, -pulled)


def _head_moves(
    frames: Frames, positions: np.ndarray, quads: np.ndarray, landmarks: np.ndarray
) -> Iterator[np.ndarray]:
    """(a, b) of each step: the head's point z in one crop is at z + a + b z in the next."""
    flow = DISFlow(upscale=1)
    y, x = np.mgrid[:GRID, :GRID]
    points = (x + 0.5 + 1j * (y + 0.5)) / (GRID / 2) - 1 - 1j
    crops = (_gray(frames.take(int(at)), quad) for at, quad in zip(positions, quads, strict=True))

    def move(step: tuple[int, tuple[np.ndarray, np.ndarray]]) -> np.ndarray:
        at, (here, there) = step
        face = _upper_face(landmarks[at], quads[at])
        moved = flow.estimate(here, there)[face][::EVERY] / (GRID / 2)
        return fit_similarity(points[face][::EVERY], _complex(moved))

    return in_threads(move, enumerate(pairwise(crops)))


def _upper_face(landmarks: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """(GRID, GRID) bool: from ear to ear, and from above the brows to the nose. The mesh isn't known yet."""
    matrix, (eyes, eye_to_eye, eye_to_mouth) = source_to_crop(quad, GRID), face_axes(landmarks)
    middle, across, down = transform(matrix, eyes), matrix[:, :2] @ eye_to_eye, matrix[:, :2] @ eye_to_mouth
    x, y = np.arange(GRID)[None] - middle[0], np.arange(GRID)[:, None] - middle[1]
    width = max(np.linalg.norm(across), np.linalg.norm(down))  # a turned face has its eyes close together
    u = (x * across[0] + y * across[1]) / (np.linalg.norm(across) * width)
    v = (x * down[0] + y * down[1]) / (down @ down)
    return (abs(u) < BESIDE) & (v > ABOVE) & (v < BELOW)


def fit_similarity(points: np.ndarray, moved: np.ndarray) -> np.ndarray:
    """(2,) a and b with ``moved`` = a + b ``points``, all complex (N,) in half sides of the crop.

    Least absolute errors by iteratively reweighted least squares, so that lids and a frown hardly count.
    """
    terms, weights = np.stack([np.ones_like(points), points], axis=1), np.ones(len(points))
    found = np.zeros(2, complex)
    for _ in range(FITS):
        found = np.linalg.lstsq(terms * weights[:, None], moved * weights, rcond=None)[0]
        errors = np.abs(moved - terms @ found) * GRID / 2
        weights = (errors**2 + EXACT**2) ** -0.25
    return found


def _gray(frame: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """(GRID, GRID) uint8 crop."""
    crop = cv2.warpAffine(frame, source_to_crop(quad, GRID), (GRID, GRID), borderMode=cv2.BORDER_REFLECT)
    return cv2.cvtColor(crop, cv2.COLOR_RGB2GRAY)


def _complex(vectors: np.ndarray) -> np.ndarray:
    """(..., 2) to (...)."""
    return vectors[..., 0] + 1j * vectors[..., 1]
