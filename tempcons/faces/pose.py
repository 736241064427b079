"""Head pose: the similarity transform from the head's own coordinates to an image, in weak perspective.

Head coordinates are those of the template: the origin is between the eyes, x runs to the image's right, y down and z to
the back of the head; the unit is the distance between the eyes.
"""

from dataclasses import dataclass

import cv2
import numpy as np

BROWS_Y = -0.45  # the top of the brows, in head coordinates


@dataclass(frozen=True)
class Pose:
    """A similarity transform: ``image = scale * rotation @ head + translation``."""

    rotation: np.ndarray  # (3, 3)
    scale: float  # the distance between the eyes in px, as seen from the front
    translation: np.ndarray  # (3,) px

    def to_image(self, points: np.ndarray) -> np.ndarray:
        """Transform points (..., 3) from head coordinates to pixels."""
        return self.scale * points @ self.rotation.T + self.translation

    def to_head(self, points: np.ndarray) -> np.ndarray:
        """Transform points (..., 3) from pixels to head coordinates."""
        return (points - self.translation) @ self.rotation / self.scale

    @property
    def view(self) -> np.ndarray:
        """The camera's viewing direction (3,) in head coordinates: (0, 0, 1) for a frontal face."""
        return self.rotation[2]


class PoseFitter:
    """Fits the pose that maps a shape (N, 3) onto points, by least squares with weights (N,).

    Source: Umeyama, "Least-squares estimation of transformation parameters between two point patterns", 1991.
    """

    def __init__(self, shape: np.ndarray, weights: np.ndarray) -> None:
        weights = weights.astype(np.float64) / weights.sum(dtype=np.float64)
        self._mean = weights @ shape
        centred = shape - self._mean
        self._variance = float(weights @ (centred**2).sum(1))
        # Multiplying points by this matrix gives their covariance with the shape (three rows) and their mean (one row).
        self._moments = np.vstack([centred.T * weights, weights])

    def __call__(self, points: np.ndarray) -> Pose:
        """Return the pose for points (N, 3)."""
        moments = self._moments @ points
        singular, u, vt = cv2.SVDecomp(moments[:3].T)
        if cv2.determinant(u @ vt) < 0:  # turn a reflection into a rotation
            u[:, 2] = -u[:, 2]
            singular[2] = -singular[2]
        rotation = u @ vt
        scale = max(float(singular.sum()) / self._variance, 1e-9)
        return Pose(rotation, scale, moments[3] - scale * (rotation @ self._mean))


def fit_pose(shape: np.ndarray, points: np.ndarray, weights: np.ndarray) -> Pose:
    """Fit the pose that maps a shape (N, 3) onto points (N, 3) once; see :class:`PoseFitter`."""
    return PoseFitter(shape, weights)(points)
