"""The skin of an animated character: without pores, and lit like a model by the normals of the face mesh."""

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.surface import visible_skin
from tempcons.compositing.viewport import Viewport
from tempcons.compositing.wrinkles import WrinkleRemoval
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon, rasterise
from tempcons.faces.template import load_template
from tempcons.video.buffer import RgbBuffer

LIGHT = np.array([-0.3, -0.5, -0.81], np.float32)  # towards the key light: left, above and in front
NORMAL_SIGMA, FEATHER = 0.05, 0.09  # eye distances
# Log intensity of red, green and blue per unit of Lambert's cosine; red light spreads under the skin into the shadows.
SHADING, LIT_COSINE = np.array([0.33, 0.58, 0.66], np.float32), 0.8
FOREHEAD_FADE = -0.95, -0.3  # heights over which the shading ends, since the mesh ends below the hairline
GLOSS, GLOSS_EXPONENT = 0.11, 50


def paint_skin(frame: np.ndarray, head: Head, amount: float) -> np.ndarray:
    """Return a frame (H, W, 3) uint8 with ``amount`` in [0, 1] of the character's skin on a head."""
    buffer = RgbBuffer(frame)
    WrinkleRemoval(pore_contrast=1e-3).paint(head, buffer, amount)
    view = Viewport.around(head.points, frame.shape, 0.2 * head.pose.scale).coarse(head.pose.scale)
    if min(view.grid) < 4:
        return buffer.pixels
    template, points, unit = load_template(), view.local(head.points), head.pose.scale / view.step
    triangles = template.triangles[template.is_face]
    raster = rasterise(points, triangles, view.grid)
    normals = blur(raster.interpolate(_vertex_normals(points, triangles)), NORMAL_SIGMA * unit)
    normals /= np.linalg.norm(normals, axis=2, keepdims=True) + 1e-6
    weight = ramp(blur((raster.index >= 0).astype(np.float32), FEATHER * unit), (0.5, 0.95))
    weight *= ramp(raster.interpolate(template.shape[:, 1:2])[..., 0], FOREHEAD_FADE)
    weight *= amount * view.from_crop(visible_skin(head.masks), head.quad)
    weight *= 1 - blur(fill_polygon(points[mesh.INNER_LIPS], view.grid), 0.02 * unit)
    half_way = (LIGHT - [0, 0, 1]) / np.linalg.norm(LIGHT - [0, 0, 1])
    gain = np.exp((weight * (normals @ LIGHT - LIT_COSINE))[..., None] * SHADING)
    gloss = GLOSS * head.light.max() * weight * (normals @ half_way).clip(0) ** GLOSS_EXPONENT
    before = buffer.read(view.slices)
    shaded = before * view.upsample(gain) + view.upsample(gloss)[..., None]
    # Highlights roll off instead of clipping.
    knee = np.maximum(before, np.float32(200))
    shaded = np.minimum(shaded, knee + (256 - knee) * np.tanh((shaded - knee).clip(0) / (256 - knee)))
    buffer.write(view.slices, before, cv2.convertScaleAbs(shaded))
    return buffer.pixels


def _vertex_normals(points: np.ndarray, triangles: np.ndarray) -> np.ndarray:
    """Return the unit normals (N, 3) of a mesh's points (N, 3); they point to the camera where it sees the face."""
    corners, normals = points[triangles], np.zeros_like(points)
    np.add.at(normals, triangles, np.cross(corners[:, 2] - corners[:, 0], corners[:, 1] - corners[:, 0])[:, None])
    return normals / (np.linalg.norm(normals, axis=1, keepdims=True) + 1e-9)
