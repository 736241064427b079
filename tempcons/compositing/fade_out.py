"""Fades a layer out where the generator can't render the source, so that the video shows the source there."""

from dataclasses import dataclass
from functools import partial

import numpy as np

from tempcons.compositing.clip_layers import Blend
from tempcons.compositing.replacement.paste import paste_feathered
from tempcons.faces.geometry import Geometry
from tempcons.faces.parts import part_masks

FADE_S = 0.2  # a part fades out over this time before it fails, and in again afterwards
MASK_PX = 128
REACH = 1.3  # a part is entirely faded within this multiple of its radius


@dataclass(frozen=True)
class FadeOut:
    """The parts of a face that have failed in some frames."""

    frame_ids: np.ndarray  # (N,) of each failure
    parts: np.ndarray  # (N,) its index among :data:`~tempcons.faces.parts.PARTS`
    fps: float

    def mask(self, geometry: Geometry, index: int) -> np.ndarray | None:
        """Return how far the layer is faded out (MASK_PX, MASK_PX) in an aligned frame's crop; None if nowhere."""
        aligned = geometry.aligned
        frame_id = aligned.frame_ids[index]
        scenes = np.searchsorted(aligned.cuts, [frame_id, *self.frame_ids], "right")
        nearness = (1 - np.abs(self.frame_ids - frame_id) / (1 + FADE_S * self.fps)).clip(0)
        nearness *= scenes[1:] == scenes[0]
        is_near = nearness > 0
        if not is_near.any():
            return None
        parts = self.parts[is_near]
        masks = part_masks(geometry.in_crop(index, MASK_PX), MASK_PX, REACH)[parts]
        return (masks * nearness[is_near, None, None]).max(0).astype(np.float32)

    def applied(self, blend: Blend, geometry: Geometry, index: int) -> Blend:
        """Return an aligned frame's blend, which leaves its faded parts as they are."""
        mask = self.mask(geometry, index)
        return blend if mask is None else partial(_blend_outside, blend, mask, geometry.aligned.quads[index])


def _blend_outside(blend: Blend, mask: np.ndarray, quad: np.ndarray, frame: np.ndarray, amount: float) -> np.ndarray:
    white = np.full((*mask.shape, 3), 255)
    faded = paste_feathered(np.zeros_like(frame), quad, white, mask) / np.float32(255)
    return np.rint(faded * frame + (1 - faded) * blend(frame, amount)).astype(np.uint8)
