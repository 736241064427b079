"""Convert HDR (ITU-R BT.2100) and wide gamuts to SDR (BT.709) and back, with the reference levels of ITU-R BT.2408."""

from functools import cache

import cv2
import numpy as np
from av.video.reformatter import ColorTrc

from tempcons.video.colour import BT709, HDR, Colour

REFERENCE_WHITE, PEAK = 203.0, 1000.0  # cd/m2; the peak is HLG's, and that of most PQ masters
KNEE = 0.6  # fraction of reference white; skin is darker, so it keeps its contrast
DISPLAY_GAMMA = 2.4  # ITU-R BT.1886
HLG_SYSTEM_GAMMA = 1.2  # HLG's gamma for a display of 1000 cd/m2
BT2020_LUMINANCE = np.array([[0.2627, 0.6780, 0.0593]], np.float32)
# Linear RGB to BT.709's, by the H.273 number of the primaries.
BT2020_TO_BT709 = np.array([[1.6605, -0.5876, -0.0728], [-0.1246, 1.1329, -0.0083], [-0.0182, -0.1006, 1.1187]])
P3_TO_BT709 = np.array([[1.2249, -0.2249, 0.0], [-0.0421, 1.0421, 0.0], [-0.0196, -0.0786, 1.0982]])
TO_BT709 = {BT709: np.eye(3), 11: P3_TO_BT709, 12: P3_TO_BT709}
# The power that stands for an SDR transfer function, by its H.273 number, where that isn't DISPLAY_GAMMA.
GAMMAS: dict[int, float] = {ColorTrc.GAMMA22: 2.2, ColorTrc.IEC61966_2_1: 2.2, ColorTrc.SMPTE428: 2.6}
CHUNK_ROWS = 64  # keeps the intermediate floats in the CPU's cache


def tone_map(signal: np.ndarray, transfer: int, primaries: int, deep: bool = False) -> np.ndarray:
    """Map an HDR image to SDR. Reference white becomes about 232 of 255, and 1000 cd/m2 becomes 255.

    An SDR image with a wide gamut keeps its brightness. Colours that BT.709 lacks are clipped.

    Args:
        signal: (H, W, 3) uint16 RGB, or (H, W, 4) with alpha.
        transfer, primaries: as numbered in ITU-T H.273; unknown primaries are treated as BT.2020.
        deep: return uint16 instead of uint8.
    """
    result = np.empty(signal.shape, np.uint16 if deep else np.uint8)
    white = np.iinfo(result.dtype).max
    for top in range(0, len(signal), CHUNK_ROWS):
        rows = slice(top, top + CHUNK_ROWS)
        light = _linear_table(transfer).take(signal[rows, :, :3])
        if transfer == ColorTrc.ARIB_STD_B67:  # scene light to display light
            light *= (PEAK / REFERENCE_WHITE * cv2.transform(light, BT2020_LUMINANCE) ** (HLG_SYSTEM_GAMMA - 1))[
                ..., None
            ]
        light = cv2.transform(light, TO_BT709.get(primaries, BT2020_TO_BT709))
        if transfer in HDR:  # a single gain for R, G and B preserves the hue
            light *= _highlight_gain(np.maximum.reduce(cv2.split(light)))[..., None]
        result[rows, :, :3] = np.rint(white * light.clip(0, 1) ** (1 / DISPLAY_GAMMA))
    result[..., 3:] = signal[..., 3:] if deep else signal[..., 3:] >> 8
    return result


def to_signal(pixels: np.ndarray, colour: Colour) -> np.ndarray:
    """Undo :func:`tone_map`: map (H, W, 3) uint8 to the float32 RGB, from 0 to 1, of an HDR or wide-gamut video."""
    levels = np.linspace(0, 1, 256, dtype=np.float32) ** DISPLAY_GAMMA
    light: np.ndarray = levels.take(pixels)
    if colour.is_hdr:
        original = np.linspace(0, PEAK / REFERENCE_WHITE, 4096)
        gains = 1 / _highlight_gain(np.interp(levels, original * _highlight_gain(original), original))
        brightest: np.ndarray = np.maximum.reduce(cv2.split(pixels))
        light *= gains.astype(np.float32)[brightest][..., None]
    from_bt709 = np.linalg.inv(TO_BT709.get(colour.primaries, BT2020_TO_BT709))
    light = np.asarray(cv2.transform(light, from_bt709), np.float32).clip(0, None)
    if not colour.is_hdr:
        return light ** (1 / GAMMAS.get(colour.transfer, DISPLAY_GAMMA))
    if colour.transfer == ColorTrc.SMPTE2084:
        power = (light * (REFERENCE_WHITE / 10_000)) ** (1305 / 8192)
        return ((107 / 128 + 2413 / 128 * power) / (1 + 2392 / 128 * power)) ** (2523 / 32)
    light *= REFERENCE_WHITE / PEAK  # display light to scene light
    light *= (cv2.transform(light, BT2020_LUMINANCE).clip(1e-12, None) ** (1 / HLG_SYSTEM_GAMMA - 1))[..., None]
    upper = 0.17883277 * np.log((12 * light - 0.28466892).clip(1e-6, None)) + 0.55991073
    return np.where(light <= 1 / 12, np.sqrt(3 * light), upper)


def _highlight_gain(light: np.ndarray) -> np.ndarray:
    """Return a gain of 1 up to the knee, then Reinhard's curve (2002, equation 4) with the peak as white point."""
    light = light.clip(KNEE, None)
    above = (light - KNEE) / (1 - KNEE)
    peak = (PEAK / REFERENCE_WHITE - KNEE) / (1 - KNEE)
    compressed = np.minimum(above * (1 + above / peak**2) / (1 + above), 1)
    return (KNEE + (1 - KNEE) * compressed) / light


@cache
def _linear_table(transfer: int) -> np.ndarray:
    """Tabulate (65536,) float32 linear light: display light over reference white, or for HLG scene light in [0, 1]."""
    signal = np.linspace(0, 1, 2**16)
    if transfer not in HDR:
        return (signal ** GAMMAS.get(transfer, DISPLAY_GAMMA)).astype(np.float32)
    if transfer == ColorTrc.SMPTE2084:
        root = signal ** (32 / 2523)
        nits = 10_000 * (np.maximum(root - 107 / 128, 0) / (2413 / 128 - 2392 / 128 * root)) ** (8192 / 1305)
        return (nits / REFERENCE_WHITE).astype(np.float32)
    upper = (np.exp((signal - 0.55991073) / 0.17883277) + 0.28466892) / 12
    return np.where(signal <= 0.5, signal**2 / 3, upper).astype(np.float32)
