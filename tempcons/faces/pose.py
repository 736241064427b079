"""Head pose: the similarity transform from the head's own coordinates to an image, in weak perspective.

Head coordinates are those of the template: the origin is between the eyes, x runs to the image's right, y down and z to
the back of the head; the unit is the distance between the eyes.
"""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np


@dataclass(frozen=True)
class Pose:
    """A similarity transform: ``image = scale * rotation @ head + translation``."""

    rotation: np.ndarray  # (3, 3)
    scale: float  # px per eye distance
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


def fit_pose(shape: np.ndarray, points: np.ndarray, weights: np.ndarray) -> Pose:
    """Fit the pose that maps a shape (N, 3) onto points (N, 3), by least squares with weights (N,).

    Source: Umeyama, "Least-squares estimation of transformation parameters between two point patterns", 1991.
    """
    weights = weights / weights.sum()
    shape_mean, points_mean = weights @ shape, weights @ points
    centred = shape - shape_mean
    u, singular, vt = np.linalg.svd(((points - points_mean) * weights[:, None]).T @ centred)
    signs = np.array([1, 1, np.sign(np.linalg.det(u @ vt))])
    rotation = (u * signs) @ vt
    scale = max(float(singular @ signs / (weights @ (centred**2).sum(1))), 1e-9)
    return Pose(rotation, scale, points_mean - scale * rotation @ shape_mean)
