"""Skin smoothing by frequency separation: remove the band between the face's shape and its pores.

As in a guided filter (He, Sun and Tang, 2010), areas of high local contrast are kept. Lengths are in eye distances.
"""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import blur, mean_within
from tempcons.compositing.image_ops import gray, ramp
from tempcons.compositing.layer import Layer, Order
from tempcons.compositing.layers.surface import DARK
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front, opacity
from tempcons.faces.mesh import BROWS
from tempcons.faces.raster import fill_contours, fill_polygon, silhouette
from tempcons.video.buffer import FrameBuffer

GRID_PX = 48  # maximum samples per eye distance of the grid that smooth quantities are computed on
BLEMISH_SIGMA, PORE_SIGMA = 0.06, 0.008  # blurs that bound the removed band
# At strength 1, this fraction of the blemishes is removed, and this fraction of the pore detail is kept.
BLEMISH_REMOVED, PORES_KEPT = 0.9, 0.5
# Smoothing fades out between the relative contrasts CONTRAST_RAMP, measured in a window of CONTRAST_SIGMA.
CONTRAST_RAMP, CONTRAST_SIGMA = (0.08, 0.19), 0.035
# In the beard area, fine detail counts increasingly as hair between these multiples of the contrast of bare skin.
STRAND_RAMP = 1.3, 2.4
MIN_NOISE = 0.009  # lower bound on the pore-scale contrast of bare skin
HUE_RAMP, DARKNESS_RAMP = (0.12, 0.28), (0.45, 0.9)  # log differences from the skin colour that indicate hair
# FEATHER is the blur of the skin mask's edges. The skin may extend FOREHEAD above the mesh.
FEATHER, FOREHEAD = 0.025, 0.3
# Closed contours of mesh points.
LIDS = (
    [226, 247, 30, 29, 27, 28, 56, 190, 243, 112, 26, 22, 23, 24, 110, 25],
    [446, 467, 260, 259, 257, 258, 286, 414, 463, 341, 256, 252, 253, 254, 339, 255],
)
NOSTRILS = [129, 48, 220, 1, 440, 278, 358, 327, 2, 98]
FEATURES = *BROWS, *LIDS, NOSTRILS, mesh.OUTER_LIPS.tolist()
BEARD = [234, 123, 205, 2, 425, 352, 454]  # upper edge of the beard area
ABOVE_BEARD = [116, 117, 6, 346, 345, 280, 4, 50]  # cheekbones and nose


@dataclass(frozen=True)
class SmoothSkin(Layer):
    """Reduces blemishes and fine wrinkles; above strength 1, deeper wrinkles too."""

    order = Order.SKIN
    strength: float = 1.0

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Smooth the skin of a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        hull = points_with_forehead(head)
        grid = Viewport.around(hull, frame.size).coarse(scale, GRID_PX)
        if grid.is_tiny:
            return
        before = frame.read(grid.slices)
        unit = scale / grid.step
        source = before.astype(np.float32)
        small = grid.downsample(source)
        skin = _skin_mask(head, grid, hull, small)
        # Normalised convolution, so that brows, lips and hair don't bleed into the skin.
        weights = cv2.merge([skin + np.float32(1e-3)] * 3)
        depth = max(self.strength, 1)  # deeper wrinkles are wider, and have more contrast
        sigma = BLEMISH_SIGMA * unit * depth**0.6
        total = blur(weights, sigma)
        base = blur(small * weights, sigma) / total
        # Adding the blurred residual (Tukey's "twicing") keeps the relief of the nose.
        base += blur((small - base) * weights, sigma) / total
        detail = source - grid.upsample(base)
        pores = cv2.subtract(source, blur(source, max(PORE_SIGMA * scale, 0.6)))
        base_level = gray(base).clip(0) + 2 * DARK
        edges = np.sqrt(blur(grid.downsample(gray(detail) ** 2), CONTRAST_SIGMA * unit)) / base_level
        strands = np.sqrt(blur(grid.downsample(gray(pores) ** 2), 2 * CONTRAST_SIGMA * unit)) / base_level
        is_flat = 1 - ramp(edges / depth, CONTRAST_RAMP)
        beard = blur(beard_area(head, grid), BLEMISH_SIGMA * unit)
        bare = skin * is_flat * (1 - beard) + np.float32(1e-6)
        noise = max(float(np.average(strands, weights=bare)), MIN_NOISE)
        is_flat *= 1 - beard * ramp(strands / noise, STRAND_RAMP)
        weight = np.float32(amount * min(BLEMISH_REMOVED * self.strength, 1)) * skin * is_flat
        change = cv2.scaleAdd(pores, -PORES_KEPT, detail)
        change = cv2.multiply(change, cv2.merge([grid.upsample(weight)] * 3))
        frame.write(grid.slices, before, cv2.subtract(source, change, dtype=cv2.CV_8U))


def points_with_forehead(head: Head) -> np.ndarray:
    """Return the mesh points plus a copy of their upper outline, moved towards the hair, as (N, 3)."""
    upper = head.points[np.roll(mesh.OUTLINE, 3)][:7]
    return np.concatenate([head.points, upper - FOREHEAD * head.pose.scale * head.pose.rotation[:, 1]])


def beard_area(head: Head, grid: Viewport) -> np.ndarray:
    """Return a mask (h, w) in [0, 1] of where a beard can grow."""
    contour = [*BEARD, *mesh.OUTLINE[9:28]]
    return fill_polygon(grid.local(head.points[contour]), grid.grid)


def _skin_mask(head: Head, grid: Viewport, hull: np.ndarray, image: np.ndarray) -> np.ndarray:
    """Segment bare skin inside the hull of points (N, 3), in an image (h, w, 3) on the grid; (h, w) in [0, 1]."""
    points = grid.local(head.points)
    masks = head.masks
    unit = head.pose.scale / grid.step
    features = fill_contours(points, FEATURES, grid.grid)
    outside = np.maximum(features, 1 - silhouette(grid.local(hull), grid.grid))
    unoccluded = opacity(masks.face) * (1 - in_front(masks, glasses=True))
    skin = grid.from_crop(unoccluded, head.quad) * (1 - 2 * blur(outside, FEATHER * unit)).clip(0)
    # No parser labels beards, and some miss hair. Exclude both by their difference from the cheekbones' colour.
    colours = np.log(blur(image, FEATHER * unit) + DARK)
    cheeks = skin * fill_polygon(points[ABOVE_BEARD], grid.grid) + 1e-3 * skin
    difference = colours - mean_within(colours, cheeks)
    paler = difference[..., 2] - difference[..., 0]
    return skin * (1 - ramp(paler, HUE_RAMP)) * (1 - ramp(-gray(difference), DARKNESS_RAMP))
