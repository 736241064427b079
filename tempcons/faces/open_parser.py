"""Masks of a head from parts whose licences allow commercial use, which that of the trained parser doesn't.

The face is the mesh's silhouette within the person's mask, less hands (:mod:`.hands`) and whatever else covers it
(:mod:`.skin_model`). The person's mask is MediaPipe's selfie segmentation: Google's, Apache-2.0.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces import hands, mesh
from tempcons.faces.crop import crop_to_source, source_to_crop, transform
from tempcons.faces.head_tracking import HeadImage, MeshDetection
from tempcons.faces.mesh_tracking import map_mesh
from tempcons.faces.parsing import MASK_PX
from tempcons.faces.raster import rasterise, silhouette
from tempcons.faces.skin_model import DISC, SQUARE, SkinModel
from tempcons.faces.template import append_rings, load_template
from tempcons.weights.lite import load_lite

PERSON_WEIGHTS = "person-segmenter"
WEIGHTS = PERSON_WEIGHTS, hands.PALM_WEIGHTS, hands.HAND_WEIGHTS
PERSON_SIZE, PERSON_CROP_PX = (256, 144), 96  # (W, H) of the network's input; side of the head crop in its middle
PERSON_FRAMES, PERSON_TURN = 8, 0.05  # crops follow the head, so its mask holds for frames, or until it turns (radians)
HAND_REACH = 2.2  # eye distances from the face's middle, within which a hand is followed
CORE, HALO = 1.0, 1.9  # widths of a finger: what is hand for sure, and what is if it doesn't look like the face
UNLIKE_FACE = 1.5  # change, in the tolerances of the skin model
MOVED = 0.08  # change of a log colour
HAND_CROSSING, ANY_CROSSING = (
    0.025,
    0.004,
)  # fractions of the band around the outline that move: for a search; for new masks
SEARCH_FRAMES, SECOND_HAND_FRAMES = 15, 4  # between searches for hands: at most; at least, while one is followed
REUSED = 2  # frames that keep the masks while nothing crosses the outline
SOFT_PX = 0.8


class OpenParser:
    """A :data:`~tempcons.faces.head_tracking.Parser` for one head. It tells neither hair from objects, nor glasses.

    Whatever comes to cover a face crosses its outline, so little is computed while nothing moves there.
    """

    def __init__(self) -> None:
        self._hands, self._skin = hands.HandTracker(), SkinModel()
        self._frame, self._is_covered = -1, False
        self._parsed = self._searched = self._segmented = _Snapshot(-SEARCH_FRAMES, np.zeros(3), np.empty(0))
        self._masks = self._person = np.empty(0)

    def __call__(self, sighting: MeshDetection, quad: np.ndarray, crop: np.ndarray) -> np.ndarray:
        template, in_frame = load_template(), sighting.measurement.points
        pose, points = template.pose_of(in_frame), map_mesh(source_to_crop(quad, MASK_PX), in_frame)
        self._frame += 1
        now = _Snapshot(self._frame, pose.view, _log_colours(crop))
        # The mesh ends below the hairline; its first ring has the rest of the forehead.
        forehead = append_rings(points)[mesh.POINTS + np.flatnonzero(template.shape[mesh.OUTLINE, 1] < -0.5)]
        outline = silhouette(np.concatenate([points, forehead]), (MASK_PX, MASK_PX))
        inside = (outline[::2, ::2] > 0.5).view(np.uint8)
        band = cv2.dilate(inside, np.ones((11, 11), np.uint8)) > cv2.erode(inside, DISC)

        age = now.frame - self._searched.frame
        is_due = age >= SEARCH_FRAMES or now.motion_since(self._searched, band) > HAND_CROSSING
        if searches := is_due and (not self._hands.hands or age >= SECOND_HAND_FRAMES):
            self._searched = now
        near = self._hands(sighting.image, in_frame[:, :2].mean(0), HAND_REACH * pose.scale, searches)
        is_recent = now.frame - self._parsed.frame <= REUSED
        if is_recent and not (near or self._is_covered or now.motion_since(self._parsed, band) > ANY_CROSSING):
            return self._masks
        turn = np.linalg.norm(now.view - self._segmented.view)
        if now.frame - self._segmented.frame >= PERSON_FRAMES or turn > PERSON_TURN:
            self._segmented, self._person = now, _person(sighting.image, quad)
        near = [transform(source_to_crop(quad, MASK_PX), hand) for hand in near]
        visible = outline * self._person
        visible *= 1 - cv2.GaussianBlur(
            self._occluders(crop, points, (visible > 0.5).view(np.uint8), near), (0, 0), SOFT_PX
        )
        # All the rest of the person counts as hair: a mesh in profile is turned until it lies on face or hair.
        self._parsed, self._masks = now, np.dstack([visible, self._person - visible, 1 - self._person, 0 * visible])
        return self._masks

    def _occluders(self, crop: np.ndarray, points: np.ndarray, face: np.ndarray, near: list[np.ndarray]) -> np.ndarray:
        """(MASK_PX, MASK_PX) float32: what covers a face mask, given the mesh and the hands on the crop."""
        core, halo = np.zeros((2, *face.shape), np.uint8)
        for hand in near:
            core |= hands.hand_mask(hand, MASK_PX, CORE * hands.finger_width(hand))
            halo |= hands.hand_mask(hand, MASK_PX, HALO * hands.finger_width(hand))
        raster = rasterise(append_rings(points), load_template().triangles, (MASK_PX, MASK_PX))
        compared = self._skin.compare(crop, raster, face & (1 - core))
        moving = (
            cv2.morphologyEx(core | (halo & (compared.change > UNLIKE_FACE)), cv2.MORPH_CLOSE, DISC) | compared.arrived
        )
        self._is_covered = bool(moving.any())
        self._skin.update(compared, points, face & (1 - (halo | moving | compared.foreign)))
        return (moving | compared.foreign).astype(np.float32)


class _Snapshot(NamedTuple):
    """A frame that later ones are compared with."""

    frame: int
    view: np.ndarray  # (3,) of the pose
    colours: np.ndarray  # :func:`_log_colours`

    def motion_since(self, earlier: "_Snapshot", band: np.ndarray) -> float:
        """The fraction of a mask in which something has moved by more than a pixel."""
        low, high = cv2.erode(earlier.colours, SQUARE), cv2.dilate(earlier.colours, SQUARE)
        is_moved = np.maximum(self.colours - high, low - self.colours)[band].max(1) > MOVED
        return float(is_moved.sum() / max(len(is_moved), 1))


def _log_colours(crop: np.ndarray) -> np.ndarray:
    """At half the size; the offset hides the noise of dark places."""
    small = cv2.resize(crop, None, fx=0.5, fy=0.5, interpolation=cv2.INTER_AREA)
    return np.log(small + np.float32(0.3 * small.mean() + 1))


def _person(image: HeadImage, quad: np.ndarray) -> np.ndarray:
    """(MASK_PX, MASK_PX) in [0, 1] on the head crop; the network sees its surroundings too, as in a video call."""
    left, top = (np.array(PERSON_SIZE) - PERSON_CROP_PX) // 2
    quad = transform(image.from_frame, quad)
    matrix = crop_to_source(quad, PERSON_CROP_PX)
    matrix[:, 2] -= matrix[:, :2] @ [left, top]
    flags, smooth = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP, cv2.blur(image.pixels, (3, 3))  # against aliasing
    pixels = cv2.warpAffine(smooth, matrix, PERSON_SIZE, flags=flags, borderMode=cv2.BORDER_REPLICATE) * np.float32(
        1 / 255
    )
    mask = load_lite(PERSON_WEIGHTS)(pixels)[0][top : top + PERSON_CROP_PX, left : left + PERSON_CROP_PX, 0]
    return cv2.resize(mask, (MASK_PX, MASK_PX))
