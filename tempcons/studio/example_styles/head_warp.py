"""Warp a head, with its ears and hairline, from one mesh to another."""

import cv2
import numpy as np

from tempcons.base.arrays import masked_blur, pixel_grid, sample
from tempcons.editing.styles.portrait import GRID
from tempcons.faces import mesh
from tempcons.faces.raster import rasterise
from tempcons.faces.template import RING_DEPTH, load_template

RING_DISTANCES = 0.35, 1.2  # eye distances from the face's outline
RING_SLOPE = 0.7  # the rings lead backwards as ears do, so that the far side of a turned head is foreshortened
SMOOTHING_PX = 1.5  # the blur of the warp, which hides the edges of the triangles


def with_rings(points: np.ndarray) -> np.ndarray:
    """Extend a mesh (468, 3) by the template's two rings, which here turn with the head."""
    template = load_template()
    pose = template.pose_of(points)
    outline = template.shape[mesh.OUTLINE, :2]
    outwards = outline - outline.mean(0)
    outwards /= np.linalg.norm(outwards, axis=1, keepdims=True)
    step = pose.scale * np.column_stack([outwards, np.full(len(outwards), RING_SLOPE)]) @ pose.rotation.T
    rings = [points[mesh.OUTLINE] + distance * (step + np.array([0, 0, RING_DEPTH])) for distance in RING_DISTANCES]
    return np.concatenate([points, *rings])


class HeadWarp:
    """A piecewise affine warp between two meshes from :func:`with_rings`, in images of ``GRID``.

    Attributes:
        covered: (H, W) 1 within the outer ring of the target.
    """

    def __init__(self, source: np.ndarray, target: np.ndarray) -> None:
        raster = rasterise(target, load_template().triangles, GRID)
        self.covered = (raster.index >= 0).astype(np.float32)
        flow = masked_blur(raster.interpolate(source - target), self.covered, SMOOTHING_PX)[..., :2]
        self.positions = pixel_grid(GRID) + flow

    def __call__(self, image: np.ndarray) -> np.ndarray:
        """Warp a float32 image (H, W) or (H, W, C)."""
        return sample(image, self.positions, cv2.INTER_CUBIC)
