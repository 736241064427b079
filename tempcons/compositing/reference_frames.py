"""Reference frames: the few frames on which the generator renders an edit that is then baked onto the mesh."""

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

from tempcons.compositing.settings import MAX_PER_SCENE
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.head_sequence import HeadSequence
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.raster import silhouette

PER_CLIP = 40  # maximum number of reference frames in a clip, shared among its scenes
MIN_PER_SCENE = 2  # reference frames that each scene gets even when the budget is exceeded
BLUR_SPEED = 2.0  # eye distances per second at which motion blur halves a frame's quality
FRONTAL_SINE = 0.35  # sine of the head angle that halves a frame's score as the first reference frame

CropRenderer = Callable[[int, int], np.ndarray]
"""Maps a frame index and a side in px to that frame's aligned crop, (side, side, 3) float32 from 0 to 255."""


@dataclass(frozen=True)
class ReferenceFrames:
    """Frames of one scene, rendered before and after an edit, with the best frame first."""

    geometry: Geometry
    before: CropRenderer
    after: CropRenderer
    size: int  # largest side in px at which the renderers add detail


def frame_quality(geometry: HeadSequence) -> np.ndarray:
    """Score each frame, (T,) above 0: high for a confident mesh, a still and unoccluded face, and open eyes."""
    poses = [geometry.pose(index) for index in range(len(geometry))]
    speed = np.linalg.norm(geometry.velocity, axis=1) / [pose.scale for pose in poses]
    eyes = mesh.opening(geometry.points, mesh.LEFT_EYE) + mesh.opening(geometry.points, mesh.RIGHT_EYE)
    occluded = np.array([_occluded_fraction(geometry, index) for index in range(len(geometry))])
    openness = (eyes / max(float(np.median(eyes)), 1e-6)).clip(0.1, 1)
    return (geometry.confidence + 1e-3) * openness**2 * np.exp(-10 * occluded) / (1 + (speed / BLUR_SPEED) ** 2)


def _occluded_fraction(geometry: HeadSequence, index: int) -> float:
    occluder = in_front(geometry.masks(index), hair=False)
    face = silhouette(geometry.in_masks(index), occluder.shape)
    return float((face * occluder).sum() / max(face.sum(), 1))


def rank_frames(geometry: HeadSequence, count: int) -> list[int]:
    """Choose the indices of up to ``count`` frames of a scene, by farthest-point sampling over pose and expression.

    The first is the best frontal frame with a closed mouth; each further one is a good frame unlike the earlier ones.
    """
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))]) / FRONTAL_SINE
    mouths = mesh.expression(geometry.points)
    quality = frame_quality(geometry)
    features = np.column_stack([2 * views, mouths])
    chosen = [int(np.argmax(quality / (1 + (views**2).sum(1) + mouths[:, 0] ** 2)))]
    distance = np.full(len(geometry), np.inf)
    while len(chosen) < min(count, len(geometry)):
        distance = np.minimum(distance, np.linalg.norm(features - features[chosen[-1]], axis=1))
        distance[chosen] = -1
        chosen.append(int(np.argmax(distance * quality**2)))
    return chosen


def select_references(geometry: Geometry, per_scene: int = MAX_PER_SCENE) -> np.ndarray:
    """Return the ascending indices of the frames to render. Their number doesn't grow with the length of the clip."""
    scenes = list(dict.fromkeys(geometry.model_scenes))
    count = min(per_scene, max(MIN_PER_SCENE, PER_CLIP // len(scenes)))
    return np.sort([scene[index] for scene in scenes for index in rank_frames(geometry.select(scene), count)])
