"""The base class of the layers that put one colour on a part of the head: lipstick, eye colour and hair colour."""

import logging
from dataclasses import dataclass, field
from typing import ClassVar

import numpy as np

from tempcons.compositing.layer import COLOUR, STRENGTH, Layer
from tempcons.studio.effects.layers.light import LUMA

log = logging.getLogger(__name__)


@dataclass(frozen=True)
class DyeLayer(Layer):
    """A colour that is applied in translucent coats."""

    stored: ClassVar = {"colour": COLOUR, "coats": STRENGTH}
    coat_opacity: ClassVar = 0.8
    colour: np.ndarray  # (3,) sRGB in [0, 1], in white light
    coats: float = 1.0
    _warnings: set[str] = field(default_factory=set, compare=False, init=False)

    def coverage(self, uptake: float = 1.0) -> float:
        """Return the opacity of all coats together. ``uptake`` multiplies their number."""
        return 1 - (1 - self.coat_opacity) ** (self.coats * uptake)

    def visible_colour(self, has_colour: bool) -> np.ndarray:
        """Return the dye's colour (3,), or a grey of the same brightness for a video without colour."""
        return self.colour if has_colour else np.full(3, LUMA @ self.colour)

    def warn_once(self, message: str) -> None:
        """Log a warning, unless this layer has logged it before."""
        if message not in self._warnings:
            self._warnings.add(message)
            log.warning(message)
