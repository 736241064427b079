"""The finish of each style: a filter for the frame around the face, then props and proportions on the mesh."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

import cv2
import numpy as np

from tempcons.compositing.styles import frame_filters
from tempcons.compositing.styles.caricature import Caricature, Warp
from tempcons.compositing.styles.cartoon_eyes import EyeStyle, measure_eyes, paint_eyes
from tempcons.compositing.styles.cartoon_skin import paint_skin
from tempcons.compositing.styles.props import paint_ears, paint_jewellery
from tempcons.compositing.styles.wounds import paint_wounds
from tempcons.compositing.surface import visible_eyes
from tempcons.faces.crop import crop_to_source
from tempcons.faces.head import Head
from tempcons.faces.parsing import MASK_PX

Filter = Callable[[np.ndarray, float], np.ndarray]
"""See :mod:`.frame_filters`."""

CROP_PX = 512  # side of the face crop on which the filters' unit is 1 px
DETAIL_PX = 1.5  # blur: only finer detail comes from the 512-px rendering, as the clip was inverted at 256 px
LEAST_UNIT = 0.7  # px; finer lines and strokes would alias
MOST_RESHAPE = 1.5  # strength beyond which the warps would fold over

# Points of the mesh; those of pairs are on the image's left.
EYE, BROW, BROW_END, NOSE, NOSE_TIP, JAW, CHIN, FOREHEAD, TEMPLE = (
    [33, 133, 159, 145], [105], [70], [4, 98, 327], [4], [172, 136], [152], [10], [234],
)  # fmt: skip


@dataclass(frozen=True)
class Finish:
    """What a style does outside the generator. Frames are (H, W, 3) uint8."""

    filter: Filter  # the generator has learned the same for the face
    texture: Filter | None = None  # too fine for the generator, so it is applied to the face as well
    prop: Callable[[np.ndarray, Head, np.ndarray, float], None] | None = None
    warps: tuple[Warp, ...] = ()
    eyes: EyeStyle | None = None  # rendered after the warps
    sharpening: float = 0.8  # of the face, whose lines the generator renders softer than its targets have them

    def filter_frame(self, frame: np.ndarray, crop_px: float, strength: float) -> np.ndarray:
        """Return a frame in the style, given the side of the face crop in it."""
        return _filtered(frame, [self.filter, self.texture], crop_px, strength)

    def texture_face(self, crop: np.ndarray, crop_px: float, strength: float) -> np.ndarray:
        """Return a crop from the generator, sharpened and with the texture, which thus moves with the head."""
        side = min(round(crop_px), max(len(crop), CROP_PX))
        resized = cv2.resize(crop, (side, side), interpolation=cv2.INTER_AREA if side < len(crop) else cv2.INTER_CUBIC)
        return _filtered(
            resized, [partial(frame_filters.sharpen, amount=self.sharpening), self.texture], side, strength
        )

    def finish_head(self, frame: np.ndarray, head: Head, strength: float) -> np.ndarray:
        """Return a frame with the style's prop and proportions on a head."""
        if strength <= 0:
            return frame
        eyes = measure_eyes(frame, head) if self.eyes else None
        if self.eyes:
            frame = paint_skin(frame, head, min(strength, 1.0))
        if self.prop is not None:
            frame, skin = frame.copy(), self.filter(np.full((8, 8, 3), head.light / 255, np.float32), 1.0)[0, 0]
            self.prop(frame, head, 255 * skin, min(strength, 1.0))
        if not self.warps:
            return frame
        caricature = Caricature(head.points, frame.shape, self.warps, min(strength, MOST_RESHAPE))
        frame = caricature.warp_image(frame)
        if self.eyes and eyes:
            visible = visible_eyes(head.masks)
            opacity = cv2.convertScaleAbs(visible, alpha=255 * min(strength, 1.0))
            opacity = cv2.warpAffine(opacity, crop_to_source(head.quad, MASK_PX), frame.shape[1::-1])
            paint_eyes(frame, head, caricature.warped_mesh(), eyes, self.eyes, caricature.warp_image(opacity))
        return frame


def _filtered(frame: np.ndarray, filters: list[Filter | None], crop_px: float, strength: float) -> np.ndarray:
    image, weight = frame * np.float32(1 / 255), float(np.clip(strength, 0, 1))
    for apply in filter(None, filters):
        image = apply(image, max(crop_px / CROP_PX, LEAST_UNIT))
    return cv2.addWeighted(image, 255 * weight, frame, 1 - weight, 0, dtype=cv2.CV_8U)


FINISHES = {
    "sketch": Finish(frame_filters.pencil, texture=frame_filters.hatch, sharpening=1.3),
    "pixar": Finish(
        frame_filters.animated_film,
        texture=frame_filters.streamline,
        eyes=EyeStyle(0.88, 0.63, 0.06, 0.04, (1.0, 0.95, 0.95), 1.35),
        warps=(
            Warp(EYE, (0.46, 0.44), zoom=(1.25, 1.55), paired=True),
            Warp(BROW, (0.5, 0.3), shift=(0, -0.07), paired=True),
            Warp(NOSE, (0.5, 0.4), zoom=(0.8, 0.9), shift=(0, -0.03)),
            Warp(NOSE_TIP, (0.2, 0.2), zoom=(1.3, 1.25), shift=(0, -0.01)),
            Warp(TEMPLE, (0.4, 0.6), shift=(0.04, 0), paired=True),
            Warp(CHIN, (1.7, 0.55), zoom=(0.88, 1), shift=(0, -0.1)),
            Warp(FOREHEAD, (1.9, 1.5), zoom=(1.17, 1.18)),
            Warp(NOSE, (2.6, 3.0), zoom=(1.1, 1.06)),
        ),
    ),
    "princess": Finish(
        frame_filters.fairy_tale,
        prop=paint_jewellery,
        texture=frame_filters.streamline,
        eyes=EyeStyle(0.68, 0.42, 0.17, 0.3, (0.92, 0.7, 0.98), 0.75),
        warps=(
            Warp(EYE, (0.46, 0.4), zoom=(1.25, 1.45), slant=0.08, paired=True),
            Warp(BROW, (0.45, 0.28), shift=(0, -0.07), paired=True),
            Warp(NOSE, (0.42, 0.38), zoom=(0.72, 0.85)),
            Warp(JAW, (0.55, 0.6), shift=(-0.1, -0.03), paired=True),
            Warp(CHIN, (0.8, 0.55), zoom=(0.85, 1), shift=(0, -0.1)),
        ),
    ),
    "elf": Finish(
        frame_filters.forest_light,
        prop=paint_ears,
        warps=(
            Warp(EYE, (0.42, 0.3), zoom=(1.12, 1.15), slant=0.18, paired=True),
            Warp(BROW_END, (0.35, 0.25), shift=(0, -0.1), paired=True),
            Warp(NOSE, (0.4, 0.4), zoom=(0.82, 1)),
            Warp(JAW, (0.5, 0.55), shift=(-0.09, 0), paired=True),
            Warp(CHIN, (0.6, 0.45), zoom=(0.8, 1), shift=(0, 0.05)),
        ),
    ),
    "zombie": Finish(frame_filters.pallor, prop=paint_wounds, sharpening=0.4),
}
