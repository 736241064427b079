"""The base class of both parsers. It decides when to parse again, and tracks the hands."""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces.crop import source_to_crop, transform
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks import hands
from tempcons.faces.masks.skin_model import DISC, SQUARE
from tempcons.faces.masks.tongue import find_tongue
from tempcons.faces.mesh_detection import MeshDetection, log_colours
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.template import load_template

HAND_RADIUS = 2.2  # hands are tracked within this many eye distances of the face's centre
HALO_WIDTH = 1.9  # width of the mask that may be hand, in finger widths
MOTION_THRESHOLD = 0.08  # change of a log colour that counts as motion
# Hands are searched for when the fraction SEARCH_MOTION of the pixels along the face's outline has moved. The masks are
# computed again at the fraction REPARSE_MOTION.
SEARCH_MOTION, REPARSE_MOTION = 0.025, 0.004
SEARCH_FRAMES = 15  # maximum frames between searches for hands
SECOND_HAND_FRAMES = 6  # minimum frames between searches while one hand is already tracked
MAX_REUSE_FRAMES = 3  # frames that reuse the masks while nothing crosses the outline


class Snapshot(NamedTuple):
    """A frame that later ones are compared with. The default is old enough to be stale."""

    frame: int = -SEARCH_FRAMES
    colours: np.ndarray = np.empty(0)  # see :func:`log_colours`


class MaskTracker:
    """A :data:`~tempcons.faces.mesh_detection.Parser` for one head; subclasses implement :meth:`parse`.

    An occluder has to cross the face's outline, so most of the work is skipped while nothing moves there.
    """

    def __init__(self) -> None:
        self._hands = hands.HandTracker()
        self.is_occluded = False
        self.now = Snapshot(0)
        self._last_parse = Snapshot()
        self._last_search = Snapshot()

    def __call__(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        self.now = Snapshot(self.now.frame + 1, log_colours(crop))
        if self._hands.hands or self.is_occluded or self.is_stale(self._last_parse, MAX_REUSE_FRAMES, REPARSE_MOTION):
            self._parsed = self.parse(detection, quad, crop)
            self._last_parse = self.now
            face = (self._parsed[0][::2, ::2, 0] > 0.5).view(np.uint8)
            self._band = cv2.dilate(face, np.ones((11, 11), np.uint8)) > cv2.erode(face, DISC)
        masks, outline = self._parsed
        # A tongue doesn't cross the face's outline, so it is looked for in every frame.
        if (tongue := find_tongue(crop, mesh_in_crop(detection.measurement.points, quad, MASK_PX))) is not None:
            masks = masks.copy()
            masks[tongue > 0, :3] = 0, 0, 1
        return masks, outline

    def parse(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Return the masks and the head's silhouette in the current frame; see ``Parser``."""
        raise NotImplementedError

    def is_stale(self, earlier: Snapshot, frames: int, motion: float = SEARCH_MOTION) -> bool:
        """Return whether a snapshot is older than ``frames``, or a fraction of the outline has moved since."""
        if self.now.frame - earlier.frame > frames:
            return True
        low = cv2.erode(earlier.colours, SQUARE)
        high = cv2.dilate(earlier.colours, SQUARE)
        is_moved = np.maximum(self.now.colours - high, low - self.now.colours)[self._band].max(1) > MOTION_THRESHOLD
        return bool(is_moved.sum() >= motion * len(is_moved))

    def hand_masks(self, detection: MeshDetection, quad: np.ndarray) -> np.ndarray:
        """Track the hands; return uint8 masks (2, MASK_PX, MASK_PX) of their skeletons, and of a halo around them."""
        may_search = not self._hands.hands or self.now.frame - self._last_search.frame >= SECOND_HAND_FRAMES
        if search := may_search and self.is_stale(self._last_search, SEARCH_FRAMES):
            self._last_search = self.now
        points = detection.measurement.points
        masks = np.zeros((2, MASK_PX, MASK_PX), np.uint8)
        radius = HAND_RADIUS * load_template().pose_of(points).scale
        for hand in self._hands(detection.image, points[:, :2].mean(0), radius, search):
            hand = transform(source_to_crop(quad, MASK_PX), hand)
            masks |= [hands.hand_mask(hand, MASK_PX, width * hands.finger_width(hand)) for width in (1, HALO_WIDTH)]
        return masks
