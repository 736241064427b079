"""Build the ready-made filter files: beards, age and a smile from generated people, and glasses.

python -m experiments.weights.bake_filters --out tempcons/studio/filters/ready_made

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

from experiments.weights.generated_faces import LICENCE
from experiments.weights.generated_views import People, View
from tempcons.base.arrays import blur
from tempcons.base.runtime.allocator import keep_freed_memory
from tempcons.compositing.image_ops import disc, gray, ramp
from tempcons.compositing.layers.accessory import Glasses
from tempcons.compositing.layers.displacement import Displacement, fit_displacement
from tempcons.compositing.layers.glasses_model import LensShape
from tempcons.compositing.layers.surface import CHART, Relief, Surface, chart_points
from tempcons.faces import mesh
from tempcons.faces.masks import parsing
from tempcons.faces.raster import fill_polygon
from tempcons.faces.template import load_template
from tempcons.networks.weights.arrays import asset_licence
from tempcons.studio.effects.colours import parse_colour
from tempcons.studio.effects.layers.ageing import Ageing
from tempcons.studio.effects.layers.effect_surface import effect_surface
from tempcons.studio.effects.layers.facial_hair import FacialHair
from tempcons.studio.effects.layers.smooth_skin import ABOVE_BEARD, BROWS, LIDS
from tempcons.studio.effects.table import effect_table
from tempcons.studio.filters.file import SUFFIX, save_filter
from tempcons.studio.filters.filter import Filter

Pair = tuple[View, View]  # without and with an edit

# Seed and truncation of seven people with fair to olive skin, and of six with brown to dark skin.
PEOPLE = [(seed, 0.5) for seed in (5, 8, 9, 6, 3, 2, 4)] + [(seed, 1.0) for seed in (26, 2, 16, 17, 38, 43)]
YAWS = 0.0, 0.0, 0.35, -0.35  # they are cycled
DETAIL_DONORS = 4, 2, 3  # indices of the people who supply fine detail: one frontal, two turned
DETAIL_BLUR, WRINKLE_BLUR = 5.0, 6.0  # blurs in texels; finer detail comes from the donors
# relative darkening of R, G and B in a skin fold, which lets red light through
SHADOW = np.array([0.85, 1.05, 1.1], np.float32)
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
    people = People()
    posed = [(*person, YAWS[index % len(YAWS)]) for index, person in enumerate(PEOPLE)]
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
        change = gray(after.colours - before.colours)
        visibility = before.skin * after.facing.clip(0, 1) ** 3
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
    return Relief(np.minimum(ratio, 1) - 1, np.maximum(ratio - 1, 0), displacement or Displacement.none())


def bake_facial_hair(pairs: Sequence[Pair], area: np.ndarray, fringe: float, depth: float = 1.85) -> Surface:
    """Bake the hair within a mask ``area`` (CHART, CHART); it thins out strand by strand over ``fringe`` texels.

    Its optical depth at the densest places is ``depth``.
    """
    change = blur(mean_change(pairs), DETAIL_BLUR / 2).clip(max=0)
    strands = fine_detail([pairs[index][1] for index in DETAIL_DONORS], DETAIL_BLUR)
    standard = (strands / np.sqrt(blur(strands**2, 8) + 1e-4)).clip(-2.5, 2)

    def thin_out(mask: np.ndarray, width: float) -> np.ndarray:
        soft = blur(mask, width)
        return ramp(soft - 0.7 * soft * (1 - soft) * standard, (0.1, 0.95))

    density = (change / np.percentile(change[area > 0.5], 15)).clip(0, 1.1) ** 1.3
    # Where hair is sparse, its strands are what covers the skin; where it is dense, they shade each other.
    opacity = -np.expm1(-depth * density * np.exp(-0.36 * standard))
    shading = np.exp(STRAND_CONTRAST * (np.roll(standard, 2, axis=1) + 0.5 * blur(standard, 2.5) - density / 3))
    coverage = (
        thin_out(area, fringe)
        * thin_out(1 - region_mask(mesh.OUTER_LIPS), 2)
        * thin_out(1 - region_mask(mirror_contour(NOSE)), 2.5)
    )
    textures = (cv2.merge([(coverage * opacity * factor).astype(np.float32)] * 3) for factor in (-1, shading))
    return FacialHair(next(textures), next(textures), Displacement.none())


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
        "goatee": bake_facial_hair(pairs["beard"], np.maximum(goatee, np.roll(goatee, 12, axis=0)), 9, depth=1.7),
        "moustache": bake_facial_hair(pairs["beard"], region_mask(mirror_contour(MOUSTACHE), 15), 7, depth=1.9),
        "stubble": bake_facial_hair(pairs["stubble"], full, 6, depth=0.6),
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
    # Limit the generator's deep creases on the lower cheeks. Its finest lines would look like cracks.
    deepest = 0.3 - ramp(Y, (220, 270)) * (0.17 + 0.06 * ramp(FROM_MIDLINE, (70, 100)))
    wrinkles = deepest * np.tanh(1.5 * blur(wrinkles, 1.1) / deepest)
    skin = plain_skin_mask()
    sagging = effect_surface(effect_table().effects["sagging"])
    folds = blur(skin * mean_change(pairs), DETAIL_BLUR / 2) / (blur(skin, DETAIL_BLUR / 2) + 0.05)
    change = skin * (np.minimum(wrinkles, wrinkles / 2) + 1.2 * folds) + gray(sagging.darken + sagging.brighten)
    change -= skin * blur(change, 24) / (blur(skin, 24) + 0.05)  # no region gets lighter or darker
    return to_surface(change[..., None] * SHADOW, sagging.displacement)


def neck_texture() -> np.ndarray:
    """Draw a neck's sagging rings and its two cords as a grey image (CHART, CHART) uint8; 128 changes nothing."""
    random = np.random.default_rng(0)
    across = FROM_MIDLINE / (CHART / 2)

    def noise(width: float, height: float) -> np.ndarray:
        values = cv2.GaussianBlur(random.standard_normal((CHART, CHART), np.float32), (0, 0), width, sigmaY=height)
        return values / values.std()

    rings = np.abs(np.sin((Y + 130 * across**2 + 7 * noise(40, 20)) / 15)) ** 0.6
    creases = cv2.remap(noise(14, 2), X, (Y + 130 * across**2) % CHART, cv2.INTER_LINEAR)
    cords = np.cos(17 * across + 0.4 * noise(30, 60)) * np.exp(-((across / 0.4) ** 2))
    relief = (0.16 + 0.11 * noise(30, 14)) * (rings - rings.mean()) + 0.035 * creases - 0.12 * cords
    window = (1 - ramp(across, (0.75, 1))) * ramp(Y, (40, 140)) * (1 - ramp(Y, (380, 500)))
    return np.rint(128 + 255 * window * relief).clip(0, 255).astype(np.uint8)


