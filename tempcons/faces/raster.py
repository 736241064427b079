"""Rasterisation of a triangle mesh, and interpolation of values at its vertices."""

from collections.abc import Iterable
from dataclasses import dataclass

import cv2
import numpy as np

SUBPIXEL_BITS = 4


def signed_areas(points: np.ndarray, triangles: np.ndarray) -> np.ndarray:
    """Return the image-plane areas (F,) of triangles (F, 3) over points (N, 2+); negative if they are back-facing."""
    corners = points[triangles]
    a = corners[:, 1] - corners[:, 0]
    b = corners[:, 2] - corners[:, 0]
    return (a[:, 0] * b[:, 1] - a[:, 1] * b[:, 0]) / 2


@dataclass(frozen=True)
class Raster:
    """A rasterised mesh."""

    points: np.ndarray  # (N, 2) px
    triangles: np.ndarray  # (F, 3)
    index: np.ndarray  # (H, W) int32: the triangle that each pixel shows, -1 for none

    def per_triangle(self, values: np.ndarray) -> np.ndarray:
        """Render per-triangle values (F,) as a float32 image (H, W), which is 0 outside the mesh."""
        return np.append(values, 0.0).astype(np.float32).take(self.index)

    def interpolate(self, values: np.ndarray, outside: float = 0.0) -> np.ndarray:
        """Render per-vertex values (N, C) as a float32 image (H, W, C), linearly within each triangle."""
        # With the triangles on the last axis, NumPy's inner loops are long.
        x, y = self.points.T.take(self.triangles.T, axis=1)
        corners = values.T.take(self.triangles.T, axis=1)
        ax, bx = x[1:] - x[0]
        ay, by = y[1:] - y[0]
        along_a = corners[:, 1] - corners[:, 0]
        along_b = corners[:, 2] - corners[:, 0]
        determinant = ax * by - ay * bx
        determinant[np.abs(determinant) < 1e-6] = np.inf  # a degenerate triangle gets its first corner's value
        slope_x = (along_a * by - along_b * ay) / determinant
        slope_y = (along_b * ax - along_a * bx) / determinant
        planes = np.zeros((3, len(ax) + 1, values.shape[1]), np.float32)
        planes.transpose(0, 2, 1)[..., :-1] = slope_x, slope_y, corners[:, 0] - slope_x * x[0] - slope_y * y[0]
        planes[2, -1] = outside
        index = self.index.astype(np.intp)
        height, width = self.index.shape
        image, down, offset = (table.take(index, axis=0).reshape(height, -1) for table in planes)
        image *= np.arange(width, dtype=np.float32).repeat(values.shape[1])
        down *= np.arange(height, dtype=np.float32)[:, None]
        image += down
        image += offset
        return image.reshape(height, width, -1)


def rasterise(points: np.ndarray, triangles: np.ndarray, size: tuple[int, int]) -> Raster:
    """Rasterise the front-facing triangles, nearer ones over farther ones (the painter's algorithm).

    Args:
        points: (N, 3) px with depth, or (N, 2) of a mesh that doesn't overlap itself.
        triangles: (F, 3) indices.
        size: (H, W).
    """
    pixels, triangle_ids = fragments(points, triangles, size)
    index = np.full(size, -1, np.int32)
    index.ravel()[pixels] = triangle_ids  # the last value written to a pixel wins
    return Raster(points[:, :2], triangles, index)


def fragments(points: np.ndarray, triangles: np.ndarray, size: tuple[int, int]) -> tuple[np.ndarray, np.ndarray]:
    """Return the flat pixel index (P,) and triangle index (P,) of each pixel centre in a front-facing triangle.

    Farther triangles come first. The arguments are those of :func:`rasterise`. All scan lines are computed at once,
    which is several times as fast as one OpenCV call per triangle.
    """
    xs = points[:, 0].astype(np.float64).take(triangles.T)
    ys = points[:, 1].astype(np.float64).take(triangles.T)
    is_front = (xs[1] - xs[0]) * (ys[2] - ys[0]) > (ys[1] - ys[0]) * (xs[2] - xs[0])
    order = np.flatnonzero(is_front & (ys.max(0) > 0) & (ys.min(0) < size[0]))
    if points.shape[1] == 3:
        depths = points[:, 2].take(triangles.T[:, order]).sum(0)
        order = order[np.argsort(-depths)]
    corners = np.argsort(ys[:, order], axis=0) * len(triangles) + order  # from the top down
    x = xs.take(corners)
    y = ys.take(corners)
    line, rows = _enumerate_intervals(y[0], y[2], size[0])
    x = x.take(line, axis=1)
    y = y.take(line, axis=1)

    def edge(upper: int, lower: int) -> np.ndarray:
        """Return the edge's x on each scan line. It is identical for both adjacent triangles, which avoids gaps."""
        return x[upper] + (rows - y[upper]) * (x[lower] - x[upper]) / np.maximum(y[lower] - y[upper], 1e-12)

    long = edge(0, 2)
    short = np.where(rows < y[1], edge(0, 1), edge(1, 2))
    span, columns = _enumerate_intervals(np.minimum(long, short), np.maximum(long, short), size[1])
    return (rows * size[1]).take(span) + columns, order.take(line).take(span)


def _enumerate_intervals(starts: np.ndarray, stops: np.ndarray, limit: int) -> tuple[np.ndarray, np.ndarray]:
    """Enumerate the integers of [0, limit) in intervals [start, stop); return their interval indices and values."""
    first = np.ceil(starts).clip(0, limit).astype(np.intp)
    last = np.ceil(stops).clip(0, limit).astype(np.intp)
    counts = last - first
    interval = np.repeat(np.arange(len(counts)), counts)
    return interval, np.arange(len(interval)) - (np.cumsum(counts) - last)[interval]


def fill_polygon(points: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Rasterise a closed contour (K, 2+), in px, as an anti-aliased float32 mask (H, W) in [0, 1]."""
    corners = np.rint(points[:, :2] * 2**SUBPIXEL_BITS).astype(np.int32)
    return cv2.fillPoly(np.zeros(size, np.uint8), [corners], 255, cv2.LINE_AA, SUBPIXEL_BITS) / np.float32(255)


def fill_contours(points: np.ndarray, contours: Iterable[np.ndarray | list[int]], size: tuple[int, int]) -> np.ndarray:
    """Rasterise the union of closed contours, which are indices of points (N, 2+), as in :func:`fill_polygon`."""
    return np.max([fill_polygon(points[contour], size) for contour in contours], axis=0)


def silhouette(points: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Rasterise the convex hull of points (K, 2+), in px, as a float32 mask (H, W) in [0, 1]."""
    return fill_polygon(cv2.convexHull(points[:, :2].astype(np.float32))[:, 0], size)


def connected_components(mask: np.ndarray, connectivity: int = 8) -> tuple[int, np.ndarray]:
    """Return the number of components of a uint8 mask (H, W), with the background, and their int32 labels (H, W)."""
    return cv2.connectedComponents(mask, connectivity=connectivity)  # OpenCV's own type allows labels that are floats
