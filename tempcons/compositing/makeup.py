"""Make-up, freckles and thicker brows, as surface layers that are drawn on the UV chart.

Places and lengths are in head coordinates (:mod:`tempcons.faces.pose`).
"""

from collections.abc import Callable, Sequence
from functools import cache

import cv2
import numpy as np

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.lipstick import SKIN_HUE
from tempcons.compositing.smooth_skin import BROWS
from tempcons.compositing.surface import CHART, Surface, chart_coordinates, chart_points, texels_per_eye_distance
from tempcons.faces import mesh
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template

SIZE = CHART, CHART
# Pigments, relative to the brightness of the skin, so that they follow its light.
EYE_SHADOW, SHIMMER, BLUSH, LINER = (0.62, 0.3, 0.58), (1.7, 1.25, 0.95), (1.45, 0.68, 0.76), (0.08, 0.07, 0.08)
FRECKLES, FRECKLE_RADII = 900, (0.007, 0.017)
MELANIN = np.array([0.7, 0.95, 1.15], np.float32)  # how much of red, green and blue a freckle absorbs
BROW_GROWTH, BROW_DARKNESS = (0.045, 0.012), 0.5  # outwards shift of its upper and lower edge; light that it takes


def _spot(x: float, y: float, width: float, height: float, slope: float = 0.0) -> np.ndarray:
    """Return a Gaussian spot and its mirror image; its outer side rises by ``slope``."""
    columns, rows = chart_coordinates()
    outwards = np.abs(columns) - x
    return np.exp(-((outwards / width) ** 2) - ((rows - y + slope * outwards) / height) ** 2)


def _pigment_surface(coats: Sequence[tuple[Sequence[float], np.ndarray]]) -> Surface:
    """Build a surface from pigments (3,) with their opacities (CHART, CHART), bottom to top."""
    kept, added = np.ones((*SIZE, 3)), np.zeros((*SIZE, 3))
    for pigment, opacity in coats:
        factor, alpha = np.array(pigment) / SKIN_HUE, opacity.clip(0, 1)[..., None]
        # Up to the skin's own brightness a pigment multiplies it, which keeps the pores.
        kept, added = kept * (1 + alpha * (factor.clip(max=1) - 1)), added + alpha * ((factor - 1).clip(0) - added)
    return Surface((kept - 1).astype(np.float32), added.astype(np.float32), Displacement.none())


def _eye_liner() -> np.ndarray:
    """Return the mask of a line along both upper lids that ends in a wing."""
    unit, mask = texels_per_eye_distance(), np.zeros(SIZE, np.float32)
    for eye, outwards in ((mesh.LEFT_EYE, -1), (mesh.RIGHT_EYE, 1)):
        lid = chart_points()[eye[:9]]  # from the outer corner to the inner one
        upper = lid - np.outer(np.linspace(0.06, 0.025, len(lid)), [0, unit])
        wing = lid[0] + unit * np.array([0.13 * outwards, -0.065])
        mask += fill_polygon(np.vstack([wing, upper[1:], lid[::-1], lid[0] + [0, 0.02 * unit]]), SIZE)
    return blur(mask, 1.2)


def _eye_makeup() -> Surface:
    smoke = 0.9 * _spot(0.62, -0.11, 0.27, 0.1, 0.15) + 0.45 * _spot(0.58, 0.07, 0.2, 0.04)
    return _pigment_surface(
        [(SHIMMER, 0.5 * _spot(0.36, -0.1, 0.13, 0.07)), (EYE_SHADOW, smoke), (LINER, _eye_liner())]
    )


def _blush() -> Surface:
    return _pigment_surface([(BLUSH, 0.42 * _spot(0.74, 0.52, 0.3, 0.2, 0.4))])


def _freckles() -> Surface:
    random, unit = np.random.default_rng(0), texels_per_eye_distance()
    density = _spot(0.5, 0.42, 0.4, 0.22) + _spot(0.0, 0.3, 0.25, 0.2) + 0.12 * _spot(0.0, -0.6, 0.7, 0.25)
    places = random.choice(density.size, FRECKLES, p=density.ravel().astype(np.float64) / density.sum(dtype=np.float64))
    spots = np.zeros((2 * CHART, 2 * CHART), np.float32)
    for row, column in zip(*np.unravel_index(places, SIZE), strict=True):
        radius = FRECKLE_RADII[0] + np.ptp(FRECKLE_RADII) * random.random() ** 3
        cv2.circle(spots, (2 * int(column), 2 * int(row)), round(2 * radius * unit), random.uniform(0.12, 0.45), -1)
    darken = -blur(cv2.resize(spots, SIZE, interpolation=cv2.INTER_AREA), 0.7)[..., None] * MELANIN
    return Surface(darken, np.zeros_like(darken), Displacement.none())


def _thick_brows() -> Surface:
    """Stretch the person's own brows, and fill them with darker hairs."""
    offsets, outline = np.zeros_like(load_template().shape, np.float64), np.zeros(SIZE, np.float32)
    for brow in BROWS:
        offsets[brow[:5], 1], offsets[brow[5:], 1] = -BROW_GROWTH[0], BROW_GROWTH[1]
        outline += fill_polygon(chart_points()[brow], SIZE)
    noise = np.random.default_rng(0).standard_normal(SIZE, np.float32)
    slant = cv2.line(np.zeros((7, 11), np.float32), (0, 6), (10, 0), 1.0)  # hairs point outwards and up
    hairs = cv2.filter2D(noise, -1, slant / np.linalg.norm(slant))
    hairs = np.where(chart_coordinates()[0] > 0, hairs, hairs[:, ::-1])
    density = ramp(blur(outline, 0.022 * texels_per_eye_distance()) + 0.1 * hairs, (0.25, 0.9)) * (
        blur(outline, 4) > 0.05
    )
    darken = cv2.merge([-BROW_DARKNESS * density * (1 + 0.25 * np.tanh(hairs))] * 3)
    return Surface(darken, np.zeros_like(darken), Displacement.from_offsets(offsets, np.zeros(len(mesh.OPENINGS))))


MAKEUP: dict[str, Callable[[], Surface]] = {
    "eye_makeup": cache(_eye_makeup),
    "blush": cache(_blush),
    "freckles": cache(_freckles),
    "brows": cache(_thick_brows),
}
