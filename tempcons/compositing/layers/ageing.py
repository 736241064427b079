"""Age beyond the skin of the face: grey hair, grey brows, and creases on the neck. Lengths are eye distances."""

from __future__ import annotations

from dataclasses import dataclass
from functools import cache

import cv2
import numpy as np

from tempcons.compositing.baking.effect_surface import SCATTERING, read_mask
from tempcons.compositing.image_ops import blur, gray, ramp, resized
from tempcons.compositing.layer import Order
from tempcons.compositing.layers.hair_colour import HairColour
from tempcons.compositing.layers.smooth_skin import BROWS
from tempcons.compositing.layers.surface import DARK, relief_gain
from tempcons.compositing.light import black_body
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import corners
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import opacity, visible_skin
from tempcons.faces.masks.wide_crop import WideCrop
from tempcons.faces.raster import fill_polygon
from tempcons.settings.effects import BUNDLED
from tempcons.video.buffer import FrameBuffer

NECK = np.array([0, 1.9, 0.7])  # centre of the neck's texture in head coordinates; its side is 2.4


@dataclass(frozen=True)
class Ageing(HairColour):
    """A dye that also reaches the brows, and creases the neck in proportion. All three share one parsed crop."""

    order = Order.TEXTURE
    needs_hair = False

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Age a head in its frame; ``amount`` in [0, 1] fades the change."""
        crop = WideCrop.from_frame(head, frame)
        self.dye(head, frame, crop, amount)
        _dye_brows(head, frame, self.colour * black_body(self.white * head.light), amount * self.coverage())
        _crease_neck(head, frame, crop, amount * self.coverage())


def _dye_brows(head: Head, frame: FrameBuffer, colour: np.ndarray, amount: float) -> None:
    """Mix a colour (3,) into what is darker than the skin around the brows, keeping the contrast of their hairs."""
    scale = head.pose.scale
    view = Viewport.around(head.points[np.ravel(BROWS)], frame.size, 0.12 * scale)
    if min(view.size) < 4:
        return
    before = frame.read(view.slices)
    brows = np.max([fill_polygon(view.local(head.points[brow]), view.size) for brow in BROWS], axis=0)
    brows = ramp(blur(brows, 0.03 * scale), (0.1, 0.6)) * view.from_crop(visible_skin(head.masks, True), head.quad)
    intensity = gray(before) + DARK
    smooth = blur(intensity, 0.02 * scale)
    skin = cv2.morphologyEx(smooth, cv2.MORPH_CLOSE, np.ones((round(0.3 * scale) | 1, 1), np.uint8))
    alpha = np.float32(0.8 * amount) * brows * ramp(1 - smooth / skin, (0.05, 0.55))
    shading = 0.9 * np.minimum(skin / head.light.mean(), 1) * np.minimum(intensity / smooth, 1.3) ** 2
    dyed = cv2.merge([cv2.convertScaleAbs(shading, alpha=channel) for channel in colour])
    frame.write(view.slices, before, cv2.blendLinear(dyed, before, alpha, 1 - alpha))


def _crease_neck(head: Head, frame: FrameBuffer, crop: WideCrop, amount: float) -> None:
    """Shade the bare skin below the face with a texture that follows the skull, not the jaw."""
    quad = corners(head.pose.to_image(NECK)[:2], 0.3 * (head.quad[3] - head.quad[0]))
    skin = opacity(crop.masks.skin**2 - crop.masks.face - 2 * crop.masks.occluder)
    view = Viewport.around(quad, frame.size, -0.1 * head.pose.scale)
    if min(view.size) < 4:
        return
    before = frame.read(view.slices)
    texture = _neck_texture(16 * int(np.ceil(head.pose.scale / 8)))
    relief = view.from_crop(texture, quad) * view.from_crop(np.float32(amount * relief_gain(head)) * skin, crop.quad)
    relief *= 1 - ramp(gray(before) / float(head.light.mean()), (1.2, 1.6))  # a collar; a neck lies in shadow
    factors = cv2.merge([1 + channel * relief for channel in SCATTERING])
    frame.write(view.slices, before, cv2.multiply(before, factors, dtype=cv2.CV_8U))


@cache
def _neck_texture(size: int) -> np.ndarray:
    """Return the relative change of brightness (size, size); the file's mid-grey is none."""
    return resized(read_mask(str(BUNDLED.with_name("neck.png"))).astype(np.float32) - 128 / 255, size)[..., 0]
