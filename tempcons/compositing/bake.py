"""Bake a surface edit: the generator's images without and with it become a texture on the mesh, and a displacement.

Each image is unwrapped onto the UV chart by its own mesh, so that colour and shape come apart. Lengths are texels.
"""

import logging
from functools import cache
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.displacement import fit_displacement
from tempcons.compositing.image_ops import blur, gray, is_monochrome, ramp
from tempcons.compositing.keyframes import Keyframes, frame_quality
from tempcons.compositing.settings import SurfaceConfig
from tempcons.compositing.surface import CHART, COVERS, DARK, LIGHT_BLUR, Surface, chart_points, visible_skin
from tempcons.faces import mesh
from tempcons.faces.crop import source_to_crop
from tempcons.faces.geometry import Geometry
from tempcons.faces.mesh_tracking import ABSENT, head_crop, head_quad, map_mesh, measure_mesh
from tempcons.faces.parsing import MASK_PX, Masks, load_parser, parse
from tempcons.faces.raster import Raster, fill_polygon, rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template

log = logging.getLogger(__name__)

DETAIL = 6.0  # blur: finer structure comes from the best view alone, as a mean of several would blur it
STRUCTURE = 10.0  # blur: what is finer are folds and wrinkles
HIGHLIGHT = 0.15  # log brightening of these at most: the generator's highlights don't follow the source's light
EDGE, EDGE_REACH = 0.2, 5  # log contrast from which structure of the unedited face is an edge; how far it may be off
SHADOW = 0.2, 0.6  # log of how much darker than the skin
SIDES = 0.18, 0.28  # of the chart, from its middle: beyond the outline, a texture there would lie on the background
RUNNER_UP = 0.6  # weight of the other keyframes' detail against the first's


class View(NamedTuple):
    """One keyframe on the chart."""

    change: np.ndarray  # (CHART, CHART, 3) log ratio of the edited to the unedited face
    shading: np.ndarray  # (CHART, CHART, 3) the unedited face over its own blur
    weight: np.ndarray  # (CHART, CHART, 1) how well each texel is seen


def bake_surface(keyframes: Keyframes, config: SurfaceConfig) -> Surface:
    """The surface layer of a scene."""
    geometry, quality = keyframes.geometry, frame_quality(keyframes.geometry)
    views, meshes = [], []
    for index in range(len(geometry)):
        images = [picture(index, keyframes.size) for picture in (keyframes.before, keyframes.after)]
        meshes.append(_meshes_of(images, geometry.in_crop(index, keyframes.size)))
        views.append(_unwrap_change(images, meshes[-1], geometry, index))
    change, shading = _blend(views, quality / quality.max())
    structure = gray(change - blur(change, STRUCTURE))
    stronger = config.contrast * structure
    change += (np.minimum(stronger, HIGHLIGHT * np.tanh(stronger.clip(0) / HIGHLIGHT)) - structure)[..., None]
    if config.keep_tone:
        change -= np.median(change[_regions().upper_face], axis=0)
    if is_monochrome(geometry.aligned.frames.take(0)):
        change = np.repeat(gray(change)[..., None], 3, axis=2)
    ratio = np.exp(change * _regions().extent[..., None])
    before, after = np.stack(meshes, axis=1)
    displacement = fit_displacement(geometry.points, before, after, quality)
    scaled = displacement.scaled(config.displacement)
    return Surface(np.minimum(ratio, 1) - 1, np.maximum(ratio - 1, 0) * shading, scaled)


def _meshes_of(images: list[np.ndarray], source: np.ndarray) -> np.ndarray:
    """(2, 468, 3) meshes of both images, from the same window so that the network's errors cancel."""
    network = mesh.load_face_mesh()
    fits = [measure_mesh(network, image.clip(0, 255).astype(np.uint8), source) for image in images]
    if min(presence for _, presence in fits) < ABSENT:
        log.warning("stitch: no mesh fits a rendered keyframe; it adds nothing to the edit's change of shape")
        return np.stack([source, source])
    return np.stack([fit.points for fit, _ in fits])


