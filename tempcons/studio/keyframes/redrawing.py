"""Undo the small movements that an image model makes when it redraws a person: a shifted face, or closed lips."""

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, pixel_grid, sample, shrunk, size_of
from tempcons.compositing.image_ops import ramp
from tempcons.compositing.keyframe_flow import correspond, follow, spread, structure
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.raster import rasterise
from tempcons.faces.template import load_template

FLOW_EYES_PX, FLOW_PX = 48, 480  # the flow's resolution: at most this eye distance, and this longer side
# The warp fades in over this range of the flow's length, in the flow's pixels. A smaller warp would only add blur.
MOVED_RAMP = 0.3, 0.6
# Over this range of the change of intensity, a part starts to count as new, even if it has the old shape.
RECOLOURED_RAMP = 6.0, 12.0
MIN_LIP_MOTION = 0.025  # the lips are warped if their gap has changed by this many eye distances
LIP_REACH = 0.0, 0.45  # the warp fades out over this distance from the lips, in eye distances


def is_redrawn(picture: np.ndarray, frame: np.ndarray, points: np.ndarray) -> bool:
    """Return whether hardly any texture around a mesh has the frame's exact values, which painting would leave."""
    head = Viewport.around(points, frame.shape, 0.2 * np.ptp(points[:, 1])).slices
    picture, frame = picture[head], frame[head]
    is_textured = channel_max(cv2.morphologyEx(frame, cv2.MORPH_GRADIENT, np.ones((3, 3)))) > 4
    difference = channel_max(cv2.absdiff(picture, frame))
    return bool((difference[is_textured] < 0.5).sum() < 0.25 * is_textured.sum())


def undo_redrawing(picture: np.ndarray, frame: np.ndarray, points: np.ndarray, scale: float) -> np.ndarray:
    """Warp a picture (H, W, 3) float32 onto its frame, whose mesh (468, 3) has ``scale`` px per eye distance.

    The warp comes from what both show alike. What is new moves with its surroundings.
    """
    if not is_redrawn(picture, frame, points):
        return picture
    factor = min(1, FLOW_EYES_PX / scale, FLOW_PX / max(frame.shape))
    size = frame.shape[1::-1]
    small = [shrunk(image, factor) for image in (frame, picture)]
    old = structure(small[0])
    flow, visible = correspond(old, structure(small[1]))
    moved = sample(small[1], pixel_grid(old.shape) + flow)
    new = structure(moved)
    recoloured = blur(channel_max(cv2.absdiff(moved, small[0])), 4)
    alike = ramp(2 * blur(old * new, 4) / (blur(old**2 + new**2, 4) + 0.003), (0.8, 0.92))
    weights = visible * alike * (1 - ramp(cv2.dilate(recoloured, np.ones((7, 7))), RECOLOURED_RAMP))
    outlying = np.linalg.norm(flow - spread(flow, weights, 300.0), axis=2)
    flow = spread(flow, weights / (1 + outlying**4), 10.0)
    flow *= ramp(np.linalg.norm(flow, axis=2, keepdims=True), MOVED_RAMP)
    field = pixel_grid(frame.shape) + cv2.resize(flow / factor, size)
    moved = sample(picture, field, cv2.INTER_CUBIC).clip(0, 255)
    if (lips := _lip_flow(moved, frame, points, scale)) is None:
        return moved
    return sample(picture, follow(field, lips), cv2.INTER_CUBIC).clip(0, 255)


def mesh_motion(picture: np.ndarray, frame: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Fit the mesh in both images, starting from ``points``, and return its offsets (468, 3) from frame to picture."""
    window = mesh.face_window(points)
    old = mesh.predict(frame.astype(np.uint8), window)[0]
    new = mesh.predict(picture.astype(np.uint8), window)[0]
    return new - old


def _lip_flow(picture: np.ndarray, frame: np.ndarray, points: np.ndarray, scale: float) -> np.ndarray | None:
    """Return the flow from the frame's lips to the picture's, or None if the mouth is as wide open in both."""
    motion = mesh_motion(picture, frame, points)[:, :2]
    upper, lower = mesh.opposite_points(mesh.INNER_LIPS)
    if np.linalg.norm((motion[upper] - motion[lower]).mean(0)) < MIN_LIP_MOTION * scale:
        return None
    # Each lip moves as a whole with its inner edge, so that lips which were drawn fuller stay so.
    template = load_template()
    distances = np.linalg.norm(template.shape[:, None] - template.shape[mesh.INNER_LIPS], axis=2)
    motion = motion[mesh.INNER_LIPS][distances.argmin(1)]
    distance = distances.min(1)
    raster = rasterise(points, template.triangles[template.is_face], size_of(frame))
    return blur(raster.interpolate(motion * (1 - ramp(distance, LIP_REACH))[:, None]), 0.015 * scale)
