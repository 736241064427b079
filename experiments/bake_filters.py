"""Build the ready-made filter files: beards, age and a smile from generated people, and glasses.

python -m experiments.bake_filters --out tempcons/assets/filters

A run bakes the change of one person, which also cancels that person's own shading. Here the coarse change is averaged
over several people and their mirror images. Only hair strands and wrinkles, which averaging would blur, come from
single views. Lengths are in texels.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

import cv2
import numpy as np
import torch

from experiments.generated_faces import LICENCE
from experiments.generated_views import People, View
from tempcons.compositing.image_ops import blur, disc, gray, ramp
from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.layers.displacement import Displacement, fit_displacement
from tempcons.compositing.layers.glasses_model import LensShape
from tempcons.compositing.layers.smooth_skin import ABOVE_BEARD, BROWS, LIDS
from tempcons.compositing.layers.surface import CHART, Surface, chart_points
from tempcons.faces import mesh
from tempcons.faces.masks import parsing
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template
from tempcons.filters.file import SUFFIX, save_filter
from tempcons.filters.filter import Filter
from tempcons.runtime.allocator import keep_freed_memory
from tempcons.weights.arrays import asset_licence

Pair = tuple[View, View]  # without and with an edit

# Seed and truncation of seven people with fair to olive skin, and of six with brown to dark skin.
PEOPLE = [(seed, 0.5) for seed in (5, 8, 9, 6, 3, 2, 4)] + [(seed, 1.0) for seed in (26, 2, 16, 17, 38, 43)]
YAWS = 0.0, 0.0, 0.35, -0.35  # they are cycled
DETAIL_DONORS = 4, 2, 3  # indices of the people who supply fine detail: one frontal, two turned
DETAIL_BLUR, WRINKLE_BLUR = 5.0, 6.0  # blurs in texels; finer detail comes from the donors
# relative darkening of R, G and B in a skin fold, which lets red light through
SHADOW = np.array([0.85, 1.05, 1.1], np.float32)
HAIR = np.array([1.05, 1.0, 0.95], np.float32)  # the same under dark hair
STRAND_CONTRAST = 0.22  # standard deviation of the log intensity of dense hair
WIDENING = 0.65  # fraction of the generated smile's widening that is kept
LIFT = 0.45  # lift of the mouth's corners, relative to that widening
LIFT_RADIUS = 0.35  # radius of the lift in eye distances
Y, X = np.indices((CHART, CHART), np.float32)
FROM_MIDLINE = np.abs(X - (CHART - 1) / 2)

# Contours as mesh indices: the half on the image's left, from the top.
NOSE = [6, 188, 217, 209, 129, 98, 97, 2]
BEARD = [2, 97, 98, 203, 36, 117, 34, 127]
MOUSTACHE = [2, 97, 98, 165, 92, 186, 57, 61, 78, 13]
GOATEE = [2, 97, 98, 206, 216, 212, 210, 211, 176, 152]

# For each pair of glasses: lens shape, rim colour relative to the face's colour, and transmission of the lenses.
BLACK, BROWN, BRONZE, CLEAR = (0.1, 0.13, 0.15), (0.36, 0.26, 0.18), (0.5, 0.47, 0.38), (0.95, 0.95, 0.95)
GLASSES = {
    "glasses": (LensShape(thickness=0.042), BLACK, CLEAR),
    "round_glasses": (LensShape(0.14, 0.1, 0.38, 0.35, 2.1, 2.0, 0.02, 0.024), BRONZE, CLEAR),
    "square_glasses": (LensShape(0.14, 0.1, 0.43, 0.31, 5.0, 3.8, 0.08, 0.07), BROWN, CLEAR),
    "narrow_glasses": (LensShape(0.14, 0.05, 0.42, 0.21, 4.5, 3.6, 0.08, 0.024), (0.25, 0.35, 0.42), CLEAR),
    "sunglasses": (LensShape(0.12, 0.12, 0.45, 0.35, 4.2, 2.5, 0.13, 0.06), BLACK, (0.13, 0.15, 0.16)),
}


def render_pairs() -> dict[str, list[Pair]]:
    """Render the people without and with each edit."""
    people, posed = People(), [(*person, YAWS[index % len(YAWS)]) for index, person in enumerate(PEOPLE)]
    beards = [
        people.views(*person, {"masculine": 0.5, "smile": -0.7}, [{"beard": 0.4}, {"beard": 0.95}]) for person in posed
    ]
    older = [people.views(*person, {"smile": -0.6}, [{"older": 1.3, "smile": -0.3}]) for person in posed]
    # Vary the initial smile, because a displacement is selected by the expression that it starts from.
    steps = zip(PEOPLE[1:], 4 * ((-1.2, 2.0), (-0.6, 1.6), (0.6, 0.7)), strict=True)
    smiles = [people.views(*person, 0, {"smile": start}, [{"smile": step}]) for person, (start, step) in steps]
    return {
        "stubble": [(views[0], views[1]) for views in beards],
        "beard": [(views[0], views[2]) for views in beards],
        "older": [(before, after) for before, after in older],
        "smile": [(before, after) for before, after in smiles],
    }


def region_mask(contour: Sequence[int] | np.ndarray, dilation: int = 1) -> np.ndarray:
    """Return a mask (CHART, CHART) of a closed contour of mesh points, dilated by ``dilation`` / 2 texels."""
    return cv2.dilate(fill_polygon(chart_points()[contour], (CHART, CHART)), disc(dilation))


def mirror_contour(half: list[int]) -> list[int]:
    """Complete a closed contour by mirroring its left half."""
    return half + load_template().mirror[half[::-1]].tolist()


def mean_change(pairs: Sequence[Pair]) -> np.ndarray:
    """Return the symmetric mean log ratio of intensity (CHART, CHART), without the change of overall skin tone."""
    upper_face = region_mask(ABOVE_BEARD) > 0.5
    total, weight = np.zeros((2, CHART, CHART), np.float32)
    for before, after in pairs:
        change, visibility = gray(after.colours - before.colours), before.skin * after.facing.clip(0, 1) ** 3
        total += visibility * (change - np.median(change[upper_face]))
        weight += visibility
    return (total + total[:, ::-1]) / (weight + weight[:, ::-1] + 0.05)


def fine_detail(views: Sequence[View], sigma: float) -> np.ndarray:
    """Return the log contrast (CHART, CHART) finer than ``sigma``: from a frontal view, the cheeks from turned ones."""
    left, right = sorted(views[1:], key=lambda view: -view.facing[:, : CHART // 2].mean())
    side = ramp(FROM_MIDLINE, (95, 125))
    weights = np.stack([1 - side, side * (X < CHART / 2), side * (X >= CHART / 2)])
    bands = np.stack([gray(view.colours - blur(view.colours, sigma)) for view in (views[0], left, right)])
    return (weights * bands).sum(0) / np.linalg.norm(weights, axis=0)  # unrelated textures add by their variance


def to_surface(change: np.ndarray, displacement: Displacement | None = None) -> Surface:
    """Convert a log ratio (CHART, CHART, 3) to a layer."""
    ratio = np.exp(change).astype(np.float32)
    return Surface(np.minimum(ratio, 1) - 1, np.maximum(ratio - 1, 0), displacement or Displacement.none())


def bake_facial_hair(pairs: Sequence[Pair], area: np.ndarray, fringe: float, depth: float = 1.1) -> Surface:
    """Bake the hair within a mask ``area`` (CHART, CHART); it thins out strand by strand over ``fringe`` texels.

    Its log darkening is ``depth`` times the generator's.
    """
    change = blur(mean_change(pairs), DETAIL_BLUR / 2).clip(max=0)
    strands = fine_detail([pairs[index][1] for index in DETAIL_DONORS], DETAIL_BLUR)
    standard = (strands / np.sqrt(blur(strands**2, 8) + 1e-4)).clip(-2.5, 2)

    def thin_out(mask: np.ndarray, width: float) -> np.ndarray:
        soft = blur(mask, width)
        return ramp(soft - 0.7 * soft * (1 - soft) * standard, (0.1, 0.95))

    # Sparse hair is as dark as dense hair, with more skin between the strands.
    contrast = STRAND_CONTRAST * ramp(-change, (0.02, 0.45)) ** 0.7
    hair = (depth * change + contrast * standard).clip(max=0.03)[..., None] * HAIR
    coverage = (
        thin_out(area, fringe)
        * thin_out(1 - region_mask(mesh.OUTER_LIPS), 2)
        * thin_out(1 - region_mask(mirror_contour(NOSE)), 2.5)
    )
    return to_surface(np.log1p(coverage[..., None] * np.expm1(hair)))


def bake_beards(pairs: dict[str, list[Pair]]) -> dict[str, Surface]:
    """Bake a full beard, a goatee and a moustache that are cut from it, and stubble."""
    points = chart_points()
    upper_edge = points[mirror_contour(BEARD[::-1])]
    below = fill_polygon(np.concatenate([upper_edge, [[CHART, CHART], [0, CHART]]]), (CHART, CHART))
    # Beyond the outline there is a neck below the chin, but background at the sides.
    under_chin = np.roll(region_mask(mesh.OUTLINE), 20, axis=0) * (1 - ramp(FROM_MIDLINE, (80, 140)))
    full = below * np.maximum(region_mask(mesh.OUTLINE), under_chin)
    goatee = region_mask(mirror_contour(GOATEE))
    return {
        "beard": bake_facial_hair(pairs["beard"], full, 5),
        "goatee": bake_facial_hair(pairs["beard"], np.maximum(goatee, np.roll(goatee, 12, axis=0)), 9, depth=1),
        "moustache": bake_facial_hair(pairs["beard"], region_mask(mirror_contour(MOUSTACHE), 15), 7, depth=0.95),
        "stubble": bake_facial_hair(pairs["stubble"], full, 6, depth=1.25),
    }


def plain_skin_mask() -> np.ndarray:
    """Return a face mask (CHART, CHART) without brows, eyelids, nostrils, lips and outline, whose positions vary."""
    features = [
        *(region_mask(brow, 11) for brow in BROWS),
        *(region_mask(lid) for lid in LIDS),
        region_mask(mesh.OUTER_LIPS, 5),
    ]
    features += [
        region_mask(mirror_contour([4, 220, 48, 129, 98, 2]), 9),
    ]
    face = np.maximum(
        region_mask(mesh.OUTLINE), np.roll(region_mask(mesh.OUTLINE), -30, axis=0)
    )  # a forehead is higher
    return (1 - 1.6 * blur(np.max(features, axis=0), 4)).clip(0) * ramp(blur(face, 16), (0.6, 1))


def bake_older(pairs: Sequence[Pair]) -> Surface:
    """Bake wrinkles, and the shadows of sagging skin."""
    wrinkles = fine_detail([pairs[index][1] for index in DETAIL_DONORS], WRINKLE_BLUR)
    # Limit the generator's deep creases on the lower cheeks, and its highlights, which depend on its lighting.
    deepest = 0.34 - ramp(Y, (220, 270)) * (0.2 + 0.09 * ramp(FROM_MIDLINE, (70, 100)))
    wrinkles = np.where(
        wrinkles < 0, deepest * np.tanh(1.4 * wrinkles / deepest), deepest / 3 * np.tanh(3 * wrinkles / deepest)
    )
    skin = plain_skin_mask()
    folds = blur(skin * mean_change(pairs), DETAIL_BLUR / 2) / (blur(skin, DETAIL_BLUR / 2) + 0.05)
    return to_surface((skin * (blur(wrinkles, 0.6) + 1.3 * folds.clip(max=0.03)))[..., None] * SHADOW)


def bake_smile(pairs: Sequence[Pair]) -> Surface:
    """Bake the displacement of each person and their mirror image, and the skin folds that they have in common."""
    before, after = np.array([[view.points for view in pair] for pair in pairs]).transpose(1, 0, 2, 3)
    displacement = fit_displacement(before, before, after, np.ones(len(pairs)))
    offsets = (displacement.offsets + displacement.offsets[:, load_template().mirror] * [-1, 1, 1]) / 2
    # The generated smile shows more teeth. Real teeth would be stretched, so widen less and lift the corners instead.
    offsets[..., 0] *= WIDENING
    shape, corner = load_template().shape, mesh.OUTER_LIPS[10]
    distance = np.hypot(np.abs(shape[:, 0]) - shape[corner, 0], shape[:, 1] - shape[corner, 1])
    offsets[..., 1] -= LIFT * offsets[:, corner, :1] * np.exp(-((distance / LIFT_RADIUS) ** 2))
    gains = np.array([displacement.gains[0], *2 * [displacement.gains[1:].mean()]])
    change = mean_change(pairs) * plain_skin_mask()
    folds = blur(change, 1.5) - blur(change, 24)
    folds *= plain_skin_mask() * ramp(Y, (190, 215))  # below the eyes
    return to_surface(folds[..., None] * SHADOW, displacement._replace(offsets=offsets, gains=gains))


def make_filters(pairs: dict[str, list[Pair]]) -> list[Filter]:
    """Build all ready-made filters that are stored as files."""
    parser = {"head parser": asset_licence(parsing.WEIGHTS)}
    licences = {"MobileStyleGAN": LICENCE, "edit directions": asset_licence("directions")} | parser
    surfaces = bake_beards(pairs) | {"older": bake_older(pairs["older"]), "smile": bake_smile(pairs["smile"])}
    glasses = {name: Glasses.of(lens, *map(np.array, colours)) for name, (lens, *colours) in GLASSES.items()}
    return [Filter(name, (layer,), licences, False) for name, layer in surfaces.items()] + [
        Filter(name, (layer,), parser, False) for name, layer in glasses.items()
    ]


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--out", type=Path, required=True, help="output folder")
    args = parser.parse_args()
    keep_freed_memory()
    args.out.mkdir(parents=True, exist_ok=True)
    for filter_ in make_filters(render_pairs()):
        print(save_filter(args.out / f"{filter_.name}{SUFFIX}", filter_))


if __name__ == "__main__":
    main()
