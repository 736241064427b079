"""Where an edit shows in whole frames: the part of the face that it changes, without what hides it."""

from collections.abc import Callable
from dataclasses import replace

import cv2
import numpy as np

from tempcons.compositing.detail import GRID, behind_dark_lenses, blur, disc, fine_part, gray, load, new_rims
from tempcons.compositing.in_front import InFront
from tempcons.compositing.settings import StitchConfig
from tempcons.faces.region import around_jaw, dilated, fit_outline, region_of, smoothstep, soften
from tempcons.frames import Frames, spread
from tempcons.results import Aligned, Change

OUTLINE_GRID = 128  # px: side at which the face's outline is found
RIM_PX, RIMS = 1.5, (6.0, 14.0)  # blur; levels by which a place is brighter where an arm of glasses was
AROUND_ARMS, ARMS_FEATHER = 9, 0.03  # px; share of the side
BELOW_ARMS, SKIN = slice(round(0.49 * GRID), None), (12.0, 26.0)  # rows; levels of more red than blue
LIKE_HAIR = 60.0  # levels
HAIR_FRAMES, LONG_HAIR = 5, 0.4  # frames; share of the hair's change that is next to the jaw too

# From the position of a frame and a side in px to (side, side) in [0, 1]: how much of the edit shows.
Mask = Callable[[int, int], np.ndarray]


def edit_mask(
    aligned: Aligned, before: Frames, after: Frames, change: Change, config: StitchConfig, hidden: InFront
) -> Mask:
    """The :func:`blend_mask` of each frame, without the hands and other things in front of the face.

    Args:
        aligned: the source's crops, with landmarks.
        before, after: the generator's frames without and with the edit, one for each of ``aligned``.
    """
    if config.region == "face" and config.tuning is None:
        hair = change.domain == "in" and change.part == "head"
        config = replace(config, region="face" if hair and colours_long_hair(aligned, before, after) else change.part)

    def mask(at: int, size: int) -> np.ndarray:
        shown = blend_mask(aligned, after, config, at, size)
        if change.glasses:  # they reach beyond the face's outline
            glasses = (glasses_that_come if change.glasses == "on" else arms_that_go)(aligned, before, after, at)
            shown = np.maximum(shown, cv2.resize(glasses, (size, size)))
        return shown * (1 - cv2.resize(hidden(at), (size, size)))

    return mask


def blend_mask(aligned: Aligned, after: Frames, config: StitchConfig, at: int, size: int) -> np.ndarray:
    """(S, S) in [0, 1]: how much of the edit shows.

    A face ends at its outline as it was, and as it is now: beyond it may be another collar, or long hair.
    """
    if config.tuning is not None:
        return soften(dilated(region_of(aligned, at, size, config.region), config.tuning.reach), config.feather)
    grid = (OUTLINE_GRID, OUTLINE_GRID)
    mask = soften(np.ones(grid, bool), config.feather)
    if config.region != "crop":
        region = region_of(aligned, at, OUTLINE_GRID, "face" if config.region == "eyes" else config.region)
        for frames in (aligned.frames, after):
            mask *= fit_outline(region, cv2.resize(frames.take(at), grid, interpolation=cv2.INTER_AREA))
    if config.region == "eyes":
        mask *= soften(region_of(aligned, at, OUTLINE_GRID, "eyes"), config.feather)
    return cv2.resize(mask, (size, size))


def glasses_that_come(aligned: Aligned, before: Frames, after: Frames, at: int) -> np.ndarray:
    """(N, N) in [0, 1]: rims, arms and dark lenses; through a clear one the source's own background shows."""
    old, new = (load(frames, at, GRID) for frames in (before, after))
    lenses = behind_dark_lenses(old, new)[..., 0] * soften(region_of(aligned, at, GRID, "glasses"), ARMS_FEATHER)
    glasses = np.maximum(lenses, new_rims(aligned, at, old, new))
    # An ear that the edit has moved is a dark line on the wall too.
    is_ear = smoothstep((new[..., 0] - new[..., 2] - SKIN[0]) / (SKIN[1] - SKIN[0]))
    glasses[BELOW_ARMS] *= 1 - (is_ear * (1 - soften(region_of(aligned, at, GRID, "face"), ARMS_FEATHER)))[BELOW_ARMS]
    return cv2.dilate(glasses, disc(3))


def arms_that_go(aligned: Aligned, before: Frames, after: Frames, at: int) -> np.ndarray:
    """(N, N) in [0, 1]: around the arms of glasses that are taken off."""
    old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
    brighter = blur(gray(fine_part(new - old)).clip(0), RIM_PX)
    arms = cv2.dilate(smoothstep((brighter - RIMS[0]) / (RIMS[1] - RIMS[0])), np.ones((AROUND_ARMS, AROUND_ARMS)))
    return arms * soften(region_of(aligned, at, OUTLINE_GRID, "arms off"), ARMS_FEATHER)


def colours_long_hair(aligned: Aligned, before: Frames, after: Frames) -> bool:
    """Whether the colours next to the jaw change as those above the forehead do.

    Such hair is longer than the crop, and would end up half coloured.
    """
    changes = []
    for at in spread(len(before), HAIR_FRAMES):
        old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
        face, head = (region_of(aligned, at, OUTLINE_GRID, region) for region in ("face", "head"))
        crown = head & ~face & (abs(np.arange(OUTLINE_GRID) / OUTLINE_GRID - 0.5) < 0.15)
        is_hair = abs(old - np.median(old[crown], axis=0)).max(2, keepdims=True) < LIKE_HAIR  # not the wall
        changes.append([((new - old) * is_hair)[part].mean(0) for part in (head & ~face, around_jaw(face))])
    hair, lower = np.mean(changes, axis=0)
    return bool(lower @ hair > LONG_HAIR * hair @ hair)
