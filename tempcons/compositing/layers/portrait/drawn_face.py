"""The face in a restyled keyframe: teeth and closed lids, which it hardly shows, are each frame's own, recoloured."""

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

OPENING_RAMP = 0.003, 0.02  # change of the gap between the lips, in face heights
CLOSING_RAMP = 0.15, 0.6  # fraction by which the lids close
LID_MARGIN = 0.11  # eye distances around a closed eye


@dataclass(frozen=True)
class DrawnFace:
    """Meshes are (468, 3), in the keyframe's pixels."""

    points: np.ndarray  # of the source
    drawn: np.ndarray  # of the picture, which may have larger eyes or other lips
    colours: np.ndarray  # (3, 4) affine map from a frame's colours to the style's
    weight: float  # of that map in [0, 1], against the analogy

    def grips(self, head: Head) -> np.ndarray:
        """Return how far (3,) in [0, 1] the lips have moved since the keyframe, and the lids have closed."""
        before, after = (np.array([mesh.opening(face.points, part) for part in mesh.OPENINGS]) for face in (self, head))
        closing = ramp(1 - after[1:] / (before[1:] + 1e-3), CLOSING_RAMP)
        return np.append(ramp(np.abs(after[:1] - before[:1]), OPENING_RAMP), closing)

    def lids(self, head: Head, view: Viewport) -> np.ndarray:
        """Return the weight (h, w) of closed lids. The mesh never quite closes them, so an iris would peep through."""
        weight, margin = np.zeros(view.grid, np.float32), LID_MARGIN * head.pose.scale / view.step
        for eye, closing in zip(mesh.OPENINGS[1:], self.grips(head)[1:], strict=True):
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
        part, own = image[box.slices], cv2.transform(frame[box.slices].astype(np.float32), self.colours)
        inside = blur(fill_polygon(box.local(head.points[mesh.INNER_LIPS]), box.size), 0.012 * head.pose.scale)
        shown = self.weight * (1 - box.from_crop(in_front(head.masks, hair=False), head.quad))
        part += (shown * inside * self.grips(head)[0])[..., None] * (own - part)
        if (lids := self.lids(head, box)).any():  # in the colour of what surrounds them
            part += (shown * lids)[..., None] * (own + fill_holes(part - own, (lids == 0).astype(np.float32)) - part)
