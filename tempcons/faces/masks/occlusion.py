"""What is in front of a face, for all layers. Masks are (MASK_PX, MASK_PX) float32 in [0, 1], on the head crop."""

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.faces.head import Masks

FACE_MARGIN = cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (11, 11))  # how far a beard may extend beyond the face


def opacity(probability: np.ndarray) -> np.ndarray:
    """Return how much something hides, given a parser's probability that it is there."""
    return ((probability - 0.3) / 0.35).clip(0, 1)


def in_front(masks: Masks, hair: bool = True, glasses: bool = False) -> np.ndarray:
    """Return a mask of hands and objects, and optionally of hair and of the rims of the person's own glasses."""
    return opacity(masks.occluder + hair * masks.hair + 2 * glasses * masks.glasses)  # thin rims are never certain


def visible_skin(masks: Masks, glasses: bool = False) -> np.ndarray:
    """Return a mask of the face and its margin, without what is :func:`in_front`."""
    near_face = blur(cv2.dilate(opacity(1.6 * masks.face), FACE_MARGIN), 2)
    return near_face * (1 - in_front(masks, glasses=glasses))
