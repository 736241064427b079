"""Signs of age other than facial wrinkles: grey hair, grey brows and a creased neck. Lengths are in eye distances."""

from dataclasses import dataclass
from functools import cache

import cv2
import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.compositing.image_ops import gray, ramp
from tempcons.compositing.layer import Order
from tempcons.compositing.layers.surface import DARK, relief_gain, shade_skin
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import corners, crop_to_source
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front, opacity
from tempcons.faces.masks.wide_crop import WideCrop
from tempcons.faces.mesh import BROWS
from tempcons.faces.raster import fill_contours
from tempcons.studio.effects.layers.hair_colour import HairColour
from tempcons.studio.effects.layers.light import black_body
from tempcons.studio.effects.table import BUNDLED
from tempcons.video.buffer import FrameBuffer

PARSED_PX = 96  # side at which the wide crop is parsed; a translucent grey needs less exact masks than a dye
NECK = np.array([0, 1.9, 0.7])  # centre of the neck's texture, a square of side 2.4, in head coordinates


@dataclass(frozen=True)
class Ageing(HairColour):
    """A hair dye that also colours the brows and creases the neck. The three steps share one parsed crop."""

    order = Order.TEXTURE
    needs_hair = False
    grid_px = 21

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Age a head in its frame; ``amount`` in [0, 1] fades the change."""
        crop = WideCrop.from_frame(head, frame, PARSED_PX)
        self.dye(head, frame, crop, amount)
        _dye_brows(head, frame, self.colour * black_body(self.white * head.light), amount * self.coverage())
        _crease_neck(head, frame, crop, amount * self.coverage())


def _dye_brows(head: Head, frame: FrameBuffer, colour: np.ndarray, amount: float) -> None:
    """Mix a colour (3,) into the brow pixels that are darker than the nearby skin, keeping their contrast."""
    scale = head.pose.scale
    view = Viewport.around(head.points[np.ravel(BROWS)], frame.size, 0.12 * scale)
    if view.is_tiny:
        return
    before = frame.read(view.slices)
    grid = view.coarse(2 * scale)
    visible = opacity(2 * head.masks.face) * (1 - in_front(head.masks, glasses=True))
    brows = fill_contours(grid.local(head.points), BROWS, grid.grid)
    brows = grid.upsample(ramp(blur(brows, 0.03 * scale / grid.step), (0.1, 0.6)) * grid.from_crop(visible, head.quad))
    intensity = gray(before) + DARK
    smooth = blur(intensity, 0.02 * scale)
    skin = cv2.morphologyEx(smooth, cv2.MORPH_CLOSE, np.ones((round(0.3 * scale) | 1, 1), np.uint8))
    alpha = np.float32(0.8 * amount) * brows * ramp(1 - smooth / skin, (0.05, 0.55))
    shading = 0.9 * (skin / float(head.light.mean())).clip(0, 1) * (intensity / smooth).clip(0, 1.3) ** 2
    dyed = cv2.merge([cv2.convertScaleAbs(shading, alpha=channel) for channel in colour])
    frame.write(view.slices, before, cv2.blendLinear(dyed, before, alpha, 1 - alpha))


def _crease_neck(head: Head, frame: FrameBuffer, crop: WideCrop, amount: float) -> None:
    """Shade the bare skin below the face with a texture that follows the skull, not the jaw."""
    quad = corners(head.pose.to_image(NECK)[:2], 0.3 * (head.quad[3] - head.quad[0]))
    skin = opacity(crop.masks.skin**2 - crop.masks.face - 2 * crop.masks.occluder)
    view = Viewport.around(quad, frame.size, -0.1 * head.pose.scale)
    if view.is_tiny:
        return
    grid = view.coarse(2 * head.pose.scale)
    skin = grid.from_crop(skin, crop.quad)
    grid, cells = grid.trimmed((skin > 0).view(np.uint8))
    if min(grid.size) < 4:
        return
    before = frame.read(grid.slices)
    texture = _neck_texture(16 * int(np.ceil(head.pose.scale / 8)))
    # A neck lies in shadow, so pixels that are much brighter than the face belong to a collar.
    is_collar = ramp(np.arange(256) / head.light.mean(), (1.2, 1.6))
    gains = (amount * relief_gain(head) * (1 - is_collar)).astype(np.float32)
    relief = cv2.warpAffine(texture, crop_to_source(quad - [grid.left, grid.top], len(texture)), grid.size[::-1])
    relief = relief * grid.upsample(skin[cells]) * cv2.LUT(cv2.cvtColor(before, cv2.COLOR_RGB2GRAY), gains)
    frame.write(grid.slices, before, shade_skin(before, relief))


@cache
def _neck_texture(size: int) -> np.ndarray:
    """Return the relative change of brightness (size, size); mid-grey in the file means no change."""
    texture = np.asarray(cv2.imdecode(np.fromfile(BUNDLED.with_name("neck.png"), np.uint8), cv2.IMREAD_GRAYSCALE))
    return resized_square((texture - np.float32(128)) / 255, size)[..., 0]
