"""Temporal smoothing of the mesh: the network measures its position, and optical flow its frame-to-frame motion.

Least squares over earlier and later frames combines the two, which removes the network's jitter without adding lag.
Where the network has low confidence, as in full profile, the head's rigid motion from the flow bridges the gap.

Points are in frame pixels. Flow is measured on head crops, so that its constants hold for faces of any size.
"""

from collections import deque
from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import sample
from tempcons.faces import mesh
from tempcons.faces.crop import corners, crop_to_source, sample_affine, side_px, source_to_crop, transform
from tempcons.faces.template import load_template

CROP_PX = 256
# The head crop's half side and centre, in head coordinates. For a frontal face, this is about FFHQ's crop.
CROP_HALF_SIDE = 2.0
CROP_CENTRE = np.array([0, 0.2, 0.3])
LOST = 0.9  # presence score below which the face is detected again
ABSENT = 0.1  # presence score below which there is no mesh
# This distance between the meshes of an image and of its mirror image, in eye distances, halves the confidence.
MIRROR_ERROR = 0.055
FLOW_WINDOW = (16, 16)  # Lucas-Kanade's window in px
FLOW_POINTS = 128  # number of mesh points that are tracked; the windows of all 468 would overlap many times
FLOW_RADIUS = 0.1  # eye distances over which the flow is interpolated between these points
FLOW_ERROR_PX = 0.5  # forward-backward error that halves a point's weight
FLOW_LEVELS, FLOW_CRITERIA = 2, (cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 8, 0.02)
NETWORK_JITTER_PX = 0.6  # if the flow differs from a confident network by more, the flow is wrong
SKIN_FRAMES, LIP_FRAMES = 6.0, 0.7  # frames for which a point follows the flow before the network takes over
LIP_RADIUS = 0.12  # eye distances around lips and eyelids, whose motion is finer than the flow's window
BRIDGE_WEIGHT = 0.02  # weight of the flow where the network has no confidence
LEAST_WEIGHT = 1e-3  # minimum weight of the network, so that a scene without a confident frame has a solution
IRLS_ITERATIONS = 5
TURNED = (0.4, 0.6)  # sines of the yaw over which the yaw correction fades in
MAX_YAW_CORRECTION = 0.6  # largest yaw correction in radians
# A yaw correction costs this much per radian. The other cost is the fraction of the face's far side on the background.
YAW_COST = 0.2
YAW_TEMPERATURE = 0.01  # temperature of the soft minimum over the costs of the yaw corrections


class Measurement(NamedTuple):
    """The network's result for one frame."""

    points: np.ndarray  # (468, 3)
    confidence: float  # how reliable the points are, in [0, 1]
    # (468, 3) in head coordinates: what averaging with the mirror image added to the network's points
    asymmetry: np.ndarray | None = None


class Step(NamedTuple):
    """The motion of a mesh from one frame to the next."""

    motion: np.ndarray  # (468, 3) px
    weights: np.ndarray  # (468,) weight in the least squares, where a confident measurement has 1


def head_quad(points: np.ndarray) -> np.ndarray:
    """Return the square (4, 2) around a mesh (468, 3). Unlike a crop from landmarks, it keeps its size in profile."""
    pose = load_template().pose_of(points)
    down = pose.rotation[:2, 1] / max(float(np.linalg.norm(pose.rotation[:2, 1])), 1e-9)
    return corners(pose.to_image(CROP_CENTRE)[:2], CROP_HALF_SIDE * pose.scale * np.array([down[1], -down[0]]))


