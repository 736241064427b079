"""Changes of proportion, such as large eyes or a small chin, as a smooth warp that follows the face mesh."""

from collections.abc import Sequence
from functools import cached_property
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.template import load_template

REACH = 2.2  # radii beyond which a warp moves nothing visibly
BORDER = 0.7  # eye distances
INVERSION_STEPS = 12
LEAST_WIDTH = 0.5  # of a warp on a face in profile, relative to a frontal one


class Warp(NamedTuple):
    """A local affine warp; lengths are eye distances, x runs away from the middle of the face and y down."""

    points: Sequence[int]  # of the mesh; their mean is the centre
    radius: tuple[float, float]
    zoom: tuple[float, float] = (1.0, 1.0)
    shift: tuple[float, float] = (0.0, 0.0)
    slant: float = 0.0  # how much the outer side rises, per eye distance
    paired: bool = False  # also applied to the mirrored points; ``points`` are then on the image's left


class Caricature:
    """Warps that are placed on the face with a mesh (468, 3), in a frame of size (H, W); ``amount`` scales them."""

    def __init__(self, points: np.ndarray, size: tuple[int, ...], warps: Sequence[Warp], amount: float = 1.0) -> None:
        template = load_template()
        self.points, self.pose, self.amount = points, template.pose_of(points), amount
        self.placed = [(warp, points[warp.points, :2].mean(0), -1) for warp in warps]
        self.placed += [(warp, points[template.mirror[warp.points], :2].mean(0), 1) for warp in warps if warp.paired]
        reach = REACH * self.pose.scale
        box = [centre + sign * reach * max(warp.radius) for warp, centre, _ in self.placed for sign in (-1, 1)]
        self.view = Viewport.around(np.array(box), size).coarse(3 * self.pose.scale)

    def _offsets(self, places: np.ndarray) -> np.ndarray:
        """Return from how far away (..., 2) the pixels at ``places`` (..., 2) of the viewport are taken."""
        pose, view = self.pose, self.view
        down = pose.rotation[:2, 1] / np.linalg.norm(pose.rotation[:2, 1])
        across = np.array([down[1], -down[0]]) * max(abs(pose.view[2]), LEAST_WIDTH)
        offsets = np.zeros_like(places)
        for warp, centre, side in self.placed:
            axes = (pose.scale * np.array([side * across, down])).astype(np.float32)
            local = (places - (centre - [view.left, view.top]).astype(np.float32)) @ np.linalg.inv(axes)
            weight = np.exp(-(((local * local) @ np.array(warp.radius, np.float32) ** -2) ** 1.5))
            linear = np.array([[1 / warp.zoom[0] - 1, warp.slant], [0, 1 / warp.zoom[1] - 1]], np.float32)
            offsets += weight[..., None] * ((local @ linear - np.array(warp.shift, np.float32)) @ axes)
        # The warp fades out towards the border, as nothing can be pulled in from beyond the frame.
        to_border = np.minimum(places, np.array(view.size[::-1], np.float32) - 1 - places)
        return offsets * self.amount * ramp(to_border, (0, BORDER * pose.scale))

    @cached_property
    def _maps(self) -> np.ndarray:
        view = self.view
        grid = np.indices(view.grid, np.float32)[::-1].transpose(1, 2, 0).copy() * view.step + (view.step - 1) / 2
        return np.array(view.upsample_maps(self._offsets(grid))) + np.indices(view.size, np.float32)[::-1]

    def warp_image(self, image: np.ndarray) -> np.ndarray:
        """Return a warped copy of an image (H, W, ...)."""
        result, window = image.copy(), self.view.slices
        if min(self.view.size) >= 2:
            x, y = self._maps
            result[window] = cv2.remap(image[window], x, y, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)
        return result

    def warped_mesh(self) -> np.ndarray:
        """Return where the mesh (468, 3) lies in a warped image, by fixed-point iteration."""
        corner = np.array([self.view.left, self.view.top])
        places = original = self.points[:, :2] - corner
        for _ in range(INVERSION_STEPS):
            places = places + 0.7 * (original - self._offsets(places) - places)
        return np.column_stack([places + corner, self.points[:, 2]])


def reshape(frame: np.ndarray, points: np.ndarray, warps: Sequence[Warp], amount: float = 1.0) -> np.ndarray:
    """Return a copy of a frame (H, W, 3) with ``amount`` times the warps applied to the face with a mesh (468, 3)."""
    return Caricature(points, frame.shape, warps, amount).warp_image(frame)
