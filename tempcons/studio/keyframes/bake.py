"""Bake painted keyframes onto the UV chart. Unlike rendered keyframes, each may have marks that the others lack."""

from collections.abc import Sequence

import cv2
import numpy as np

from tempcons.base.arrays import blur, sample
from tempcons.compositing.image_ops import disc, ramp
from tempcons.compositing.layers.displacement import Displacement
from tempcons.compositing.layers.surface import (
    DARK,
    LIGHT_BLUR,
    chart_points,
    chart_raster,
    texels_per_eye_distance,
)
from tempcons.faces.raster import rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template
from tempcons.studio.filters.paint import Paint, estimate_white
from tempcons.studio.keyframes.keyframe import Keyframe

MAX_BRIGHTEN = 32.0  # paint may add at most this multiple of the skin's intensity
# Paint fades in over this range of a triangle's area, relative to its frontal area. At grazing angles, a pixel would be
# smeared over the chart.
GRAZING_RAMP = 0.1, 0.2
# A texel is occluded, as behind the nose, if another texel is visible in its place. Its paint fades out over this
# range of the distance between the two, in texels.
OCCLUSION_RAMP = 16.0, 24.0
# Paint fades in over these values of the skin mask. They are low, because rendering fades the same edge again.
SKIN_RAMP = 0.02, 0.3
PAINT_RAMP = 0.01, 0.04  # a texel starts to count as painted over this range of its opacity or brightening
OVERLAP = 11  # diameter in texels within which marks of two keyframes are the same mark
VISIBILITY_POWER = 8  # exponent of the visibility in the keyframes' blending weights


def bake_paint(keyframes: Sequence[Keyframe]) -> Paint:
    """Merge the paint of all keyframes. Where they overlap, the keyframe with the best view dominates."""
    unwrapped = list(map(_unwrap, keyframes))
    textures = np.stack([texture for texture, _ in unwrapped])
    facing = np.stack([weight for _, weight in unwrapped])
    presence = ramp(np.abs(textures).max(3), PAINT_RAMP)
    near = np.stack([blur(cv2.dilate(mask, disc(OVERLAP)), 1.5) for mask in presence])
    weights = (near + 1e-3) ** 2 * (facing + 0.3) ** VISIBILITY_POWER
    mixed = ((weights / weights.sum(0))[..., None] * textures).sum(0).astype(np.float32)
    darken = mixed[..., :3].clip(-1, 0)
    brighten = mixed[..., 3:].clip(0, MAX_BRIGHTEN)
    return Paint(darken, brighten, Displacement.none(), keyframes[0].head.light, estimate_white(keyframes[0].frame))


def _unwrap(keyframe: Keyframe) -> tuple[np.ndarray, np.ndarray]:
    """Unwrap a keyframe to ``darken`` and ``brighten`` (CHART, CHART, 6), and visibility (CHART, CHART) in [0, 1]."""
    template = load_template()
    patch = keyframe.face
    points = patch.view.local(append_rings(keyframe.head.points))
    scale = keyframe.head.pose.scale / patch.view.step
    positions = chart_raster().interpolate(points[:, :2], -10)
    texels_per_px = texels_per_eye_distance() / scale

    def to_chart(image: np.ndarray) -> np.ndarray:
        return sample(image, positions, padding="zeros")

    frontal = signed_areas(append_rings(template.shape), template.triangles).clip(1e-6)
    relative_areas = signed_areas(points, template.triangles) / scale**2 / frontal
    facing = blur(chart_raster().per_triangle(relative_areas.clip(0, 1.5)), 3)
    visible_uv = to_chart(rasterise(points, template.triangles, patch.view.grid).interpolate(chart_points()))
    offset = np.linalg.norm(visible_uv - chart_raster().interpolate(chart_points()), axis=2)
    weight = ramp(facing, GRAZING_RAMP) * (1 - ramp(offset, OCCLUSION_RAMP)) * ramp(to_chart(keyframe.skin), SKIN_RAMP)
    light = blur(patch.frame, LIGHT_BLUR / texels_per_px) + DARK  # Surface estimates the light in this way too
    parts = [patch.film.transmission - 1, patch.film.colour / light]
    if texels_per_px < 1:  # anti-aliasing
        parts = [blur(part, 0.4 * np.sqrt(texels_per_px**-2 - 1) + 0.1) for part in parts]
    return np.dstack([to_chart(part) for part in parts]) * weight[..., None], blur(facing, 8) / 1.5
