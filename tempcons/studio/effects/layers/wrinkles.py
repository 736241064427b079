"""Wrinkle removal: creases and folds are filled up to the skin around them, and the pores stay.

A morphological closing finds what is darker than both of its sides. Lengths are in eye distances.
"""

from dataclasses import dataclass
from typing import ClassVar

import cv2
import numpy as np

from tempcons.base.arrays import blur, masked_blur, mean_within
from tempcons.compositing.image_ops import disc, gray, ramp
from tempcons.compositing.layer import FLAG, STRENGTH, Layer, Order
from tempcons.compositing.layers.surface import DARK
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.raster import fill_contours, fill_polygon, silhouette
from tempcons.studio.effects.layers.smooth_skin import ABOVE_BEARD, beard_area, points_with_forehead
from tempcons.video.buffer import FrameBuffer

GRID_PX = 48  # maximum samples per eye distance of the grid that smooth quantities are computed on
# Folds up to FOLD_WIDTH are filled. Bright spots up to STUD_WIDTH, such as piercings, don't count as skin.
FOLD_WIDTH, STUD_WIDTH = 0.2, 0.11
# The blur FORM_SIGMA keeps the shape of the face, and the wider TONE_SIGMA keeps only the skin's mean tone.
FORM_SIGMA, TONE_SIGMA = 0.055, 0.16
TONE_KEPT = 0.6  # filling wrinkles brightens the skin; this fraction of the brightening is undone
PORE_SIGMA = 0.012  # pores are finer than this blur
PORE_CONTRAST = 0.045  # fine detail up to this log intensity is kept; stronger detail is a wrinkle
REMOVED = 0.94  # fraction of a wrinkle's depth that is removed at strength 1
FEATHER = 0.025
EYE_MARGIN = 0.035  # margin around the eyes that is left unchanged, to keep the lashes
# The contour of the nose. It is left unchanged, because the sides of the nostrils look like folds.
NOSE = [129, 209, 198, 236, 197, 456, 420, 429, 358, 327, 326, 2, 97, 98]
# A spot counts as jewellery or a mark as its log brightness or hue differs from the nearby skin by these amounts.
BRIGHT_RAMP, HUE_RAMP = (0.16, 0.3), (0.13, 0.24)
# An area counts as a beard as it gets paler, darker or rougher than the cheeks by these log differences.
BEARD_PALENESS_RAMP, BEARD_DARKNESS_RAMP = (0.1, 0.25), (0.6, 1.0)
BEARD_ROUGHNESS_RAMP, MIN_ROUGHNESS = (0.45, 0.75), 0.008


@dataclass(frozen=True)
class WrinkleRemoval(Layer):
    """Removes wrinkles, folds and bags under the eyes."""

    order = Order.SKIN
    stored: ClassVar = {"strength": STRENGTH, "may_have_beard": FLAG}
    strength: float = 1.0
    may_have_beard: bool = True  # if false, rough skin counts as a beard only where it is paler than the cheeks

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Fill the wrinkles of a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        hull = points_with_forehead(head)
        grid = Viewport.around(hull, frame.size, FEATHER * scale).coarse(scale, GRID_PX)
        if grid.is_tiny:
            return
        before = frame.read(grid.slices)
        unit = scale / grid.step
        source = np.log(before + np.float32(DARK))
        small = grid.downsample(source)
        pores = gray(source - blur(source, max(PORE_SIGMA * scale, 0.7)))
        skin = _bare_skin(head, grid, hull, small, grid.downsample(np.abs(pores)), self.may_have_beard)
        # Replace all but the skin with the skin's tone. Otherwise the closing would spread teeth or a light background
        # onto the skin.
        tone = masked_blur(small, skin, TONE_SIGMA * unit)
        known = tone + cv2.merge([skin] * 3) * (small - tone)
        # Closing at a fixed resolution keeps the disc's size from stepping as the face moves.
        fixed = cv2.resize(known, None, fx=GRID_PX / unit, fy=GRID_PX / unit)
        closed = cv2.morphologyEx(blur(fixed, 0.7), cv2.MORPH_CLOSE, disc(round(FOLD_WIDTH * GRID_PX) | 1))
        closed = cv2.morphologyEx(closed, cv2.MORPH_OPEN, disc(round(STUD_WIDTH * GRID_PX) | 1))
        smooth = masked_blur(cv2.resize(closed, grid.grid[::-1]), skin, FORM_SIGMA * unit)
        smooth -= TONE_KEPT * (masked_blur(smooth, skin, TONE_SIGMA * unit) - tone)

        target = grid.upsample(smooth) + (pores / (1 + (pores / PORE_CONTRAST) ** 4))[..., None]
        weight = skin * (1 - _ornaments(small - smooth, unit))
        weight = grid.upsample(np.float32(amount * (1 - (1 - REMOVED) ** self.strength)) * weight)
        after = np.exp(source + cv2.merge([weight] * 3) * (target - source)) - DARK
        frame.write(grid.slices, before, cv2.convertScaleAbs(after.clip(0)))


