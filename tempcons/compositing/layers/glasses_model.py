"""A pair of glasses as a 3D model in head coordinates, in which the distance between the eyes is 1."""

from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import numpy as np

# The front curves back by WRAP * x^2 towards the sides, and by TILT * y towards the cheeks.
WRAP, TILT = 0.13, 0.05
RIM_POINTS, SECTION_POINTS = 48, 12
ARM_POINTS = 32  # occlusion is tested per triangle, so the triangles must be short
# A lens is made of concentric rings, with this many points each, and these sizes relative to the rim.
LENS_POINTS, LENS_RINGS = 24, (0, 0.25, 0.5, 0.75, 0.9, 1)
MIN_RIM_DEPTH = 0.04  # minimum thickness of a rim from front to back
MIRROR = np.array([-1.0, 1.0, 1.0])


class LensShape(NamedTuple):
    """The centre line of the right rim, a superellipse. The defaults describe ordinary glasses."""

    gap: float = 0.14  # distance from the middle of the bridge to the rim
    y: float = 0.1  # distance of the lens centre below the eyes
    half_width: float = 0.42
    half_height: float = 0.29
    top_power: float = 3.6  # exponent of the upper half: 2 is round, and higher values are more angular
    bottom_power: float = 2.8
    taper: float = 0.1  # how far the inner side slants away from the nose
    thickness: float = 0.04  # width of the rim, seen from the front

    @property
    def centre(self) -> np.ndarray:
        """The x and y (2,) of the lens centre."""
        return np.array([self.gap + self.half_width, self.y])

    def outline(self, count: int = RIM_POINTS) -> np.ndarray:
        """Return ``count`` points (count, 2) on the centre line, starting at the outer side and going down."""
        angles = np.linspace(0, 2 * np.pi, count, endpoint=False)
        x = np.cos(angles)
        y = np.sin(angles)
        x, y = np.array([x, y]) / self._norm(x, y)
        return self.centre + np.column_stack([(x + (1 - x) * self.taper * y) * self.half_width, y * self.half_height])

    def level(self, x: np.ndarray, y: np.ndarray) -> np.ndarray:
        """Evaluate the outline's implicit function at points on the front: below 1 inside, above 1 outside."""
        down = (y - self.y) / self.half_height
        across = (x - self.centre[0]) / self.half_width
        slant = self.taper * down.clip(-2, 2)
        return self._norm((across - slant) / (1 - slant), down)

    def _norm(self, x: np.ndarray, y: np.ndarray) -> np.ndarray:
        power = np.where(y < 0, self.top_power, self.bottom_power)
        return (np.abs(x) ** power + np.abs(y) ** power) ** (1 / power)


class TriangleMesh(NamedTuple):
    """A mesh whose triangles face outwards."""

    points: np.ndarray  # (N, 3)
    triangles: np.ndarray  # (F, 3)