def _unwrap(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    places = _chart().interpolate(append_rings(points)[:, :2])
    return cv2.remap(image, places, None, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)  # type: ignore[call-overload]


def _unwrap_change(images: list[np.ndarray], meshes: np.ndarray, geometry: Geometry, index: int) -> View:
    template, regions = load_template(), _regions()
    old, new = (_unwrap(image, points).clip(0) + DARK for image, points in zip(images, meshes, strict=True))
    frontal = signed_areas(append_rings(template.shape), template.triangles).clip(1e-4)
    facing = (
        signed_areas(append_rings(meshes[0]), template.triangles) / template.pose_of(meshes[0]).scale ** 2 / frontal
    )
    uncovered = _unwrap(visible_skin(geometry.masks(index)), geometry.in_masks(index)).clip(0, 1)
    uncovered *= 1 - regions.above_beard * _hair_of(images[1], meshes[1])
    seen = uncovered * blur(_chart().per_triangle(facing.clip(0, 1.2)), DETAIL)
    # The face's own edges, such as brows and nostrils, never land twice on the same texel: no change may cancel one.
    change, brightness = np.log(new / old), np.log(gray(old))
    edges = cv2.dilate(np.abs(blur(brightness, 1.5) - blur(brightness, 5)), np.ones((EDGE_REACH, EDGE_REACH)))
    plain = (
        blur((1 - edges / EDGE).clip(0) ** 2, 2)
        * regions.skin
        * cv2.erode(uncovered, np.ones((EDGE_REACH,) * 2))
        * (4 * seen).clip(0, 1)
    )
    # Nor may it light up a shadow, or what the parser has missed of the hair.
    plain *= 1 - ramp(np.median(brightness[regions.upper_face]) - brightness, SHADOW) * ramp(
        gray(change), (0, SHADOW[0])
    )
    around = _masked_blur(change, plain, 8)
    change = around + (1.6 * plain).clip(0, 1)[..., None] * (change - around)
    lips = _masked_blur(np.log(new / old), cv2.erode(regions.lips, np.ones((3, 3))), 16)
    change += regions.lips[..., None] * (lips - change)
    return View(change, old / blur(old, LIGHT_BLUR), seen[..., None])


def _hair_of(image: np.ndarray, points: np.ndarray) -> np.ndarray:
    """(CHART, CHART) in [0, 1]: the hair of a rendered face, with its fringes; an edit may grow some."""
    quad = head_quad(points)
    crop = cv2.resize(
        head_crop(image.clip(0, 255).astype(np.uint8), quad), (MASK_PX, MASK_PX), interpolation=cv2.INTER_AREA
    )
    hair = cv2.dilate(ramp(2 * Masks(*cv2.split(parse(load_parser(), crop))).hair, COVERS), np.ones((5, 5)))
    return _unwrap(hair, map_mesh(source_to_crop(quad, MASK_PX), points)).clip(0, 1)


def _masked_blur(image: np.ndarray, mask: np.ndarray, sigma: float) -> np.ndarray:
    """The local mean of an image (N, N, 3) within a mask (N, N); 0 far from the mask."""
    return blur(image * mask[..., None], sigma) / (blur(mask, sigma)[..., None] + 0.02)


def _blend(views: list[View], quality: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Change and shading of all views, in two bands (Burt and Adelson 1983); no change where none sees the face."""
    weights = np.stack([view.weight * np.float32(one) for view, one in zip(views, quality, strict=True)])
    coarse = weights**2 / ((weights**2).sum(0) + 1e-3)
    weights[1:] *= RUNNER_UP
    fine = (weights / (weights.max(0) + 1e-6)) ** 8
    fine *= coarse.sum(0) / (fine.sum(0) + 1e-6)
    bases = np.stack([blur(view.change, DETAIL) for view in views])
    change = (coarse * bases + fine * (np.stack([view.change for view in views]) - bases)).sum(0)
    return change, (fine * np.stack([view.shading for view in views])).sum(0)


class Regions(NamedTuple):
    """Masks (CHART, CHART) of the chart."""

    skin: np.ndarray  # all but lips and eyes
    lips: np.ndarray
    upper_face: np.ndarray  # bool: skin above any beard
    above_beard: np.ndarray
    extent: np.ndarray  # where a texture shows: beyond the outline only above the forehead and below the chin


@cache
def _chart() -> Raster:
    return rasterise(chart_points(), load_template().triangles, (CHART, CHART))


@cache
def _regions() -> Regions:
    points, size = chart_points(), (CHART, CHART)
    mouth, left, right = (fill_polygon(points[contour], size) for contour in mesh.OPENINGS)
    lips, face = fill_polygon(points[mesh.OUTER_LIPS], size), fill_polygon(points[mesh.OUTLINE], size)
    skin = (1 - lips) * (1 - left) * (1 - right)
    upper_face = (face * skin == 1) & (np.arange(CHART)[:, None] < points[mesh.NOSE_TIP, 1])
    first_ring = fill_polygon(points[mesh.POINTS : mesh.POINTS + len(mesh.OUTLINE)], size)
    y, x = np.indices(size, np.float32)
    beyond = (2 * blur(first_ring, 12) - 0.5).clip(0, 1) * (1 - ramp(np.abs(x / CHART - 0.5), SIDES))
    above_beard = 1 - ramp(y, (float(points[mesh.NOSE_BRIDGE, 1]), float(points[mesh.NOSE_TIP, 1])))
    return Regions(skin, blur(lips * (1 - mouth), 1), upper_face, above_beard, np.maximum(blur(face, 3), beyond))
