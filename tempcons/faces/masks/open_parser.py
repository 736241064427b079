"""A head parser built only from parts that allow commercial use, which the trained parser's licence doesn't.

The face mask is the mesh's silhouette within the person's mask, minus hands (:mod:`.hands`) and other occluders
(:mod:`.skin_model`). The person's mask comes from MediaPipe's selfie segmentation: Google's, Apache-2.0.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import crop_to_source, source_to_crop, transform
from tempcons.faces.masks import hands
from tempcons.faces.masks.covering import find_covering
from tempcons.faces.masks.parsing import MASK_PX
from tempcons.faces.masks.skin_model import DISC, SQUARE, SkinModel
from tempcons.faces.raster import rasterise, silhouette
from tempcons.faces.template import append_rings, load_template
from tempcons.faces.tracking.head_tracking import HeadImage, MeshDetection
from tempcons.faces.tracking.mesh_tracking import map_mesh
from tempcons.weights.lite import load_lite

PERSON_WEIGHTS = "person-segmenter"
WEIGHTS = PERSON_WEIGHTS, hands.PALM_WEIGHTS, hands.HAND_WEIGHTS
PERSON_SIZE = (256, 144)  # (W, H) of the segmenter's input
PERSON_CROP_PX = 96  # side of the head crop at its centre
PERSON_FRAMES = 8  # crops follow the head, so the person's mask is reused for this many frames
PERSON_ROTATION = 0.05  # or until the head has rotated by this many radians
HAND_RADIUS = 2.2  # hands are tracked within this many eye distances of the face's centre
CORE_WIDTH = 1.0  # width of the mask that is certainly hand, in finger widths
HALO_WIDTH = 1.9  # width of the mask that is hand only where it differs from the face
HALO_THRESHOLD = 1.5  # required difference from the face, in tolerances of the skin model
MOTION_THRESHOLD = 0.08  # change of a log colour that counts as motion
HAND_SEARCH_MOTION = 0.025  # moving fraction of the band around the outline that triggers a hand search
REPARSE_MOTION = 0.004  # moving fraction that triggers new masks
SEARCH_FRAMES = 15  # maximum frames between searches for hands
SECOND_HAND_FRAMES = 4  # minimum frames between them while a hand is tracked
MAX_REUSE_FRAMES = 2  # frames that reuse the masks while nothing crosses the outline
FEATHER_PX = 0.8


class OpenParser:
    """A parser for one head. It can't tell hair from objects, or find glasses.

    An occluder has to cross the face's outline, so most of the work is skipped while nothing moves there.
    """

    def __init__(self) -> None:
        self._hands, self._skin = hands.HandTracker(), SkinModel()
        self._frame, self._is_occluded = -1, False
        self._last_parse = self._last_search = self._last_segmentation = _Snapshot(
            -SEARCH_FRAMES, np.zeros(3), np.empty(0)
        )
        self._masks = self._person = np.empty(0)

    def __call__(self, detection: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> np.ndarray:
        template, in_frame = load_template(), detection.measurement.points
        pose, points = template.pose_of(in_frame), map_mesh(source_to_crop(quad, MASK_PX), in_frame)
        self._frame += 1
        now = _Snapshot(self._frame, pose.view, _log_colours(crop))
        # The mesh ends below the hairline; its first ring covers the rest of the forehead.
        forehead = append_rings(points)[mesh.POINTS + np.flatnonzero(template.shape[mesh.OUTLINE, 1] < -0.5)]
        outline = silhouette(np.concatenate([points, forehead]), (MASK_PX, MASK_PX))
        inside = (outline[::2, ::2] > 0.5).view(np.uint8)
        # An object of one colour that already lies on the outline shows its motion only at its inner edge.
        uncovered = inside & (self._masks[::2, ::2, 0] > 0.5) if self._masks.size else inside
        band = cv2.dilate(inside, np.ones((11, 11), np.uint8)) > cv2.erode(uncovered, DISC)

        age = now.frame - self._last_search.frame
        is_due = age >= SEARCH_FRAMES or now.motion_since(self._last_search, band) > HAND_SEARCH_MOTION
        if search := is_due and (not self._hands.hands or age >= SECOND_HAND_FRAMES):
            self._last_search = now
        nearby_hands = self._hands(detection.image, in_frame[:, :2].mean(0), HAND_RADIUS * pose.scale, search)
        is_recent = now.frame - self._last_parse.frame <= MAX_REUSE_FRAMES
        if is_recent and not (
            nearby_hands or self._is_occluded or now.motion_since(self._last_parse, band) > REPARSE_MOTION
        ):
            return self._masks
        rotation = np.linalg.norm(now.view - self._last_segmentation.view)
        is_stale = now.frame - self._last_segmentation.frame >= PERSON_FRAMES or rotation > PERSON_ROTATION
        # The person's mask has a hole where an object was, which must not outlast the object.
        if is_stale or now.motion_since(self._last_segmentation, band) > HAND_SEARCH_MOTION:
            self._last_segmentation, self._person = now, _segment_person(detection.image, quad)
        nearby_hands = [transform(source_to_crop(quad, MASK_PX), hand) for hand in nearby_hands]
        visible = outline * self._person
        visible *= 1 - cv2.GaussianBlur(
            self._occluder_mask(crop, points, (visible > 0.5).view(np.uint8), nearby_hands), (0, 0), FEATHER_PX
        )
        # The rest of the person counts as hair, because the yaw correction fits the mesh into face and hair.
        self._last_parse, self._masks = now, np.dstack([visible, self._person - visible, 1 - self._person, 0 * visible])
        return self._masks

    def _occluder_mask(
        self, crop: np.ndarray, points: np.ndarray, face: np.ndarray, nearby_hands: list[np.ndarray]
    ) -> np.ndarray:
        """Return a float32 mask (MASK_PX, MASK_PX) of the face's occluders, given mesh and hands in crop pixels."""
        core, halo = np.zeros((2, *face.shape), np.uint8)
        for hand in nearby_hands:
            core |= hands.hand_mask(hand, MASK_PX, CORE_WIDTH * hands.finger_width(hand))
            halo |= hands.hand_mask(hand, MASK_PX, HALO_WIDTH * hands.finger_width(hand))
        if (covering := find_covering(crop, points)) is not None:
            core |= covering
        raster = rasterise(append_rings(points), load_template().triangles, (MASK_PX, MASK_PX))
        comparison = self._skin.compare(crop, raster, face & (1 - core))
        moving = (
            cv2.morphologyEx(core | (halo & (comparison.change > HALO_THRESHOLD)), cv2.MORPH_CLOSE, DISC)
            | comparison.entered
        )
        self._is_occluded = bool(moving.any())
        self._skin.update(comparison, points, face & (1 - (halo | moving | comparison.non_skin)))
        return (moving | comparison.non_skin).astype(np.float32)


