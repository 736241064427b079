"""Smoother skin by frequency separation: what is finer than the face's shape and coarser than pores is removed.

As in a guided filter (He, Sun and Tang, 2010), places of high local contrast are left alone. Lengths are eye distances.
"""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray, ramp
from tempcons.compositing.surface import COVERS, DARK
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, silhouette
from tempcons.video.buffer import FrameBuffer

GRID_PX = 48  # points across an eye distance, at most, of the grid for all that is smooth
BLEMISH, PORE = 0.06, 0.008  # blurs
REMOVED, PORES_KEPT = 0.75, 0.55  # fractions at strength 1: of blemishes; of what is finer than a pore
CONTRAST, CONTRAST_BLUR = (0.06, 0.17), 0.035  # local relative deviation over which structure comes to stay; its window
STRANDS = 1.3, 2.4  # where a beard may grow: the same of what is finer than a pore, over that of bare skin
LEAST_NOISE = 0.009  # of bare skin
OTHER_HUE, DARKER = (0.12, 0.28), (0.45, 0.9)  # log differences from the skin's colour over which a place is hair
FEATHER, FOREHEAD = 0.025, 0.3  # blur of the edges of features; how far skin may reach above the mesh
# Closed contours of mesh points.
BROWS = [70, 63, 105, 66, 107, 55, 65, 52, 53, 46], [300, 293, 334, 296, 336, 285, 295, 282, 283, 276]
LIDS = (
    [226, 247, 30, 29, 27, 28, 56, 190, 243, 112, 26, 22, 23, 24, 110, 25],
    [446, 467, 260, 259, 257, 258, 286, 414, 463, 341, 256, 252, 253, 254, 339, 255],
)
NOSTRILS = [129, 48, 220, 1, 440, 278, 358, 327, 2, 98]
FEATURES = *BROWS, *LIDS, NOSTRILS, mesh.OUTER_LIPS.tolist()
BEARD = [234, 123, 205, 2, 425, 352, 454]  # its upper edge
ABOVE_BEARD = [116, 117, 6, 346, 345, 280, 4, 50]  # cheekbones and nose


@dataclass(frozen=True)
class SmoothSkin:
    """Fewer blemishes and fine wrinkles; above strength 1, deeper ones go too."""

    strength: float = 1.0

    def scaled(self, strength: float) -> SmoothSkin:
        """So many times as strong."""
        return SmoothSkin(strength * self.strength)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> SmoothSkin:
        """The same: all is measured in each frame."""
        return self

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Smooth the skin of a head in its frame; ``amount`` in [0, 1] fades it."""
        scale, reach = head.pose.scale, _with_forehead(head)
        view = Viewport.around(reach, frame.size)
        grid = Viewport(view.left, view.top, view.size, int(np.ceil(scale / GRID_PX)))
        if min(grid.grid) < 4:
            return
        before, unit = frame.read(view.slices), scale / grid.step
        source = before.astype(np.float32)
        small = _on_grid(source, grid)
        skin = _skin_mask(head, grid, reach, small)
        # Normalised convolution, so that brows, lips and hair don't bleed into the skin.
        weights = cv2.merge([skin + np.float32(1e-3)] * 3)
        total = blur(weights, BLEMISH * unit)
        base = blur(small * weights, BLEMISH * unit) / total
        base += blur((small - base) * weights, BLEMISH * unit) / total  # Tukey's twicing: the nose keeps its relief
        detail = source - grid.upsample(base)
        pores = cv2.subtract(source, blur(source, max(PORE * scale, 0.6)))
        edges, strands = (
            np.sqrt(blur(_on_grid(gray(band) ** 2, grid), window * unit)) / (gray(base).clip(0) + 2 * DARK)
            for band, window in ((detail, CONTRAST_BLUR), (pores, 2 * CONTRAST_BLUR))
        )
        is_plain = 1 - ramp(edges / max(self.strength, 1) ** 0.5, CONTRAST)
        beard = blur(_beard_area(head, grid), BLEMISH * unit)
        bare = skin * is_plain * (1 - beard) + np.float32(1e-6)
        noise = max(float(np.average(strands, weights=bare)), LEAST_NOISE)
        is_plain *= 1 - beard * ramp(strands / noise, STRANDS)
        weight = np.float32(amount * min(REMOVED * self.strength, 1)) * skin * is_plain
        change = cv2.scaleAdd(pores, -PORES_KEPT, detail)
        change = cv2.multiply(change, cv2.merge([grid.upsample(weight)] * 3))
        frame.write(view.slices, before, cv2.subtract(source, change, dtype=cv2.CV_8U))


def _with_forehead(head: Head) -> np.ndarray:
    """(N, 3) the mesh, and its upper outline moved towards the hair."""
    upper = head.points[np.roll(mesh.OUTLINE, 3)[:7]]
    return np.concatenate([head.points, upper - FOREHEAD * head.pose.scale * head.pose.rotation[:, 1]])


def _beard_area(head: Head, grid: Viewport) -> np.ndarray:
    """(h, w) in [0, 1]: where a beard may grow."""
    return fill_polygon(grid.local(head.points[[*BEARD, *mesh.OUTLINE[9:28]]]), grid.grid)


def _on_grid(image: np.ndarray, grid: Viewport) -> np.ndarray:
    """(h, w, ...) the means of an image (H, W, ...) in the cells of a viewport's grid."""
    (height, width), (rows, columns) = grid.size, grid.grid
    padded = cv2.copyMakeBorder(image, 0, rows * grid.step - height, 0, columns * grid.step - width, cv2.BORDER_REFLECT)
    return cv2.resize(padded, (columns, rows), interpolation=cv2.INTER_AREA)


def _skin_mask(head: Head, grid: Viewport, reach: np.ndarray, image: np.ndarray) -> np.ndarray:
    """(h, w) in [0, 1]: bare skin within the hull of points (N, 3), in an image (h, w, 3) on the grid."""
    points, masks, unit = grid.local(head.points), head.masks, head.pose.scale / grid.step
    features = np.max([fill_polygon(points[contour], grid.grid) for contour in FEATURES], axis=0)
    outside = np.maximum(features, 1 - silhouette(grid.local(reach), grid.grid))
    uncovered = ramp(masks.face, COVERS) * (1 - ramp(masks.hair + masks.occluder + masks.glasses, COVERS))
    skin = grid.from_crop(uncovered, head.quad) * (1 - 2 * blur(outside, FEATHER * unit)).clip(0)
    # No mask knows beards, and some know little of hair: these differ in colour from the cheekbones.
    colours = np.log(blur(image, FEATHER * unit) + DARK)
    sample = (skin * fill_polygon(points[ABOVE_BEARD], grid.grid) + 1e-3 * skin).ravel()
    difference = colours - sample @ colours.reshape(-1, 3) / (sample.sum() + np.float32(1e-6))
    paler = difference[..., 2] - difference[..., 0]
    return skin * (1 - ramp(paler, OTHER_HUE)) * (1 - ramp(-gray(difference), DARKER))
