"""Find a tongue that hangs out over the chin.

The parsers take it for a part of the face, and the mesh network draws a lower lip across it. It is recognised by its
colour: the pink of that supposed lip goes on below it, without the crease under a real lip.

Colours are logarithmic and relative to the face's own skin, so neither the light nor the exposure matters. Lengths are
in eye distances.
"""

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.masks.covering import CHEEKS
from tempcons.faces.masks.skin_model import LOG_OFFSET, SQUARE
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

# The middle of the lower lip's inner and outer edge, and skin beside the chin.
INNER_EDGE, OUTER_EDGE = [87, 14, 317], [84, 17, 314]
UPPER_LIP = 13  # the middle of its inner edge
BESIDE_CHIN = [202, 210, 211, 212, 422, 430, 431, 432]
PINK = np.array([0.5, -1, 0.5], np.float32)  # weights of the log colours: flesh reflects less green than skin does
# How much pinker than the skin a tongue is at least. Lower: a flushed chin counts. Higher: a pale tongue is missed.
MIN_PINKNESS = 0.05
# Below the lip, a tongue keeps this fraction of the lip's pinkness, and its log brightness steps by less than MAX_STEP.
# In 17 clips, no frame without a tongue met all of these limits.
MIN_KEPT, MAX_STEP = 0.65, 0.18
MIN_GAP = 0.2  # between the lips: about 13 mm, a tongue's thickness. The mesh of an outstretched one has 0.3 or more.
# A tongue is looked for at these depths below the lip. Lower: a full lip counts. Higher: a short tongue is missed.
DEPTHS = np.array([0, 0.04, 0.08, 0.12, 0.16])
MAX_LENGTH = 0.7  # how far a tongue may reach below the lip
# The fraction of the tongue's pinkness at its outline. Lower: it spreads over the chin. Higher: it has holes.
OUTLINE_LEVEL = 0.55


def find_tongue(crop: np.ndarray, points: np.ndarray) -> np.ndarray | None:
    """Return the uint8 0/1 mask (S, S) of a tongue in a head crop (S, S, 3) with its mesh (468, 3); None without."""
    pose = load_template().pose_of(points)
    if np.linalg.norm(points[UPPER_LIP] - points[INNER_EDGE][1]) < MIN_GAP * pose.scale:
        return None
    down = pose.scale * pose.rotation[:, 1]
    cheeks = _pixels_at(crop, points[CHEEKS])
    black = np.float32(LOG_OFFSET * cheeks.mean() + 2)

    def pinkness(pixels: np.ndarray) -> np.ndarray:
        return np.log(pixels + black) @ PINK

    # A beard is less pink than the skin, and so is the chin of somebody with red cheeks.
    skin = max(np.median(pinkness(cheeks)), np.median(pinkness(_pixels_at(crop, points[BESIDE_CHIN]))))
    lip = (points[INNER_EDGE] + points[OUTER_EDGE]) / 2
    rows = np.concatenate([lip[None], points[OUTER_EDGE] + DEPTHS[:, None, None] * down])
    samples = _pixels_at(crop, rows)
    levels = pinkness(samples).mean(1) - skin
    steps = np.diff(np.log(samples + black).mean((1, 2)))
    if levels.min() < max(MIN_PINKNESS, MIN_KEPT * levels[:2].max()) or np.abs(steps).max() > MAX_STEP:
        return None
    mouth = points[mesh.INNER_LIPS]
    reach = silhouette(np.concatenate([mouth, points[mesh.OUTER_LIPS][10:] + MAX_LENGTH * down]), crop.shape[:2])
    is_pink = (cv2.blur(pinkness(crop), (3, 3)) - skin > OUTLINE_LEVEL * np.median(levels)) & (reach > 0.5)
    labels = cv2.connectedComponents(cv2.morphologyEx(is_pink.view(np.uint8), cv2.MORPH_OPEN, SQUARE))[1]
    return (np.isin(labels, _pixels_at(labels, rows)) & (labels > 0)).view(np.uint8)


def _pixels_at(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the pixels of a square image that are nearest to points (..., 3)."""
    x, y = np.unstack(np.rint(points[..., :2]).astype(int).clip(0, len(image) - 1), axis=-1)
    return image[y, x]
