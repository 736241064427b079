"""The face template: a mean mesh with triangles and a UV chart, extended by two rings beyond the face's outline."""

from dataclasses import dataclass
from functools import cache, cached_property

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import five_landmarks
from tempcons.faces.pose import PoseFitter, fit_pose
from tempcons.networks.weights.arrays import asset_path, load_arrays

# The rings' sizes relative to the outline. A beard extends to the first ring, and displacements end at the second.
RINGS = 1.12, 1.4
RING_DEPTH = 1e4  # depth of the rings in px, which puts them behind every part of the face
# Points whose means are the five landmarks of a detector: eyes, tip of the nose, corners of the mouth.
FIVE_POINTS = mesh.LEFT_EYE, mesh.RIGHT_EYE, [mesh.NOSE_TIP], mesh.OUTER_LIPS[:1], mesh.OUTER_LIPS[10:11]


@dataclass(frozen=True)
class Template:
    """The topology and mean shape of all meshes. N counts the 468 points and those of the rings."""

    shape: np.ndarray  # (468, 3) in head coordinates (:mod:`tempcons.faces.pose`)
    uv: np.ndarray  # (N, 2) in [0, 1]
    triangles: np.ndarray  # (F, 3) indices, with positive area in the chart
    mirror: np.ndarray  # (468,) index of each point's mirror image
    rigid: np.ndarray  # (468,) weights of the points that move with the skull

    @cached_property
    def is_face(self) -> np.ndarray:
        """A bool mask (F,) of the triangles that don't belong to the rings."""
        return self.triangles.max(axis=1) < mesh.POINTS

    @cached_property
    def pose_of(self) -> PoseFitter:
        """The function that estimates the head pose of a mesh (468, 3)."""
        return PoseFitter(self.shape, self.rigid)

    def distances_to(self, indices: np.ndarray | list[int]) -> np.ndarray:
        """Return each point's distance (468,), in eye distances, to the nearest of the points at these indices."""
        return np.linalg.norm(self.shape[:, None] - self.shape[indices], axis=2).min(1)

    def spread_points(self, first: int, count: int) -> np.ndarray:
        """Return the indices of evenly spread points, by farthest-point sampling from the index ``first``."""
        chosen = [first]
        distances = np.full(mesh.POINTS, np.inf)
        while len(chosen) < count:
            distances = np.minimum(distances, self.distances_to(chosen[-1:]))
            chosen.append(int(distances.argmax()))
        return np.array(chosen)

    def fit_to_landmarks(self, landmarks: np.ndarray) -> np.ndarray:
        """Pose the template on landmarks (5, 2) or (68, 2), and return its points (468, 3) in their pixels."""
        landmarks = five_landmarks(landmarks)
        reference = np.stack([self.shape[indices].mean(0) for indices in FIVE_POINTS])
        affine = np.linalg.lstsq(reference - reference.mean(0), landmarks - landmarks.mean(0), rcond=None)[0]
        depth_axis = np.cross(*affine.T)
        depth_axis /= max(float(np.sqrt(np.linalg.norm(depth_axis))), 1e-9)
        pose = fit_pose(reference, np.column_stack([landmarks, reference @ depth_axis]), np.ones(5))
        return pose.to_image(self.shape)


@cache
def load_template() -> Template:
    """Load the packaged template."""
    return Template(**load_arrays(asset_path("template")))


def append_rings(points: np.ndarray) -> np.ndarray:
    """Append the points of the two rings to a mesh (468, 3), which gives (N, 3)."""
    outline = points[mesh.OUTLINE]
    centre = outline.mean(0)
    rings = [centre + (outline - centre) * [size, size, 1] + [0, 0, RING_DEPTH * size] for size in RINGS]
    return np.concatenate([points, *rings])
