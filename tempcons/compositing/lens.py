"""The left lens of drawn glasses, as rays from its middle find its rim."""

import cv2
import numpy as np
from scipy.ndimage import gaussian_filter1d, median_filter

from tempcons.compositing.filters import GRID, blur
from tempcons.compositing.placement import FRONT, MIRRORED, in_crop

MIDDLE, ALONG = np.array([-0.55, 0.15]), np.linspace(0.12, 0.8, 128)  # on the front; eye distances from there
RAYS, ALIKE, AS_WIDE = 90, 5, 21  # around the middle; neighbours that meet the rim about as far out, and as wide
DIRECTIONS = np.stack([f(np.linspace(0, 2 * np.pi, RAYS, endpoint=False)) for f in (np.cos, np.sin)], axis=1)
POINTS = MIDDLE + DIRECTIONS[:, None] * ALONG[:, None]
NO_RIM = 0.5  # share of gaps
NOSE = -0.25  # on the front: from there on are the bridge, its pads and the other lens


def gaps(opacity: np.ndarray, corners: np.ndarray) -> float:
    """The share of the rim that is missing in an opacity (N, N), on a front with these corners (4, 2)."""
    return 1 - float(_along_rays(opacity, corners).max(1).clip(0, 1).mean())


def flaws(opacity: np.ndarray, corners: np.ndarray) -> float:
    """Eye distances of a ray, on average, that differ from a smooth rim with nothing around it."""
    rays = _along_rays(opacity, corners)
    inner, outer = _edges(rays)
    smooth = (inner[:, None] <= ALONG) & (outer[:, None] > ALONG)
    return float((abs(rays - smooth) * (POINTS[..., 0] < NOSE)).mean() * np.ptp(ALONG))


def outlines(opacity: np.ndarray, corners: np.ndarray) -> list[np.ndarray]:
    """The inner and the outer edge of a smooth rim, (RAYS, 2) points on the front; closed where the rim has gaps."""
    edges = (MIDDLE + far[:, None] * DIRECTIONS for far in _edges(_along_rays(opacity, corners)))
    return [gaussian_filter1d(points, 1, axis=0, mode="wrap") for points in edges]


def around_bridge(opacity: np.ndarray, corners: np.ndarray) -> np.ndarray:
    """(4, 2) the corners, moved until both lenses are as near to the middle; the same if the right one has no rim."""
    if gaps(opacity, corners[MIRRORED]) > NO_RIM:
        return corners
    left, right = (outlines(opacity, one)[0][:, 0].max() for one in (corners, corners[MIRRORED]))
    return in_crop(FRONT + np.array([(left - right) / 2, 0]), corners)


def beyond(points: np.ndarray, corners: np.ndarray, size: int) -> np.ndarray:
    """(size, size) eye distances by which each pixel of a crop is outside one of the :func:`outlines`; 0 within."""
    polygon = np.rint((in_crop(points, corners) + 0.5) * size / GRID - 0.5).astype(np.int32)
    outside = cv2.fillConvexPoly(np.ones((size, size), np.uint8), cv2.convexHull(polygon), 0)  # a lens has no dent
    left, right = in_crop(MIDDLE + np.array([[-0.5, 0], [0.5, 0]]), corners) * size / GRID
    px = blur(cv2.distanceTransform(outside, cv2.DIST_L2, cv2.DIST_MASK_PRECISE), 0.8)  # without the polygon's steps
    return px / float(np.linalg.norm(right - left))


def _along_rays(opacity: np.ndarray, corners: np.ndarray) -> np.ndarray:
    px = (in_crop(POINTS.reshape(-1, 2), corners) + 0.5) * len(opacity) / GRID - 0.5
    x, y = px.T.reshape(2, RAYS, -1).astype(np.float32)
    return cv2.remap(opacity, x, y, cv2.INTER_LINEAR)


def _edges(rays: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """(RAYS,) eye distances at which the first line on each ray begins and ends; a ray may meet none."""
    is_line = rays > 0.5
    met, first = is_line.any(1), is_line.argmax(1)
    width = (np.logical_or.accumulate(is_line, 1) & (np.cumsum(~is_line, 1) == first[:, None])).sum(1)
    inner, width = (np.interp(range(RAYS), np.flatnonzero(met), one[met], period=RAYS) for one in (first, width))
    inner, step = median_filter(inner, ALIKE, mode="wrap"), ALONG[1] - ALONG[0]
    return ALONG[0] + step * inner, ALONG[0] + step * (inner + median_filter(width, AS_WIDE, mode="wrap"))
