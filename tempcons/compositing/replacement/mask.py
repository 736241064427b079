"""Masks of a replacement layer: the part of the head that it changes, minus occlusions."""

from collections.abc import Callable, Sequence

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.base.frames import Frames, evenly_spaced
from tempcons.compositing.image_ops import GRID, disc, load_crop, ramp
from tempcons.compositing.matting import above_ears
from tempcons.compositing.replacement.detail import removed_stubble_mask
from tempcons.compositing.replacement.regions import (
    Region,
    dilated,
    jaw_surround_mask,
    lower_face_mask,
    occlusion_mask,
    region_mask,
    snap_to_edges,
    soften,
)
from tempcons.compositing.settings import LayerSpec, StitchConfig
from tempcons.faces.geometry import Geometry
from tempcons.faces.head import MASK_PX
from tempcons.faces.masks.parsing import background_mask
from tempcons.faces.template import load_template

OUTLINE_GRID = 128  # side in px at which the face's outline is fitted
JAW_MARGIN = 0.03  # width of the soft border at the jaw, as a fraction of the crop's side
MAX_JAW_CHANGE = 11.0  # mean change of intensity outside the jaw below which the surroundings count as unchanged
MAX_JAW_CHANGE_SHAVED = 18.0  # replaces MAX_JAW_CHANGE if the edit removes a beard, which extended beyond the jaw
PERSON_MARGIN = 5  # diameter of the disc that dilates the person's mask, in px of the parser's masks
HAIR_TOLERANCE = 60.0  # largest difference in intensity from the hair's median colour
SAMPLED_FRAMES = 5  # frames of a clip that the decisions about jaw and hair are based on
LONG_HAIR_FRACTION = 0.4  # hair counts as long if this fraction of its colour change also appears next to the jaw

MaskFunction = Callable[[int, int], np.ndarray]
"""Maps a frame index and a side in px to the edit's opacity, (side, side) in [0, 1]."""


def edit_mask(geometry: Geometry, before: Frames, after: Frames, spec: LayerSpec, config: StitchConfig) -> MaskFunction:
    """Return a function that gives each frame's :func:`blend_mask`, minus hands and other occluders.

    Args:
        before, after: the generator's frames before and after the edit, one per frame of ``geometry``.
    """
    region: Region = config.region
    protects_face = spec.protected_region in ("face", "face_and_ears")
    if config.region == "face" and config.tuning is None:
        region = spec.part
        may_recolour_hair = spec.domain == "in" and region == "head" and not protects_face
        if may_recolour_hair and recolours_long_hair(geometry, before, after):
            region = "face"
    is_face = spec.domain == "in" and region == "face"
    outlines = jaw_reference_frames(geometry, before, after) if is_face else [geometry.aligned.frames, after]

    def mask(index: int, size: int) -> np.ndarray:
        # The generator would turn a hat into hair.
        keeps_hat = spec.domain == "in" and (config.region, region) == ("face", "head") and geometry.wears(index, "hat")
        opacity = blend_mask(geometry, outlines, "below hat" if keeps_hat else region, config, index, size)
        if protects_face:
            opacity = opacity * (1 - soften(region_mask(geometry, index, size, "features"), JAW_MARGIN))
            opacity *= person_mask([geometry.aligned.frames, after], index, size)
        if spec.protected_region == "face_and_ears":
            opacity *= above_ears(load_template().pose_of(geometry.in_crop(index, size)), (size, size))
        if spec.protected_region == "upper_face":
            opacity = opacity * lower_face_mask(geometry, index, size)
        return opacity * (1 - occlusion_mask(geometry, index, size))

    return mask


def person_mask(versions: Sequence[Frames], index: int, size: int) -> np.ndarray:
    """Return a mask (S, S) of where any version of an aligned frame shows the person, with a soft margin.

    Along with a hairstyle the generator changes the light on the background, which would show as a halo.
    """
    crops = (load_crop(frames, index, MASK_PX).clip(0, 255).astype(np.uint8) for frames in versions)
    background = np.min([background_mask(crop) for crop in crops], 0)
    return cv2.resize(blur(cv2.dilate(1 - ramp(background, (0.5, 0.9)), disc(PERSON_MARGIN)), 1.0), (size, size))


