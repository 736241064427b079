"""The background around a head that an edit has made bald.

The generator renders a good scalp, but leaves a halo and tufts where the hair stood beyond its crop or its inversion.
This layer fills that area from the surrounding background. Lengths are eye distances.
"""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, disc, fill_holes, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.head import Head
from tempcons.faces.parsing import MASK_PX
from tempcons.faces.raster import silhouette
from tempcons.video.buffer import FrameBuffer

SKULL_CENTRE, SKULL_RADII = np.array([0, -0.3, 1.15]), np.array([1.1, 1.3, 1.35])  # in head coordinates
EARS_Y = -0.45, -0.05  # the filled area fades out towards the ears
HAIR_MARGIN = 0.3  # around the source's hair, which the halo reaches
EDGE, RIM = 0.012, 0.2  # blur of the skull's outline, and how far inside it the scalp may end


def _skull_points() -> np.ndarray:
    """Return points (N, 3) on the skull's ellipsoid, in head coordinates."""
    latitude, longitude = np.meshgrid(np.linspace(0, np.pi, 33), np.linspace(0, 2 * np.pi, 48))
    sphere = [np.sin(latitude) * np.cos(longitude), np.cos(latitude), np.sin(latitude) * np.sin(longitude)]
    return SKULL_CENTRE + SKULL_RADII * np.stack(sphere, axis=2).reshape(-1, 3)


SKULL = _skull_points()


@dataclass(frozen=True)
class ScalpBackground:
    """Replaces what is left of the source's hair, above the ears and outside the skull, with background."""

    def scaled(self, strength: float) -> ScalpBackground:
        """Return the layer unchanged."""
        return self

    def fitted_to(self, head: Head, frame: FrameBuffer) -> ScalpBackground:
        """Return the layer unchanged: everything is measured per frame."""
        return self

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Clean the background around a head in its frame, with opacity ``amount`` in [0, 1]."""
        scale = head.pose.scale
        view = Viewport.around(head.quad, frame.size, 2 * HAIR_MARGIN * scale).coarse(scale)
        if min(view.grid) < 8:
            return
        before, unit = frame.read(view.slices), scale / view.step
        margin = disc(2 * round(HAIR_MARGIN * MASK_PX / 4) + 1)
        hair = view.from_crop(cv2.dilate(ramp(head.masks.hair, (0.1, 0.4)), margin), head.quad)
        outline = np.concatenate([head.pose.to_image(SKULL), head.points])
        skull = silhouette(view.local(outline), view.grid)
        rows, columns = np.indices(view.grid, np.float32)
        origin, down = view.local(head.pose.translation[None])[0], head.pose.rotation[:2, 1] / unit
        above_ears = 1 - ramp(((columns - origin[0]) * down[0] + (rows - origin[1]) * down[1]), EARS_Y)
        near_head = blur(skull, HAIR_MARGIN * unit / 2) > 0.02
        known = (hair < 0.01) & ~near_head & (above_ears > 0)
        if not known.any():
            return
        small = view.downsample(before).astype(np.float32)
        background = fill_holes(small, known.astype(np.float32))
        # The rendered scalp can be smaller than the skull. Around it lies what looks more like background than skin.
        to_skin, to_background = (np.linalg.norm(small - colours, axis=2) for colours in (head.light, background))
        is_background = ramp(to_skin / (to_skin + to_background + 1), (0.4, 0.6))
        is_rim = view.from_crop(ramp(head.masks.hair, (0.1, 0.4)), head.quad) * (
            1 - ramp(blur(skull, RIM * unit), (0.85, 1.0))
        )
        outside = np.maximum(1 - blur(skull, EDGE * unit + 0.3), is_background * is_rim)
        hole = blur(np.maximum(hair, near_head), 0.04 * unit) * above_ears * outside
        opacity = view.upsample((amount * hole).astype(np.float32))[..., None]
        after = before + opacity * (view.upsample(background) - before)
        frame.write(view.slices, before, cv2.convertScaleAbs(after))