@dataclass(frozen=True)
class GlassesModel:
    """The shape of glasses that fit one person."""

    lens: LensShape
    front_z: float  # depth of the bridge
    ear: tuple[float, float, float]  # where the right arm goes behind the ear

    def on_front(self, points: np.ndarray) -> np.ndarray:
        """Lift points (..., 2) onto the curved front of the glasses, giving (..., 3)."""
        depth = self.front_z + WRAP * points[..., :1] ** 2 + TILT * points[..., 1:]
        return np.concatenate([points, depth], axis=-1)

    @cached_property
    def frame(self) -> TriangleMesh:
        """The mesh of the rims, bridge and arms."""
        lens = self.lens
        outline = self.lens.outline()
        half = lens.thickness / 2
        depth = max(lens.thickness, MIN_RIM_DEPTH) / 2
        heavier_on_top = 1 - 0.2 * (outline[:, 1] - lens.y) / lens.half_height
        rim = _sweep(self.on_front(outline), [0, 0, 1], half * heavier_on_top, depth, closed=True)
        inner = outline[np.argmax((outline - lens.centre) @ [-1, -0.45])]
        outer = outline[np.argmax((outline - lens.centre) @ [1, -0.55])]
        across = np.linspace(-1, 1, 7)
        arch = np.column_stack([inner[0] * across, inner[1] + 0.03 * across**2])
        bridge = _sweep(self.on_front(arch), [0, 0, 1], 1.1 * half, depth)
        corner = self.on_front(outer)
        ear = np.array(self.ear)
        side = max(outline[:, 0].max() + half + 0.05, ear[0] - 0.1)
        hinge = np.array([side, corner[1], corner[2] + 0.12])
        along = np.linspace(0, 1, ARM_POINTS)[:, None]
        path = [
            corner,
            [side - 0.035, corner[1], corner[2] + 0.025],
            *(hinge + along * (ear - hinge) + np.sin(np.pi * along) * [0.04, 0, 0]),
        ]
        arm = _sweep(np.array(path), [0, 1, 0], 0.018, np.linspace(1.3, 0.8, len(path)) * max(half, 0.028))
        return _join([bridge, rim, arm, _mirrored(rim), _mirrored(arm)])

    @cached_property
    def facets(self) -> tuple[np.ndarray, np.ndarray]:
        """The centroids (F, 3) and unit normals (F, 3) of the triangles of ``frame``."""
        corners = self.frame.points[self.frame.triangles]
        normals = np.cross(corners[:, 2] - corners[:, 0], corners[:, 1] - corners[:, 0])
        return corners.mean(1), normals / (np.linalg.norm(normals, axis=1, keepdims=True) + 1e-12)

    @cached_property
    def lenses(self) -> TriangleMesh:
        """The mesh of both lenses, made of concentric rings."""
        centre = self.lens.centre
        outline = self.lens.outline(LENS_POINTS)
        points = np.concatenate([centre + size * (outline - centre) for size in LENS_RINGS])
        rings = np.arange(len(points)).reshape(len(LENS_RINGS), -1)
        right = TriangleMesh(self.on_front(points), _connect_rings(rings[:-1], rings[1:]))
        return _join([right, _mirrored(right)])


def _connect_rings(a: np.ndarray, b: np.ndarray) -> np.ndarray:
    """Triangulate the bands between closed rings ``a`` and ``b``, point indices (K, P) each; return (F, 3)."""
    c = np.roll(b, -1, 1)
    d = np.roll(a, -1, 1)
    return np.stack([a, d, c, a, c, b], axis=-1).reshape(-1, 3)


def _sweep(
    path: np.ndarray, axis: list[int], across: np.ndarray | float, along: np.ndarray | float, closed: bool = False
) -> TriangleMesh:
    """Sweep a rounded box along a path (K, 3). Its half sides are ``along`` the ``axis`` and ``across`` it."""
    tangents = np.roll(path, -1, 0) - np.roll(path, 1, 0) if closed else np.gradient(path, axis=0)
    normals = np.cross(tangents, axis)
    normals /= np.linalg.norm(normals, axis=1, keepdims=True)
    angles = np.linspace(0, 2 * np.pi, SECTION_POINTS, endpoint=False)
    first, second = (np.sign(wave) * np.abs(wave) ** 0.6 for wave in (np.cos(angles), np.sin(angles)))
    sides = np.reshape(across, (-1, 1)) * normals, np.reshape(along, (-1, 1)) * np.array(axis)
    points = path[:, None] + first[:, None] * sides[0][:, None] + second[:, None] * sides[1][:, None]
    ring = np.arange(len(path) * SECTION_POINTS).reshape(len(path), -1)
    a, b = (ring, np.roll(ring, -1, 0)) if closed else (ring[:-1], ring[1:])
    return TriangleMesh(points.reshape(-1, 3), _connect_rings(a, b))


def _mirrored(part: TriangleMesh) -> TriangleMesh:
    return TriangleMesh(part.points * MIRROR, part.triangles[:, ::-1])


def _join(parts: list[TriangleMesh]) -> TriangleMesh:
    starts = np.cumsum([0, *(len(part.points) for part in parts[:-1])])
    triangles = [part.triangles + start for part, start in zip(parts, starts, strict=True)]
    return TriangleMesh(np.concatenate([part.points for part in parts]), np.concatenate(triangles))