def blend_mask(
    geometry: Geometry, outlines: Sequence[Frames], region: Region, config: StitchConfig, index: int, size: int
) -> np.ndarray:
    """Compute the edit's opacity (S, S) in [0, 1] for a region of :func:`region_mask`.

    Args:
        outlines: the mask's border snaps to the nearest edge in each of these frames. If empty, the mask extends
            beyond the jaw.
    """
    if config.tuning is not None:
        return soften(dilated(region_mask(geometry, index, size, region), config.tuning.reach), config.feather)
    grid = (OUTLINE_GRID, OUTLINE_GRID)
    mask = soften(np.ones(grid, bool), config.feather)
    if region == "eyes":  # glasses reach beyond the face's outline
        mask *= soften(region_mask(geometry, index, OUTLINE_GRID, "eyes"), config.feather / 2)
    elif region != "crop":
        inside = region_mask(geometry, index, OUTLINE_GRID, region)
        guides = outlines or [geometry.aligned.frames]
        fitted = np.prod([snap_to_edges(inside, load_crop(frames, index, OUTLINE_GRID)) for frames in guides], axis=0)
        if not outlines:
            fitted = np.maximum(fitted, soften(region_mask(geometry, index, OUTLINE_GRID, "jaw"), JAW_MARGIN))
        mask *= fitted
    return cv2.resize(mask, (size, size))


def jaw_reference_frames(geometry: Geometry, before: Frames, after: Frames) -> list[Frames]:
    """Return the frames whose jaw line bounds an edit of the face.

    The generator may render a different collar or long hair outside the jaw, so the edit normally ends at the jaw line
    of both the source and the edited frames. If the surroundings don't change, the list is empty and the jaw may move;
    otherwise a narrower jaw would show two outlines.
    """
    changes = []
    shaved = False
    for index in evenly_spaced(len(before), SAMPLED_FRAMES):
        old = load_crop(before, index, OUTLINE_GRID)
        new = load_crop(after, index, OUTLINE_GRID)
        face = region_mask(geometry, index, OUTLINE_GRID, "face")
        jaw = region_mask(geometry, index, OUTLINE_GRID, "jaw")
        changes.append(channel_max(abs(new - old))[jaw & ~dilated(face, JAW_MARGIN)])
        crops = (load_crop(frames, index, GRID) for frames in (geometry.aligned.frames, before, after))
        shaved |= bool(removed_stubble_mask(*crops).any())
    if np.concatenate(changes).sum() < (MAX_JAW_CHANGE_SHAVED if shaved else MAX_JAW_CHANGE) * sum(map(len, changes)):
        return []
    return [geometry.aligned.frames, after]


def recolours_long_hair(geometry: Geometry, before: Frames, after: Frames) -> bool:
    """Return whether the colours next to the jaw change in the same way as those above the forehead.

    Such hair extends beyond the crop and would end up only partly recoloured.
    """
    changes = []
    for index in evenly_spaced(len(before), SAMPLED_FRAMES):
        old = load_crop(before, index, OUTLINE_GRID)
        new = load_crop(after, index, OUTLINE_GRID)
        face = region_mask(geometry, index, OUTLINE_GRID, "face")
        head = region_mask(geometry, index, OUTLINE_GRID, "head")
        crown = head & ~face & (abs(np.arange(OUTLINE_GRID) / OUTLINE_GRID - 0.5) < 0.15)
        is_hair = abs(old - np.median(old[crown], axis=0)).max(2, keepdims=True) < HAIR_TOLERANCE  # not background
        changes.append([((new - old) * is_hair)[part].mean(0) for part in (head & ~face, jaw_surround_mask(face))])
    hair_change, jaw_change = np.mean(changes, axis=0)
    return bool(jaw_change @ hair_change > LONG_HAIR_FRACTION * hair_change @ hair_change)
