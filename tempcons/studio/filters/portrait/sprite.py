"""A sprite: one keyframe's edit of the head or the body, and its placement by the head pose.

The terms "film" and "field" are explained in :mod:`tempcons.compositing.keyframe_flow`.
"""

from dataclasses import dataclass, replace
from functools import cache, cached_property

import cv2
import numpy as np

from tempcons.base.arrays import blur, pixel_grid, sample, shrunk
from tempcons.compositing.image_ops import ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.pose import Pose
from tempcons.faces.raster import rasterise
from tempcons.faces.template import load_template
from tempcons.studio.filters.portrait.plate import Plate

# In head coordinates: the centre of the cranium, and the joint about which the head turns.
SKULL = np.array([0, -0.4, 1.15])
NECK = np.array([0, 1.5, 1.4])
SKULL_RADIUS = 1.55  # radius of the skull with its hair, in eye distances
# Control points on the torso, in eye distances from the neck.
TORSO = np.array([(x, y) for x in (-5, -2.5, -1, 1, 2.5, 5) for y in (1.4, 3, 7)])
TURN_RAMP = 0.2, 0.7  # the flow fades out as the head turns from the keyframe's pose by about these radians
SHARP_POINTS = [*mesh.EYE_CORNERS, 9, 2]  # mesh points around eyes and nose, where a frame's blur is measured
CONTROL_POINTS = 60  # number of mesh points that steer the warp of a sprite
# The warp follows the mesh near lips and eyelids. Between these eye distances from them, it blends into a smooth field.
FEATURE_REACH = 0.15, 0.5


@dataclass(frozen=True)
class Scene:
    """A sprite's data about its own clip, which filter files leave out. Images have the keyframe's size."""

    source: np.ndarray  # (H, W, 3) uint8: the unedited frame, low-pass filtered for the flow
    # Four uint8 masks (H, W, 4): the unedited person, the area whose motion the sprite follows, the area where the
    # background replaces the person, and the area in which the coverage is measured.
    masks: np.ndarray
    plate: Plate | None  # None if the edit leaves the outline as it is
    step: float  # spacing of the flow's samples in px


