"""Choose the parser that an edit's licence allows."""

from collections.abc import Callable

import cv2
import numpy as np

from tempcons.faces import detection, lids, mesh
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks import hands, open_parser, parsing, person
from tempcons.faces.masks.covering import find_covering
from tempcons.faces.masks.mask_tracker import MAX_REUSE_FRAMES, MaskTracker
from tempcons.faces.mesh_detection import MeshDetection, Parser
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.networks.weights.fetch import fetch_packaged

# The odds of an occluder are multiplied by this factor near a tracked hand, and by its square on the hand itself.
HAND_ODDS = 8.0


def tracking_weights(commercial_use: bool) -> tuple[str, ...]:
    """Return the names of the downloads that the tracker needs."""
    shared = mesh.WEIGHTS, lids.WEIGHTS, detection.WEIGHTS, hands.PALM_WEIGHTS, hands.HAND_WEIGHTS
    return (*shared, person.PERSON_WEIGHTS) if commercial_use else shared


def choose_parser(commercial_use: bool) -> Callable[[], Parser]:
    """Fetch the tracker's networks, and return a factory of parsers. The trained one is for research only.

    Raises:
        WeightsError: a network can't be fetched.

    Example:
        >>> import tempcons
        >>> parser = tempcons.choose_parser(commercial_use=True)
        >>> tracker = tempcons.Tracker(tempcons.PersonChoice(), parser, fps=30)
    """
    fetch_packaged(tracking_weights(commercial_use))
    return open_parser.OpenParser if commercial_use else TrainedParser


class TrainedParser(MaskTracker):
    """The trained network's masks. Tracked hands are only a prior: they may be behind the head, or false detections."""

    def __init__(self) -> None:
        super().__init__()
        self._network = parsing.load_parser()
        self._prior: np.ndarray = np.zeros(0)
        self._prior_expiry = 0

    def parse(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        masks = parsing.parse(self._network, crop)
        face, _, occluder, _ = cv2.split(masks)
        if self.now.frame > self._prior_expiry:  # reuse the hands' masks, which cost more than the parser
            if (face * occluder).max() > 1 / HAND_ODDS:  # the product is high where an occluder touches the face
                self._prior = self.hand_masks(detection, quad)
                self._prior_expiry = self.now.frame + MAX_REUSE_FRAMES
            else:
                self._prior = np.zeros(0)
                self._hands.hands = []
        if self._prior.any():
            odds = HAND_ODDS ** cv2.blur(self._prior.astype(np.float32).sum(0), (3, 3))
            masks /= (1 + (odds - 1) * occluder)[..., None]
            masks[..., 2] *= odds
        points = mesh_in_crop(detection.measurement.points, quad, MASK_PX)
        if (covering := find_covering(crop, points)) is not None:
            masks[covering > 0, :3] = 0, 0, 1
        return masks, (masks[..., 0] + masks[..., 1]).clip(0, 1)
