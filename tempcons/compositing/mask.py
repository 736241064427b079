"""Where a replacement shows: the part of the head that it changes, without what covers it."""

from collections.abc import Callable, Sequence

import cv2
import numpy as np

from tempcons.compositing.detail import removed_stubble_mask
from tempcons.compositing.image_ops import GRID, load
from tempcons.compositing.regions import (
    Region,
    dilated,
    jaw_surround_mask,
    occlusion,
    region_mask,
    snap_to_edges,
    soften,
)
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.compositing.smoothing import channel_max
from tempcons.faces.geometry import Geometry
from tempcons.frames import Frames, evenly_spaced

OUTLINE_GRID = 128  # px: side at which the face's outline is fitted
NEXT_TO_JAW = 0.03  # fraction of the side
CALM, SHAVED = 11.0, 18.0  # intensity of a change beyond it; the same where a beard goes, which stood out
LIKE_HAIR = 60.0  # intensity
LOOKED_AT, LONG_HAIR = 5, 0.4  # frames of a clip; fraction of the hair's change that is next to the jaw too

Mask = Callable[[int, int], np.ndarray]
"""From the index of a frame and a side in px to (side, side) in [0, 1]: how much of the edit shows."""


def edit_mask(geometry: Geometry, before: Frames, after: Frames, spec: LayerSpec, config: StitchConfig) -> Mask:
    """The :func:`blend_mask` of each frame, without hands and other occluders.

    Args:
        before, after: the generator's frames without and with the edit, one for each of the geometry's.
    """
    region: Region = config.region
    if config.region == "face" and config.tuning is None:
        region = spec.part
        if spec.domain == "in" and region == "head" and recolours_long_hair(geometry, before, after):
            region = "face"
    is_face = spec.domain == "in" and region == "face"
    outlines = jaw_reference_frames(geometry, before, after) if is_face else [geometry.aligned.frames, after]

    def mask(index: int, size: int) -> np.ndarray:
        # The generator would turn a hat into hair.
        spares_hat = (
            spec.domain == "in" and (config.region, region) == ("face", "head") and geometry.wears(index, "hat")
        )
        shown = blend_mask(geometry, outlines, "below hat" if spares_hat else region, config, index, size)
        return shown * (1 - occlusion(geometry, index, size))

    return mask


def blend_mask(
    geometry: Geometry, outlines: Sequence[Frames], region: Region, config: StitchConfig, at: int, size: int
) -> np.ndarray:
    """(S, S) in [0, 1]: how much of the edit shows, in a region that :func:`region_mask` knows.

    Args:
        outlines: frames in each of which it ends at the nearest outline; without any it reaches beyond the jaw.
    """
    if config.tuning is not None:
        return soften(dilated(region_mask(geometry, at, size, region), config.tuning.reach), config.feather)
    grid = (OUTLINE_GRID, OUTLINE_GRID)
    mask = soften(np.ones(grid, bool), config.feather)
    if region == "eyes":  # glasses reach beyond the face's outline
        mask *= soften(region_mask(geometry, at, OUTLINE_GRID, "eyes"), config.feather / 2)
    elif region != "crop":
        inside, guides = region_mask(geometry, at, OUTLINE_GRID, region), outlines or [geometry.aligned.frames]
        fitted = np.prod([snap_to_edges(inside, load(frames, at, OUTLINE_GRID)) for frames in guides], axis=0)
        mask *= (
            fitted if outlines else np.maximum(fitted, soften(region_mask(geometry, at, grid[0], "jaw"), NEXT_TO_JAW))
        )
    return cv2.resize(mask, (size, size))


def jaw_reference_frames(geometry: Geometry, before: Frames, after: Frames) -> list[Frames]:
    """The frames at whose outline of the jaw an edit of the face ends.

    Beyond it may be another collar, or long hair: so that is the source's, and the edited one. But
    where all around stays as it was, the jaw is free to move, or a narrower one would show both.
    """
    around, shaves = [], False
    for at in evenly_spaced(len(before), LOOKED_AT):
        old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
        face, jaw = (region_mask(geometry, at, OUTLINE_GRID, region) for region in ("face", "jaw"))
        around.append(channel_max(abs(new - old))[jaw & ~dilated(face, NEXT_TO_JAW)])
        shaves |= bool(
            removed_stubble_mask(*(load(frames, at, GRID) for frames in (geometry.aligned.frames, before, after))).any()
        )
    if np.concatenate(around).sum() < (SHAVED if shaves else CALM) * sum(map(len, around)):
        return []
    return [geometry.aligned.frames, after]


def recolours_long_hair(geometry: Geometry, before: Frames, after: Frames) -> bool:
    """Whether the colours next to the jaw change as those above the forehead do.

    Such hair is longer than the crop, and would end up half coloured.
    """
    changes = []
    for at in evenly_spaced(len(before), LOOKED_AT):
        old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
        face, head = (region_mask(geometry, at, OUTLINE_GRID, region) for region in ("face", "head"))
        crown = head & ~face & (abs(np.arange(OUTLINE_GRID) / OUTLINE_GRID - 0.5) < 0.15)
        is_hair = abs(old - np.median(old[crown], axis=0)).max(2, keepdims=True) < LIKE_HAIR  # not the wall
        changes.append([((new - old) * is_hair)[part].mean(0) for part in (head & ~face, jaw_surround_mask(face))])
    hair, lower = np.mean(changes, axis=0)
    return bool(lower @ hair > LONG_HAIR * hair @ hair)
