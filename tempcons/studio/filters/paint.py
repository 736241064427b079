"""Paint: a surface with absolute colours. The colours of other surfaces are relative to the skin."""

from dataclasses import dataclass, replace

import numpy as np

from tempcons.compositing.image_ops import ramp
from tempcons.compositing.layer import Arrays, Bounds
from tempcons.compositing.layers.surface import Surface
from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer, full_window

# White is this percentile of the pixels' brightest channel, in a frame that is reduced to a side of about WHITE_PX.
WHITE_PERCENTILE, WHITE_PX = 98, 128
OTHER_SKIN_RAMP = 0.2, 0.5  # log ratio of two skin colours; below this ramp they are the same skin in different light
PIGMENT_RAMP = 0.2, 0.5  # log ratio of paint to skin; below this ramp the paint is skin-coloured, like a concealer
MAX_GAIN = 8.0


def estimate_white(frame: FrameBuffer) -> float:
    """Estimate the intensity of white in a frame's light by the white-patch rule (Land 1977)."""
    step = int(np.clip(max(frame.size) // WHITE_PX, 1, min(frame.size)))
    return float(np.percentile(frame.read(full_window(frame), step).max(2), WHITE_PERCENTILE)) + 1


def skin_difference(skin_ratio: np.ndarray, white_ratio: float) -> np.ndarray:
    """Return the part (3,) of the log ratio of two faces' colours that is due to their skin, and not to the light.

    Skin counts as different only to the extent that it differs both absolutely and relative to the frame's white. A
    change of exposure alters only the former, and a lamp that comes into view only the latter.
    """
    absolute = np.log(skin_ratio)
    change = absolute - absolute.mean() + np.median([0, absolute.mean(), absolute.mean() - np.log(white_ratio)])
    return (change * ramp(np.abs(change).max(), OTHER_SKIN_RAMP)).clip(-np.log(MAX_GAIN), np.log(MAX_GAIN))


@dataclass(frozen=True)
class Paint(Surface):
    """A painted surface: ``-darken`` is the opacity, and ``brighten`` is opacity * paint colour / skin colour."""

    skin: np.ndarray  # (3,) ``Head.light`` of the painted frame
    white: float  # :func:`estimate_white` of the painted frame
    lip_inset = 0.02  # the mesh's lips end short of the mouth's opening, which would leave an unpainted rim

    def to_arrays(self) -> Arrays:
        return {**super().to_arrays(), "skin": self.skin, "white": np.array([self.white])}

    @classmethod
    def from_arrays(cls, arrays: Arrays) -> Paint:
        base = Surface.from_arrays(arrays)
        skin = Bounds(0.5, 257, (3,)).read(arrays, "skin")
        return cls(base.darken, base.brighten, base.displacement, skin, Bounds(1, 256).read(arrays, "white").item())

    def scaled(self, strength: float) -> Paint:
        """Multiply the opacity by ``strength``; texels stop changing once they are opaque."""
        factor = np.minimum(np.float32(strength), 1 / np.maximum(-self.darken.min(2, keepdims=True), 1e-3))
        return replace(self, darken=factor * self.darken, brighten=factor * self.brighten)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Surface:
        """Adapt the paint so that it keeps its colours on darker or lighter skin."""
        change = skin_difference(self.skin / head.light, self.white / estimate_white(frame))
        if not change.any():
            return super().fitted_to(head, frame)
        contrast = np.abs(np.log((self.brighten + 0.01) / (0.01 - self.darken))).max(2, keepdims=True)
        gain = np.exp(ramp(contrast, PIGMENT_RAMP) * change.astype(np.float32))
        return Surface.fitted_to(replace(self, brighten=gain * self.brighten), head, frame)
