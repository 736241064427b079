"""Paint: a surface whose colours are its own, where those of other surfaces are relative to the skin."""

from __future__ import annotations

from dataclasses import dataclass, replace

import numpy as np

from tempcons.compositing.image_ops import ramp
from tempcons.compositing.surface import Surface
from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer, full_window

WHITE_PERCENTILE, WHITE_PX = 98, 128  # of a frame's brightest channel; side at which that is measured
OTHER_SKIN = 0.2, 0.5  # log ratios of two skins' colours: up to the first it is the same skin in other light
PIGMENT = 0.2, 0.5  # log ratios of paint to skin: up to the first it is skin, such as a concealer
MOST_GAIN = 8.0


def estimate_white(frame: FrameBuffer) -> float:
    """The intensity of white in a frame's light, by the white-patch rule (Land 1977)."""
    step = int(np.clip(max(frame.size) // WHITE_PX, 1, min(frame.size)))
    return float(np.percentile(frame.read(full_window(frame), step).max(2), WHITE_PERCENTILE)) + 1


@dataclass(frozen=True)
class Paint(Surface):
    """``-darken`` is the paint's opacity, and ``brighten`` its colour times that, over the skin's."""

    skin: np.ndarray  # (3,) ``Head.light`` of the painted frame
    white: float  # :func:`estimate_white` that frame

    def scaled(self, strength: float) -> Paint:
        """With ``strength`` times the opacity; what is opaque stays as it is above 1."""
        factor = np.minimum(np.float32(strength), 1 / np.maximum(-self.darken.min(2, keepdims=True), 1e-3))
        return replace(self, darken=factor * self.darken, brighten=factor * self.brighten)

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Surface:
        """With the same colours on a darker or lighter skin.

        A skin counts as another only as far as it differs both in itself and against the frame's white: a change of
        exposure alters the first alone, and a lamp that comes into view the second.
        """
        absolute = np.log(self.skin / head.light)
        relative = absolute - np.log(self.white / estimate_white(frame))
        brightness = np.median([0, absolute.mean(), relative.mean()])
        change = absolute - absolute.mean() + brightness
        change = (change * ramp(np.abs(change).max(), OTHER_SKIN)).clip(-np.log(MOST_GAIN), np.log(MOST_GAIN))
        if not change.any():
            return super().fitted_to(head, frame)
        contrast = np.abs(np.log((self.brighten + 0.01) / (0.01 - self.darken))).max(2, keepdims=True)
        gain = np.exp(ramp(contrast, PIGMENT) * change.astype(np.float32))
        return Surface(self.darken, gain * self.brighten, self.displacement).fitted_to(head, frame)