@dataclass(frozen=True)
class Sprite:
    """An edit that was cut out of a keyframe. Positions are in the keyframe's pixels."""

    film: np.ndarray  # (h, w, 4) float32; see :mod:`tempcons.compositing.keyframe_flow`
    corner: np.ndarray  # (2,) position of the film's first pixel
    points: np.ndarray  # (468, 3) the mesh
    covered: np.ndarray  # (3,) bool: which of ``mesh.OPENINGS`` lie behind the film
    light: np.ndarray  # (3,) the ``Head.light`` in which the film has its own colours
    white: float  # the keyframe's ``estimate_white``
    softness: float  # the keyframe's ``estimate_softness``, in eye distances
    on_body: bool = False
    scene: Scene | None = None

    @cached_property
    def pose(self) -> Pose:
        """The head pose."""
        return load_template().pose_of(self.points)

    @cached_property
    def encloses(self) -> float:
        """How far, in [0, 1], the film covers the skull from side to side."""
        crown = cv2.transform(0.7 * _outline()[None, 2:9], upright(self.pose)) - self.corner
        return float(ramp(sample(self.film, crown.astype(np.float32))[..., 3].mean(), (0.4, 0.8)))

    def turn(self, pose: Pose) -> float:
        """Return 0 for a pose like the keyframe's, up to 1 for one in which the head looks too different for flow."""
        return float(ramp(np.linalg.norm(pose.view - self.pose.view, axis=0), TURN_RAMP)) * (not self.on_body)

    def slip(self, pose: Pose) -> float:
        """Return how far, in [0, 1], the sprite stops turning with the upper face.

        A sprite that encloses the skull, such as a hat, would be torn apart in a wide turn. Such a sprite looks much
        the same from all sides, so it keeps its shape instead.
        """
        return self.encloses * self.turn(pose) * (not self.covered[1:].any())

    def exposure(self, head: Head) -> np.ndarray:
        """Return the light (3,) on a head relative to the keyframe's. A face's hue also varies with its pose."""
        ratio = head.light / self.light
        return np.sqrt(ratio * head.light.sum() / self.light.sum()).astype(np.float32)

    def resized(self, factor: float) -> Sprite:
        """Return a sprite without a scene at a lower resolution."""
        film = shrunk(self.film, factor)
        return replace(self, film=film, corner=factor * (self.corner - 0.5) + 0.5, points=factor * self.points)

    def bounds(self, pose: Pose) -> np.ndarray:
        """Return points (N, 2) in a frame whose bounding box holds the film, if it moves rigidly."""
        corners = self.corner + np.array([[0, 0], [0, 1], [1, 0], [1, 1]]) * self.film.shape[1::-1]
        if self.on_body:
            return (corners - self.pose.to_image(NECK)[:2]) * pose.scale / self.pose.scale + pose.to_image(NECK)[:2]
        on_plane = cv2.transform(corners[None], cv2.invertAffineTransform(upright(self.pose)))
        return cv2.transform(on_plane, upright(pose))[0]

    def posed_field(self, head: Head, view: Viewport) -> np.ndarray:
        """Return a smooth field (h, w, 2) from a viewport's grid to the keyframe.

        It interpolates three motions: that of the face; that of the skull's outline, which is round and so stays where
        it is when the head turns; and that of the torso, which hangs from the neck.
        """
        chosen, normals = _control_points()
        ends = []
        for points, pose in (head.points, head.pose), (self.points, self.pose):
            torso = pose.to_image(NECK)[:2] + pose.scale * TORSO[: len(TORSO) * self.on_body]
            ends.append(np.concatenate([points[chosen, :2], cv2.transform(_outline()[None], upright(pose))[0], torso]))
        facing = np.minimum(-normals @ head.pose.view, -normals @ self.pose.view)
        slack = np.full(len(ends[0]), 0.03 if self.on_body else 0.03 * 30 ** (1 - self.encloses))
        face_slack = 0.03 + 0.5 * max(self.slip(head.pose), float(self.covered[1:].all()))
        slack[: len(chosen)] = face_slack / (ramp(facing, (-0.1, 0.5)) + 1e-3)
        # A temple widens several times as it turns to the camera, but headwear doesn't. Follow it only loosely.
        is_upper = 1 - ramp(load_template().shape[chosen, 1:2], (0.4, 1.0))
        slack[: len(chosen)] += 5 * ramp(normals @ (self.pose.view - head.pose.view), (0.1, 0.5)) * is_upper[:, 0]
        # In a turn, the face overlaps the skull's outline. Control points of the outline count less near the face.
        gaps = np.linalg.norm(ends[0][len(chosen) :, None] - ends[0][: len(chosen)], axis=2).min(1) / head.pose.scale
        slack[len(chosen) :] /= ramp(gaps, (0, 0.6)) + 0.02
        rigid = upright(self.pose) @ np.vstack([cv2.invertAffineTransform(upright(head.pose)), [0, 0, 1]])
        step = 4  # the spline is evaluated on a coarser grid, with a margin of one cell
        nodes = (pixel_grid(tuple(side // step + 3 for side in view.grid)) - 0.5) * step * view.step - 0.5
        nodes += np.array([view.left, view.top], np.float32)
        residual = ends[1] - cv2.transform(ends[0][None], rigid)[0]
        residual[: len(chosen)] *= 1 - 0.9 * self.slip(head.pose) * is_upper
        deformation = _spline(ends[0] / head.pose.scale, residual, slack, nodes / head.pose.scale)
        field = cv2.transform(nodes, rigid) + deformation
        return cv2.resize(field, None, fx=step, fy=step)[step:, step:][: view.grid[0], : view.grid[1]]

    def with_features(
        self, field: np.ndarray, head: Head, view: Viewport, opening_weights: np.ndarray | None = None
    ) -> np.ndarray:
        """Make a field follow the mesh around each of ``mesh.OPENINGS``, with weights (3,) in [0, 1].

        By default, the field follows the mesh at each opening that the film doesn't cover.
        """
        if opening_weights is None:
            opening_weights = ~self.covered * (1 - self.slip(head.pose) * np.array([0, 1, 1]))
        template = load_template()
        weights = (_feature_weights() * opening_weights[:, None]).max(0)
        triangles = template.triangles[template.is_face]
        is_weighted = weights[triangles].any(1)
        raster = rasterise(view.local(head.points), triangles[is_weighted], view.grid)
        on_mesh = raster.interpolate(np.column_stack([self.points[:, :2], weights]))
        return field + blur((on_mesh[..., :2] - field) * on_mesh[..., 2:], 0.7)


def upright(pose: Pose) -> np.ndarray:
    """Return the map (2, 3) to pixels from a plane through the skull's centre that faces the camera, with y down."""
    x, y = pose.rotation[:2, 1] * pose.scale / max(float(np.linalg.norm(pose.rotation[:2, 1])), 1e-6)
    return np.column_stack([[y, -x], [x, y], pose.to_image(SKULL)[:2]])


def _spline(centres: np.ndarray, values: np.ndarray, slack: np.ndarray, queries: np.ndarray) -> np.ndarray:
    """Approximate values (N, 2) at centres (N, 2) with multiquadrics (Hardy 1971), and evaluate at (h, w, 2)."""

    def basis(points: np.ndarray) -> np.ndarray:
        squares = (points**2).sum(1)[:, None] - 2 * points @ centres.T + (centres**2).sum(1)
        return np.column_stack([-np.sqrt(squares + 0.25), np.ones(len(points))])

    system = np.vstack([basis(centres), [1] * len(centres) + [0]]) + np.diag([*slack, 0])
    solution = cv2.solve(system, np.vstack([values, [0, 0]]))[1]
    return (basis(queries.reshape(-1, 2).astype(np.float64)) @ solution).reshape(queries.shape).astype(np.float32)


@cache
def _outline() -> np.ndarray:
    """Return points (N, 2) of the :func:`upright` plane on the skull's outline, from ear to ear, and beyond it."""
    angles = np.radians(np.arange(-100, 101, 20))
    arc = np.column_stack([np.sin(angles), -np.cos(angles)])
    return np.concatenate([SKULL_RADIUS * size * arc for size in (1, 1.7)])


@cache
def _control_points() -> tuple[np.ndarray, np.ndarray]:
    """Return the indices of evenly spread points of the mesh, and the head's rough normals (N, 3) there."""
    chosen = load_template().spread_points(mesh.CHIN, CONTROL_POINTS)
    normals = (load_template().shape[chosen] - [0, 0.4, SKULL[2]]) * [1, 0.4, 1]
    return chosen, normals / np.linalg.norm(normals, axis=1, keepdims=True)


@cache
def _feature_weights() -> np.ndarray:
    """Return the nearness (3, 468) in [0, 1] of the mesh's points to each opening. Eyelids reach half as far."""
    distances = np.stack([load_template().distances_to(part) for part in mesh.OPENINGS])
    return 1 - ramp(distances * [[1], [2], [2]], FEATURE_REACH)
