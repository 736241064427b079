"""Where an edit shows in whole frames: the part of the face that it changes, without what hides it."""

from collections.abc import Callable, Sequence

import cv2
import numpy as np

from tempcons.compositing.detail import stubble_that_goes
from tempcons.compositing.filters import BLACK, GRID, blur, disc, fine_part, gray, load, pieces_with, ramp
from tempcons.compositing.glasses import behind_dark_lenses, new_rims
from tempcons.compositing.in_front import InFront
from tempcons.compositing.settings import StitchConfig
from tempcons.compositing.smoothing import largest
from tempcons.faces.region import (
    around_jaw,
    dilated,
    fit_outline,
    from_between_eyes,
    nose_aside,
    rectangle,
    region_of,
    soften,
)
from tempcons.frames import Frames, spread
from tempcons.results import COME, GO, Aligned, Change

OUTLINE_GRID = 128  # px: side at which the face's outline is found
RIM_PX, RIMS = 1.5, (6.0, 14.0)  # blur; levels by which a place is brighter where an arm of glasses was
AROUND_ARMS, ARMS_FEATHER = 9, 0.03  # px; share of the side
LENS_EDGE = 0.075, 0.03  # down and across, as shares of the side
BELOW_ARMS, SKIN = slice(round(0.49 * GRID), None), (12.0, 26.0)  # rows; levels of more red than blue
HIDES_EAR = 0.05, 0.09  # eye distances by which the nose points to its side
NEXT_TO_JAW = 0.03  # share of the side
CALM, SHAVED = 11.0, 18.0  # levels of a change beyond it; the same where a beard goes, which stood out
CHIN, BEARD = ((0.8, 0.88), (0.42, 0.58)), 0.25  # rows and columns; logarithm of how much darker a beard makes it
JOINED = 0.3  # opacity from which parts of glasses hang together
LIKE_HAIR = 60.0  # levels
LOOKED_AT, LONG_HAIR = 5, 0.4  # frames of a clip; share of the hair's change that is next to the jaw too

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
    is_chosen = config.region != "face" or config.tuning is not None
    region = config.region if is_chosen else changed_region(aligned, before, after, change)
    is_face = change.domain == "in" and region in ("face", "below hat")
    outlines = outlines_of(aligned, before, after) if is_face else [aligned.frames, after]

    def mask(at: int, size: int) -> np.ndarray:
        shown = blend_mask(aligned, outlines, region, config, at, size)
        if change.glasses in GO:  # a lens may end on the outline, and low on the cheek
            down, across = (round(reach * size) for reach in LENS_EDGE)
            lower = cv2.dilate(shown, np.ones((down + 1, 1)), anchor=(0, down))
            shown = np.maximum(lower, cv2.dilate(shown, np.ones((1, 2 * across + 1))))
        for kinds, glasses in ((COME, glasses_that_come), (GO, glasses_that_go)):  # they reach beyond the outline
            if change.glasses in kinds:
                shown = np.maximum(shown, cv2.resize(glasses(aligned, before, after, at), (size, size)))
        return shown * (1 - cv2.resize(hidden(at), (size, size)))

    return mask


def changed_region(aligned: Aligned, before: Frames, after: Frames, change: Change) -> str:
    """The part that an edit changes, but for a hat and long hair; a look has those too."""
    if change.domain == "out" or change.part == "eyes":
        return change.part
    if change.spares_hat:
        return "below hat"
    return "face" if change.part == "head" and colours_long_hair(aligned, before, after) else change.part


def blend_mask(
    aligned: Aligned, outlines: Sequence[Frames], region: str, config: StitchConfig, at: int, size: int
) -> np.ndarray:
    """(S, S) in [0, 1]: how much of the edit shows, in a region that :func:`region_of` knows.

    Args:
        outlines: frames in each of which it ends at the nearest outline; without any it reaches beyond the jaw.
    """
    if config.tuning is not None:
        return soften(dilated(region_of(aligned, at, size, region), config.tuning.reach), config.feather)
    grid = (OUTLINE_GRID, OUTLINE_GRID)
    mask = soften(np.ones(grid, bool), config.feather)
    if region != "crop":
        inside = region_of(aligned, at, OUTLINE_GRID, "face" if region == "eyes" else region)
        guides = (cv2.resize(one.take(at), grid, interpolation=cv2.INTER_AREA) for one in outlines or [aligned.frames])
        fitted = np.prod([fit_outline(inside, guide) for guide in guides], axis=0)
        mask *= fitted if outlines else np.maximum(fitted, soften(region_of(aligned, at, grid[0], "jaw"), NEXT_TO_JAW))
    if region == "eyes":
        mask *= soften(region_of(aligned, at, OUTLINE_GRID, "eyes"), config.feather)
    return cv2.resize(mask, (size, size))


