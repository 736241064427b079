"""What is known of one head in one frame: all that a layer on the mesh needs to be painted."""

from dataclasses import dataclass
from functools import cached_property

import numpy as np

from tempcons.faces.crop import source_to_crop
from tempcons.faces.mesh_tracking import map_mesh
from tempcons.faces.parsing import MASK_PX, Masks
from tempcons.faces.pose import Pose
from tempcons.faces.template import load_template


@dataclass(frozen=True)
class Head:
    """Lengths are px of the frame."""

    points: np.ndarray  # (468, 3) the mesh; lips and lids are among its points (:mod:`.mesh`)
    velocity: np.ndarray  # (2,) of the middle of the face, px per second
    confidence: float  # of the network, in [0, 1]; near 0 the mesh comes from the flow and the landmarks
    quad: np.ndarray  # (4, 2) corners of the head crop, on which the masks lie
    light: np.ndarray  # (3,) mean colour of the visible face, above 0
    masks: Masks

    @cached_property
    def pose(self) -> Pose:
        """The head pose."""
        return load_template().pose_of(self.points)

    @property
    def in_masks(self) -> np.ndarray:
        """(468, 3) the mesh in px of the masks."""
        return map_mesh(source_to_crop(self.quad, MASK_PX), self.points)
