"""Eye colour: the irises get another pigment, and keep their pupils and glints. Lengths are in eye distances."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import blur, mean_within, pixel_grid
from tempcons.compositing.image_ops import gray, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import visible_skin
from tempcons.faces.raster import fill_polygon
from tempcons.studio.effects.layers.dye import DyeLayer
from tempcons.studio.effects.layers.light import estimate_light
from tempcons.video.buffer import FrameBuffer

IRIS_RADIUS = 0.093  # an iris is 11.7 mm wide in nearly all adults, whose eyes are 63 mm apart
# The dye fades in beyond the pupil, and out at the iris's rim, between these distances from the centre in iris radii.
PUPIL_RAMP, RIM_RAMP = (0.3, 0.5), (0.8, 1.05)
# The dye fades in between these values of :func:`mesh.opening`. The tracker leaves a slit even between closed lids.
OPENING_RAMP = 0.024, 0.034
# The dye fades out between these brightnesses relative to white, which spares the sclera and glints.
SCLERA_RAMP = 0.4, 0.7
LID_SHADOW = 0.02  # blur of the eye's outline, along which the dye fades


@dataclass(frozen=True)
class EyeColour(DyeLayer):
    """One colour on both irises."""

    exposure: float = 1.3  # the brightness of white, relative to the light on the face

    def fitted_to(self, head: Head, frame: FrameBuffer) -> EyeColour:
        """Adapt the colour to a scene's light; in monochrome video it becomes grey."""
        white, has_colour = estimate_light(head, frame)
        return replace(self, colour=self.visible_colour(has_colour), exposure=float(white.mean()))

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Dye the irises of a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        white = self.exposure * head.light.mean()
        for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE):
            view = Viewport.around(head.points[eye], frame.size, IRIS_RADIUS * scale)
            if view.is_tiny:
                continue
            before = frame.read(view.slices)
            contour = view.local(head.points[eye])
            source = before.astype(np.float32)
            inside = fill_polygon(contour, view.size)
            brightness = gray(source)
            grid = pixel_grid(view.size)
            distance = np.linalg.norm(grid - iris_centre(brightness, contour, scale), axis=2) / (IRIS_RADIUS * scale)
            opacity = ramp(distance, PUPIL_RAMP) * (1 - ramp(distance, RIM_RAMP))
            is_sclera = ramp(brightness / white, SCLERA_RAMP)
            opacity *= ramp(blur(inside, LID_SHADOW * scale), (0.45, 0.95)) * (1 - is_sclera)
            is_open = ramp(mesh.opening(head.points, eye), OPENING_RAMP)
            opacity *= view.from_crop(visible_skin(head.masks), head.quad) * is_open
            shade = np.sqrt((brightness + 10) / (np.average(brightness, weights=opacity + 1e-9) + 10))
            dyed = shade[..., None] * white * self.colour
            after = source + (amount * self.coverage() * opacity)[..., None] * (dyed - source)
            frame.write(view.slices, before, cv2.convertScaleAbs(after))


def iris_centre(brightness: np.ndarray, contour: np.ndarray, scale: float) -> np.ndarray:
    """Return the centre (2,) of the darkest disc in an eye's contour (16, 2+), in px of an image (H, W) float32."""
    inside = fill_polygon(contour, brightness.shape) + np.float32(1e-9)
    # Remove the eye's glint, which would push the estimated centre aside.
    matt = np.minimum(brightness, blur(brightness, 0.03 * scale))
    darkness = blur(inside * (np.average(matt, weights=inside) - matt), IRIS_RADIUS * scale / 2).clip(0) ** 4
    grid = pixel_grid(brightness.shape)
    return mean_within(grid, inside * (darkness + 1e-12))
