"""A steady mesh over time: the network says where the face is, optical flow how it moves from frame to frame.

Both are combined by least squares over earlier and later frames, without the network's jitter and without lag.
Where the network is unsure, as in full profile, the head's rigid motion in the flow bridges the gap.

Points are in px of the frame. Flow is measured on head crops, so that its constants hold for faces of any size.
"""

from collections import deque
from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import corners, crop_to_source, side_px, source_to_crop, transform
from tempcons.faces.template import load_template

CROP_PX = 256
CROP_HALF_SIDE, CROP_CENTRE = 2.0, np.array([0, 0.2, 0.3])  # in head coordinates; about FFHQ's crop of a frontal face
LOST, ABSENT = 0.9, 0.1  # presence below which the face is looked for again; below which there is no mesh
MIRROR_ERROR = 0.055  # eye distances between the meshes of an image and of its mirror image that halve the confidence
FLOW_WINDOW, FLOW_ERROR_PX = (16, 16), 0.5  # of Lucas-Kanade; forward-backward error that halves a point's weight
FLOW_LEVELS, FLOW_CRITERIA = 2, (cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 8, 0.02)
NETWORK_JITTER_PX = 0.6  # where flow and a confident network differ by more, the flow has missed something
SKIN_FRAMES, LIP_FRAMES = 6.0, 0.7  # how long a point follows the flow before the network takes over
LIP_REACH = 0.12  # eye distances around lips and lids, whose motion is finer than the flow's window
BRIDGE = 0.02  # weight of the flow where the network has no confidence
LEAST_WEIGHT = 1e-3  # of the network, so that a scene without one good frame has a solution
ROBUST_FITS = 5
TURNED, MOST_TURN = (0.4, 0.6), 0.6  # sines of the yaw over which a mesh comes to be suspect; radians that it may lack
TURN_COST, TURN_SOFTNESS = (
    0.2,
    0.01,
)  # fractions of its far side on the background: for a radian, and that make no difference


class Measurement(NamedTuple):
    """The network's result for one frame."""

    points: np.ndarray  # (468, 3)
    confidence: float  # in [0, 1]


class Step(NamedTuple):
    """The motion of a mesh from one frame to the next."""

    motion: np.ndarray  # (468, 3) px
    weights: np.ndarray  # (468,) how much it counts, where a confident measurement counts 1


def head_quad(points: np.ndarray) -> np.ndarray:
    """(4, 2) the square around a mesh (468, 3); unlike a crop by landmarks, it keeps its size in profile."""
    pose = load_template().pose_of(points)
    down = pose.rotation[:2, 1] / max(float(np.linalg.norm(pose.rotation[:2, 1])), 1e-9)
    return corners(pose.to_image(CROP_CENTRE)[:2], CROP_HALF_SIDE * pose.scale * np.array([down[1], -down[0]]))


def head_crop(frame: np.ndarray, quad: np.ndarray) -> np.ndarray:
    """(CROP_PX, CROP_PX, 3) uint8: a frame (H, W, 3) at a quad (4, 2)."""
    size = CROP_PX * int(np.clip(np.rint(side_px(quad) / CROP_PX), 1, 4))  # against aliasing
    flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
    crop = cv2.warpAffine(frame, crop_to_source(quad, size), (size, size), flags=flags, borderMode=cv2.BORDER_REFLECT)
    return cv2.resize(crop, (CROP_PX, CROP_PX), interpolation=cv2.INTER_AREA)


