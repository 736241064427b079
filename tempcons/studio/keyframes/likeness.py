"""Check that a painted picture still shows the frame's own face. This is not face recognition.

Paint and image models keep the fine structure of eyes, nose and mouth in place, even if they change its colours.
Another face has a different structure, however well it is aligned and blended.
"""

from collections.abc import Sequence
from typing import NamedTuple

import numpy as np

from tempcons.base.arrays import blur, shrunk
from tempcons.compositing.image_ops import gray
from tempcons.faces import mesh
from tempcons.faces.raster import silhouette

NOSE = np.array([1, 2, 4, 48, 64, 98, 278, 294, 327])  # the mesh's points on the tip and the wings of the nose
FEATURES = mesh.LEFT_EYE, mesh.RIGHT_EYE, NOSE, mesh.OUTER_LIPS
NOSE_THRESHOLD, FEATURE_THRESHOLD = 0.85, 0.8  # correlations above which the nose, or any feature, matches the frame
EYES_PX = 48  # images are compared at this eye distance or less
DETAIL_PX = (0.7, 1.6)  # blurs of the band-pass filter
PATCH_PX = 2.0  # window of the local correlation
NOISE = 0.01  # variance of the detail that rounding to 8 bits leaves
UNCHANGED = 0.2  # a pixel is unchanged if it differs by less than this many standard deviations of its feature
MIN_FEATURE_AREA = 12  # a feature with fewer pixels never counts as unchanged


class Likeness(NamedTuple):
    """Local correlations of a picture's detail with the frame's or, if higher, the fractions of unchanged pixels."""

    left_eye: float
    right_eye: float
    nose: float
    mouth: float

    @property
    def is_own_face(self) -> bool:
        """Whether the nose or any two features match.

        Make-up often covers eyes and lips but spares the nose, whereas any pasted face includes the nose.
        """
        return self.nose > NOSE_THRESHOLD or sum(value > FEATURE_THRESHOLD for value in self) >= 2


def measure_likeness(picture: np.ndarray, frame: np.ndarray, points: np.ndarray, scale: float) -> Likeness:
    """Correlate the facial features of two float32 images (H, W, 3).

    Args:
        points: (468, 3) the mesh in their pixels, with ``scale`` px per eye distance.
    """
    masks = [silhouette(points[part], frame.shape[:2]) for part in FEATURES]
    correlations = kept_detail(picture, frame, masks, scale)
    # The edge of opaque make-up outweighs the detail of an eye that it leaves free.
    unchanged = [_unchanged_fraction(picture, frame, points[part]) for part in FEATURES]
    return Likeness(*np.maximum(correlations, unchanged).tolist())


def kept_detail(
    picture: np.ndarray, frame: np.ndarray, masks: Sequence[np.ndarray], scale: float, size: float = 1.0
) -> list[float]:
    """Return the mean local correlation of two images' detail within each mask (H, W), where the frame has any.

    Args:
        scale: px per eye distance.
        size: the size of the compared detail, relative to that of lashes and nostrils.
    """
    factor = min(1.0, EYES_PX / scale)

    def small(image: np.ndarray) -> np.ndarray:
        return shrunk(image.astype(np.float32), factor)

    greys = (small(gray(image)) for image in (picture, frame))
    new, old = (blur(image, size * DETAIL_PX[0]) - blur(image, size * DETAIL_PX[1]) for image in greys)
    covariance = blur(new * old, size * PATCH_PX)
    new_variance = blur(new**2, size * PATCH_PX)
    old_variance = blur(old**2, size * PATCH_PX)
    # Translucent make-up lowers the contrast of the detail, but not its correlation.
    correlation = (covariance + NOISE) / np.sqrt((new_variance + NOISE) * (old_variance + NOISE))
    weights = (np.sqrt(old_variance) * small(mask) for mask in masks)
    return [float((weight * correlation).sum() / (weight.sum() + 1e-6)) for weight in weights]


def _unchanged_fraction(picture: np.ndarray, frame: np.ndarray, outline: np.ndarray) -> float:
    inside = silhouette(outline, frame.shape[:2]) > 0.99
    if inside.sum() < MIN_FEATURE_AREA:
        return 0.0
    return float((np.abs(picture - frame)[inside].max(1) < UNCHANGED * gray(frame)[inside].std()).mean())
