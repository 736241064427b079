"""Facial hair: a surface whose strands take the colour of the person's hair and brows, or a given one."""

from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import gray
from tempcons.compositing.layer import COLOUR, Arrays
from tempcons.compositing.layers.surface import NEGLIGIBLE, Surface, texels_per_eye_distance
from tempcons.compositing.viewport import estimate_softness
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.masks.wide_crop import area
from tempcons.faces.mesh import BROWS
from tempcons.faces.mesh_detection import HeadImage
from tempcons.faces.raster import fill_contours
from tempcons.studio.effects.layers.hair_mask import CERTAIN
from tempcons.studio.effects.layers.light import LUMA, black_body, estimate_light
from tempcons.video.buffer import FrameBuffer


@dataclass(frozen=True)
class FacialHair(Surface):
    """A surface with grey textures: ``-darken`` is the hair's opacity, and ``brighten`` is opacity times shading."""

    colour: np.ndarray | None = None  # (3,) sRGB in [0, 1], in white light; None for the person's own
    pigment: np.ndarray | float = 0.0  # (3,) the fitted colour, relative to the ``light`` on the face

    def to_arrays(self) -> Arrays:
        return {**super().to_arrays(), **({} if self.colour is None else {"colour": self.colour})}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> FacialHair:
        colour = COLOUR.read(arrays, "colour") if "colour" in arrays else None
        return replace(super().from_arrays(arrays), colour=colour)

    def scaled(self, strength: float) -> FacialHair:
        """Return hair that is ``strength`` times as dense, in the same colour."""
        darken = super().scaled(strength).darken
        return replace(self, darken=darken, brighten=self.brighten * darken / np.minimum(self.darken, -NEGLIGIBLE))

    def fitted_to(self, head: Head, frame: FrameBuffer) -> FacialHair:
        """Find the hair's colour in this scene's light, and make its strands no sharper than the video."""
        if self.colour is None:
            pigment = natural_colour(head, frame) / head.light
        else:
            white, has_colour = estimate_light(head, frame)
            light = 0.6 * black_body(white * head.light) / head.light + 0.4  # 40 % of the light comes from the skin
            pigment = light * (self.colour if has_colour else LUMA @ self.colour)
        sigma = min(estimate_softness(frame, head.points) / 3 * texels_per_eye_distance() / head.pose.scale, 0.8)
        return replace(self, darken=blur(self.darken, sigma), brighten=blur(self.brighten, sigma), pigment=pigment)

    def illumination(self, head: Head, blurred: np.ndarray) -> np.ndarray:
        """Shade the pigment by the brightness under it, at reduced contrast so that lips or a beard hardly show."""
        shading = np.minimum(np.arange(256) / head.light.mean(), 1.2) ** 0.75
        table = cv2.convertScaleAbs(np.outer(shading, [*(self.pigment * head.light), 0])[None])
        return cv2.LUT(cv2.merge([cv2.cvtColor(blurred, cv2.COLOR_RGBA2GRAY)] * 4), table)


def natural_colour(head: Head, frame: FrameBuffer) -> np.ndarray:
    """Return the intensities (3,) of a person's hair and brows; the less hair shows, the more the brows count."""
    crop = HeadImage.around(frame, head.points).mask_crop(head.quad) + np.float32(1)
    brows = fill_contours(head.in_masks, BROWS, crop.shape[:2])
    brows = brows * (1 - in_front(head.masks, glasses=True)) > 0.5
    hair = head.masks.hair > CERTAIN
    colours = [head.light / 4]  # if hair and brows are hidden, assume a dark beard
    weights = [NEGLIGIBLE]
    # Skin shows between the hairs, especially in the brows. So only the darkest brow pixels are used, and their mean is
    # darkened further.
    for mask, percentile, factor in ((hair, 95, 1.0), (brows, 25, 0.6)):
        pixels = crop[mask]
        if len(pixels):
            colours.append(factor * pixels[gray(pixels) <= np.percentile(gray(pixels), percentile)].mean(0))
            weights.append(np.sqrt(area(mask)))
    # Natural hair has red >= green >= blue. Enforce that order, so that a beard doesn't copy dyed hair.
    return np.minimum.accumulate(np.exp(np.average(np.log(colours), axis=0, weights=weights)))
