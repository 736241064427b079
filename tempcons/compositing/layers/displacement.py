"""An edit's change of shape, stored as a displacement of the mesh points in head coordinates.

Lips and eyelids are treated separately: an edit may scale the gap between them, but they close when the source's do.
"""

from functools import cache
from typing import NamedTuple

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.template import load_template

STIFFNESS = 12.0  # weight of smoothness; a higher value spreads a correction at the lips farther over the face
# Limits on the relative change of the gaps of lips and lids, so that speech isn't weakened and teeth and eyes are
# hardly stretched.
GAIN_LIMITS = np.array([0, -0.25, -0.25]), np.array([0.2, 0.1, 0.1])
MIN_GAP = 0.03  # smaller gaps, in eye distances, are too narrow to measure a relative change


class Displacement(NamedTuple):
    """An edit's change of shape, as measured on K reference frames."""

    offsets: np.ndarray  # (K, 468, 3) in eye distances; these leave all gaps unchanged
    expressions: np.ndarray  # (K, 2) the source's expression (:func:`mesh.expression`)
    weights: np.ndarray  # (K,)
    gains: np.ndarray  # (3,) relative change of the gap of each of ``mesh.OPENINGS``

    @classmethod
    def none(cls) -> Displacement:
        """Create a displacement that moves nothing."""
        return cls(np.zeros((1, mesh.POINTS, 3)), np.zeros((1, 2)), np.ones(1), np.zeros(len(mesh.OPENINGS)))

    @classmethod
    def from_offsets(cls, offsets: np.ndarray, gains: np.ndarray) -> Displacement:
        """Create a displacement from offsets (468, 3), whose effect on the gaps is replaced by ``gains`` (3,)."""
        return cls(_keeping_gaps(offsets)[None], np.zeros((1, 2)), np.ones(1), gains)

    def confined(self, weights: np.ndarray) -> Displacement:
        """Multiply the displacement of each point by a weight (468,) in [0, 1]."""
        offsets = np.stack([_keeping_gaps(weighted) for weighted in self.offsets * weights[:, None]])
        return self._replace(offsets=offsets, gains=self.gains * [weights[contour].mean() for contour in mesh.OPENINGS])

    def scaled(self, factor: float) -> Displacement:
        """Multiply the displacement by ``factor``."""
        return self._replace(offsets=factor * self.offsets, gains=factor * self.gains)

    def of(self, points: np.ndarray) -> np.ndarray:
        """Return the offsets (468, 3) in px for a mesh (468, 3); frames with a similar expression weigh most."""
        if not self.offsets.any() and not self.gains.any():
            return np.zeros_like(points)
        pose = load_template().pose_of(points)
        weights = self.weights / (1 + ((self.expressions - mesh.expression(points)) ** 2).sum(1)) ** 2
        offsets = np.average(self.offsets, axis=0, weights=weights)
        if self.gains.any():
            offsets += _gap_basis() @ (self.gains[_gap_pairs()[2], None] * _gaps(pose.to_head(points)))
        return pose.scale * offsets @ pose.rotation.T


def fit_displacement(sources: np.ndarray, before: np.ndarray, after: np.ndarray, weights: np.ndarray) -> Displacement:
    """Fit a displacement to meshes (K, 468, 3) of the source and of the generator before and after the edit.

    ``weights`` (K,) are the weights of the reference frames.
    """
    template = load_template()
    offsets = []
    gaps = []
    _, _, contours = _gap_pairs()
    for old, new in zip(before, after, strict=True):
        # An edit doesn't turn the head.
        old = template.pose_of(old).to_head(old)
        new = template.pose_of(new).to_head(new)
        offsets.append(_keeping_gaps(new - old))
        gaps.append([np.bincount(contours, _gaps(shape)[:, 1]) / np.bincount(contours) for shape in (old, new)])
    old_gaps, new_gaps = np.average(gaps, axis=0, weights=weights)
    gains = ((new_gaps - old_gaps) / np.maximum(old_gaps, MIN_GAP)).clip(*GAIN_LIMITS)
    return Displacement(np.stack(offsets), mesh.expression(sources), weights, gains)


@cache
def _gap_pairs() -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Return indices (P,) of the points on upper edges, their opposites, and their contour in ``mesh.OPENINGS``."""
    uppers, lowers = zip(*map(mesh.opposite_points, mesh.OPENINGS), strict=True)
    return np.concatenate(uppers), np.concatenate(lowers), np.repeat(range(len(uppers)), list(map(len, uppers)))


def _gaps(points: np.ndarray) -> np.ndarray:
    """Return the vectors (P, 3) from each point on an upper edge to its opposite."""
    upper, lower, _ = _gap_pairs()
    return points[lower] - points[upper]


def _keeping_gaps(offsets: np.ndarray) -> np.ndarray:
    """Correct offsets (468, 3) smoothly, so that they change no gap between the lips or the lids."""
    return offsets - _gap_basis() @ _gaps(offsets)


@cache
def _gap_basis() -> np.ndarray:
    """Return a basis (468, P): for each gap, the smoothest displacement that changes it by 1 and no other gap."""
    template = load_template()
    upper, lower, _ = _gap_pairs()
    skin = template.triangles[template.is_face]
    skin = skin[~np.any([np.isin(skin, contour).all(1) for contour in mesh.OPENINGS], axis=0)]
    adjacency = np.zeros((mesh.POINTS, mesh.POINTS))
    adjacency[skin, np.roll(skin, 1, axis=1)] = adjacency[np.roll(skin, 1, axis=1), skin] = 1
    energy = STIFFNESS * (np.diag(adjacency.sum(1)) - adjacency) + np.eye(mesh.POINTS)
    constraints = np.eye(mesh.POINTS)[lower] - np.eye(mesh.POINTS)[upper]
    response = np.linalg.solve(energy, constraints.T)
    return response @ np.linalg.inv(constraints @ response)
