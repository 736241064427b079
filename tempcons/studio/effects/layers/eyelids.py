"""Closed eyes: the person's own upper lids are drawn down, with their lashes. Lengths are in eye distances."""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import blur, mean_within, pixel_grid, sample
from tempcons.compositing.image_ops import gray, ramp
from tempcons.compositing.layer import Layer, Order
from tempcons.compositing.layers.surface import DARK
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.raster import fill_polygon
from tempcons.video.buffer import FrameBuffer

LASHES = 0.035  # height of the lid's edge, which moves without being stretched
LID = 0.12  # height of the skin above the eye that is stretched over it
OVERLAP = 0.022  # how far the lid closes beyond the mesh's lower lid, which can lie a little too high
CORNER = 0.05  # how far the lid extends beyond the mesh's corners of the eye
SKIN_MARGIN = 0.2  # width of the skin around an eye from which the lid's colour is measured
FLATTENING = 0.8  # fraction of the lid's creases and shadows that stretching removes
# The dark line where the lids meet has this standard deviation, and removes this fraction of the brightness.
LASH_LINE, LASH_DARKNESS = 0.012, 0.55


@dataclass(frozen=True)
class ClosedEyes(Layer):
    """Closes both eyes. A strength below 1 closes them partly."""

    order = Order.EYELIDS
    strength: float = 1.0

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Lower the lids of a head in its frame by the fraction ``amount`` in [0, 1]."""
        for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE):
            _lower_lid(head, frame, head.points[eye], min(amount * self.strength, 1.0))


def _lower_lid(head: Head, frame: FrameBuffer, contour: np.ndarray, amount: float) -> None:
    scale = head.pose.scale
    view = Viewport.around(contour, frame.size, SKIN_MARGIN * scale)
    if view.is_tiny:
        return
    down = head.pose.rotation[:2, 1] / np.linalg.norm(head.pose.rotation[:2, 1])
    axes = np.array([[down[1], -down[0]], down]).T / scale
    points = view.local(contour)[:, :2]
    grid = pixel_grid(view.size)
    x, y = np.moveaxis(grid @ axes, 2, 0)
    upright = points @ axes
    half = len(contour) // 2
    upper = _curve(upright[: half + 1], x)
    lower = _curve(np.vstack([upright[half:], upright[:1]]), x)
    left = upright[:, 0].min()
    right = upright[:, 0].max()
    inside = ramp(np.minimum(x - left, right - x), (-CORNER, 0.0))
    drop = amount * inside * ((lower - upper).clip(0) + OVERLAP)
    top = upper - LID
    edge = upper + drop
    stretched = ((y - top) / (edge - LASHES - top)).clip(0, 1)
    positions = (grid - (scale * drop * stretched)[..., None] * down).astype(np.float32)
    before = frame.read(view.slices)
    source = before.astype(np.float32)
    lid = sample(source, positions)

    skin = 1 - ramp(blur(fill_polygon(points, view.size), 0.05 * scale), (0.02, 0.15))
    skin *= ((y > top) * (gray(source) + DARK) ** 2).astype(np.float32)  # brows and shadows count little
    tone = mean_within(source, skin + 1e-6).astype(np.float32)
    dome = inside * ramp(drop, (0.0, 0.08)) * np.sin(np.pi * ((y - top) / (edge - top)).clip(0, 1)) ** 1.5
    lid += (FLATTENING * dome)[..., None].astype(np.float32) * (tone - lid)
    lid *= 1 - (LASH_DARKNESS * amount * inside * np.exp(-(((y - edge + LASH_LINE) / LASH_LINE) ** 2) / 2))[..., None]
    visible = view.from_crop(visible_skin(head.masks, glasses=True), head.quad)
    opacity = visible * ramp(edge - y, (-1 / scale, 0.5 / scale))
    frame.write(view.slices, before, cv2.convertScaleAbs(source + opacity[..., None] * (lid - source)))


def _curve(points: np.ndarray, x: np.ndarray) -> np.ndarray:
    """Return the height of a polyline (K, 2) at ``x``. Beyond its ends, the height stays constant."""
    order = points[:, 0].argsort()
    return np.interp(x, *points[order].T)
