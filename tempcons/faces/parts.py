"""The parts of a face that a reconstruction is checked in, as soft masks around points of the mesh."""

import numpy as np

from tempcons.faces import mesh

# The mesh points at each part's centre. Left and right are as seen in the image.
PARTS: dict[str, np.ndarray | list[int]] = {
    "left eye": mesh.LEFT_EYE,
    "right eye": mesh.RIGHT_EYE,
    "nose": [mesh.NOSE_TIP, 195],
    "mouth": mesh.OUTER_LIPS,
    "forehead": [151],
    "left cheek": [205],
    "right cheek": [425],
    "chin": [199],
}
RADIUS = 0.13  # of a part, as a fraction of the face's height


def part_masks(points: np.ndarray, size: int, reach: float = 1.0) -> np.ndarray:
    """Return the masks (P, S, S) of all ``PARTS``, for a mesh (468, 3) in pixels of a crop of side ``size``.

    Each is 1 within ``reach`` times its radius, and falls to 0 over another radius.
    """
    radius = RADIUS * np.linalg.norm(points[mesh.FOREHEAD] - points[mesh.CHIN])
    x, y = np.stack([points[indices, :2].mean(0) for indices in PARTS.values()]).T[..., None, None]
    rows, columns = np.indices((size, size))
    distances = np.hypot(columns - x, rows - y) / radius
    return (1 + reach - distances).clip(0, 1).astype(np.float32)
