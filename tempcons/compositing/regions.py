"""Regions of an aligned crop, from the mesh. Lengths are fractions of the crop's side unless they say otherwise."""

from typing import Literal

import cv2
import numpy as np

from tempcons.compositing.image_ops import disc, ramp, smoothstep
from tempcons.compositing.surface import COVERS
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

Region = Literal["crop", "head", "face", "below hat", "jaw", "eyes", "both eyes"]

FOREHEAD = 0.2  # eye distances above the mesh, which ends below the hairline
EYE_BAND, BESIDE_HEAD = (
    (-0.55, 0.7),
    np.array([0.55, 0, 0.8]),
)  # eye distances: rows of "eyes"; out and back to the ears
BRIM, EARS = -0.65, 0.3  # eye distances below the eyes at which a hat ends, and the jaw begins
AROUND_JAW, AROUND_LIDS = 0.07, 0.012
HAIR = 1.2, 1.33  # width and height of the head with any hair, over those of the face
OUTLINE = 0.06  # how far a border moves to meet an outline


def region_mask(geometry: Geometry, index: int, size: int, region: Region) -> np.ndarray:
    """(size, size) bool. "eyes" is where glasses may be, from ear to ear; "both eyes" are the eyes with their lids."""
    if region == "crop":
        return np.ones((size, size), bool)
    template, points, grid = load_template(), geometry.in_crop(index, size), (size, size)
    pose, height = template.pose_of(points), template.shape[:, 1]
    if region == "both eyes":
        eyes = np.maximum(*(silhouette(points[eye], grid) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)))
        return cv2.dilate(eyes, disc(2 * round(AROUND_LIDS * size) + 1)) > 0.5
    if region == "eyes":
        band = pose.to_head(points[(EYE_BAND[0] < height) & (height < EYE_BAND[1])])
        ears = band + BESIDE_HEAD * np.column_stack([np.sign(band[:, 0]), np.ones((len(band), 2))])
        return silhouette(pose.to_image(np.concatenate([band, band * [1.35, 1, 0] - [0, 0, 0.4], ears])), grid) > 0.5
    if region == "below hat":
        return silhouette(points[height > BRIM], grid) > 0.5
    if region == "jaw":
        return dilated(silhouette(points[height > EARS + 0.25], grid) > 0.5, AROUND_JAW)
    forehead = points[height < BRIM] - FOREHEAD * pose.scale * pose.rotation[:, 1]
    face = silhouette(np.concatenate([points, forehead]), grid) > 0.5
    return extend_to_hair(face) if region == "head" else face


def occlusion(geometry: Geometry, index: int, size: int) -> np.ndarray:
    """(size, size) in [0, 1]: hands and objects in front of the face."""
    occluder = ramp(geometry.masks(index).occluder, COVERS)
    face = cv2.blur(cv2.dilate(silhouette(geometry.in_masks(index), occluder.shape), disc(5)), (3, 3))
    return geometry.to_crop(index, occluder * face, size)


def extend_to_hair(face: np.ndarray) -> np.ndarray:
    """(S, S) bool: the region of a face (S, S), and the same stretched to the sides and upwards from the chin."""
    if not face.any():
        return face
    rows, columns = np.nonzero(face)
    middle, chin = columns.mean(), rows.max()
    across, up = HAIR
    matrix = np.array([[across, 0, middle * (1 - across)], [0, up, chin * (1 - up)]], np.float32)
    return face | cv2.warpAffine(face.astype(np.uint8), matrix, face.shape).astype(bool)


def jaw_surround_mask(face: np.ndarray) -> np.ndarray:
    """(S, S) bool: what is left and right of the lower part of a face (S, S)."""
    rows = np.nonzero(face.any(1))[0]
    beside = dilated(face, 0.15) & ~dilated(face, 0.03)
    beside[: round(rows[0] + 0.6 * (rows[-1] - rows[0]))] = False
    beside[rows[-1] :] = False
    return beside


def snap_to_edges(mask: np.ndarray, image: np.ndarray) -> np.ndarray:
    """(S, S) float32 in [0, 1]: a mask (S, S) whose border moves to an outline of the image (S, S, 3) uint8 near it.

    Around each pixel the mask is fitted as a linear function of the colours: a guided filter (He et al. 2010).
    """
    window = (2 * round(OUTLINE * len(mask)) + 1,) * 2
    guide = np.dstack([image.astype(np.float32) / 255, np.ones(mask.shape, np.float32)])
    products = np.einsum("yxi,yxj->yxij", guide, guide).reshape(*mask.shape, 16)
    squares, shown = (cv2.blur(values, window)[::2, ::2] for values in (products, guide * mask[..., None]))  # smooth
    matrix = squares.reshape(*squares.shape[:2], 4, 4) + 1e-3 * np.eye(4, dtype=np.float32)
    fitted = np.linalg.solve(matrix, shown[..., None])[..., 0].repeat(2, 0).repeat(2, 1)[: len(mask), : len(mask)]
    return smoothstep(2 * np.einsum("yxi,yxi->yx", cv2.blur(fitted, window), guide) - 0.5)


def dilated(region: np.ndarray, reach: float) -> np.ndarray:
    """The region grown by ``reach`` of the side, by a square."""
    radius = round(reach * len(region))
    kernel = np.ones((2 * radius + 1, 2 * radius + 1), np.uint8)
    return cv2.dilate(region.astype(np.uint8), kernel).astype(bool)


def soften(region: np.ndarray, feather: float) -> np.ndarray:
    """(S, S) float32 in [0, 1]: 0 outside, rising smoothly to 1 over ``feather`` of the side.

    The crop's edge counts as the region's border. With ``feather`` 0 it is the region itself.
    """
    padded = np.pad(region.astype(np.uint8), 1)
    depth = cv2.distanceTransform(padded, cv2.DIST_L2, cv2.DIST_MASK_PRECISE)[1:-1, 1:-1] - 0.5
    return smoothstep((depth / max(feather * len(region), 1e-6)).astype(np.float32))
