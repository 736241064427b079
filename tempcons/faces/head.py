"""The geometry of one head in one frame: everything that is needed to render a layer on its mesh."""

from dataclasses import dataclass, field
from functools import cached_property
from typing import NamedTuple

import numpy as np

from tempcons.faces.captions import NO_LINES
from tempcons.faces.mesh import OUTER_LIPS
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template
from tempcons.networks.head_parser_lite import SIZE

MIN_VISIBLE_LIPS = 0.1
MASK_PX = SIZE
# Minimum fraction of the crop that is covered by rims. In 21 clips, thin rims covered 0.006, and faces without
# glasses scored at most 0.0035.
MIN_GLASSES_FRACTION = 0.004


class Masks(NamedTuple):
    """Probabilities (MASK_PX, MASK_PX) float32 of the parser's first classes, which are tracked over time."""

    face: np.ndarray  # the visible part of the face
    hair: np.ndarray
    occluder: np.ndarray  # a hand or an object; known only on the face and next to it
    glasses: np.ndarray  # rims and arms of the person's own glasses

    @property
    def shows_glasses(self) -> bool:
        """Whether the person wears glasses."""
        return bool(self.glasses.mean() > MIN_GLASSES_FRACTION)


@dataclass(frozen=True)
class Head:
    """Mesh, motion, lighting and masks of a head. Lengths are in frame pixels."""

    points: np.ndarray  # (468, 3) the mesh; :mod:`.mesh` has the indices of lips and eyelids
    velocity: np.ndarray  # (2,) velocity of the face's centre, in px per second
    # The mesh network's confidence in [0, 1]. Near 0, the mesh comes from optical flow and landmarks.
    confidence: float
    quad: np.ndarray  # (4, 2) corners of the head crop, which the masks cover
    light: np.ndarray  # (3,) mean colour of the visible face, above 0
    masks: Masks
    frame_id: int = 0  # set by the renderer, for layers that belong to one clip
    # (MASK_PX, MASK_PX) float32 on the wide crop: how far each pixel belongs to another head. None if none is near.
    foreign: np.ndarray | None = None
    # (N, 4) boxes of the burnt-in lines of text on the face. The mesh and the masks describe what is behind them.
    captions: np.ndarray = field(default_factory=NO_LINES.copy)

    @cached_property
    def pose(self) -> Pose:
        """The head pose."""
        return load_template().pose_of(self.points)

    @property
    def in_masks(self) -> np.ndarray:
        """The mesh (468, 3) in pixels of the masks."""
        return mesh_in_crop(self.points, self.quad, MASK_PX)

    @property
    def is_mouth_covered(self) -> bool:
        """Whether something hides nearly all of the lips."""
        x, y = self.in_masks[OUTER_LIPS, :2].astype(int).clip(0, MASK_PX - 1).T
        return bool(self.masks.face[y, x].mean() < MIN_VISIBLE_LIPS)


class TrackedHead(NamedTuple):
    """A head in one frame."""

    head: Head
    track: int  # track id; it changes at a cut, and when the face is lost
