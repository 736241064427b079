"""Bake painted keyframes onto the chart. Unlike a generator's keyframes, each may have marks that the others lack."""

from collections.abc import Sequence
from functools import cache

import cv2
import numpy as np

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.image_ops import blur, disc, ramp
from tempcons.compositing.paint import Paint, estimate_white
from tempcons.compositing.surface import CHART, DARK, LIGHT_BLUR, chart_points, texels_per_eye_distance
from tempcons.faces.raster import Raster, rasterise, signed_areas
from tempcons.faces.template import append_rings, load_template
from tempcons.painting.keyframe import Keyframe

BRIGHTEST = 32.0  # times the skin
GRAZING = 0.1, 0.2  # area of a triangle over its frontal one; below, a pixel would be smeared over the chart
BEHIND = 16.0, 24.0  # texels between a place and the one that the frame shows there, as behind the nose
ON_SKIN = 0.02, 0.3  # of a keyframe's skin; painting fades at its edge once more
FAINT = 0.01, 0.04  # opacity or brightening from which a keyframe has paint at a texel
OVERLAP = 11  # texels, in diameter, within which marks of two keyframes are the same mark
PREFERENCE = 8  # power of how well keyframes see a mark, by which they are mixed


def bake_paint(keyframes: Sequence[Keyframe]) -> Paint:
    """The paint of all keyframes; where several have some, that of the one that sees the place best."""
    textures, facing = (np.stack(part) for part in zip(*map(_unwrap, keyframes), strict=True))
    presence = ramp(np.abs(textures).max(3), FAINT)
    near = np.stack([blur(cv2.dilate(one, disc(OVERLAP)), 1.5) for one in presence])
    weights = (near + 1e-3) ** 2 * (facing + 0.3) ** PREFERENCE
    mixed = ((weights / weights.sum(0))[..., None] * textures).sum(0).astype(np.float32)
    darken, brighten = mixed[..., :3].clip(-1, 0), mixed[..., 3:].clip(0, BRIGHTEST)
    return Paint(darken, brighten, Displacement.none(), keyframes[0].head.light, estimate_white(keyframes[0].frame))


def _unwrap(keyframe: Keyframe) -> tuple[np.ndarray, np.ndarray]:
    """(CHART, CHART, 6) ``darken`` and ``brighten``, and (CHART, CHART) in [0, 1] how well each texel is seen."""
    template, patch = load_template(), keyframe.face
    points, scale = patch.view.local(append_rings(keyframe.head.points)), keyframe.head.pose.scale / patch.view.step
    places, texels = _chart().interpolate(points[:, :2], -10), texels_per_eye_distance() / scale

    def unwrapped(image: np.ndarray, method: int = cv2.INTER_LINEAR) -> np.ndarray:
        return cv2.remap(image, places, None, method)  # type: ignore[call-overload]

    frontal = signed_areas(append_rings(template.shape), template.triangles).clip(1e-6)
    facing = blur(
        _chart().per_triangle((signed_areas(points, template.triangles) / scale**2 / frontal).clip(0, 1.5)), 3
    )
    shown = unwrapped(rasterise(points, template.triangles, patch.view.grid).interpolate(chart_points()))
    offset = np.linalg.norm(shown - _chart().interpolate(chart_points()), axis=2)
    kept = ramp(facing, GRAZING) * (1 - ramp(offset, BEHIND)) * ramp(unwrapped(keyframe.skin), ON_SKIN)
    light = blur(patch.frame, LIGHT_BLUR / texels) + DARK  # as the surface measures it
    parts = [patch.coat.transmission - 1, patch.coat.colour / light]
    if texels < 1:  # against aliasing
        parts = [blur(part, 0.4 * np.sqrt(texels**-2 - 1) + 0.1) for part in parts]
    return np.dstack([unwrapped(part) for part in parts]) * kept[..., None], blur(facing, 8) / 1.5


@cache
def _chart() -> Raster:
    return rasterise(chart_points(), load_template().triangles, (CHART, CHART))