def _bare_skin(
    head: Head, grid: Viewport, hull: np.ndarray, colours: np.ndarray, roughness: np.ndarray, may_have_beard: bool
) -> np.ndarray:
    """Segment the skin (h, w) without features and beard, given log colours (h, w, 3) and their finest contrast."""
    points = grid.local(head.points)
    masks = head.masks
    unit = head.pose.scale / grid.step
    features = fill_contours(points, (*mesh.BROWS, NOSE, mesh.OUTER_LIPS), grid.grid)
    eyes = fill_contours(points, (mesh.LEFT_EYE, mesh.RIGHT_EYE), grid.grid)
    outside = np.maximum(features, 1 - silhouette(grid.local(hull), grid.grid))
    skin = (1 - 2 * blur(outside, FEATHER * unit)).clip(0) * (1 - 6 * blur(eyes, EYE_MARGIN * unit)).clip(0)
    skin *= grid.from_crop(1 - in_front(masks, glasses=True), head.quad)
    cheeks = skin * (fill_polygon(points[ABOVE_BEARD], grid.grid) + 1e-3)
    cheek_colour = mean_within(colours, cheeks)
    difference = masked_blur(colours, skin, 2 * FEATHER * unit) - cheek_colour  # too blurred to show a crease
    paleness = difference[..., 2] - difference[..., 0]
    is_paler = ramp(paleness + 0.1 * gray(difference).clip(max=0), BEARD_PALENESS_RAMP)
    is_darker = ramp(-gray(difference), BEARD_DARKNESS_RAMP)
    # The geometric mean is high only where there is contrast everywhere: in a beard, but not between wrinkles.
    density = masked_blur(np.log(roughness + MIN_ROUGHNESS), skin, 3 * FEATHER * unit)
    is_rough = ramp(density - mean_within(density, cheeks), BEARD_ROUGHNESS_RAMP)
    is_rough *= 1 if may_have_beard else ramp(paleness, (-0.02, 0.03))  # dense wrinkles are redder than the cheeks
    skin *= 1 - is_rough * blur(beard_area(head, grid), 2 * FEATHER * unit)
    return skin * (1 - is_paler * ramp(-gray(difference), (-0.05, 0.1))) * (1 - is_darker)


def _ornaments(detail: np.ndarray, unit: float) -> np.ndarray:
    """Return a mask (h, w) of what is brighter than skin or has another hue, given the log detail (h, w, 3)."""
    brightness = gray(detail)
    tint = detail - brightness[..., None]
    is_crease = (brightness < 0) * (tint[..., 0] > tint[..., 2])  # darker and redder
    hue = np.linalg.norm(tint, axis=2) + np.where(is_crease, 0.8, 0.15) * brightness.clip(max=0)
    is_ornament = np.maximum(ramp(brightness, BRIGHT_RAMP), ramp(hue, HUE_RAMP))
    return (5 * blur(is_ornament, FEATHER * unit)).clip(0, 1)
