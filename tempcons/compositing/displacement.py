"""An edit's change of shape, as a displacement of the mesh's points in head coordinates.

Lips and lids are special: an edit may scale how far they are apart, but they meet whenever the source's do.
"""

from functools import cache
from typing import NamedTuple

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.template import load_template

STIFFNESS = 12.0  # of the mesh against staying in place: how far a correction at the lips spreads
# Least and most relative change of the gaps of lips and lids: speech isn't weakened, teeth and eyes hardly stretched.
GAINS = np.array([0, -0.25, -0.25]), np.array([0.2, 0.1, 0.1])
LEAST_GAP = 0.03  # eye distances; smaller gaps say little about a relative change


class Displacement(NamedTuple):
    """What K keyframes show of an edit's change of shape."""

    offsets: np.ndarray  # (K, 468, 3) eye distances, with which no gap changes
    expressions: np.ndarray  # (K, 2) of the source (:func:`mesh.expression`)
    weights: np.ndarray  # (K,)
    gains: np.ndarray  # (3,) relative change of the gap of each of ``mesh.OPENINGS``

    @classmethod
    def none(cls) -> "Displacement":
        """No change of shape."""
        return cls(np.zeros((1, mesh.POINTS, 3)), np.zeros((1, 2)), np.ones(1), np.zeros(len(mesh.OPENINGS)))

    def scaled(self, factor: float) -> "Displacement":
        """So many times the change."""
        return self._replace(offsets=factor * self.offsets, gains=factor * self.gains)

    def of(self, points: np.ndarray) -> np.ndarray:
        """(468, 3) px by which a mesh (468, 3) moves; keyframes with a similar expression count most."""
        if not self.offsets.any() and not self.gains.any():
            return np.zeros_like(points)
        pose = load_template().pose_of(points)
        weights = self.weights / (1 + ((self.expressions - mesh.expression(points)) ** 2).sum(1)) ** 2
        offsets = np.average(self.offsets, axis=0, weights=weights)
        offsets += _spread() @ (self.gains[_pairs()[2], None] * _gaps(pose.to_head(points)))
        return pose.scale * offsets @ pose.rotation.T


def fit_displacement(sources: np.ndarray, before: np.ndarray, after: np.ndarray, weights: np.ndarray) -> Displacement:
    """From meshes (K, 468, 3) of the source and of the generator without and with the edit, and their weights (K,)."""
    template, offsets, gaps = load_template(), [], []
    for old, new in zip(before, after, strict=True):
        old, new = (template.pose_of(points).to_head(points) for points in (old, new))  # an edit doesn't turn the head
        offsets.append(new - old - _spread() @ _gaps(new - old))
        gaps.append([np.bincount(_pairs()[2], _gaps(one)[:, 1]) / np.bincount(_pairs()[2]) for one in (old, new)])
    old_gaps, new_gaps = np.average(gaps, axis=0, weights=weights)
    gains = ((new_gaps - old_gaps) / np.maximum(old_gaps, LEAST_GAP)).clip(*GAINS)
    return Displacement(np.stack(offsets), mesh.expression(sources), weights, gains)


@cache
def _pairs() -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """(P,) indices of the points on upper edges, of those opposite, and of their contour in ``mesh.OPENINGS``."""
    uppers, lowers = zip(*map(mesh.opposite_points, mesh.OPENINGS), strict=True)
    return np.concatenate(uppers), np.concatenate(lowers), np.repeat(range(len(uppers)), list(map(len, uppers)))


def _gaps(points: np.ndarray) -> np.ndarray:
    """(P, 3) from each point on an upper edge to the one opposite."""
    upper, lower, _ = _pairs()
    return points[lower] - points[upper]


@cache
def _spread() -> np.ndarray:
    """(468, P): the smoothest displacement that changes each gap by one, and no other gap."""
    template, (upper, lower, _) = load_template(), _pairs()
    skin = template.triangles[template.is_face]
    skin = skin[~np.any([np.isin(skin, contour).all(1) for contour in mesh.OPENINGS], axis=0)]
    adjacency = np.zeros((mesh.POINTS, mesh.POINTS))
    adjacency[skin, np.roll(skin, 1, axis=1)] = adjacency[np.roll(skin, 1, axis=1), skin] = 1
    energy = STIFFNESS * (np.diag(adjacency.sum(1)) - adjacency) + np.eye(mesh.POINTS)
    constraints = np.eye(mesh.POINTS)[lower] - np.eye(mesh.POINTS)[upper]
    response = np.linalg.solve(energy, constraints.T)
    return response @ np.linalg.inv(constraints @ response)
