"""Stabilised crops, which follow the motion of the head.

Landmark jitter moves the crop, and so does a smile, which shifts all landmarks; an edit rendered in such crops drifts
on the head. The head's motion is therefore estimated from optical flow instead.

Points are complex numbers x + iy in this module: a crop with centre c and half axis x consists of the points c + z x,
for z in the square from -1 - i to 1 + i.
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

FLOW_SIZE = 256  # side in px of the crops on which flow is estimated
PIXEL_STRIDE = 11  # every n-th pixel of the face enters the fit
INLIER_PX = 0.2  # flow with a larger residual is down-weighted
IRLS_ITERATIONS = 10
# The region that moves rigidly with the skull, from the eyes: down in eye-to-mouth distances, sideways in eye
# distances.
RIGID_TOP, RIGID_BOTTOM, RIGID_HALF_WIDTH = -0.55, 0.7, 1.45


def steady_quads(clip: Clip, scene: np.ndarray, tracked: Mapping[str, np.ndarray], time_scale_s: float) -> np.ndarray:
    """Return quads (T, 4, 2) that follow the head from frame to frame, and the landmarks in the long run.

    Args:
        scene: positions (T,) of the scene's frames in the clip.
        tracked: "quads" (T, 4, 2) and "landmarks" (T, K, 2) of these frames, in source pixels.
        time_scale_s: time scale in seconds beyond which the landmarks dominate.
    """
    quads = tracked["quads"]
    motions = np.array(list(_head_motions(clip.frames, scene, quads, tracked["landmarks"]))).reshape(-1, 2)
    path = solve_head_path(motions, time_scale_s * clip.fps)
    # Each point z of the new square lies where z + a + b z lay in the old one, for (a, b) of the path.
    centre, axis = _complex(quads.mean(1)), _complex(quads[:, 3] - quads[:, 0]) / 2
    centre, axis = centre + path[:, 0] * axis, axis + path[:, 1] * axis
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


def _head_motions(
    frames: Frames, positions: np.ndarray, quads: np.ndarray, landmarks: np.ndarray
) -> Iterator[np.ndarray]:
    """Yield (a, b) for each pair of consecutive crops: a point z of the head moves to z + a + b z."""
    flow = DISFlow(upscale=1)
    y, x = np.mgrid[:FLOW_SIZE, :FLOW_SIZE]
    points = (x + 0.5 + 1j * (y + 0.5)) / (FLOW_SIZE / 2) - 1 - 1j
    crops = (_gray_crop(frames.take(int(index)), quad) for index, quad in zip(positions, quads, strict=True))

    def estimate_motion(step: tuple[int, tuple[np.ndarray, np.ndarray]]) -> np.ndarray:
        index, (current, following) = step
        face = _upper_face_mask(landmarks[index], quads[index])
        displacements = flow.estimate(current, following)[face][::PIXEL_STRIDE] / (FLOW_SIZE / 2)
        return fit_similarity(points[face][::PIXEL_STRIDE], _complex(displacements))

    return in_threads(estimate_motion, enumerate(pairwise(crops)))


def _upper_face_mask(landmarks: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """Return a square mask from ear to ear and from above the brows to the nose; the mesh isn't available yet."""
    matrix, (eyes, eye_to_eye, eye_to_mouth) = source_to_crop(quad, FLOW_SIZE), face_axes(landmarks)
    centre, across, down = transform(matrix, eyes), matrix[:, :2] @ eye_to_eye, matrix[:, :2] @ eye_to_mouth
    x, y = np.arange(FLOW_SIZE)[None] - centre[0], np.arange(FLOW_SIZE)[:, None] - centre[1]
    width = max(np.linalg.norm(across), np.linalg.norm(down))  # yaw shortens the eye distance
    u = (x * across[0] + y * across[1]) / (np.linalg.norm(across) * width)
    v = (x * down[0] + y * down[1]) / (down @ down)
    return (abs(u) < RIGID_HALF_WIDTH) & (v > RIGID_TOP) & (v < RIGID_BOTTOM)


def fit_similarity(points: np.ndarray, displacements: np.ndarray) -> np.ndarray:
    """Fit a and b (2,) in ``displacements`` = a + b ``points``, both complex (N,) in half sides of the crop.

    Iteratively reweighted least squares minimises the absolute error, so that blinks and frowns have little effect.
    """
    design, weights = np.stack([np.ones_like(points), points], axis=1), np.ones(len(points))
    solution = np.zeros(2, complex)
    for _ in range(IRLS_ITERATIONS):
        solution = np.linalg.lstsq(design * weights[:, None], displacements * weights, rcond=None)[0]
        errors = np.abs(displacements - design @ solution) * FLOW_SIZE / 2
        weights = (errors**2 + INLIER_PX**2) ** -0.25
    return solution


def _gray_crop(frame: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """Crop a quad as a grayscale uint8 image of side FLOW_SIZE."""
    crop = cv2.warpAffine(frame, source_to_crop(quad, FLOW_SIZE), (FLOW_SIZE, FLOW_SIZE), borderMode=cv2.BORDER_REFLECT)
    return cv2.cvtColor(crop, cv2.COLOR_RGB2GRAY)


def _complex(vectors: np.ndarray) -> np.ndarray:
    """Convert vectors (..., 2) to complex numbers (...)."""
    return vectors[..., 0] + 1j * vectors[..., 1]
