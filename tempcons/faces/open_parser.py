"""Masks of a head from parts whose licences allow commercial use, which that of the trained parser doesn't.

The face is the mesh's silhouette within the person's mask, less hands (:mod:`.hands`) and whatever else covers it
(:mod:`.skin_model`). The person's mask is MediaPipe's selfie segmentation: Google's, Apache-2.0.
"""

import cv2
import numpy as np

from tempcons.faces import hands, mesh
from tempcons.faces.crop import crop_to_source, source_to_crop, transform
from tempcons.faces.head_tracking import HeadImage, Sighting
from tempcons.faces.mesh_tracking import map_mesh
from tempcons.faces.parsing import MASK_PX
from tempcons.faces.raster import rasterise, silhouette
from tempcons.faces.skin_model import DISC, SkinModel
from tempcons.faces.template import load_template, with_rings
from tempcons.weights.lite import load_lite

PERSON_WEIGHTS = "person-segmenter"
WEIGHTS = PERSON_WEIGHTS, hands.PALM_WEIGHTS, hands.HAND_WEIGHTS
PERSON_SIZE, PERSON_CROP_PX = (256, 144), 96  # (W, H) of the network's input; side of the head crop in its middle
PERSON_FRAMES, PERSON_TURN = 8, 0.05  # crops follow the head, so its mask holds for frames, or until it turns (radians)
HAND_REACH = 2.2  # eye distances from the face's middle, within which a hand is followed
CORE, HALO = 0.9, 1.9  # widths of a finger: what is hand for sure, and what is if it doesn't look like the face
UNLIKE_FACE = 1.5  # change, in the tolerances of the skin model
URGENT = 0.04  # fraction of the face that has changed, from which hands are searched for sooner
SOFT_PX = 0.8


class OpenParser:
    """A :data:`~tempcons.faces.head_tracking.Parser` for one head. It tells neither hair from objects, nor glasses."""

    def __init__(self) -> None:
        self._hands, self._skin, self._is_covered = hands.HandTracker(), SkinModel(), False
        self._person, self._view, self._age = np.zeros((MASK_PX, MASK_PX), np.float32), np.zeros(3), 0

    def __call__(self, sighting: Sighting, quad: np.ndarray, crop: np.ndarray) -> np.ndarray:
        template, size, to_crop = load_template(), (MASK_PX, MASK_PX), source_to_crop(quad, MASK_PX)
        in_frame = sighting.measurement.points
        points = map_mesh(to_crop, in_frame)
        ringed = with_rings(points)
        # The mesh ends below the hairline; its first ring has the rest of the forehead.
        forehead = ringed[mesh.POINTS + np.flatnonzero(template.shape[mesh.OUTLINE, 1] < -0.5)]
        outline, pose = silhouette(np.concatenate([points, forehead]), size), template.pose_of(in_frame)
        self._age += 1
        if self._age >= PERSON_FRAMES or np.linalg.norm(pose.view - self._view) > PERSON_TURN:
            self._person, self._view, self._age = _person(sighting.image, quad), pose.view, 0
        person = self._person
        face = (outline * person > 0.5).view(np.uint8)

        reach = HAND_REACH * pose.scale
        core, halo = np.zeros((2, *size), np.uint8)
        for hand in self._hands(sighting.image, in_frame[:, :2].mean(0), reach, self._is_covered):
            hand = transform(to_crop, hand)
            core |= hands.hand_mask(hand, MASK_PX, CORE * hands.finger_width(hand))
            halo |= hands.hand_mask(hand, MASK_PX, HALO * hands.finger_width(hand))

        compared = self._skin.compare(crop, rasterise(ringed, template.triangles, size), face & (1 - core))
        hand = cv2.morphologyEx(core | (halo & (compared.change > UNLIKE_FACE)), cv2.MORPH_CLOSE, DISC)
        occluded = hand | compared.foreign | compared.arrived
        self._is_covered = bool((compared.change > UNLIKE_FACE)[face > 0].sum() > URGENT * face.sum())
        self._skin.update(compared, points, face & (1 - (halo | occluded)))

        covered = cv2.GaussianBlur(occluded.astype(np.float32), (0, 0), SOFT_PX)
        visible = outline * person * (1 - covered)
        # All the rest of the person counts as hair: a mesh in profile is turned until it lies on face or hair.
        return cv2.merge([visible, person - visible, (1 - person), np.zeros(size, np.float32)])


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
