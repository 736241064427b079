"""Bake a surface edit: turn the generator's images before and after the edit into a mesh texture and a displacement.

Each image is unwrapped onto the UV chart with its own mesh, which separates colour from shape. Lengths are in texels.
"""

import logging
from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, masked_blur, resized, sample
from tempcons.compositing.image_ops import gray, is_monochrome, ramp
from tempcons.compositing.layers.displacement import fit_displacement
from tempcons.compositing.layers.surface import CHART, DARK, LIGHT_BLUR, SCATTERING, Surface, chart_points, chart_raster
from tempcons.compositing.reference_frames import ReferenceFrames, frame_quality
from tempcons.compositing.settings import SurfaceConfig, SurfaceRegion
from tempcons.faces import mesh
from tempcons.faces.geometry import Geometry
from tempcons.faces.head import MASK_PX, Masks
from tempcons.faces.masks.occlusion import opacity, visible_skin
from tempcons.faces.masks.parsing import load_parser, parse
from tempcons.faces.mesh_tracking import ABSENT, head_crop, head_quad, measure_mesh, mesh_in_crop
from tempcons.faces.raster import fill_polygon, signed_areas
from tempcons.faces.template import append_rings, load_template

log = logging.getLogger(__name__)

DETAIL_SIGMA = 6.0  # finer detail comes from the best view alone, because averaging views would blur it
STRUCTURE_SIGMA = 10.0  # structure finer than this counts as folds and wrinkles
# The largest log brightening that a wrinkle may add. The generator's highlights don't follow the source's light.
MAX_HIGHLIGHT = 0.15
EDGE_CONTRAST = 0.2  # log contrast above which structure of the unedited face counts as an edge
EDGE_MARGIN = 5  # misalignment that is tolerated around an edge
# A texel is no shadow if it is darker than the skin by less than the first log intensity, and full shadow above the
# second.
SHADOW_RAMP = 0.2, 0.6
# Outside the face outline, the texture fades out between these distances from the chart's centre line, given as
# fractions of the chart's side. Farther out, the texture would lie on the background.
SIDE_FADE = 0.18, 0.28
OTHER_VIEW_WEIGHT = 0.6  # weight of the other reference frames' detail relative to the best reference frame's
# Regions as ellipses in head coordinates, mirrored about the nose: centre x and y, half width and half height.
REGION_ELLIPSES = {
    "beard": (0.0, 1.55, 1.7, 0.9),
    "goatee": (0.0, 1.35, 0.55, 0.6),
    "moustache": (0.0, 0.92, 0.6, 0.2),
    "lips": (0.0, 1.08, 0.5, 0.24),
    "eyes": (0.53, -0.17, 0.45, 0.3),
}


class UnwrappedView(NamedTuple):
    """One reference frame, unwrapped onto the UV chart."""

    change: np.ndarray  # (CHART, CHART, 3) log ratio of the edited to the unedited face
    shading: np.ndarray  # (CHART, CHART, 3) the unedited face divided by its blurred copy
    weight: np.ndarray  # (CHART, CHART, 1) how well each texel is seen


