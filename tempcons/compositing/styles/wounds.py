"""The zombie's wounds, veins and blotches: a procedural surface layer, which is fixed to the skin by the mesh."""

from functools import cache

import numpy as np

from tempcons.compositing.displacement import Displacement
from tempcons.compositing.image_ops import blur, ramp
from tempcons.compositing.surface import CHART, Surface, chart_points
from tempcons.faces import mesh
from tempcons.faces.head import Head
from tempcons.faces.raster import fill_polygon
from tempcons.video.buffer import RgbBuffer

# Ellipses in the UV chart: centre, radii, and rotation in radians.
WOUNDS = (0.71, 0.55, 0.075, 0.042, -0.9), (0.39, 0.205, 0.075, 0.02, 0.45), (0.27, 0.6, 0.055, 0.013, 1.1)
# Blood that runs down from the lower lip: position across the chart, where it ends, and half its width.
DRIPS = (0.405, 0.8, 0.009), (0.46, 0.85, 0.013), (0.51, 0.79, 0.011), (0.565, 0.83, 0.008), (0.61, 0.77, 0.009)
# Optical densities for red, green and blue.
BLOOD, BRUISE, MOULD = np.array([0.8, 2.5, 2.3]), np.array([0.5, 0.72, 0.5]), np.array([0.42, 0.36, 0.55])


def paint_wounds(frame: np.ndarray, head: Head, skin: np.ndarray, amount: float) -> None:
    """Paint decayed skin onto a frame (H, W, 3) uint8, in place; as a factor, it needs no ``skin`` colour."""
    buffer = RgbBuffer(frame)
    _decay().paint(head, buffer, amount)
    frame[:] = buffer.pixels


@cache
def _decay() -> Surface:
    random = np.random.default_rng(3)

    def noise(sigma: float) -> np.ndarray:
        """Return fractal noise of unit variance whose coarsest octave is ``sigma`` texels."""
        octaves = [blur(random.standard_normal((CHART, CHART), np.float32), sigma / 2**n) for n in range(3)]
        total = sum(0.55**n * octave / octave.std() for n, octave in enumerate(octaves))
        return total / np.std(total)

    v, u = np.indices((CHART, CHART)) / (CHART - 1)
    u, v = u + 0.004 * noise(6), v + 0.004 * noise(6)  # ragged edges
    distances = []
    for x, y, long, short, angle in WOUNDS:
        rotated = (u - x + 1j * (v - y)) * np.exp(-1j * angle)
        distances.append(np.hypot(rotated.real / long, rotated.imag / short))
    distance = np.min(distances, axis=0) + 0.1 * noise(4)
    flesh, halo = 1 - ramp(distance, (0.85, 1.0)), 1 - ramp(distance, (0.8, 2.3))
    drips = np.max([(1 - ramp(abs(u - x) / half, (0.4, 1.2))) * ramp(end - v, (0, 0.04)) for x, end, half in DRIPS], 0)
    blood = flesh * (1.1 + 0.35 * noise(3)).clip(0.4) + drips * ramp(v, (0.66, 0.7)) * (1 + 0.3 * noise(4))
    veins = np.exp(-((noise(16) / 0.07) ** 2)) * ramp(noise(30), (-0.6, 0.8))
    bruises = 0.9 * halo + 1.1 * veins + 0.5 * ramp(noise(14), (0.2, 1.8))
    mould = 0.7 * ramp(noise(5), (0.3, 2.0)) + 0.2 * noise(2).clip(0)
    density = blood[..., None] * BLOOD + bruises[..., None] * BRUISE + mould[..., None] * MOULD
    density += (0.9 * flesh * ramp(distance, (0.55, 0.9)))[..., None]  # the shadow inside a wound's edge
    torn_skin = np.exp(-(((distance - 1.1) / 0.1) ** 2)) * ramp(noise(4), (-1, 1))
    wet = flesh * ramp(noise(2), (1.2, 2.2))
    brighten = (0.4 * torn_skin + 0.5 * wet)[..., None] + blood.clip(0, 1)[..., None] * np.array([0.08, 0, 0])
    inside = ramp(blur(fill_polygon(chart_points()[mesh.OUTLINE], (CHART, CHART)), 8), (0.5, 1.0))[..., None]
    darken = inside * (np.exp(-density) - 1)
    return Surface(darken.astype(np.float32), (inside * brighten).astype(np.float32), Displacement.none())
