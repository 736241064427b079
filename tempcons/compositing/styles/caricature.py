"""Changes of proportion, such as large eyes or a small chin, as a smooth warp that follows the face mesh."""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.template import load_template

REACH = 2.2  # radii beyond which a warp moves nothing visibly
BORDER = 0.7  # eye distances
LEAST_WIDTH = 0.5  # of a warp on a face in profile, relative to a frontal one


class Warp(NamedTuple):
    """A local affine warp; lengths are eye distances, x runs away from the middle of the face and y down."""

    points: Sequence[int]  # of the mesh; their mean is the centre
    radius: tuple[float, float]
    zoom: tuple[float, float] = (1.0, 1.0)
    shift: tuple[float, float] = (0.0, 0.0)
    slant: float = 0.0  # how much the outer side rises, per eye distance
    paired: bool = False  # also applied to the mirrored points; ``points`` are then on the image's left


def reshape(frame: np.ndarray, points: np.ndarray, warps: Sequence[Warp], amount: float = 1.0) -> np.ndarray:
    """Return a copy of a frame (H, W, 3) with ``amount`` times the warps applied to the face with a mesh (468, 3)."""
    template = load_template()
    pose = template.pose_of(points)
    placed = [(warp, points[warp.points, :2].mean(0), -1) for warp in warps]
    placed += [(warp, points[template.mirror[warp.points], :2].mean(0), 1) for warp in warps if warp.paired]
    reaches = [centre + sign * REACH * pose.scale * max(warp.radius) for warp, centre, _ in placed for sign in (-1, 1)]
    view = Viewport.around(np.array(reaches), frame.shape).coarse(3 * pose.scale)
    result = frame.copy()
    if min(view.size) < 2:
        return result
    down = pose.rotation[:2, 1] / np.linalg.norm(pose.rotation[:2, 1])
    across = np.array([down[1], -down[0]]) * max(abs(pose.view[2]), LEAST_WIDTH)
    grid = np.indices(view.grid, np.float32)[::-1].transpose(1, 2, 0).copy() * view.step + (view.step - 1) / 2
    offsets = np.zeros_like(grid)
    for warp, centre, side in placed:
        axes = (pose.scale * np.array([side * across, down])).astype(np.float32)
        local = (grid - (centre - [view.left, view.top]).astype(np.float32)) @ np.linalg.inv(axes)
        weight = np.exp(-(((local * local) @ np.array(warp.radius, np.float32) ** -2) ** 1.5))
        linear = np.array([[1 / warp.zoom[0] - 1, warp.slant], [0, 1 / warp.zoom[1] - 1]], np.float32)
        offsets += weight[..., None] * ((local @ linear - np.array(warp.shift, np.float32)) @ axes)
    # The warp fades out towards the border, as nothing can be pulled in from beyond the frame.
    to_border = np.minimum(grid, np.array(view.size[::-1], np.float32) - 1 - grid)
    offsets *= amount * ramp(to_border, (0, BORDER * pose.scale))
    x, y = np.array(view.upsample_maps(offsets)) + np.indices(view.size, np.float32)[::-1]
    result[view.slices] = cv2.remap(frame[view.slices], x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
    return result
