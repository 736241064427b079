"""Detail transfer: the generator says what an edit changes, the source keeps its detail and resolution.

The frames before (b) and after the edit (a) are softer than a camera's, so the source only takes on their difference.
Where structure of b is gone in a, nothing of the source can stay: rims of glasses that went, a closed mouth under a
smile, eyes under dark glasses. There a itself is shown, in the source's light:

    out = k (source + a - b) + (1 - k) (a + blur(source - b)),    k: share of the source that stays

Eyes that an edit leaves open are the source's own, as the generator's look another way. Rims of glasses that come are
opaque, whatever is behind them.

All of this is smoothed over time along the source's motion, so that it flickers less than the generator does.
"""

from collections.abc import Callable, Iterator, Sequence
from functools import partial

import cv2
import numpy as np

from tempcons.compositing.filters import (
    BLACK,
    FINE,
    GRID,
    WIDE,
    blur,
    disc,
    fine_part,
    gray,
    gray_crop,
    load,
    ramp,
    resized,
)
from tempcons.compositing.glasses import behind_dark_lenses, glints_on_lids, new_rims, where_rims_were
from tempcons.compositing.paste import Layer
from tempcons.compositing.smoothing import GAPS, Drawn, Motion, motion_of, rigid, smooth_along_motion
from tempcons.compositing.temples import bare_temples
from tempcons.faces.region import region_of
from tempcons.frames import Frames, spread
from tempcons.results import COME, GO, Aligned, Glasses
from tempcons.threads import ahead, in_threads

LIGHT = 12.0  # blur
NOISE = 4.0  # levels of the generator's noise
GONE = 2.5, 6.0  # levels of a change of structure: the source stays below the first, and may go above the second
LEFT = 0.4, 0.7  # share of the structure that is left: the source goes below the first, and stays above the second
AROUND = 7  # px: what is around a gone part goes too
LOOKED_AT = 5  # frames of a clip, to tell whether eyes change
EYES_CHANGE = 0.45  # share of their structure; where less of it changes, eyes are as open as they were
ROUGHER, PATCH, BEARD = (1.0, 2.0), 15, (500.0, 1000.0)  # levels; px: wider than lips; px in a beard
NEAR_BEARD, CHEEKS = 101, 140  # px; the row from which one grows
EYE_ROWS = slice(72, 168)  # rows whose flow tells how the head moves
STICKS = 1.5  # levels: weaker structure of a change sticks to the generator's grid while the face moves


# From the position of a frame and a side in px to (side, side, 3) float32 levels.
Picture = Callable[[int, int], np.ndarray]


def detail_layers(
    aligned: Aligned,
    drawn: Sequence[Picture],
    size: int,
    glasses: Glasses,
    gaps: Sequence[int] = GAPS,
    own_eyes: bool = False,
    scenes: Sequence[range] | None = None,
) -> Iterator[Layer]:
    """What to show of each frame; a few frames are held at a time.

    Args:
        aligned: the source's crops, with landmarks.
        drawn: what the generator draws without and with the edit.
        size: side in px at which the change is drawn, at least GRID.
        glasses: whether the edit puts some on or takes them off.
        gaps: see :mod:`~tempcons.compositing.smoothing`.
        own_eyes: eyes are the source's own: see :func:`leaves_eyes`.
        scenes: positions of the frames that are asked for, in runs that are smoothed together; None: all.
    """
    motion = layer_motion(aligned, glasses)
    for scene in aligned.scenes if scenes is None else scenes:
        changes = in_threads(lambda at: Drawn(_changed(aligned, drawn, at, size, glasses, own_eyes), at), scene)
        for values, _ in ahead(smooth_along_motion(changes, motion, gaps)):
            keep, change, new = np.split(values, [1, 4], axis=2)
            yield Layer(keep[..., 0], keep * without_noise(change) + (1 - keep) * new)


def layer_motion(aligned: Aligned, glasses: Glasses) -> Motion:
    """How what an edit draws moves from frame to frame: with the skin, but glasses with the head."""
    return rigid(flow_around_eyes(aligned)) if glasses in COME else motion_of(partial(gray_crop, aligned.frames))


def flow_around_eyes(aligned: Aligned) -> Motion:
    """The source's flow in the rows that tell how the head moves."""
    return motion_of(partial(gray_crop, aligned.frames), rows=EYE_ROWS)


