"""A tan, or another skin tone, on the face, ears and neck alike. Lengths are in eye distances."""

from dataclasses import dataclass, field, replace
from typing import ClassVar

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import is_monochrome, ramp
from tempcons.compositing.layer import STRENGTH, Bounds, Layer, Order
from tempcons.compositing.layers.surface import DARK
from tempcons.compositing.matting import MATTE_RADIUS, matte
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.wide_crop import WideCrop
from tempcons.faces.raster import fill_contours, silhouette
from tempcons.studio.effects.table import Rgb, effect_table
from tempcons.video.buffer import FrameBuffer

# Redness is the log ratio of red to green. The tan fades in between these fractions of the face's redness, which is
# taken to be at least MIN_REDNESS.
REDNESS_RAMP, MIN_REDNESS = (0.3, 0.6), 0.05
BORDER = 0.1  # fraction of the wide crop over which the tan fades out towards its edge


@dataclass(frozen=True)
class Tan(Layer):
    """Tints all bare skin near a head."""

    order = Order.SKIN
    stored: ClassVar = {"strength": STRENGTH, "absorption": Bounds(-10, 10, (3,))}
    strength: float = 1.0
    has_colour: bool = True  # false in monochrome video
    # The log intensities of red, green and blue that the tan subtracts.
    absorption: Rgb = field(default_factory=lambda: effect_table().effects["tan"].absorption)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Tan:
        """Adapt the tan to a scene: in monochrome video it only darkens."""
        return replace(self, has_colour=not is_monochrome(WideCrop.from_frame(head, frame).pixels))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Tan the skin around a head in its frame; ``amount`` in [0, 1] fades the tan."""
        crop = WideCrop.from_frame(head, frame)
        scale = head.pose.scale
        view = Viewport.around(crop.quad, frame.size).coarse(scale)
        if view.is_tiny:
            return
        before = frame.read(view.slices)
        unit = scale / view.step
        source = before.astype(np.float32)
        to_edge = ramp(0.5 - np.abs(np.linspace(-0.5, 0.5, len(crop.pixels), dtype=np.float32)), (0, BORDER))
        skin = view.from_crop(ramp(crop.masks.face + crop.masks.skin, (0.15, 0.6)), crop.quad)
        alpha = matte(source, skin, view, scale)
        if self.has_colour:  # the parser's skin is coarse, and a tan would show on a light wall next to it
            redness = np.log((source[..., 0] + DARK) / (source[..., 1] + DARK))
            face_redness = np.log((head.light[0] + DARK) / (head.light[1] + DARK))
            is_red = ramp(redness / max(face_redness, MIN_REDNESS), REDNESS_RAMP)
            face = view.upsample(blur(silhouette(view.local(head.points), view.grid), MATTE_RADIUS * unit))
            alpha *= np.maximum(blur(is_red, 0.01 * scale), ramp(face, (0.6, 0.95)))
        openings = blur(fill_contours(view.local(head.points), mesh.OPENINGS, view.grid), 0.015 * unit)
        alpha *= view.upsample((1 - openings) * view.from_crop(np.outer(to_edge, to_edge), crop.quad))
        pigment = np.array(self.absorption, np.float32)
        absorption = amount * self.strength * (pigment if self.has_colour else np.full(3, pigment.mean()))
        frame.write(view.slices, before, cv2.convertScaleAbs(source * np.exp(-alpha[..., None] * absorption)))
