"""Keyframes: the few frames on which the generator renders an edit that is then baked onto the mesh."""

from collections.abc import Callable
from dataclasses import dataclass

import numpy as np

from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.head_sequence import HeadSequence
from tempcons.faces.raster import silhouette

PER_SCENE, PER_CLIP, FEWEST = 10, 40, 2  # keyframes; the scenes of a clip share theirs, down to the fewest
FAST = 2.0  # eye distances per second at which motion blur halves a frame's quality
FRONTAL = 0.35  # sine of the angle at which it halves too, for the first keyframe

Picture = Callable[[int, int], np.ndarray]
"""From the index of a frame and a side in px to its aligned crop, (side, side, 3) float32 from 0 to 255."""


@dataclass(frozen=True)
class Keyframes:
    """Frames of one scene, rendered without and with an edit; the best comes first."""

    geometry: Geometry
    before: Picture
    after: Picture
    size: int  # side in px up to which these have detail


def frame_quality(geometry: HeadSequence) -> np.ndarray:
    """(T,) above 0: high where the mesh is confident, the face still and uncovered, and the eyes open."""
    poses = [geometry.pose(index) for index in range(len(geometry))]
    speed = np.linalg.norm(geometry.velocity, axis=1) / [pose.scale for pose in poses]
    eyes = mesh.opening(geometry.points, mesh.LEFT_EYE) + mesh.opening(geometry.points, mesh.RIGHT_EYE)
    covered = np.array([_covered_fraction(geometry, index) for index in range(len(geometry))])
    are_open = (eyes / max(float(np.median(eyes)), 1e-6)).clip(0.1, 1)
    return (geometry.confidence + 1e-3) * are_open**2 * np.exp(-10 * covered) / (1 + (speed / FAST) ** 2)


def _covered_fraction(geometry: HeadSequence, index: int) -> float:
    occluder = geometry.masks(index).occluder
    face = silhouette(geometry.in_masks(index), occluder.shape)
    return float((face * occluder).sum() / max(face.sum(), 1))


def rank_frames(geometry: HeadSequence, count: int) -> list[int]:
    """Indices of up to ``count`` frames of a scene: the best frontal and calm one, then good ones unlike those before.

    They are chosen by farthest-point sampling in the space of pose and expression.
    """
    views = np.array([geometry.pose(index).view[:2] for index in range(len(geometry))]) / FRONTAL
    mouths, quality = mesh.expression(geometry.points), frame_quality(geometry)
    features = np.column_stack([2 * views, mouths])
    chosen = [int(np.argmax(quality / (1 + (views**2).sum(1) + mouths[:, 0] ** 2)))]
    distance = np.full(len(geometry), np.inf)
    while len(chosen) < min(count, len(geometry)):
        distance = np.minimum(distance, np.linalg.norm(features - features[chosen[-1]], axis=1))
        distance[chosen] = -1
        chosen.append(int(np.argmax(distance * quality**2)))
    return chosen


def select_keyframes(geometry: Geometry, per_scene: int = PER_SCENE) -> np.ndarray:
    """Ascending indices of the frames to render, whose number doesn't grow with the length of a scene."""
    scenes = geometry.aligned.scenes
    count = min(per_scene, max(FEWEST, PER_CLIP // len(scenes)))
    return np.sort([scene[index] for scene in scenes for index in rank_frames(geometry.select(scene), count)])