class _Snapshot(NamedTuple):
    """A frame that later ones are compared with."""

    frame: int
    view: np.ndarray  # (3,) viewing direction of the pose
    colours: np.ndarray  # :func:`_log_colours`

    def motion_since(self, earlier: "_Snapshot", band: np.ndarray) -> float:
        """Return the fraction of the mask ``band`` in which something has moved by more than a pixel."""
        low, high = cv2.erode(earlier.colours, SQUARE), cv2.dilate(earlier.colours, SQUARE)
        is_moved = np.maximum(self.colours - high, low - self.colours)[band].max(1) > MOTION_THRESHOLD
        return float(is_moved.sum() / max(len(is_moved), 1))


def _log_colours(crop: np.ndarray) -> np.ndarray:
    """Return the log colours at half the size; the offset suppresses noise in dark regions."""
    small = cv2.resize(crop, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
    return np.log(small + np.float32(0.3 * small.mean() + 1))


def _segment_person(image: HeadImage, quad: np.ndarray) -> np.ndarray:
    """Segment the person in the head crop: (MASK_PX, MASK_PX) in [0, 1].

    The network's input includes the surroundings, as in the video calls that it is made for.
    """
    left, top = (np.array(PERSON_SIZE) - PERSON_CROP_PX) // 2
    quad = transform(image.from_frame, quad)
    matrix = crop_to_source(quad, PERSON_CROP_PX)
    matrix[:, 2] -= matrix[:, :2] @ [left, top]
    flags, smooth = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP, cv2.blur(image.pixels, (3, 3))  # anti-aliasing
    pixels = cv2.warpAffine(smooth, matrix, PERSON_SIZE, flags=flags, borderMode=cv2.BORDER_REPLICATE) * np.float32(
        1 / 255
    )
    mask = load_lite(PERSON_WEIGHTS)(pixels)[0][top : top + PERSON_CROP_PX, left : left + PERSON_CROP_PX, 0]
    return cv2.resize(mask, (MASK_PX, MASK_PX))
