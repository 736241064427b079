"""Fit the face template: the mean mesh of the people in some clips, its mirror symmetry, UV chart and triangles.

python -m experiments.weights.fit_template CLIP... --out tempcons/assets/template.safetensors

Filter textures are defined on its chart, so it is part of the filter format. Use clips that allow commercial use.
"""

import argparse
from collections import deque
from itertools import combinations
from pathlib import Path

import numpy as np
import torch
from scipy.optimize import linear_sum_assignment
from scipy.spatial import Delaunay
from scipy.spatial.distance import cdist

from tempcons.base.frames import evenly_spaced
from tempcons.faces import mesh
from tempcons.faces.detection import detect
from tempcons.faces.mesh_detection import find_mesh
from tempcons.faces.pose import fit_pose
from tempcons.faces.raster import signed_areas
from tempcons.faces.template import append_rings
from tempcons.networks.weights.assets import save_asset
from tempcons.video.buffer import RgbBuffer
from tempcons.video.clip import ClipConfig, open_clip

FRAMES = 24  # sampled from each clip
FLIP = np.array([-1, 1, 1])
UNROLL = 0.14  # widening of the chart per squared eye distance of depth, so that the cheeks get enough texels
# points within this vertical distance of the nose bridge, in eye distances, determine the pose
RIGID_FALLOFF = 0.55


def to_head_coordinates(points: np.ndarray) -> np.ndarray:
    """Normalise a mesh (468, 3): origin between the eyes, upright, and an eye distance of 1."""
    left = points[mesh.LEFT_EYE].mean(0)
    right = points[mesh.RIGHT_EYE].mean(0)
    distance = np.linalg.norm(right - left)
    x = (right - left) / distance
    y = points[mesh.CHIN] - points[mesh.FOREHEAD]
    y = y - (y @ x) * x
    y /= np.linalg.norm(y)
    return (points - (left + right) / 2) @ np.stack([x, y, np.cross(x, y)]).T / distance


def mean_mesh(clips: list[str]) -> np.ndarray:
    """Return the mean mesh (468, 3) in head coordinates.

    Clips have equal weight. Within a clip, confident frontal meshes have the most weight.
    """
    means = []
    for frames in (open_clip(ClipConfig(path)).frames for path in clips):
        buffers = map(RgbBuffer, frames.select(evenly_spaced(len(frames), FRAMES)).stream())
        fits = [find_mesh(frame, face.points).measurement for frame in buffers for face in detect(frame)[:1]]
        meshes = np.stack([to_head_coordinates(fit.points) for fit in fits])
        poses = [
            fit_pose(normalised, fit.points, np.ones(mesh.POINTS)) for normalised, fit in zip(meshes, fits, strict=True)
        ]
        weights = [fit.confidence * pose.view[2] ** 8 for fit, pose in zip(fits, poses, strict=True)]
        means.append(np.average(meshes, 0, weights))
    return to_head_coordinates(np.mean(means, 0))


def force_edge(uv: np.ndarray, triangles: list[list[int]], start: int, end: int) -> None:
    """Flip, in place, the diagonals that cross the segment between two points until it is an edge (Sloan 1993)."""

    def cross(a: int, b: int, c: int, d: int) -> bool:
        areas = signed_areas(uv, np.array([[a, b, c], [a, b, d], [c, d, a], [c, d, b]]))
        return len({a, b, c, d}) == 4 and areas[0] * areas[1] < 0 and areas[2] * areas[3] < 0

    edges = {(min(pair), max(pair)) for triangle in triangles for pair in combinations(triangle, 2)}
    crossing = deque(edge for edge in sorted(edges) if cross(start, end, *edge))
    while crossing:
        a, b = crossing.popleft()
        first, second = (triangle for triangle in triangles if a in triangle and b in triangle)
        c, d = {*first, *second} - {a, b}
        if cross(a, b, c, d):  # else the two triangles aren't convex together
            first[:] = [c, d, a]
            second[:] = [c, d, b]
            a, b = (c, d)
        if cross(start, end, a, b):
            crossing.append((a, b))


def make_template(shape: np.ndarray) -> dict[str, np.ndarray]:
    """Compute the fields of :class:`tempcons.faces.template.Template` from a mean mesh (468, 3)."""
    mirror = linear_sum_assignment(cdist(shape, shape * FLIP, "sqeuclidean"))[1]
    assert (mirror[mirror] == np.arange(mesh.POINTS)).all()
    assert (mirror[mesh.LEFT_EYE] == mesh.RIGHT_EYE).all()
    shape = (shape + shape[mirror] * FLIP) / 2
    flat = shape.copy()
    flat[:, 0] *= 1 + UNROLL * shape[:, 2].clip(0) ** 2
    uv = append_rings(flat)[:, :2]
    uv = (uv - (uv.min(0) + uv.max(0)) / 2) / np.ptp(uv, axis=0) + 0.5
    triangles = Delaunay(uv * np.ptp(flat[:, :2], axis=0)).simplices.tolist()
    for contour in (*mesh.OPENINGS, mesh.OUTLINE):
        for start, end in zip(contour.tolist(), np.roll(contour, 1).tolist(), strict=True):
            force_edge(uv, triangles, start, end)
    triangles = np.array(
        [triangle if signed_areas(uv, np.array([triangle]))[0] > 0 else triangle[::-1] for triangle in triangles]
    )
    rigid = np.exp(-((shape[:, 1] / RIGID_FALLOFF) ** 4))
    rigid[np.concatenate([mesh.LEFT_EYE, mesh.RIGHT_EYE])] = 0
    return {"shape": shape, "uv": uv, "triangles": triangles.astype(np.int64), "mirror": mirror, "rigid": rigid}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("clips", nargs="+", metavar="CLIP")
    parser.add_argument("--out", type=Path, required=True)
    args = parser.parse_args()
    tensors = {name: torch.from_numpy(array.copy()) for name, array in make_template(mean_mesh(args.clips)).items()}
    save_asset(
        args.out,
        {k: v.float() if v.is_floating_point() else v for k, v in tensors.items()},
        "template",
        {},
        half=False,
    )


if __name__ == "__main__":
    main()