def _changed(
    aligned: Aligned, drawn: Sequence[Picture], at: int, size: int, glasses: Glasses, own_eyes: bool
) -> np.ndarray:
    """(size, size, 7): k, the change, and what is shown where the source goes."""
    old, new = (picture(at, size) for picture in drawn)
    source, coarse_old, coarse_new = load(aligned.frames, at, GRID), resized(old, GRID), resized(new, GRID)
    light = resized(blur(source - coarse_old, LIGHT), size)
    change = new - old
    keep = np.ones((size, size, 1), np.float32)
    if not glasses:
        shaved = stubble_that_goes(source, coarse_old, coarse_new)
        keep = resized(share_kept(coarse_old, coarse_new) * (1 - shaved), size)
    if glasses in GO:
        rims = where_rims_were(coarse_old, coarse_new, region_of(aligned, at, GRID, "both eyes"), glasses in COME)
        was_dark = cv2.dilate(behind_dark_lenses(coarse_new, coarse_old), disc(AROUND))[..., None]  # and hid the eyes
        keep = resized((1 - rims) * (1 - glints_on_lids(aligned, at)) * (1 - was_dark), size)
    if glasses in COME:
        rims = new_rims(aligned, at, coarse_old, coarse_new, size)[..., None]
        keep = keep * (1 - rims) * resized(1 - behind_dark_lenses(coarse_old, coarse_new), size)
        light = light * (1 - rims * (1 - (new / (old + BLACK)).clip(0, 1)))  # a dark rim takes less of it
    if glasses:
        change = change - (fine_part(change) if glasses == "off" else fine_part(change).clip(0))
    if own_eyes or glasses in COME:  # the generator's look another way
        eyes = resized(blur(region_of(aligned, at, GRID, "both eyes").astype(np.float32), FINE), size)
        keep = np.maximum(keep, eyes) if own_eyes else keep
        change = change - eyes * fine_part(change)
    shown = new + light
    if glasses == "off":
        bare, holds = bare_temples(aligned, at, coarse_old, resized(shown, GRID))
        holds = resized(holds * (1 - was_dark), size)
        shown, change = shown + holds * (resized(bare, size) - shown), change * (1 - holds)
    return np.dstack([keep, change, shown])


def leaves_eyes(aligned: Aligned, before: Frames, after: Frames) -> bool:
    """Whether an edit leaves the eyes about as they are; others close them, or open them wide."""
    changed = total = 0.0
    for at in spread(len(before), LOOKED_AT):
        old, new = (fine_part(load(frames, at, GRID)) for frames in (before, after))
        eyes = region_of(aligned, at, GRID, "both eyes")
        changed, total = changed + float(((new - old)[eyes] ** 2).sum()), total + float((old[eyes] ** 2).sum())
    return changed < EYES_CHANGE * total


def share_kept(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """k, (GRID, GRID, 1) in [0, 1]: where the structure of an image (GRID, GRID, 3) is still there in another.

    That share is the slope of a local regression of the one's structure on the other's.
    """
    old, new = fine_part(before), fine_part(after)
    common, all_of_it = (blur(gray(old * other), FINE) + NOISE**2 for other in (new, old))
    change, left = np.sqrt(blur(gray((new - old) ** 2), FINE)), ramp(common / all_of_it, LEFT)
    gone = cv2.dilate(ramp(change, GONE) * (1 - left), disc(AROUND))
    return 1 - blur(gone, FINE)[..., None]


def stubble_that_goes(source: np.ndarray, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: near a beard that goes, all of the source's; it has more than the generator draws."""

    def roughness(image: np.ndarray) -> np.ndarray:
        return blur(abs(gray(image) - blur(gray(image), 1.5)), 3)

    smooth = roughness(after)
    shaved = cv2.morphologyEx(ramp(roughness(before) - smooth, ROUGHER), cv2.MORPH_OPEN, np.ones((PATCH, PATCH)))
    if not (share := ramp(shaved.sum(), BEARD)):
        return np.zeros((GRID, GRID, 1), np.float32)
    stubble = cv2.dilate(ramp(roughness(source) - smooth, ROUGHER), disc(AROUND))
    stubble[:CHEEKS] = 0
    return share * blur(stubble * cv2.dilate(shaved, np.ones((NEAR_BEARD, NEAR_BEARD))), FINE)[..., None]


def without_noise(change: np.ndarray) -> np.ndarray:
    """A change (N, N, 3) without weak structure, which would stick to the crop while the face moves."""
    scale = len(change) / GRID
    light = blur(change, WIDE * scale)
    structure = change - light
    strength = blur(gray(structure**2), FINE * scale)[..., None] ** 2
    return light + structure * strength / (strength + STICKS**4)
