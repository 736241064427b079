"""Region masks of an aligned crop, derived from the mesh. Lengths are fractions of the crop's side unless noted."""

from typing import Literal

import cv2
import numpy as np

from tempcons.compositing.image_ops import disc, guided_filter, ramp, smoothstep
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.masks.occlusion import in_front
from tempcons.faces.masks.wide_crop import from_wide_crop, wide_quad
from tempcons.faces.pose import BROWS_Y
from tempcons.faces.raster import silhouette
from tempcons.faces.template import load_template

Region = Literal["crop", "head", "face", "below hat", "features", "jaw", "eyes", "both eyes"]

FOREHEAD = 0.2  # how far the face extends above the mesh, in eye distances; the mesh ends below the hairline
EYE_BAND = -0.55, 0.7  # vertical extent of the region "eyes", in eye distances
EAR_OFFSET = np.array([0.55, 0, 0.8])  # offset from EYE_BAND outwards and back to the ears, in eye distances
HAT_BRIM_Y, EAR_Y = -0.65, 0.3  # the y of a hat's brim and of the ears, in head coordinates
NOSE_BASE = 2  # index of the mesh point between the nostrils
JAW_DILATION, LID_DILATION = 0.07, 0.012
HAIR_SCALE = 1.2, 1.33  # width and height of the head with its hair, relative to the face
SNAP_EPS = 65.0  # the guided filter's regularisation in squared intensity; weaker edges don't move a border
SNAP_RADIUS = 0.06  # how far a mask's border may move to meet an edge


def region_mask(geometry: Geometry, index: int, size: int, region: Region) -> np.ndarray:
    """Return a region as a mask (size, size) bool.

    "eyes" is the band where glasses can be, from ear to ear; "both eyes" is just the eyes with their lids.
    """
    if region == "crop":
        return np.ones((size, size), bool)
    template = load_template()
    points = geometry.in_crop(index, size)
    grid = (size, size)
    pose = template.pose_of(points)
    height = template.shape[:, 1]
    if region == "both eyes":
        eyes = np.maximum(*(silhouette(points[eye], grid) for eye in (mesh.LEFT_EYE, mesh.RIGHT_EYE)))
        return cv2.dilate(eyes, disc(2 * round(LID_DILATION * size) + 1)) > 0.5
    if region == "eyes":
        band = pose.to_head(points[(EYE_BAND[0] < height) & (height < EYE_BAND[1])])
        ears = band + EAR_OFFSET * np.column_stack([np.sign(band[:, 0]), np.ones((len(band), 2))])
        return silhouette(pose.to_image(np.concatenate([band, band * [1.35, 1, 0] - [0, 0, 0.4], ears])), grid) > 0.5
    if region in ("below hat", "features"):
        return silhouette(points[height > (HAT_BRIM_Y if region == "below hat" else BROWS_Y)], grid) > 0.5
    if region == "jaw":
        return dilated(silhouette(points[height > EAR_Y + 0.25], grid) > 0.5, JAW_DILATION)
    forehead = points[height < HAT_BRIM_Y] - FOREHEAD * pose.scale * pose.rotation[:, 1]
    face = silhouette(np.concatenate([points, forehead]), grid) > 0.5
    return extend_to_hair(face) if region == "head" else face


def lower_face_mask(geometry: Geometry, index: int, size: int) -> np.ndarray:
    """Return a mask (size, size) that rises from 0 at the tip of the nose to 1 above the lips and beyond."""
    points = geometry.in_crop(index, size)
    nose, lip = points[[NOSE_BASE, mesh.OUTER_LIPS.item(5)], :2]
    down = points[mesh.CHIN, :2] - points[mesh.FOREHEAD, :2]
    rows, columns = np.indices((size, size), np.float32)
    below = ((columns - nose[0]) * down[0] + (rows - nose[1]) * down[1]) / max(float((lip - nose) @ down), 1e-6)
    return ramp(below.astype(np.float32), (-0.6, 0.4))


def occlusion_mask(geometry: Geometry, index: int, size: int) -> np.ndarray:
    """Return a mask (size, size) in [0, 1] of hands and objects on the face, captions, and other people."""
    occluder = in_front(geometry.masks(index), hair=False)
    face = cv2.blur(cv2.dilate(silhouette(geometry.in_masks(index), occluder.shape), disc(5)), (3, 3))
    counted = np.maximum(face, geometry.caption_mask(index))
    if (foreign := geometry.foreign(index)) is not None:
        quad = geometry.quads[index]
        counted = np.maximum(counted, from_wide_crop(foreign, wide_quad(quad, geometry.pose(index).scale), quad))
    return geometry.to_crop(index, occluder * counted, size)


def extend_to_hair(face: np.ndarray) -> np.ndarray:
    """Extend a face mask (S, S) bool to the hair, by stretching it sideways and upwards from the chin."""
    if not face.any():
        return face
    rows, columns = np.nonzero(face)
    middle = columns.mean()
    chin = rows.max()
    scale_x, scale_y = HAIR_SCALE
    matrix = np.array([[scale_x, 0, middle * (1 - scale_x)], [0, scale_y, chin * (1 - scale_y)]], np.float32)
    return face | cv2.warpAffine(face.astype(np.uint8), matrix, face.shape).astype(bool)


def jaw_surround_mask(face: np.ndarray) -> np.ndarray:
    """Return a mask (S, S) bool of the areas left and right of the lower part of a face mask (S, S)."""
    top, bottom = np.flatnonzero(face.any(1))[[0, -1]]
    beside = dilated(face, 0.15) & ~dilated(face, 0.03)
    beside[: round(top + 0.6 * (bottom - top))] = False
    beside[bottom:] = False
    return beside


def snap_to_edges(mask: np.ndarray, image: np.ndarray) -> np.ndarray:
    """Move the border of a mask (S, S) to nearby edges of an image (S, S, 3) uint8; return (S, S) float32 in [0, 1].

    This is a guided filter (He et al. 2010): around each pixel the mask is fitted as a linear function of the colours.
    """
    guide = image.astype(np.float32)
    slopes, offset = guided_filter(guide, mask.astype(np.float32), SNAP_RADIUS * len(mask), SNAP_EPS)
    return smoothstep(2 * ((slopes * guide).sum(2) + offset) - 0.5)


def dilated(region: np.ndarray, reach: float) -> np.ndarray:
    """Dilate a region with a square whose radius is ``reach`` times the side."""
    radius = round(reach * len(region))
    kernel = np.ones((2 * radius + 1, 2 * radius + 1), np.uint8)
    return cv2.dilate(region.astype(np.uint8), kernel).astype(bool)


def soften(region: np.ndarray, feather: float) -> np.ndarray:
    """Feather a region: (S, S) float32 that is 0 outside and rises smoothly to 1 over ``feather`` times the side.

    The crop's edge counts as a border of the region. With ``feather`` 0 the result is the region itself.
    """
    padded = np.pad(region.astype(np.uint8), 1)
    depth = cv2.distanceTransform(padded, cv2.DIST_L2, cv2.DIST_MASK_PRECISE)[1:-1, 1:-1] - 0.5
    return smoothstep((depth / max(feather * len(region), 1e-6)).astype(np.float32))
