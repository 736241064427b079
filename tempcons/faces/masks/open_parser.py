"""A head parser built only from parts that allow commercial use, which the trained parser's licence doesn't.

The face mask is the mesh's silhouette within the person's mask, minus hands (:mod:`.hands`) and other occluders
(:mod:`.skin_model`). The person's mask comes from MediaPipe's selfie segmentation: Google's, Apache-2.0.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.faces import mesh
from tempcons.faces.crop import crop_to_source, transform
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.covering import find_covering
from tempcons.faces.masks.mask_tracker import MaskTracker, Snapshot
from tempcons.faces.masks.person import PERSON_SIZE, segment_view
from tempcons.faces.masks.skin_model import DISC, SkinModel
from tempcons.faces.mesh_detection import HeadImage, MeshDetection
from tempcons.faces.mesh_tracking import mesh_in_crop
from tempcons.faces.raster import rasterise, silhouette
from tempcons.faces.template import append_rings, load_template

PERSON_CROP_PX = 96  # side of the head crop in the middle of the person segmenter's input
PERSON_FRAMES = 8  # crops follow the head, so the person's mask is reused for this many frames
PERSON_ROTATION = 0.05  # the person's mask is also renewed when the head has rotated by this many radians
# A pixel next to a hand is occluded if it differs from the skin model by this many of the model's tolerances.
HALO_THRESHOLD = 1.5
FEATHER_PX = 0.8


class OpenParser(MaskTracker):
    """A parser that finds no glasses. Its hair mask is all that isn't face or occluder, including the background."""

    def __init__(self) -> None:
        super().__init__()
        self._skin = SkinModel()
        self._last_segmentation = Snapshot()
        self._view = np.zeros(3)

    def parse(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        template = load_template()
        in_frame = detection.measurement.points
        view = template.pose_of(in_frame).view
        points = mesh_in_crop(in_frame, quad, MASK_PX)
        # An object leaves a hole in the person's mask, so the mask is renewed when something moves.
        if self.is_stale(self._last_segmentation, PERSON_FRAMES) or np.linalg.norm(view - self._view) > PERSON_ROTATION:
            self._last_segmentation = self.now
            self._view = view
            self._person = _segment_person(detection.image, quad)
        # The mesh ends below the hairline; its first ring covers the rest of the forehead.
        forehead = append_rings(points)[mesh.POINTS + np.flatnonzero(template.shape[mesh.OUTLINE, 1] < -0.5)]
        visible = self._person * silhouette(np.concatenate([points, forehead]), (MASK_PX, MASK_PX))
        face = (visible > 0.5).view(np.uint8)
        core, halo = self.hand_masks(detection, quad)
        if (covering := find_covering(crop, points)) is not None:
            core |= covering
        raster = rasterise(append_rings(points), template.triangles, (MASK_PX, MASK_PX))
        comparison = self._skin.compare(crop, raster, face & (1 - core))
        hand = cv2.morphologyEx(core | (halo & (comparison.change > HALO_THRESHOLD)), cv2.MORPH_CLOSE, DISC)
        moving = hand | comparison.entered
        hidden = hand | comparison.entered | comparison.non_skin
        self.is_occluded = bool(moving.any())
        self._skin.update(comparison, points, face & (1 - (halo | hidden)))
        # Nothing has examined the pixels in which the person is in doubt. They stay only as the soft edge of the skin.
        visible *= cv2.dilate(face & (1 - hidden), DISC)
        occluder = blur(moving.astype(np.float32), FEATHER_PX)
        hidden = blur(hidden.astype(np.float32), FEATHER_PX)
        visible *= 1 - hidden
        return np.dstack([visible, 1 - visible - occluder, occluder, 0 * visible]), self._person


def _segment_person(image: HeadImage, quad: np.ndarray) -> np.ndarray:
    """Segment the person in the head crop: (MASK_PX, MASK_PX) in [0, 1].

    The network's input includes the surroundings, as in the video calls that it is made for.
    """
    left, top = (np.array(PERSON_SIZE) - PERSON_CROP_PX) // 2
    quad = transform(image.from_frame, quad)
    matrix = crop_to_source(quad, PERSON_CROP_PX)
    matrix[:, 2] -= matrix[:, :2] @ [left, top]
    smooth = cv2.blur(image.pixels, (3, 3))  # anti-aliasing
    mask = segment_view(smooth, matrix)[top : top + PERSON_CROP_PX, left : left + PERSON_CROP_PX]
    return cv2.resize(mask, (MASK_PX, MASK_PX))
