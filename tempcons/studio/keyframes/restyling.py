"""Tell a picture that is restyled as a whole from one with paint on a person, and from one with another face."""

from dataclasses import dataclass
from functools import cached_property

import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.compositing.image_ops import grown, is_monochrome
from tempcons.compositing.viewport import Viewport
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.masks.person import segment_person
from tempcons.faces.raster import silhouette
from tempcons.studio.keyframes.likeness import kept_detail, measure_likeness

RECOLOURED = 17.0  # a larger change of intensity counts as an edit; image models tint a picture by less
CHANGED_FRACTION = 0.2  # a restyled picture has changed more than this fraction of the area outside the faces
FACE_MARGIN = 0.3  # eye distances around the mesh, which make-up may reach
# Detail is compared at two sizes, because noise spares the coarse one. For each size, KEPT has the correlation from
# which a part still counts as the photograph.
FINE, COARSE = 1.0, 3.0
KEPT = {FINE: 0.8, COARSE: 0.88}
MAX_FACE_LOSS = 0.25  # a face counts as swapped if its correlation is this much below that of its surroundings
SAME_SHADING = 0.8  # a face that a style has only smoothed or roughened keeps this correlation of its coarse detail
PERSON_BOX = (-3, -3), (3, 8)  # the corners of a box around a person, in eye distances from the bridge of the nose
MIN_PART = 0.02  # the body or the background is compared only if it fills this fraction of the frame


@dataclass(frozen=True)
class Change:
    """How a registered picture differs from its frame, both (H, W, 3) float32."""

    picture: np.ndarray
    frame: np.ndarray
    is_shown: np.ndarray  # (H, W) bool: the part of the frame that the picture covers
    heads: list[Head]  # the heads, in the pixels of these images

    @property
    def is_restyled(self) -> bool:
        """Whether the largest face has changed, and its surroundings too: in their colours, or in their detail."""
        is_changed = self._is_changed
        around = is_changed[self._around]
        if not self.heads:
            return bool(around.sum() > CHANGED_FRACTION * around.size)
        head = max(self.heads, key=lambda head: head.pose.scale)
        is_coloured = is_monochrome(self.frame) and not is_monochrome(self.picture * self._around[..., None])
        if is_changed[self._face(head)].mean() > 0.5 and (is_coloured or around.sum() > CHANGED_FRACTION * around.size):
            return True
        if self._is_own_face(head):
            return False
        return self._kept_around(head, FINE) < KEPT[FINE] and self._kept_face(head, COARSE) > SAME_SHADING

    @property
    def has_other_face(self) -> bool:
        """Whether a face is unlike the frame's, though the rest is still the photograph. A style redraws both alike."""
        other_faces = (head for head in self.heads if not self._is_own_face(head))
        for head in other_faces:
            for size, least in KEPT.items():
                around = self._kept_around(head, size)
                if around >= least and around - self._kept_face(head, size) > MAX_FACE_LOSS:
                    return True
        return False

    def touches(self, head: Head) -> bool:
        """Return whether anything near a head or below it is changed."""
        box = head.points[mesh.NOSE_BRIDGE, :2] + head.pose.scale * np.array(PERSON_BOX)
        return bool(self._is_changed[Viewport.around(box, self.frame.shape).slices].any())

    @cached_property
    def _is_changed(self) -> np.ndarray:
        return channel_max(np.abs(blur(self.picture - self.frame, 1))) > RECOLOURED

    @cached_property
    def _around(self) -> np.ndarray:
        faces = [grown(self._face(head), FACE_MARGIN * head.pose.scale) for head in self.heads]
        return ~np.any([~self.is_shown, *faces], axis=0)

    def _face(self, head: Head) -> np.ndarray:
        return silhouette(head.points, self.is_shown.shape) > 0.5

    def _is_own_face(self, head: Head) -> bool:
        return measure_likeness(self.picture, self.frame, head.points, head.pose.scale).is_own_face

    def _kept_face(self, head: Head, size: float) -> float:
        return kept_detail(self.picture, self.frame, [self._face(head)], head.pose.scale, size)[0]

    def _kept_around(self, head: Head, size: float) -> float:
        """Return how much of their detail hair and clothes keep or, if that is more, the background."""
        eyes = head.points[mesh.NOSE_BRIDGE, :2]
        is_person = segment_person(self.frame.astype(np.uint8), eyes, head.pose.scale) > 0.5
        parts = [self._around & side for side in (is_person, ~grown(is_person, 0.1 * head.pose.scale))]
        parts = [part for part in parts if part.mean() > MIN_PART]
        return max(kept_detail(self.picture, self.frame, parts, head.pose.scale, size), default=1.0)
