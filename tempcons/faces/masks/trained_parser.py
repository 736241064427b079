"""The packaged head parser, as the tracker calls it."""

import cv2
import numpy as np

from tempcons.faces.crop import source_to_crop
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks import parsing
from tempcons.faces.masks.covering import find_covering
from tempcons.faces.masks.mask_tracker import MAX_REUSE_FRAMES, MaskTracker
from tempcons.faces.mesh_detection import MeshDetection
from tempcons.faces.mesh_tracking import map_mesh

HAND_ODDS = 8.0  # factor on the odds of an occluder in the halo of a tracked hand, and again on its skeleton


class TrainedParser(MaskTracker):
    """The network's masks. Tracked hands are only a prior, as they may be behind the head, or a mistaken face."""

    def __init__(self) -> None:
        super().__init__()
        self._network = parsing.load_parser()
        self._prior, self._prior_expiry = np.zeros(0), 0

    def parse(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        masks = parsing.parse(self._network, crop)
        face, _, occluder, _ = cv2.split(masks)
        if self.now.frame > self._prior_expiry:  # the hand networks take longer than this one
            if (face * occluder).max() > 1 / HAND_ODDS:  # both are uncertain where they touch
                self._prior, self._prior_expiry = self.hand_masks(detection, quad), self.now.frame + MAX_REUSE_FRAMES
            else:
                self._prior, self._hands.hands = np.zeros(0), []
        if self._prior.any():
            odds = HAND_ODDS ** cv2.blur(self._prior.sum(0, np.float32), (3, 3))
            masks /= (1 + (odds - 1) * occluder)[..., None]
            masks[..., 2] *= odds
        points = map_mesh(source_to_crop(quad, MASK_PX), detection.measurement.points)
        if (covering := find_covering(crop, points)) is not None:
            masks[covering > 0, :3] = 0, 0, 1
        return masks, (masks[..., 0] + masks[..., 1]).clip(0, 1)


trained_parser = TrainedParser