def bake_smile(pairs: Sequence[Pair]) -> Surface:
    """Bake the displacement of each person and their mirror image, and the skin folds that they have in common."""
    before, after = np.array([[view.points for view in pair] for pair in pairs]).transpose(1, 0, 2, 3)
    displacement = fit_displacement(before, before, after, np.ones(len(pairs)))
    offsets = (displacement.offsets + displacement.offsets[:, load_template().mirror] * [-1, 1, 1]) / 2
    # The generated smile shows more teeth. Real teeth would be stretched, so widen less and lift the corners instead.
    offsets[..., 0] *= WIDENING
    shape = load_template().shape
    corner = mesh.OUTER_LIPS[10]
    distance = np.hypot(np.abs(shape[:, 0]) - shape[corner, 0], shape[:, 1] - shape[corner, 1])
    offsets[..., 1] -= LIFT * offsets[:, corner, :1] * np.exp(-((distance / LIFT_RADIUS) ** 2))
    # The mesh hardly registers what a smile does to the eyes, so that comes from action units.
    eyes = effect_surface(effect_table().effects["cheek_raiser"])
    offsets += eyes.displacement.offsets
    gains = np.array([displacement.gains[0], *eyes.displacement.gains[1:]])
    change = mean_change(pairs) * plain_skin_mask()
    folds = blur(change, 1.5) - blur(change, 24)
    folds *= plain_skin_mask() * ramp(Y, (190, 215))  # below the eyes
    folds += gray(eyes.darken + eyes.brighten)
    return to_surface(folds[..., None] * SHADOW, displacement._replace(offsets=offsets, gains=gains))


def make_filters(pairs: dict[str, list[Pair]]) -> list[Filter]:
    """Build all ready-made filters that are stored as files."""
    parser = {"head parser": asset_licence(parsing.WEIGHTS)}
    licences = {"MobileStyleGAN": LICENCE, "edit directions": asset_licence("directions")} | parser
    surfaces = bake_beards(pairs) | {"older": bake_older(pairs["older"]), "smile": bake_smile(pairs["smile"])}
    glasses = {name: Glasses.of(lens, *map(np.array, colours)) for name, (lens, *colours) in GLASSES.items()}
    beneath = {"older": [Ageing(parse_colour("grey", "hair"), coats=0.35)]}
    return [Filter(name, (*beneath.get(name, []), layer), licences, False) for name, layer in surfaces.items()] + [
        Filter(name, (layer,), parser, False) for name, layer in glasses.items()
    ]


@torch.no_grad()
def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--out", type=Path, required=True, help="output folder")
    args = parser.parse_args()
    keep_freed_memory()
    for folder in (args.out, args.out.with_name("effects")):
        folder.mkdir(parents=True, exist_ok=True)
    cv2.imwrite(str(args.out.with_name("effects") / "neck.png"), neck_texture())
    for filter_ in make_filters(render_pairs()):
        print(save_filter(args.out / f"{filter_.name}{SUFFIX}", filter_))


if __name__ == "__main__":
    main()
