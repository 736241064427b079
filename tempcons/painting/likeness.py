"""Whether a painted picture still shows the frame's own face. This is no face recognition.

Paint and image models leave the fine structure of eyes, nose and mouth in its place, whatever they do to its colours.
Another face has other structure, however well it is aligned and blended in.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray
from tempcons.faces import mesh
from tempcons.faces.raster import silhouette

NOSE = np.array([1, 2, 4, 48, 64, 98, 278, 294, 327])  # tip and wings
FEATURES = mesh.LEFT_EYE, mesh.RIGHT_EYE, NOSE, mesh.OUTER_LIPS
OWN_NOSE, OWN_FEATURE = 0.85, 0.8
EYES_PX = 48  # between the eyes, at most, for the comparison
DETAIL_PX, PATCH_PX = (0.7, 1.6), 2.0  # blurs between which structure is compared; over which it is


class Likeness(NamedTuple):
    """Local correlations of a picture's detail with the frame's."""

    left_eye: float
    right_eye: float
    nose: float
    mouth: float

    @property
    def is_own_face(self) -> bool:
        """Make-up often covers eyes and lips but spares the nose, which is in the middle of any pasted face."""
        return self.nose > OWN_NOSE or sum(value > OWN_FEATURE for value in self) >= 2


def measure_likeness(picture: np.ndarray, frame: np.ndarray, points: np.ndarray, scale: float) -> Likeness:
    """Of two images (H, W, 3) float32.

    Args:
        points: (468, 3) the mesh on them, with ``scale`` px per eye distance.
    """
    factor = min(1.0, EYES_PX / scale)
    small = (
        cv2.resize(gray(one), None, fx=factor, fy=factor, interpolation=cv2.INTER_AREA) for one in (picture, frame)
    )
    new, old = (blur(one, DETAIL_PX[0]) - blur(one, DETAIL_PX[1]) for one in small)
    shared, first, second = (blur(one, PATCH_PX) for one in (new * old, new**2, old**2))
    correlation = (shared + 0.01) / (np.sqrt(first * second) + 0.01 + 0.1 * (second - first).clip(0))
    weights = [np.sqrt(second) * silhouette((points[part] + 0.5) * factor - 0.5, old.shape) for part in FEATURES]
    return Likeness(*(float((weight * correlation).sum() / (weight.sum() + 1e-6)) for weight in weights))