def bake_surface(references: ReferenceFrames, config: SurfaceConfig) -> Surface:
    """Bake the surface layer of one scene from its reference frames."""
    geometry = references.geometry
    quality = frame_quality(references.geometry)
    views = []
    meshes = []
    without_mesh = 0
    for index in range(len(geometry)):
        images = [render(index, references.size) for render in (references.before, references.after)]
        source = geometry.in_crop(index, references.size)
        fitted = _fit_meshes(images, source)
        if fitted is None:
            without_mesh += 1
            fitted = np.stack([source, source])
        meshes.append(fitted)
        views.append(_unwrap_change(images, fitted, geometry, index))
    if without_mesh:
        message = "stitch: no mesh fits %d of %d rendered reference frames; their change of shape is ignored"
        log.warning(message, without_mesh, len(geometry))
    change, shading = _blend_views(views, quality / quality.max())
    structure = gray(change - blur(change, STRUCTURE_SIGMA))
    amplified = config.contrast * structure
    change += (np.minimum(amplified, MAX_HIGHLIGHT * np.tanh(amplified.clip(0) / MAX_HIGHLIGHT)) - structure)[..., None]
    if config.relief_only:
        face = ramp(blur(fill_polygon(chart_points()[mesh.OUTLINE], (CHART, CHART)), DETAIL_SIGMA), (0.5, 1))
        relief = gray(blur(change, 1) - blur(change, 2 * STRUCTURE_SIGMA))  # finer or deeper lines look like cracks
        change = (face * MAX_HIGHLIGHT * np.tanh(relief / MAX_HIGHLIGHT))[..., None] * SCATTERING
    if config.keep_tone:
        change -= np.median(change[_chart_regions().upper_face], axis=0)
    if is_monochrome(geometry.aligned.frames.take(0)):
        change = np.repeat(gray(change)[..., None], 3, axis=2)
    extent = _chart_regions().extent
    before, after = np.stack(meshes, axis=1)
    displacement = fit_displacement(geometry.points, before, after, quality)
    if config.region != "face":
        inside = _region_weights(config.region)
        displacement = displacement.confined(inside[: mesh.POINTS])
        extent = extent * blur(chart_raster().interpolate(inside[:, None])[..., 0], DETAIL_SIGMA)
    ratio = np.exp(change * extent[..., None])
    scaled = displacement.scaled(config.displacement)
    return Surface(np.minimum(ratio, 1) - 1, np.maximum(ratio - 1, 0) * shading, scaled)


def _region_weights(region: SurfaceRegion) -> np.ndarray:
    """Return a weight (N,) in [0, 1] for each point of the template and its rings: 1 inside a region."""
    x = np.abs(append_rings(load_template().shape)[:, 0])
    y = append_rings(load_template().shape)[:, 1]
    centre_x, centre_y, half_width, half_height = REGION_ELLIPSES[region]
    return 1 - ramp(np.hypot((x - centre_x) / half_width, (y - centre_y) / half_height), (1.0, 1.3))


def _fit_meshes(images: list[np.ndarray], source: np.ndarray) -> np.ndarray | None:
    """Fit meshes (2, 468, 3) to both images in one window, so that the network's errors cancel; None without a face."""
    fits = [measure_mesh(image.clip(0, 255).astype(np.uint8), source) for image in images]
    if min(presence for _, presence in fits) < ABSENT:
        return None
    return np.stack([fit.points for fit, _ in fits])


