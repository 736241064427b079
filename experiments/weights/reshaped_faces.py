"""Training targets with the shapes that CLIP doesn't give a face: other proportions, and another style's ears.

All images show the same person, rendered from the same code. They are therefore aligned, and a target keeps the
person's gaze, lids and mouth. Images are (CROP_PX, CROP_PX, 3) float32 in [0, 1], and ``points`` is the person's mesh.
"""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import blur, pixel_grid, sample
from tempcons.compositing.image_ops import grown, ramp
from tempcons.editing.styles.portrait import GRID
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.faces.template import load_template

NOSE, CHIN, EAR_ROOTS = [4, 5, 195], [152, 17], [234, 454]  # indices of the mesh's points
EYE_REACH, NOSE_REACH, CHIN_REACH = 0.27, 0.25, 0.55  # the sigmas of the warps around them, in eye distances
# The ears come from a band across the head. It fades in and out over these distances below their roots, in eye
# distances.
ABOVE_EARS, BELOW_EARS = (-1.15, -0.9), (0.6, 0.85)
FACE_INSET_PX, EAR_INSET_PX = 6, 12  # how far within the face's outline the two seams lie
LID_MARGIN_PX = 14  # how far the lids reach beyond the contour of an eye
SEAM_SIGMA_PX = 6.5


@dataclass(frozen=True)
class Proportions:
    """Factors on the sizes of a face's parts. They hold at a part's centre, and fade towards its surroundings."""

    eyes: float = 1.0
    nose: float = 1.0
    chin: float = 1.0


def with_proportions(image: np.ndarray, points: np.ndarray, proportions: Proportions) -> np.ndarray:
    """Magnify or shrink the parts of a face by a smooth warp."""
    eye_distance = load_template().pose_of(points).scale
    parts = (
        (mesh.LEFT_EYE, proportions.eyes, EYE_REACH),
        (mesh.RIGHT_EYE, proportions.eyes, EYE_REACH),
        (NOSE, proportions.nose, NOSE_REACH),
        (CHIN, proportions.chin, CHIN_REACH),
    )
    positions = pixel_grid(GRID)
    for indices, factor, reach in parts:
        offsets = pixel_grid(GRID) - points[indices, :2].mean(0)
        squared_distances = np.square(offsets / (reach * eye_distance)).sum(2, keepdims=True)
        positions += (1 / factor - 1) * offsets * np.exp(-squared_distances / 2)
    return sample(image, positions, cv2.INTER_LANCZOS4).clip(0, 1)


def with_face(image: np.ndarray, styled: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image with the face of ``styled``. A style from a text also changes hair and clothes."""
    return image + _face_mask(points, FACE_INSET_PX)[..., None] * (styled - image)


def with_eyes(image: np.ndarray, other: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image with the eyes and lids of another."""
    eyes = np.maximum(fill_polygon(points[mesh.LEFT_EYE], GRID), fill_polygon(points[mesh.RIGHT_EYE], GRID))
    lids = blur(grown(eyes > 0, LID_MARGIN_PX).astype(np.float32), SEAM_SIGMA_PX)
    return image + lids[..., None] * (other - image)


def with_ears(image: np.ndarray, eared: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image that shows ``eared`` beside the face, at the height of the ears."""
    left, right = (points[eye, :2].mean(0) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE))
    x, y = (right - left) / np.linalg.norm(right - left)
    offsets = pixel_grid(GRID) - points[EAR_ROOTS, :2].mean(0)
    below = offsets @ [-y, x] / load_template().pose_of(points).scale
    band = ramp(below, ABOVE_EARS) * (1 - ramp(below, BELOW_EARS))
    opacity = band.astype(np.float32) * (1 - _face_mask(points, EAR_INSET_PX))
    return image + opacity[..., None] * (eared - image)


def _face_mask(points: np.ndarray, inset: int) -> np.ndarray:
    inner = grown(silhouette(points, GRID) > 0.5, -inset)
    return blur(inner.astype(np.float32), SEAM_SIGMA_PX)
