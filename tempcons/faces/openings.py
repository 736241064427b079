"""Where a face's mouth and eyes are in its crop, and how far they are open."""

import numpy as np
import torch
from torch import Tensor

from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry

GRID = 256  # px of the crop in which the mesh is measured


def measure_openings(geometry: Geometry) -> Tensor:
    """Return (T, 3, 5) for mouth and eyes: centre and radii (x, y) as fractions of the crop's side, and the gap."""
    points = np.stack([geometry.in_crop(index, GRID) for index in range(len(geometry))]) / GRID
    parts = [
        (points[:, contour, :2].mean(1), np.ptp(points[:, contour, :2], axis=1) / 2, mesh.opening(points, contour))
        for contour in mesh.OPENINGS
    ]
    return torch.from_numpy(np.stack([np.column_stack(part) for part in parts], axis=1)).float()
