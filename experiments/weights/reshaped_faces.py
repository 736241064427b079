"""Training targets with the shapes that CLIP doesn't give a face: other proportions, and another style's ears.

All images show the same person, rendered from the same code. They are therefore aligned, and a target keeps the
person's gaze, lids and mouth. Images are (CROP_PX, CROP_PX, 3) float32 in [0, 1], and ``points`` is the person's mesh.
"""

from dataclasses import dataclass

import cv2
import numpy as np
from scipy.interpolate import RBFInterpolator

from tempcons.base.arrays import blur, pixel_grid, resized, sample
from tempcons.compositing.image_ops import grown, ramp
from tempcons.editing.styles.portrait import GRID
from tempcons.faces import mesh
from tempcons.faces.raster import fill_contours, silhouette
from tempcons.faces.template import load_template

NOSE, EAR_ROOTS = [1, 2, 5, 98, 327, 48, 278], [234, 454]  # indices of the mesh's points
BETWEEN_BROWS = [109, 10, 338, 336, 285, 417, 6, 193, 55, 107]  # a contour of the mesh
JAW_RAMP = 0.4, 1.6  # the jaw narrows over these distances below the eyes, in eye distances
STILL_RING = 1.7  # the image doesn't move on the face's outline, enlarged by this factor
FIELD_STEP_PX = 4  # the warp is solved on a grid of this spacing
# The ears come from a band across the head. It fades in and out over these distances below their roots, in eye
# distances.
ABOVE_EARS, BELOW_EARS = (-1.15, -0.9), (0.6, 0.85)
FACE_INSET_PX, EAR_INSET_PX = 6, 12  # how far within the face's outline the two seams lie
LID_MARGIN_PX, LIP_MARGIN_PX = 14, 6  # how far a transferred eye or mouth reaches beyond its contour
LINE_PX = 17  # the side of the median filter that removes frown lines
SEAM_SIGMA_PX = 6.5


@dataclass(frozen=True)
class Proportions:
    """Factors on the sizes of a face's parts. The mouth stays in its place: a moved one loses lip sync."""

    eyes: tuple[float, float] = 1.0, 1.0  # their width and height
    nose: float = 1.0
    bridge: float = 1.0  # the nose's distance from the eyes
    jaw: float = 1.0  # its width at the chin
    chin: float = 1.0  # its height below the lips


def with_proportions(image: np.ndarray, points: np.ndarray, proportions: Proportions) -> np.ndarray:
    """Move the contours of a face to other proportions. A thin-plate spline moves the pixels between them."""
    before = points[:, :2]
    after = _reshaped(points, proportions)
    contours = np.unique(np.hstack([mesh.LEFT_EYE, mesh.RIGHT_EYE, *mesh.BROWS, NOSE, mesh.OUTER_LIPS, mesh.OUTLINE]))
    ring = before.mean(0) + STILL_RING * (before[mesh.OUTLINE] - before.mean(0))
    places = np.vstack([after[contours], ring])
    offsets = np.vstack([(before - after)[contours], np.zeros_like(ring)])
    spline = RBFInterpolator(places, offsets, smoothing=10)
    grid = pixel_grid(GRID)
    coarse = resized(grid, [side // FIELD_STEP_PX for side in GRID])
    field = spline(coarse.reshape(-1, 2)).reshape(coarse.shape).astype(np.float32)
    return sample(image, grid + resized(field, GRID), cv2.INTER_LANCZOS4).clip(0, 1)


def _reshaped(points: np.ndarray, proportions: Proportions) -> np.ndarray:
    """Return where the points (468, 2) of a face's contours lie with these proportions."""
    left, right = (points[eye, :2].mean(0) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE))
    x, y = (right - left) / np.linalg.norm(right - left)
    axes = np.array([[x, y], [-y, x]]) * load_template().pose_of(points).scale
    origin = (left + right) / 2
    face = (points[:, :2] - origin) @ np.linalg.inv(axes)  # across and down, in eye distances
    below = face[:, 1].clip(0)
    face[:, 0] += (proportions.jaw - 1) * ramp(below, JAW_RAMP) * (face[:, 0] - face[mesh.OUTER_LIPS, 0].mean())
    face[:, 1] += (proportions.chin - 1) * (below - face[mesh.OUTER_LIPS, 1].max()).clip(0)
    face[NOSE] += (proportions.nose - 1) * (face[NOSE] - face[NOSE].mean(0))
    face[NOSE, 1] += (proportions.bridge - 1) * face[NOSE, 1].mean()
    for eye in mesh.LEFT_EYE, mesh.RIGHT_EYE:
        # An eye grows outwards from a point near its inner corner, or it would pinch the nose.
        innermost = np.abs(face[eye, 0]).argmin()
        inner = face[eye][innermost]
        face[eye] += np.subtract(proportions.eyes, 1) * (face[eye] - (inner + face[eye].mean(0)) / 2)
    return origin + face @ axes


def with_face(image: np.ndarray, styled: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image with the face of ``styled``. A style from a text also changes hair and clothes."""
    return image + _face_mask(points, FACE_INSET_PX)[..., None] * (styled - image)


def with_eyes(image: np.ndarray, other: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image with the eyes and lids of another."""
    return _blend(image, other, fill_contours(points, [mesh.LEFT_EYE, mesh.RIGHT_EYE], GRID), LID_MARGIN_PX)


def with_mouth(image: np.ndarray, other: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image with the lips and teeth of another."""
    return _blend(image, other, fill_contours(points, [mesh.OUTER_LIPS], GRID), LIP_MARGIN_PX)


def without_frown(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Remove the lines between the brows."""
    smooth = cv2.medianBlur(np.rint(255 * image).astype(np.uint8), LINE_PX) / np.float32(255)
    return _blend(image, smooth, fill_contours(points, [BETWEEN_BROWS], GRID), 1)


def _blend(image: np.ndarray, other: np.ndarray, region: np.ndarray, margin: int) -> np.ndarray:
    opacity = blur(grown(region > 0, margin).astype(np.float32), SEAM_SIGMA_PX)
    return image + opacity[..., None] * (other - image)


def with_ears(image: np.ndarray, eared: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return an image that shows ``eared`` beside the face, at the height of the ears."""
    left, right = (points[eye, :2].mean(0) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE))
    x, y = (right - left) / np.linalg.norm(right - left)
    offsets = pixel_grid(GRID) - points[EAR_ROOTS, :2].mean(0)
    below = offsets @ [-y, x] / load_template().pose_of(points).scale
    band = ramp(below, ABOVE_EARS) * (1 - ramp(below, BELOW_EARS))
    opacity = band.astype(np.float32) * (1 - _face_mask(points, EAR_INSET_PX))
    return image + opacity[..., None] * (eared - image)


def _face_mask(points: np.ndarray, inset: int) -> np.ndarray:
    inner = grown(silhouette(points, GRID) > 0.5, -inset)
    return blur(inner.astype(np.float32), SEAM_SIGMA_PX)