def _unwrap(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Resample an image onto the UV chart, given its mesh (468, 3)."""
    coordinates = chart_raster().interpolate(append_rings(points)[:, :2])
    return sample(image, coordinates, cv2.INTER_CUBIC)


def _unwrap_change(images: list[np.ndarray], meshes: np.ndarray, geometry: Geometry, index: int) -> UnwrappedView:
    """Unwrap one reference frame's images before and after the edit, and keep the reliable part of the change."""
    template = load_template()
    regions = _chart_regions()
    old = _unwrap(images[0], meshes[0]).clip(0) + DARK
    new = _unwrap(images[1], meshes[1]).clip(0) + DARK
    frontal = signed_areas(append_rings(template.shape), template.triangles).clip(1e-4)
    scale = template.pose_of(meshes[0]).scale
    facing = signed_areas(append_rings(meshes[0]), template.triangles) / scale**2 / frontal
    unoccluded = _unwrap(visible_skin(geometry.masks(index)), geometry.in_masks(index)).clip(0, 1)
    unoccluded *= 1 - regions.above_beard * _hair_mask(images[1], meshes[1])
    visibility = unoccluded * blur(chart_raster().per_triangle(facing.clip(0, 1.2)), DETAIL_SIGMA)
    # Edges of the face, such as brows and nostrils, never land on exactly the same texel twice, so the change must not
    # try to cancel them.
    change = np.log(new / old)
    brightness = np.log(gray(old))
    edges = cv2.dilate(np.abs(blur(brightness, 1.5) - blur(brightness, 5)), np.ones((EDGE_MARGIN, EDGE_MARGIN)))
    is_flat = blur((1 - edges / EDGE_CONTRAST).clip(0) ** 2, 2)
    is_clear = cv2.erode(unoccluded, np.ones((EDGE_MARGIN, EDGE_MARGIN)))
    reliable = is_flat * regions.skin * is_clear * (4 * visibility).clip(0, 1)
    # The change must not brighten shadows either, or hair that the parser missed.
    is_shadow = ramp(np.median(brightness[regions.upper_face]) - brightness, SHADOW_RAMP)
    reliable *= 1 - is_shadow * ramp(gray(change), (0, SHADOW_RAMP[0]))
    local_mean = masked_blur(change, reliable, 8, fade=0.02)
    change = local_mean + (1.6 * reliable).clip(0, 1)[..., None] * (change - local_mean)
    lips = masked_blur(np.log(new / old), cv2.erode(regions.lips, np.ones((3, 3))), 16, fade=0.02)
    change += regions.lips[..., None] * (lips - change)
    return UnwrappedView(change, old / blur(old, LIGHT_BLUR), visibility[..., None])


def _hair_mask(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Return the hair of a rendered face, including its fringes, as (CHART, CHART) in [0, 1]. An edit may add hair."""
    quad = head_quad(points)
    crop = resized(head_crop(image.clip(0, 255).astype(np.uint8), quad), (MASK_PX, MASK_PX), sharp=True)
    hair = cv2.dilate(opacity(2 * Masks(*cv2.split(parse(load_parser(), crop))).hair), np.ones((5, 5)))
    return _unwrap(hair, mesh_in_crop(points, quad, MASK_PX)).clip(0, 1)


def _blend_views(views: list[UnwrappedView], quality: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Blend the change and shading of all views in two frequency bands (Burt and Adelson 1983).

    The change is zero where no view sees the face.
    """
    weights = np.stack([view.weight * np.float32(score) for view, score in zip(views, quality, strict=True)])
    coarse = weights**2 / ((weights**2).sum(0) + 1e-3)
    weights[1:] *= OTHER_VIEW_WEIGHT
    fine = (weights / (weights.max(0) + 1e-6)) ** 8
    fine *= coarse.sum(0) / (fine.sum(0) + 1e-6)
    low_bands = np.stack([blur(view.change, DETAIL_SIGMA) for view in views])
    change = (coarse * low_bands + fine * (np.stack([view.change for view in views]) - low_bands)).sum(0)
    return change, (fine * np.stack([view.shading for view in views])).sum(0)


class ChartRegions(NamedTuple):
    """Masks (CHART, CHART) of face regions on the UV chart."""

    skin: np.ndarray  # everything except lips and eyes
    lips: np.ndarray
    upper_face: np.ndarray  # bool: skin above any beard
    above_beard: np.ndarray
    extent: np.ndarray  # where a texture applies; it passes the outline only at the forehead and the chin


@cache
def _chart_regions() -> ChartRegions:
    points = chart_points()
    size = (CHART, CHART)
    mouth, left, right = (fill_polygon(points[contour], size) for contour in mesh.OPENINGS)
    lips = fill_polygon(points[mesh.OUTER_LIPS], size)
    face = fill_polygon(points[mesh.OUTLINE], size)
    skin = (1 - lips) * (1 - left) * (1 - right)
    upper_face = (face * skin == 1) & (np.arange(CHART)[:, None] < points[mesh.NOSE_TIP, 1])
    first_ring = fill_polygon(points[mesh.POINTS : mesh.POINTS + len(mesh.OUTLINE)], size)
    y, x = np.indices(size, np.float32)
    outside_outline = (2 * blur(first_ring, 12) - 0.5).clip(0, 1) * (1 - ramp(np.abs(x / CHART - 0.5), SIDE_FADE))
    above_beard = 1 - ramp(y, (float(points[mesh.NOSE_BRIDGE, 1]), float(points[mesh.NOSE_TIP, 1])))
    extent = np.maximum(blur(face, 3), outside_outline)
    return ChartRegions(skin, blur(lips * (1 - mouth), 1), upper_face, above_beard, extent)
