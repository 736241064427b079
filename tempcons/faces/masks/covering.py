"""Find a covering of nose and mouth, such as a mask or a scarf.

The parsers know occluders that move across the face or reach in from outside. A covering does neither, and the mesh
network imagines a mouth under it. It is recognised by what is missing: nose, lips and cheeks have one colour, with none
of their own contrast, and that colour isn't the skin's around the eyes.

Colours are logarithmic, so neither the skin tone nor the exposure matters.
"""

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.masks.skin_model import DISC, LOG_OFFSET, OPPONENT, SQUARE
from tempcons.faces.raster import silhouette
from tempcons.faces.template import append_rings

# Patches of skin that a covering leaves free: forehead, root of the nose, and below each eye.
SKIN = np.array([[151, 108, 337, 9], [8, 168, 193, 417], [23, 24, 110, 22], [253, 254, 339, 252]])
NOSE, CHEEKS = [1, 2, 4, 60, 64, 98, 290, 294, 327], [205, 207, 214, 216, 425, 427, 434, 436]
COVERED = np.concatenate([mesh.OUTER_LIPS, mesh.INNER_LIPS, NOSE, CHEEKS])
# Weights of the brightness and the two hues. Brightness counts less, because shading changes it too.
WEIGHTS = np.array([[0.4], [1], [1]])
MIN_DIFFERENCE = 0.15  # minimum distance between the log colours of a covering and of the skin
# The maximum spread of a covering's colours, relative to their distance from the skin's colour. In 1,779 portraits and
# frames without a covering, this ratio was 0.68 or more.
MAX_SPREAD = 0.4


def find_covering(crop: np.ndarray, points: np.ndarray) -> np.ndarray | None:
    """Return the uint8 0/1 mask (S, S) of a covering in a head crop (S, S, 3) with its mesh (468, 3); None without."""
    x, y = np.rint(points[:, :2]).astype(int).clip(0, len(crop) - 1).T
    black = LOG_OFFSET * crop[y, x][SKIN].mean() + 2

    def log_colours(pixels: np.ndarray) -> np.ndarray:
        return np.log(pixels + black) @ (WEIGHTS * OPPONENT).T

    samples = log_colours(crop[y, x])
    cloth = np.median(samples[COVERED], axis=0)
    skins = np.median(samples[SKIN], axis=1)
    # Compare with the most similar patch of skin, because hair, a shadow or sunglasses may hide the others.
    difference = np.linalg.norm(skins - cloth, axis=1).min()
    spread = np.percentile(np.linalg.norm(samples[COVERED] - cloth, axis=1), 90)
    if difference < MIN_DIFFERENCE or spread > MAX_SPREAD * difference:
        return None
    colours = log_colours(crop)
    is_cloth = np.linalg.norm(colours - cloth, axis=2) < np.linalg.norm(colours[:, :, None] - skins, axis=3).min(2)
    ringed = append_rings(points)
    down = (points[mesh.CHIN] - points[mesh.FOREHEAD])[:2]
    is_below_eyes = ringed[:, :2] @ down > (points[SKIN][2:, :, :2] @ down).max()
    is_cloth &= silhouette(ringed[is_below_eyes], crop.shape[:2]) > 0.5
    labels = cv2.connectedComponents(cv2.morphologyEx(is_cloth.view(np.uint8), cv2.MORPH_CLOSE, DISC))[1]
    covered = labels[y, x][COVERED]
    return cv2.dilate((np.isin(labels, covered) & (labels > 0)).view(np.uint8), SQUARE)
