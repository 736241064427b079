"""Render an effect's pigments, furrows and action units into a surface layer: textures and a displacement field."""

from collections.abc import Sequence

import numpy as np
from PIL import Image

from tempcons.compositing.layers.displacement import Displacement
from tempcons.compositing.layers.surface import CHART, NEGLIGIBLE, SCATTERING, Surface, chart_coordinates
from tempcons.errors import ConfigError
from tempcons.faces.template import load_template
from tempcons.studio.effects.layers.light import SKIN_HUE
from tempcons.studio.effects.table import Effect, Furrow, Pigment

MESH_REACH = 4.0  # texels whose x exceeds this many eye distances lie outside the mesh


def effect_surface(effect: Effect) -> Surface:
    """Build the surface layer of an effect.

    Raises:
        ConfigError: a mask can't be read, or the mesh has no such point.
    """
    shading = _shade_furrows(effect.furrows)[..., None] * SCATTERING
    kept = 1 + shading.clip(-1, 0)
    added = shading.clip(0)
    for pigment in effect.pigments:
        factor = np.array(pigment.colour) / SKIN_HUE if pigment.colour else 1 - np.array(pigment.absorption)
        alpha = _opacity(pigment)[..., None]
        # A pigment darkens the skin by multiplication, which keeps the pores. Any brightening is added on top.
        kept = kept * (1 + alpha * (factor.clip(max=1) - 1))
        added = added + alpha * ((factor - 1).clip(0) - added)
    moves_skin = effect.action_units or effect.shifts or effect.eye_opening
    displacement = _displacement(effect) if moves_skin else Displacement.none()
    return Surface((kept.clip(0) - 1).astype(np.float32), added.astype(np.float32), displacement)


def changes_face(surface: Surface) -> bool:
    """Return whether a surface colours any texel of the mesh, or moves any of its points."""
    on_mesh = chart_coordinates()[0] < MESH_REACH
    moved = surface.displacement
    changes = surface.darken[on_mesh], surface.brighten[on_mesh], moved.offsets, moved.gains
    return any(np.abs(change).max() > NEGLIGIBLE for change in changes)


def read_mask(path: str) -> np.ndarray:
    """Read a grey image as opacities (CHART, CHART) in [0, 1]; transparent pixels have 0. Raises ConfigError."""
    try:
        with Image.open(path) as image:
            return np.multiply(*(np.array(band) / 255 for band in image.convert("LA").resize((CHART, CHART)).split()))
    except (OSError, Image.DecompressionBombError) as error:
        raise ConfigError("effects", f"can't read the mask {path}", f"save it as a grey PNG of {CHART} px") from error


def _opacity(pigment: Pigment) -> np.ndarray:
    columns, rows = chart_coordinates()
    opacity = read_mask(pigment.mask) if pigment.mask else np.zeros((CHART, CHART))
    for spot in pigment.spots:
        outwards = np.abs(columns) - spot.centre[0]
        downwards = rows - spot.centre[1] + spot.slope * outwards
        opacity += spot.opacity * np.exp(-((outwards / spot.radius[0]) ** 2) - (downwards / spot.radius[1]) ** 2)
    return opacity.clip(0, 1)


def _displacement(effect: Effect) -> Displacement:
    shape = load_template().shape
    offsets = np.zeros_like(shape, np.float64)
    for unit in effect.action_units:
        for side in (np.array([1, 1]), np.array([-1, 1])):
            distances = (((shape[:, :2] - side * unit.centre) / unit.radius) ** 2).sum(1)
            offsets[:, :2] += np.exp(-distances / 2)[:, None] * side * unit.shift
    for moved in effect.shifts:
        if not all(0 <= point < len(shape) for point in moved.points):
            raise ConfigError("effects", f"points = {moved.points}", f"the mesh has 0 to {len(shape) - 1}")
        offsets[moved.points, :2] += moved.shift
    return Displacement.from_offsets(offsets, np.array([0, effect.eye_opening, effect.eye_opening]))


def _shade_furrows(furrows: Sequence[Furrow]) -> np.ndarray:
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
