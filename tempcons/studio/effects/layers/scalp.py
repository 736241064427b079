"""The scalp and background of a head that an edit has made bald.

The generator renders a good scalp, but leaves a halo and tufts where the hair stood beyond its crop or its inversion.
This layer fills them from the surrounding background and skin. Lengths are in eye distances.
"""

from dataclasses import dataclass
from typing import ClassVar

import cv2
import numpy as np

from tempcons.base.arrays import blur, mean_within
from tempcons.compositing.image_ops import disc, fill_holes, ramp
from tempcons.compositing.layer import Layer, Order
from tempcons.compositing.matting import above_ears, behind_occluders
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import MASK_PX, Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.pose import BROWS_Y
from tempcons.faces.raster import silhouette
from tempcons.faces.skull import skull_points
from tempcons.faces.template import load_template
from tempcons.video.buffer import FrameBuffer

SKULL = skull_points(33, 48)
SIDEBURNS_Y = 0.1, 0.35  # hair-coloured pixels are removed below the ears' top, down to these heights
HAIR_MARGIN = 0.3  # how far the generator's halo extends beyond the source's hair
SPARSE = 0.35  # fraction of the background that shows through short hair
SMOOTHING = 0.05  # sigma of the blur on masks that are computed from colours
# EDGE is the blur of the skull's outline. The rendered scalp may end up to RIM inside that outline.
EDGE, RIM = 0.012, 0.2


@dataclass(frozen=True)
class ScalpBackground(Layer):
    """Replaces what is left of the source's hair above the ears: outside the skull by background, inside by skin."""

    order = Order.SCALP
    stored: ClassVar = {}
    hair_colour: np.ndarray | None = None  # (3,) relative to the light on the face; None until it is fitted

    def fitted_to(self, head: Head, frame: FrameBuffer) -> ScalpBackground:
        """Measure the colour of the hair in a frame of the source."""
        crop = HeadImage.around(frame, head.points).mask_crop(head.quad)
        return ScalpBackground(mean_within(crop, head.masks.hair**8 + 1e-12) / head.light)

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Clean the scalp and the background around a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        view = Viewport.around(head.quad, frame.size, 2 * HAIR_MARGIN * scale).coarse(scale)
        if min(view.grid) < 8:
            return
        before = frame.read(view.slices)
        unit = scale / view.step
        points = view.local(head.points)
        small = view.downsample(before).astype(np.float32)
        had_hair = ramp(head.masks.hair, (0.1, 0.4))
        hair = view.from_crop(cv2.dilate(had_hair, disc(2 * round(HAIR_MARGIN * MASK_PX / 4) + 1)), head.quad)
        had_hair = view.from_crop(had_hair, head.quad)
        skull = silhouette(np.concatenate([view.local(head.pose.to_image(SKULL)), points]), view.grid)
        pose = load_template().pose_of(points)
        near_head = blur(skull, HAIR_MARGIN * unit / 2) > 0.02
        upper = above_ears(pose, view.grid)
        is_occluded = view.from_crop(in_front(head.masks, hair=False), head.quad) > 0
        known = (hair < 0.01) & ~near_head & (upper > 0) & ~is_occluded
        if not known.any():
            return
        background = fill_holes(small, known.astype(np.float32))
        # The rendered scalp can be smaller than the skull. The gap is where pixels look more like background than skin.
        is_rim = had_hair * (1 - ramp(blur(skull, RIM * unit), (0.85, 1.0)))
        gap = ramp(blur(is_rim * _is_nearer(small, background, head.light) + 1 - skull, SMOOTHING * unit), (0.35, 0.65))
        outside = blur(np.maximum(1 - skull, gap), EDGE * unit + 0.3)
        hole = blur(np.maximum(hair, near_head), 0.04 * unit) * upper
        after = before.astype(np.float32)
        if self.hair_colour is not None:
            colour = self.hair_colour * head.light
            shades = colour, colour + SPARSE * (background - colour)
            has_hair_colour = np.maximum(*(_is_nearer(small, shade, head.light) for shade in shades))
            stubble = _remaining_hair(has_hair_colour, hair, points)
            scalp = fill_holes(small, ramp(1 - outside, (0.9, 1.0)) * (1 - stubble) ** 3 * upper)
            after += view.upsample(stubble * ramp(1 - outside, (0.0, 0.1)))[..., None] * (view.upsample(scalp) - after)
            hole = np.maximum(hole, stubble)
        after += view.upsample(hole * outside)[..., None] * (view.upsample(background) - after)
        after = cv2.convertScaleAbs(before + amount * (after - before))
        frame.write(view.slices, before, behind_occluders(head, view, before, after))


def _remaining_hair(has_hair_colour: np.ndarray, near_hair: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return a feathered mask (h, w) of the hair beside a mesh (468, 3): the pixels that are in both masks (h, w).

    This hair is recognised by its colour, so it can also be removed right next to the ears.
    """
    template = load_template()
    size = near_hair.shape
    pose = template.pose_of(points)
    is_hair = near_hair * (1 - silhouette(points, size)) * has_hair_colour
    blurred = np.maximum(*(blur(is_hair, factor * SMOOTHING * pose.scale) for factor in (0.5, 1.6)))
    feathered = (2.5 * blurred).clip(0, 1)
    features = blur(silhouette(points[template.shape[:, 1] > BROWS_Y], size), EDGE * pose.scale + 0.3)
    return feathered * above_ears(pose, size, SIDEBURNS_Y) * (1 - features)


def _is_nearer(image: np.ndarray, colour: np.ndarray, other: np.ndarray) -> np.ndarray:
    """Return a soft mask (h, w) of where an image (h, w, 3) is nearer to one colour than to another."""
    to_colour = np.linalg.norm(image - colour, axis=2)
    to_other = np.linalg.norm(image - other, axis=2)
    return ramp(to_other / (to_colour + to_other + 1), (0.4, 0.6)).astype(np.float32)
