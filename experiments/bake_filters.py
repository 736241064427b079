"""The ready-made filters that are files: beards, age and a smile from generated people, and glasses.

python -m experiments.bake_filters --out tempcons/assets/filters

A run bakes the change of one person, and cancels that person's own shading with it. Here the coarse change is the mean
of several people and their mirror images; only strands and wrinkles, which a mean would blur, come from single views.
Lengths are texels.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np
import torch

from experiments.generated_faces import LICENCE
from experiments.generated_views import People, View
from tempcons.compositing.accessory import Glasses
from tempcons.compositing.displacement import Displacement, fit_displacement
from tempcons.compositing.glasses_model import LensShape
from tempcons.compositing.image_ops import blur, disc, gray, ramp
from tempcons.compositing.smooth_skin import ABOVE_BEARD, BROWS, LIDS
from tempcons.compositing.surface import CHART, Surface, chart_points
from tempcons.faces import mesh, parsing
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template
from tempcons.filters.file import SUFFIX, save_filter
from tempcons.filters.filter import Filter
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.arrays import asset_licence

Pair = tuple[View, View]  # without and with an edit

SEEDS, YAWS = (5, 8, 9, 6, 3, 2, 4, 7), (0.0, 0.0, 0.35, -0.35)  # of the people, whose poses repeat
DONORS = 4, 2, 3  # indices of a frontal person and two turned ones
DETAIL, WRINKLE = 5.0, 6.0  # blurs: what is finer comes from these
SHADOW = np.array([0.85, 1.05, 1.1], np.float32)  # relative darkening in a fold of skin, through which red light passes
HAIR = np.array([1.05, 1.0, 0.95], np.float32)  # the same under dark hair
STRANDS = 0.22  # standard deviation of the log intensity of dense hair
WIDENING, LIFT, LIFT_REACH = 0.65, 0.45, 0.35  # of a smile: fraction; of what is left; eye distances
Y, X = np.indices((CHART, CHART), np.float32)
ACROSS = np.abs(X - (CHART - 1) / 2)

# Contours of mesh points, the image's left half from the top.
NOSE = [6, 188, 217, 209, 129, 98, 97, 2]
BEARD = [2, 97, 98, 203, 36, 117, 34, 127]
MOUSTACHE = [2, 97, 98, 165, 92, 186, 57, 61, 78, 13]
GOATEE = [2, 97, 98, 206, 216, 212, 210, 211, 176, 152]

# Rims: their shape, their colour relative to the face's, and what the lenses let through.
BLACK, BROWN, BRONZE, CLEAR = (0.1, 0.13, 0.15), (0.36, 0.26, 0.18), (0.5, 0.47, 0.38), (0.95, 0.95, 0.95)
GLASSES = {
    "glasses": (LensShape(thickness=0.042), BLACK, CLEAR),
    "round_glasses": (LensShape(0.14, 0.1, 0.38, 0.35, 2.1, 2.0, 0.02, 0.024), BRONZE, CLEAR),
    "square_glasses": (LensShape(0.14, 0.1, 0.43, 0.31, 5.0, 3.8, 0.08, 0.07), BROWN, CLEAR),
    "narrow_glasses": (LensShape(0.14, 0.05, 0.42, 0.21, 4.5, 3.6, 0.08, 0.024), (0.25, 0.35, 0.42), CLEAR),
    "sunglasses": (LensShape(0.12, 0.12, 0.45, 0.35, 4.2, 2.5, 0.13, 0.06), BLACK, (0.13, 0.15, 0.16)),
}


def render_pairs() -> dict[str, list[Pair]]:
    """The people without and with each edit."""
    people, posed = People(), [(seed, YAWS[index % len(YAWS)]) for index, seed in enumerate(SEEDS)]
    beards = [people.views(*one, {"masculine": 0.5, "smile": -0.7}, [{"beard": 0.4}, {"beard": 0.95}]) for one in posed]
    # The last one would grow a moustache with age.
    older = [people.views(*one, {"smile": -0.6}, [{"older": 1.3, "smile": -0.3}]) for one in posed[:-1]]
    # Some smile already: a displacement is chosen by the expression that it starts from.
    steps = enumerate(3 * ((-1.2, 2.0), (-0.6, 1.6), (0.6, 0.7)), 1)
    smiles = [people.views(seed, 0, {"smile": start}, [{"smile": step}]) for seed, (start, step) in steps]
    return {
        "stubble": [(views[0], views[1]) for views in beards],
        "beard": [(views[0], views[2]) for views in beards],
        "older": [(before, after) for before, after in older],
        "smile": [(before, after) for before, after in smiles],
    }


def region(contour: Sequence[int] | np.ndarray, grown: int = 1) -> np.ndarray:
    """(CHART, CHART) the inside of a closed contour of mesh points, dilated to a margin of ``grown`` / 2."""
    return cv2.dilate(fill_polygon(chart_points()[contour], (CHART, CHART)), disc(grown))


def both_halves(half: list[int]) -> list[int]:
    """A closed contour from its left half."""
    return half + load_template().mirror[half[::-1]].tolist()


def mean_change(pairs: Sequence[Pair]) -> np.ndarray:
    """(CHART, CHART) symmetric log ratio of intensity, without the change of the whole face's tone."""
    upper_face = region(ABOVE_BEARD) > 0.5
    total, weight = np.zeros((2, CHART, CHART), np.float32)
    for before, after in pairs:
        change, seen = gray(after.colours - before.colours), before.skin * after.facing.clip(0, 1) ** 3
        total += seen * (change - np.median(change[upper_face]))
        weight += seen
    return (total + total[:, ::-1]) / (weight + weight[:, ::-1] + 0.05)


