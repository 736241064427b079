"""Expressions and face shapes as action units on the mesh, which moves further than the generator's codes do.

Places and lengths are in head coordinates (:mod:`tempcons.faces.pose`), on the image's right half of the face.
Source of the action units: Ekman and Friesen, "Facial Action Coding System", 1978.
"""

from functools import cache
from typing import NamedTuple

import numpy as np

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.surface import CHART, Surface, chart_coordinates
from tempcons.faces.template import load_template

Point = tuple[float, float]
SCATTERING = np.array([0.85, 1.05, 1.1], np.float32)  # red light spreads under the skin, so shadows there are warm


class ActionUnit(NamedTuple):
    """A muscle's pull on the skin, which falls off as a Gaussian."""

    centre: Point
    radius: Point  # standard deviations along x and y
    shift: Point


class Furrow(NamedTuple):
    """A fold in the skin, along a polyline."""

    path: tuple[Point, ...]
    width: float
    depth: float  # fraction of the light that it takes


class Expression(NamedTuple):
    """The action units of an expression, and the folds that they raise."""

    units: tuple[ActionUnit, ...]
    furrows: tuple[Furrow, ...]
    eye_opening: float  # relative change of the gap between the lids


EXPRESSIONS = {
    "angry": Expression(
        (
            ActionUnit((0.2, -0.33), (0.22, 0.17), (-0.06, 0.1)),  # AU 4, brow lowerer
            ActionUnit((0.85, -0.33), (0.16, 0.16), (0.0, -0.02)),
            ActionUnit((0.28, 0.55), (0.15, 0.2), (0.01, -0.035)),  # AU 9, nose wrinkler
            ActionUnit((0.47, 1.1), (0.15, 0.2), (-0.015, 0.055)),  # AU 15, lip corner depressor
        ),
        (
            Furrow(((0.1, -0.55), (0.06, -0.38), (0.085, -0.2)), 0.03, 0.2),
            Furrow(((0.0, -0.11), (0.12, -0.09)), 0.022, 0.12),
            Furrow(((0.33, 0.42), (0.47, 0.66), (0.56, 0.95)), 0.05, 0.11),
        ),
        -0.15,  # AU 7, lid tightener
    ),
    "surprised": Expression(
        (ActionUnit((0.5, -0.42), (0.3, 0.19), (0.0, -0.13)),),  # AU 1 and 2, brow raisers; the arch rises most
        tuple(Furrow(((0.0, y), (0.35, y), (0.7, y + 0.07)), 0.024, 0.07) for y in (-0.63, -0.77)),
        0.3,  # AU 5, upper lid raiser
    ),
    "sad": Expression(
        (
            ActionUnit((0.17, -0.36), (0.17, 0.17), (-0.035, -0.115)),  # AU 1 and 4, inner brow raiser and lowerer
            ActionUnit((0.8, -0.25), (0.2, 0.2), (0.0, 0.06)),
            ActionUnit((0.46, 1.1), (0.15, 0.22), (-0.01, 0.115)),  # AU 15
            ActionUnit((0.0, 1.3), (0.2, 0.22), (0.0, -0.02)),  # AU 17, chin raiser
        ),
        (
            Furrow(((0.0, -0.66), (0.14, -0.65), (0.3, -0.6)), 0.024, 0.08),
            Furrow(((0.09, -0.52), (0.06, -0.4), (0.08, -0.27)), 0.028, 0.1),
            Furrow(((0.45, 1.08), (0.53, 1.22), (0.55, 1.42)), 0.045, 0.13),
        ),
        -0.15,
    ),
    "chubby": Expression(
        (
            ActionUnit((0.92, 1.0), (0.36, 0.5), (0.19, 0.05)),
            ActionUnit((0.4, 1.7), (0.35, 0.25), (0.07, 0.07)),
            ActionUnit((0.5, 0.4), (0.25, 0.2), (0.02, -0.02)),
            ActionUnit((0.27, 0.62), (0.12, 0.15), (0.02, 0.0)),
        ),
        (
            Furrow(((0.33, 0.48), (0.5, 0.75), (0.58, 1.1)), 0.06, 0.08),
            Furrow(((0.0, 1.72), (0.25, 1.68), (0.48, 1.5)), 0.04, 0.12),
        ),
        -0.1,
    ),
    "slim": Expression(
        (ActionUnit((0.92, 1.05), (0.34, 0.45), (-0.1, -0.02)),),
        (Furrow(((0.98, 0.45), (0.8, 0.8), (0.68, 1.15)), 0.11, 0.1),),
        0.0,
    ),
    # The reverse of sagging: jowls, brows and the tip of the nose rise, and the lips fill.
    "lift": Expression(
        (
            ActionUnit((0.72, 1.35), (0.25, 0.3), (-0.04, -0.045)),
            ActionUnit((0.72, -0.3), (0.25, 0.17), (0.0, -0.04)),
            ActionUnit((0.22, 0.62), (0.13, 0.15), (-0.02, -0.018)),
            ActionUnit((0.12, 0.95), (0.16, 0.07), (0.0, -0.025)),
            ActionUnit((0.12, 1.27), (0.16, 0.08), (0.0, 0.018)),
        ),
        (),
        0.12,
    ),
}


@cache
def expression_surface(name: str) -> Surface:
    """Build the surface layer of one of the ``EXPRESSIONS``."""
    expression, shape = EXPRESSIONS[name], load_template().shape
    offsets = np.zeros_like(shape, np.float64)
    for unit in expression.units:
        for side in (np.array([1, 1]), np.array([-1, 1])):
            distances = (((shape[:, :2] - side * unit.centre) / unit.radius) ** 2).sum(1)
            offsets[:, :2] += np.exp(-distances / 2)[:, None] * side * unit.shift
    gains = np.array([0, expression.eye_opening, expression.eye_opening])
    shading = _shade_furrows(expression.furrows)[..., None] * SCATTERING
    return Surface(shading.clip(-1, 0), shading.clip(0), Displacement.from_offsets(offsets, gains))


def _shade_furrows(furrows: tuple[Furrow, ...]) -> np.ndarray:
    """Return the relative change of brightness (CHART, CHART): each furrow is a dark line between lighter ridges."""
    x, y = chart_coordinates()
    shading = np.zeros((CHART, CHART), np.float32)
    for furrow in furrows:
        path = np.array(furrow.path)
        along = np.linspace(0, 1, 40)
        curve = np.polyfit(np.linspace(0, 1, len(path)), path, len(path) - 1)
        points = (np.vander(along, len(path)) @ curve).astype(np.float32)
        near = (np.abs(np.abs(x) - points[:, 0].mean()) < 0.5) & (np.abs(y - points[:, 1].mean()) < 0.4)
        squared = (np.abs(x[near])[:, None] - points[:, 0]) ** 2 + (y[near][:, None] - points[:, 1]) ** 2
        distance = squared.min(1) / furrow.width**2
        # A furrow fades at its ends, except where it meets its mirror image.
        taper = np.sin(np.pi * (along if path[0, 0] else (1 + along) / 2)).clip(0) ** 0.5
        profile = 0.35 * np.exp(-distance / 12) - 1.35 * np.exp(-distance / 2)
        shading[near] += furrow.depth * taper[squared.argmin(1)] * profile
    return shading