def head_crop(frame: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """Crop a quad (4, 2) from a frame (H, W, 3), as a uint8 image (CROP_PX, CROP_PX, 3)."""
    size = CROP_PX * int(np.clip(np.rint(side_px(quad) / CROP_PX), 1, 4))  # supersample to avoid aliasing
    crop = sample_affine(frame, crop_to_source(quad, size), (size, size), cv2.BORDER_REFLECT)
    return crop if size == CROP_PX else cv2.resize(crop, (CROP_PX, CROP_PX), interpolation=cv2.INTER_AREA)


def map_mesh(matrix: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Apply a 2D similarity transform (2, 3) to points (N, 3), and scale their depth by the same factor."""
    return np.column_stack([transform(matrix, points[:, :2]), np.linalg.norm(matrix[:, 0]) * points[:, 2]])


def mesh_in_crop(points: np.ndarray, quad: np.ndarray, size: int) -> np.ndarray:
    """Convert a mesh (N, 3) from frame pixels to the pixels of the crop of side ``size`` at a quad (4, 2)."""
    return map_mesh(source_to_crop(quad, size), points)


def measure_mesh(image: np.ndarray, seed: np.ndarray) -> tuple[Measurement, float]:
    """Predict the mesh near ``seed``, averaged over a uint8 image (H, W, 3) and its mirror image, and its presence."""
    template = load_template()
    (plain, first), (mirrored, second) = mesh.predict_with_mirror(image, mesh.face_window(seed))
    mirrored = mirrored[template.mirror]
    presence = (first + second) / 2
    points = (plain + mirrored) / 2
    pose = template.pose_of(points)
    error = np.linalg.norm((plain - mirrored)[:, :2], axis=1).mean() / pose.scale
    confidence = float(presence**4 / (1 + (error / MIRROR_ERROR) ** 4))
    return Measurement(points, confidence, (points - plain) @ pose.rotation / pose.scale), presence


def measure_mesh_once(image: np.ndarray, seed: np.ndarray, recent: Measurement) -> tuple[Measurement, float]:
    """Like :func:`measure_mesh` in half the time: the mirror image's effect is taken from a ``recent`` measurement."""
    points, presence = mesh.predict(image, mesh.face_window(seed))
    pose = load_template().pose_of(points)
    points = points + pose.scale * recent.asymmetry @ pose.rotation.T  # type: ignore[operator]
    return Measurement(points, min(recent.confidence, presence**4), recent.asymmetry), presence


def correct_yaw(measurement: Measurement, head_mask: np.ndarray) -> Measurement:
    """Increase the yaw of a turned face's mesh, about the nose, until its far side is off the background.

    The network predicts at most about 45 degrees of yaw, so it gives a face in profile a far half that isn't there.

    Args:
        head_mask: (S, S) mask of face and hair in [0, 1], on the measurement's :func:`head_quad`.
    """
    template = load_template()
    points = measurement.points
    pose = template.pose_of(points)
    side = np.sign(pose.view[0])
    pivot = points[mesh.NOSE_BRIDGE]
    max_angle = np.clip((abs(pose.view[0]) - TURNED[0]) / (TURNED[1] - TURNED[0]), 0, 1) * MAX_YAW_CORRECTION
    if not max_angle or not measurement.confidence:
        return measurement
    is_far = (side * template.shape[:, 0] > 0) & (template.shape[:, 1] < template.shape[mesh.NOSE_TIP, 1])
    far_side = points[is_far] - pivot
    angles = np.linspace(0, max_angle, 12)
    axis = -side * pose.rotation[:, 1]
    rotated = np.stack([far_side @ cv2.Rodrigues(angle * axis)[0].T + pivot for angle in angles])
    positions = transform(source_to_crop(head_quad(points), len(head_mask)), rotated[..., :2]).astype(np.float32)
    outside = (1 - 2 * sample(head_mask, positions, padding="zeros")).clip(0).mean(1)
    costs = outside + YAW_COST * angles
    angle = np.average(angles, weights=np.exp((costs.min() - costs) / YAW_TEMPERATURE))
    return measurement._replace(points=(points - pivot) @ cv2.Rodrigues(angle * axis)[0].T + pivot)


def track_step(
    images: tuple[np.ndarray, np.ndarray],
    quads: tuple[np.ndarray, np.ndarray],
    previous: Measurement,
    current: Measurement,
    face_mask: np.ndarray,
) -> Step:
    """Estimate the mesh's motion between two frames: from the flow where it is reliable, else as rigid motion.

    Args:
        images: (CROP_PX, CROP_PX) uint8 head crops of both frames.
        quads: (4, 2) corners of these crops, which differ only by a translation.
        face_mask: (S, S) mask in [0, 1] of the unoccluded face in the first crop.
    """
    confidence = min(previous.confidence, current.confidence)
    first, second = images
    points = mesh_in_crop(previous.points, quads[0], CROP_PX)
    measured = mesh_in_crop(current.points, quads[1], CROP_PX)
    tracked, interpolation = _flow_points()
    start = points[tracked, :2].astype(np.float32)
    guess = (points + confidence * (measured - points))[tracked, :2].astype(np.float32)
    end, is_tracked = lucas_kanade(first, second, start, guess, FLOW_LEVELS)
    back, is_tracked_back = lucas_kanade(second, first, end, start, levels=0)
    error = np.linalg.norm(back - start, axis=1)
    x, y = (start * len(face_mask) / CROP_PX).astype(int).clip(0, len(face_mask) - 1).T
    reliable = face_mask[y, x] * is_tracked * is_tracked_back / (1 + (error / FLOW_ERROR_PX) ** 2)
    propagated = points + rigid_motion(points, tracked, end - start, reliable)
    propagated[:, :2] += interpolation @ (reliable[:, None] * (end - propagated[tracked, :2]))
    # The flow bridges frames of low confidence, with a small weight so that its errors don't affect other frames.
    trust = (BRIDGE_WEIGHT + confidence) * min(1.0, 4 * float(reliable.mean()) + LEAST_WEIGHT)
    residual = confidence * np.linalg.norm((propagated - measured)[:, :2], axis=1) / NETWORK_JITTER_PX
    motion = map_mesh(crop_to_source(quads[1], CROP_PX), propagated) - previous.points
    weights = trust * _flow_time_constants() ** 2 / (1 + residual**2) ** 1.5
    return Step(motion.astype(np.float32), weights.astype(np.float32))


def lucas_kanade(
    first: np.ndarray, second: np.ndarray, points: np.ndarray, guess: np.ndarray, levels: int
) -> tuple[np.ndarray, np.ndarray]:
    """Track float32 points (N, 2) between two grey images; return their ends (N, 2), and 1 where that worked (N,)."""
    flags = cv2.OPTFLOW_USE_INITIAL_FLOW
    ends, is_tracked, _ = cv2.calcOpticalFlowPyrLK(
        first, second, points, guess.copy(), winSize=FLOW_WINDOW, maxLevel=levels, criteria=FLOW_CRITERIA, flags=flags
    )
    return ends, is_tracked[:, 0]


@cache
def _flow_time_constants() -> np.ndarray:
    """Return each point's time constant (468,) in frames: ``LIP_FRAMES`` at lips and eyelids, else ``SKIN_FRAMES``."""
    distances = load_template().distances_to(np.concatenate(mesh.OPENINGS))
    return SKIN_FRAMES + (LIP_FRAMES - SKIN_FRAMES) * np.exp(-((distances / LIP_RADIUS) ** 2))


@cache
def _flow_points() -> tuple[np.ndarray, np.ndarray]:
    """Return the indices (K,) of evenly spread mesh points, and the weights (468, K) that interpolate between them."""
    shape = load_template().shape
    chosen = load_template().spread_points(mesh.NOSE_TIP, FLOW_POINTS)
    distances = np.linalg.norm(shape[chosen, None] - shape, axis=2).T
    weights = np.exp(-((distances / FLOW_RADIUS) ** 2))
    return chosen, weights / weights.sum(1, keepdims=True)


def rigid_motion(points: np.ndarray, tracked: np.ndarray, flow: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """Return the motion (N, 3) of points (N, 3) under the small similarity transform that best explains their flow.

    The fit is by iteratively reweighted least squares. Without evidence the motion is zero.

    Args:
        tracked: (K,) indices of the points whose ``flow`` (K, 2) was measured.
        weights: (K,) initial weights of these measurements.
    """
    x, y, z = (points - points.mean(0)).T
    ones = np.ones_like(x)
    zeros = np.zeros_like(x)
    # Shift along x and y, scale, and rotation about x, y and z.
    basis = np.array([[ones, zeros, x, zeros, z, -y], [zeros, ones, y, -z, zeros, x], [zeros, zeros, z, y, -x, zeros]])
    design = np.concatenate(basis[:2, :, tracked], axis=1)
    measured = flow.T.ravel()
    prior = np.diag(1e-3 * (design**2).mean(1) + 1e-9)
    robust = weights
    for _ in range(IRLS_ITERATIONS):
        weighted = design * np.concatenate([robust, robust])
        parameters = np.linalg.solve(weighted @ design.T + prior, weighted @ measured)
        errors = (parameters @ design - measured).reshape(2, -1)
        robust = weights / np.hypot(1, np.hypot(*errors) / FLOW_ERROR_PX)
    return (parameters @ basis).T


class MeshSmoother:
    """A fixed-lag smoother of meshes.

    The meshes p minimise sum c_t^2 |p_t - m_t|^2 + sum w_t |p_t+1 - p_t - d_t|^2 over all frames so far, for
    measurements m with confidence c, and steps d with weights w.

    The system is tridiagonal for each point. The Thomas algorithm eliminates forwards as frames arrive, and substitutes
    backwards through the frames that haven't been released.
    """

    def __init__(self) -> None:
        self._eliminated = deque[tuple[np.ndarray, np.ndarray]]()  # p_t = offset + gain * p_t+1
        # The diagonal and the right-hand side of the latest frame's equation.
        self._diagonal = np.ones((mesh.POINTS, 1))
        self._rhs = np.zeros((mesh.POINTS, 3))
        self._unreleased = 0

    @property
    def latest(self) -> np.ndarray:
        """The mesh (468, 3) of the latest frame."""
        return self._rhs / self._diagonal

    def add(self, measurement: Measurement, step: Step | None) -> None:
        """Add a frame and the step that leads to it, which is None for the first frame."""
        weight = LEAST_WEIGHT + measurement.confidence**2
        diagonal = np.full((mesh.POINTS, 1), weight)
        rhs = weight * measurement.points
        if step is not None:
            coupling = step.weights[:, None]
            offset = (self._rhs - coupling * step.motion) / (self._diagonal + coupling)
            gain = coupling / (self._diagonal + coupling)
            diagonal = diagonal + coupling * (1 - gain)
            rhs = rhs + coupling * (step.motion + offset)
            if self._unreleased:
                self._eliminated.append((offset, gain))
        self._diagonal = diagonal
        self._rhs = rhs
        self._unreleased = self._unreleased + 1

    def release(self, count: int) -> list[np.ndarray]:
        """Return the meshes (468, 3) of all unreleased frames in order, and release the first ``count`` of them."""
        meshes = [self.latest]
        for offset, gain in reversed(self._eliminated):
            meshes.append(offset + gain * meshes[-1])
        for _ in range(min(count, len(self._eliminated))):
            self._eliminated.popleft()
        self._unreleased -= count
        return meshes[::-1]
