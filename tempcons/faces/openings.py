"""Where a face's mouth and eyes are in its crop, and how far they are open."""

import numpy as np
import torch
from torch import Tensor

from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry

GRID = 256  # side in px of the crop in which the mesh is measured
OPEN_PERCENTILE = 75  # this percentile of the gaps between a person's lids is their usual opening
# Two frames are similar if the gaps of the mouth and of each eye differ by less than these fractions of the face's
# height.
SIMILAR_GAPS = 0.03, 0.012, 0.012


def measure_openings(geometry: Geometry) -> Tensor:
    """Return (T, 3, 5) for mouth and eyes: centre and radii (x, y) as fractions of the crop's side, and the gap."""
    points = np.stack([geometry.in_crop(index, GRID) for index in range(len(geometry))]) / GRID
    parts = [
        (points[:, contour, :2].mean(1), np.ptp(points[:, contour, :2], axis=1) / 2, mesh.opening(points, contour))
        for contour in mesh.OPENINGS
    ]
    return torch.from_numpy(np.stack([np.column_stack(part) for part in parts], axis=1)).float()


def opening_rarity(openings: Tensor) -> Tensor:
    """Return (T,) for :func:`measure_openings`: the inverse of how many frames have about the same gaps."""
    gaps = openings[..., 4] / openings.new_tensor(SIMILAR_GAPS)
    return 1 / torch.cat([torch.exp(-torch.cdist(chunk, gaps).square()).sum(1) for chunk in gaps.split(256)])


def lid_gaps(points: np.ndarray) -> np.ndarray:
    """Return the mean gap (T,) of both eyes in meshes (T, 468, 3), in face heights."""
    return (mesh.opening(points, mesh.LEFT_EYE) + mesh.opening(points, mesh.RIGHT_EYE)) / 2


def closed_eyes(gaps: np.ndarray) -> np.ndarray:
    """Return (T,) bool for a person's :func:`lid_gaps`: whether the eyes are less than half as open as usual."""
    return gaps < np.percentile(gaps, OPEN_PERCENTILE) / 2