def outlines_of(aligned: Aligned, before: Frames, after: Frames) -> list[Frames]:
    """The frames at whose outline of the jaw an edit of the face ends.

    Beyond it may be another collar, or long hair: so that is the source's, and the edited one. But a beard fills the
    source's; and where all around stays as it was, the jaw is free to move, or a narrower one would show both.
    """
    around, darker, shaves = [], [], False
    for at in spread(len(before), LOOKED_AT):
        old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
        face, jaw = (region_of(aligned, at, OUTLINE_GRID, region) for region in ("face", "jaw"))
        around.append(largest(abs(new - old))[jaw & ~dilated(face, NEXT_TO_JAW)])
        darker.append(np.log((gray(old) + BLACK) / (gray(new) + BLACK))[rectangle(CHIN, OUTLINE_GRID)].mean())
        shaves |= bool(stubble_that_goes(*(load(frames, at, GRID) for frames in (aligned.frames, before, after))).any())
    if np.concatenate(around).sum() < (SHAVED if shaves else CALM) * sum(map(len, around)):
        return []
    return [aligned.frames] if np.mean(darker) > BEARD else [aligned.frames, after]


def glasses_that_come(aligned: Aligned, before: Frames, after: Frames, at: int) -> np.ndarray:
    """(N, N) in [0, 1]: rims, arms and dark lenses; through a clear one the source's own background shows."""
    old, new = (load(frames, at, GRID) for frames in (before, after))
    lenses = behind_dark_lenses(old, new)[..., 0] * soften(region_of(aligned, at, GRID, "glasses"), ARMS_FEATHER)
    glasses = np.maximum(lenses, new_rims(aligned, at, old, new))
    # An ear that the edit has moved is a dark line on the wall too; but a turned face hides it, and has a rim there.
    across, _, _ = from_between_eyes(aligned.landmarks[at], aligned.quads[at], GRID)
    is_hidden = ramp(np.sign(across) * nose_aside(aligned.landmarks[at]), HIDES_EAR).astype(np.float32)
    is_ear = ramp(new[..., 0] - new[..., 2], SKIN) * (1 - is_hidden)
    glasses[BELOW_ARMS] *= 1 - (is_ear * (1 - soften(region_of(aligned, at, GRID, "face"), ARMS_FEATHER)))[BELOW_ARMS]
    is_worn = pieces_with(glasses > JOINED, region_of(aligned, at, GRID, "face"))  # else a speck on the wall
    return cv2.dilate(glasses * cv2.dilate(is_worn.astype(np.uint8), disc(3)), disc(3))


def glasses_that_go(aligned: Aligned, before: Frames, after: Frames, at: int) -> np.ndarray:
    """(N, N) in [0, 1]: around the arms of glasses that are taken off, and their dark lenses."""
    old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
    brighter = blur(gray(fine_part(new - old)).clip(0), RIM_PX)
    arms = cv2.dilate(ramp(brighter, RIMS), np.ones((AROUND_ARMS, AROUND_ARMS)))
    arms *= soften(region_of(aligned, at, OUTLINE_GRID, "arms off"), ARMS_FEATHER)
    lenses = behind_dark_lenses(load(after, at, GRID), load(before, at, GRID))[..., 0]
    lenses = cv2.dilate(lenses, disc(AROUND_ARMS)) * soften(region_of(aligned, at, GRID, "eyes"), ARMS_FEATHER)
    return np.maximum(cv2.resize(arms, (GRID, GRID)), lenses)


def colours_long_hair(aligned: Aligned, before: Frames, after: Frames) -> bool:
    """Whether the colours next to the jaw change as those above the forehead do.

    Such hair is longer than the crop, and would end up half coloured.
    """
    changes = []
    for at in spread(len(before), LOOKED_AT):
        old, new = (load(frames, at, OUTLINE_GRID) for frames in (before, after))
        face, head = (region_of(aligned, at, OUTLINE_GRID, region) for region in ("face", "head"))
        crown = head & ~face & (abs(np.arange(OUTLINE_GRID) / OUTLINE_GRID - 0.5) < 0.15)
        is_hair = abs(old - np.median(old[crown], axis=0)).max(2, keepdims=True) < LIKE_HAIR  # not the wall
        changes.append([((new - old) * is_hair)[part].mean(0) for part in (head & ~face, around_jaw(face))])
    hair, lower = np.mean(changes, axis=0)
    return bool(lower @ hair > LONG_HAIR * hair @ hair)