def map_mesh(matrix: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Points (N, 3) through a similarity (2, 3) of the image plane, which scales their depth too."""
    return np.column_stack([transform(matrix, points[:, :2]), np.linalg.norm(matrix[:, 0]) * points[:, 2]])


def measure_mesh(network: mesh.FaceMesh, image: np.ndarray, seed: np.ndarray) -> tuple[Measurement, float]:
    """The mean mesh of an image (H, W, 3) uint8 and its mirror image near a ``seed`` mesh, and the face's presence."""
    template = load_template()
    (plain, first), (mirrored, second) = network.with_mirror(image, mesh.face_window(seed))
    mirrored, presence = mirrored[template.mirror], (first + second) / 2
    points = (plain + mirrored) / 2
    error = np.linalg.norm((plain - mirrored)[:, :2], axis=1).mean() / template.pose_of(points).scale
    return Measurement(points, float(presence**4 / (1 + (error / MIRROR_ERROR) ** 4))), presence


def turn_into_silhouette(measurement: Measurement, head: np.ndarray) -> Measurement:
    """A turned face's mesh, turned further about the nose until its far side no longer lies on the background.

    The network sees no more than about 45 degrees of yaw, and gives a face in profile a second half.

    Args:
        head: (S, S) in [0, 1]: face and hair, on the measurement's :func:`head_quad`.
    """
    template, points = load_template(), measurement.points
    pose = template.pose_of(points)
    side, pivot = np.sign(pose.view[0]), points[mesh.NOSE_BRIDGE]
    far = points[(side * template.shape[:, 0] > 0) & (template.shape[:, 1] < template.shape[mesh.NOSE_TIP, 1])] - pivot
    most = np.clip((abs(pose.view[0]) - TURNED[0]) / (TURNED[1] - TURNED[0]), 0, 1) * MOST_TURN
    if not most or not measurement.confidence:
        return measurement
    angles, axis = np.linspace(0, most, 12), -side * pose.rotation[:, 1]
    turned = np.stack([far @ cv2.Rodrigues(angle * axis)[0].T + pivot for angle in angles])
    places = transform(source_to_crop(head_quad(points), len(head)), turned[..., :2]).astype(np.float32)
    outside = (1 - 2 * cv2.remap(head, *cv2.split(places), cv2.INTER_LINEAR)).clip(0).mean(1)  # type: ignore[call-overload]
    costs = outside + TURN_COST * angles
    angle = np.average(angles, weights=np.exp((costs.min() - costs) / TURN_SOFTNESS))
    return measurement._replace(points=(points - pivot) @ cv2.Rodrigues(angle * axis)[0].T + pivot)


def track_step(
    images: tuple[np.ndarray, np.ndarray],
    quads: tuple[np.ndarray, np.ndarray],
    here: Measurement,
    there: Measurement,
    face: np.ndarray,
) -> Step:
    """How the mesh moves between two frames: with the flow where that is reliable, else rigidly with the head.

    Args:
        images: (CROP_PX, CROP_PX) uint8 head crops of both.
        quads: (4, 2) of these; they differ by a shift alone.
        face: (S, S) in [0, 1]: where the face is uncovered, on the first.
    """
    confidence, (first, second) = min(here.confidence, there.confidence), images
    points, measured = (
        map_mesh(source_to_crop(q, CROP_PX), m.points) for q, m in zip(quads, (here, there), strict=True)
    )
    start = points[:, :2].astype(np.float32)
    end, is_tracked = _lucas_kanade(
        first, second, start, start + (confidence * (measured - points)[:, :2]).astype(np.float32), FLOW_LEVELS
    )
    back, is_tracked_back = _lucas_kanade(second, first, end, start, 0)
    error = np.linalg.norm(back - start, axis=1)
    x, y = (start * len(face) / CROP_PX).astype(int).clip(0, len(face) - 1).T
    reliable = face[y, x] * is_tracked * is_tracked_back / (1 + (error / FLOW_ERROR_PX) ** 2)
    moved = points + rigid_motion(points, end - start, reliable)
    moved[:, :2] += reliable[:, None] * (end - moved[:, :2])
    # A gap is bridged, but its errors must not drag the frames around it.
    trust = (BRIDGE + confidence) * min(1.0, 4 * float(reliable.mean()) + LEAST_WEIGHT)
    missed = confidence * np.linalg.norm((moved - measured)[:, :2], axis=1) / NETWORK_JITTER_PX
    motion = map_mesh(crop_to_source(quads[1], CROP_PX), moved) - here.points
    return Step(motion.astype(np.float32), (trust * _flow_frames() ** 2 / (1 + missed**2) ** 1.5).astype(np.float32))


def _lucas_kanade(
    first: np.ndarray, second: np.ndarray, points: np.ndarray, guess: np.ndarray, levels: int
) -> tuple[np.ndarray, np.ndarray]:
    options = {
        "winSize": FLOW_WINDOW,
        "maxLevel": levels,
        "criteria": FLOW_CRITERIA,
        "flags": cv2.OPTFLOW_USE_INITIAL_FLOW,
    }
    flow = cv2.calcOpticalFlowPyrLK(first, second, points, guess.copy(), **options)  # type: ignore[call-overload]
    return flow[0], flow[1][:, 0]


@cache
def _flow_frames() -> np.ndarray:
    """(468,) between ``LIP_FRAMES`` and ``SKIN_FRAMES``."""
    shape = load_template().shape
    distances = np.linalg.norm(shape[:, None] - shape[np.concatenate(mesh.OPENINGS)], axis=2).min(1)
    return SKIN_FRAMES + (LIP_FRAMES - SKIN_FRAMES) * np.exp(-((distances / LIP_REACH) ** 2))


def rigid_motion(points: np.ndarray, flow: np.ndarray, weights: np.ndarray) -> np.ndarray:
    """(N, 3) the small rotation, scaling and shift of points (N, 3) that best explains their flow (N, 2).

    Fitted by iteratively reweighted least squares from the ``weights`` (N,); without evidence nothing moves.
    """
    x, y, z = (points - points.mean(0)).T
    one, zero = np.ones_like(x), np.zeros_like(x)
    # Shift along x and y, scale, and rotation about x, y and z.
    basis = np.array(
        [[one, zero, x, zero, z, -y], [zero, one, y, -z, zero, x], [zero, zero, z, y, -x, zero]]
    ).transpose(2, 0, 1)
    prior, robust = 1e-3 * np.diag((basis**2).sum(1).mean(0)) + 1e-9 * np.eye(6), weights
    for _ in range(ROBUST_FITS):
        weighted = (basis[:, :2] * robust[:, None, None]).reshape(-1, 6).T
        motion = basis @ np.linalg.solve(weighted @ basis[:, :2].reshape(-1, 6) + prior, weighted @ flow.ravel())
        robust = weights / np.hypot(1, np.linalg.norm(motion[:, :2] - flow, axis=1) / FLOW_ERROR_PX)
    return motion


class MeshSmoother:
    """Meshes p that minimise sum c_t^2 |p_t - m_t|^2 + sum w_t |p_t+1 - p_t - d_t|^2 over all frames so far.

    The system is tridiagonal for each point. The Thomas algorithm eliminates forwards as frames come, and substitutes
    backwards through those that haven't been released: a fixed-lag smoother.
    """

    def __init__(self) -> None:
        self._eliminated = deque[tuple[np.ndarray, np.ndarray]]()  # p_t = first + second * p_t+1
        self._diagonal, self._right = np.ones((mesh.POINTS, 1)), np.zeros((mesh.POINTS, 3))  # of the latest frame
        self._unreleased = 0

    @property
    def latest(self) -> np.ndarray:
        """(468, 3) the mesh of the latest frame."""
        return self._right / self._diagonal

    def add(self, measurement: Measurement, step: Step | None) -> None:
        """Take a frame, and the step that leads to it; the first has none."""
        weight = LEAST_WEIGHT + measurement.confidence**2
        diagonal, right = np.full((mesh.POINTS, 1), weight), weight * measurement.points
        if step is not None:
            link = step.weights[:, None]
            offset, gain = (one / (self._diagonal + link) for one in (self._right - link * step.motion, link))
            diagonal, right = diagonal + link * (1 - gain), right + link * (step.motion + offset)
            if self._unreleased:
                self._eliminated.append((offset, gain))
        self._diagonal, self._right, self._unreleased = diagonal, right, self._unreleased + 1

    def release(self, count: int) -> list[np.ndarray]:
        """The meshes (468, 3) of all unreleased frames, in order; the first ``count`` are released."""
        meshes = [self.latest]
        for offset, gain in reversed(self._eliminated):
            meshes.append(offset + gain * meshes[-1])
        for _ in range(min(count, len(self._eliminated))):
            self._eliminated.popleft()
        self._unreleased -= count
        return meshes[::-1]