def detail(views: Sequence[View], sigma: float) -> np.ndarray:
    """(CHART, CHART) log contrast finer than ``sigma``: of a frontal view, and on the cheeks of two turned ones."""
    left, right = sorted(views[1:], key=lambda view: -view.facing[:, : CHART // 2].mean())
    side = ramp(ACROSS, (95, 125))
    weights = np.stack([1 - side, side * (X < CHART / 2), side * (X >= CHART / 2)])
    bands = np.stack([gray(view.colours - blur(view.colours, sigma)) for view in (views[0], left, right)])
    return (weights * bands).sum(0) / np.linalg.norm(weights, axis=0)  # unrelated textures add by their variance


def surface_of(change: np.ndarray, displacement: Displacement | None = None) -> Surface:
    """The layer of a log ratio (CHART, CHART, 3)."""
    ratio = np.exp(change).astype(np.float32)
    return Surface(np.minimum(ratio, 1) - 1, np.maximum(ratio - 1, 0), displacement or Displacement.none())


def facial_hair(pairs: Sequence[Pair], area: np.ndarray, fringe: float, depth: float = 1.1) -> Surface:
    """The hair that grows within an area (CHART, CHART); it thins out strand by strand over ``fringe`` texels.

    Its log darkening is ``depth`` times the generator's.
    """
    change = blur(mean_change(pairs), DETAIL / 2).clip(max=0)
    strands = detail([pairs[index][1] for index in DONORS], DETAIL)
    standard = (strands / np.sqrt(blur(strands**2, 8) + 1e-4)).clip(-2.5, 2)

    def thinned(mask: np.ndarray, width: float) -> np.ndarray:
        soft = blur(mask, width)
        return ramp(soft - 0.7 * soft * (1 - soft) * standard, (0.1, 0.95))

    # Sparse hair is as dark as dense hair, with more skin between the strands.
    contrast = STRANDS * ramp(-change, (0.02, 0.45)) ** 0.7
    hair = (depth * change + contrast * standard).clip(max=0.03)[..., None] * HAIR
    coverage = (
        thinned(area, fringe) * thinned(1 - region(mesh.OUTER_LIPS), 2) * thinned(1 - region(both_halves(NOSE)), 2.5)
    )
    return surface_of(np.log1p(coverage[..., None] * np.expm1(hair)))


def beards(pairs: dict[str, list[Pair]]) -> dict[str, Surface]:
    """A full beard, the parts of it that other styles leave, and stubble."""
    points = chart_points()
    upper_edge = points[both_halves(BEARD[::-1])]
    below = fill_polygon(np.concatenate([upper_edge, [[CHART, CHART], [0, CHART]]]), (CHART, CHART))
    # Beyond the outline there is a neck below the chin, but background at the sides.
    under_chin = np.roll(region(mesh.OUTLINE), 20, axis=0) * (1 - ramp(ACROSS, (80, 140)))
    full = below * np.maximum(region(mesh.OUTLINE), under_chin)
    goatee = region(both_halves(GOATEE))
    return {
        "beard": facial_hair(pairs["beard"], full, 5),
        "goatee": facial_hair(pairs["beard"], np.maximum(goatee, np.roll(goatee, 12, axis=0)), 9, depth=1),
        "moustache": facial_hair(pairs["beard"], region(both_halves(MOUSTACHE), 15), 7, depth=0.95),
        "stubble": facial_hair(pairs["stubble"], full, 6, depth=1.25),
    }


def plain_skin() -> np.ndarray:
    """(CHART, CHART) the face without what lies elsewhere on each person: brows, lids, nostrils, lips and outline."""
    features = [*(region(brow, 11) for brow in BROWS), *(region(lid) for lid in LIDS), region(mesh.OUTER_LIPS, 5)]
    features += [
        region(both_halves([4, 220, 48, 129, 98, 2]), 9),
    ]
    face = np.maximum(region(mesh.OUTLINE), np.roll(region(mesh.OUTLINE), -30, axis=0))  # a forehead is higher
    return (1 - 1.6 * blur(np.max(features, axis=0), 4)).clip(0) * ramp(blur(face, 16), (0.6, 1))


def older(pairs: Sequence[Pair]) -> Surface:
    """Wrinkles, and the shadows of sagging skin."""
    wrinkles = detail([pairs[index][1] for index in DONORS], WRINKLE)
    # The generator cuts gashes into the lower cheeks, and its highlights belong to its own light.
    deepest = 0.34 - ramp(Y, (220, 270)) * (0.2 + 0.09 * ramp(ACROSS, (70, 100)))
    wrinkles = np.where(
        wrinkles < 0, deepest * np.tanh(1.4 * wrinkles / deepest), deepest / 3 * np.tanh(3 * wrinkles / deepest)
    )
    skin = plain_skin()
    folds = blur(skin * mean_change(pairs), DETAIL / 2) / (blur(skin, DETAIL / 2) + 0.05)
    return surface_of((skin * (blur(wrinkles, 0.6) + 1.3 * folds.clip(max=0.03)))[..., None] * SHADOW)


def smile(pairs: Sequence[Pair]) -> Surface:
    """The change of shape of each person and their mirror image, and the folds that they share."""
    before, after = np.array([[view.points for view in pair] for pair in pairs]).transpose(1, 0, 2, 3)
    displacement = fit_displacement(before, before, after, np.ones(len(pairs)))
    offsets = (displacement.offsets + displacement.offsets[:, load_template().mirror] * [-1, 1, 1]) / 2
    # The generator's smile bares more teeth. The person's own would be stretched, so the corners part less, and rise.
    offsets[..., 0] *= WIDENING
    shape, corner = load_template().shape, mesh.OUTER_LIPS[10]
    distance = np.hypot(np.abs(shape[:, 0]) - shape[corner, 0], shape[:, 1] - shape[corner, 1])
    offsets[..., 1] -= LIFT * offsets[:, corner, :1] * np.exp(-((distance / LIFT_REACH) ** 2))
    gains = np.array([displacement.gains[0], *2 * [displacement.gains[1:].mean()]])
    change = mean_change(pairs) * plain_skin()
    folds = blur(change, 1.5) - blur(change, 24)
    folds *= plain_skin() * ramp(Y, (190, 215))  # below the eyes
    return surface_of(folds[..., None] * SHADOW, displacement._replace(offsets=offsets, gains=gains))


def make_filters(pairs: dict[str, list[Pair]]) -> list[Filter]:
    """All that are files."""
    parser = {"head parser": asset_licence(parsing.WEIGHTS)}
    licences = {"MobileStyleGAN": LICENCE, "edit directions": asset_licence("directions")} | parser
    surfaces = beards(pairs) | {"older": older(pairs["older"]), "smile": smile(pairs["smile"])}
    glasses = {name: Glasses.of(lens, *map(np.array, colours)) for name, (lens, *colours) in GLASSES.items()}
    return [Filter(name, (layer,), licences, False) for name, layer in surfaces.items()] + [
        Filter(name, (layer,), parser, False) for name, layer in glasses.items()
    ]


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--out", type=Path, required=True, help="a folder")
    args = parser.parse_args()
    keep_freed_memory()
    args.out.mkdir(parents=True, exist_ok=True)
    for filter_ in make_filters(render_pairs()):
        print(save_filter(args.out / f"{filter_.name}{SUFFIX}", filter_))


if __name__ == "__main__":
    main()
