"""The face in a restyled keyframe.

A keyframe rarely shows teeth or closed lids, so these are taken from each frame and recoloured to match the style.
"""

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import distance_to, fill_holes, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.raster import fill_polygon

# The mouth's inside fades in as the gap between the lips changes by these fractions of the face's height.
OPENING_RAMP = 0.003, 0.02
CLOSING_RAMP = 0.15, 0.6  # closed lids fade in as the gap between the lids shrinks by these fractions
LID_MARGIN = 0.11  # width of the skin around a closed eye that is taken from the frame, in eye distances


@dataclass(frozen=True)
class DrawnFace:
    """The meshes and colours of a restyled face. Meshes are (468, 3), in the keyframe's pixels."""

    points: np.ndarray  # the mesh of the unedited keyframe
    drawn: np.ndarray  # the mesh of the restyled picture, which may have larger eyes or different lips
    colours: np.ndarray  # (3, 4) affine map from a frame's colours to the style's
    weight: float  # opacity in [0, 1] of the recoloured mouth and lids; at 0, the image analogy alone renders them

    def movements(self, head: Head) -> np.ndarray:
        """Return three weights in [0, 1]: how far the lips have moved since the keyframe, and each eye has closed."""
        before = np.array([mesh.opening(self.points, part) for part in mesh.OPENINGS])
        after = np.array([mesh.opening(head.points, part) for part in mesh.OPENINGS])
        closing = ramp(1 - after[1:] / (before[1:] + 1e-3), CLOSING_RAMP)
        return np.append(ramp(np.abs(after[:1] - before[:1]), OPENING_RAMP), closing)

    def lids(self, head: Head, view: Viewport) -> np.ndarray:
        """Return a soft mask (h, w) of closed eyes. Warping alone would leave a slit through which the iris shows."""
        weight = np.zeros(view.grid, np.float32)
        margin = LID_MARGIN * head.pose.scale / view.step
        for eye, closing in zip(mesh.OPENINGS[1:], self.movements(head)[1:], strict=True):
            if closing > 0:
                inside = np.zeros(view.grid, np.uint8)
                cv2.fillPoly(inside, [view.local(head.points[eye, :2]).round().astype(np.int32)], [1])
                near = 1 - ramp(distance_to(inside > 0) / margin, (0.5, 1.5))
                weight = np.maximum(weight, np.float32(closing**2) * near)
        return weight

    def render(self, image: np.ndarray, head: Head, frame: np.ndarray) -> None:
        """Put the mouth's inside and closed lids of a frame (H, W, 3) uint8 into its restyled image, float32."""
        box = Viewport.around(head.points[np.concatenate(mesh.OPENINGS)], frame.shape, 3 * LID_MARGIN * head.pose.scale)
        if not min(box.size) or not self.weight:
            return
        part = image[box.slices]
        recoloured = cv2.transform(frame[box.slices].astype(np.float32), self.colours)
        inside = blur(fill_polygon(box.local(head.points[mesh.INNER_LIPS]), box.size), 0.012 * head.pose.scale)
        opacity = self.weight * (1 - box.from_crop(in_front(head.masks, hair=False), head.quad))
        part += (opacity * inside * self.movements(head)[0])[..., None] * (recoloured - part)
        if (lids := self.lids(head, box)).any():  # closed lids are matched to the colour of the skin around them
            correction = fill_holes(part - recoloured, (lids == 0).astype(np.float32))
            part += (opacity * lids)[..., None] * (recoloured + correction - part)
