"""Detail transfer: the generator says what an edit changes, the source keeps its detail and resolution.

The frames before (b) and after the edit (a) are softer than a camera's, so the source only takes on their difference.
Where structure of b is gone in a, nothing of the source can stay: rims of glasses that went, a closed mouth under a
smile, eyes under dark glasses. There a itself is shown, in the source's light:

    out = k (source + a - b) + (1 - k) (a + blur(source - b)),    k: share of the source that stays

Eyes that an edit leaves open are the source's own, as the generator's look another way.

All of this is smoothed over time along the source's motion, so that it flickers less than the generator does.
"""

from collections.abc import Iterator, Sequence

import cv2
import numpy as np

from tempcons.compositing.glasses_removal import remove_glasses
from tempcons.compositing.image_ops import FINE, GRID, WIDE, blur, disc, fine_part, gray, load, ramp, resized
from tempcons.compositing.keyframes import Picture
from tempcons.compositing.paste import Patch
from tempcons.compositing.regions import region_mask
from tempcons.compositing.smoothing import GAPS, CropValues, crop_motion, smooth_along_motion
from tempcons.faces.geometry import Geometry
from tempcons.frames import Frames, evenly_spaced
from tempcons.runtime.threads import in_threads, read_ahead

LIGHT = 12.0  # blur
NOISE = 4.0  # levels of the generator's noise
GONE = 2.5, 6.0  # levels of a change of structure: the source stays below the first, and may go above the second
LEFT = 0.4, 0.7  # share of the structure that is left: the source goes below the first, and stays above the second
AROUND = 7  # px: what is around a gone part goes too
LOOKED_AT = 5  # frames of a clip, to tell whether eyes change
EYES_CHANGE = 0.45  # share of their structure; where less of it changes, eyes are as open as they were
ROUGHER, PATCH, BEARD = (1.0, 2.0), 15, (500.0, 1000.0)  # levels; px: wider than lips; px in a beard
NEAR_BEARD, CHEEKS = 101, 140  # px; the row from which one grows
STICKS = 1.5  # levels: weaker structure of a change sticks to the generator's grid while the face moves


def detail_patches(
    geometry: Geometry,
    pictures: Sequence[Picture],
    size: int,
    gaps: Sequence[int] = GAPS,
    own_eyes: bool = False,
    removes_glasses: bool = False,
) -> Iterator[Patch]:
    """What to show of each keyframe; a few frames are held at a time.

    Args:
        geometry: of the keyframes.
        pictures: what the generator renders without and with the edit.
        size: side of the patches in px, at least GRID.
        gaps: see :mod:`~tempcons.compositing.smoothing`.
        own_eyes: eyes are the source's own: see :func:`preserves_eyes`.
    """

    def terms(index: int) -> CropValues:
        """(size, size, 7): k, the change, and what is shown where the source goes."""
        old, new = (picture(index, size) for picture in pictures)
        source, coarse_old, coarse_new = (
            load(geometry.aligned.frames, index, GRID),
            resized(old, GRID),
            resized(new, GRID),
        )
        change, shown = new - old, new + resized(blur(source - coarse_old, LIGHT), size)
        if removes_glasses:
            return CropValues(np.dstack(remove_glasses(geometry, index, coarse_old, coarse_new, change, shown)), index)
        keep = resized(
            detail_weight(coarse_old, coarse_new) * (1 - removed_stubble_mask(source, coarse_old, coarse_new)), size
        )
        if own_eyes:  # the generator's look another way
            eyes = resized(blur(region_mask(geometry, index, GRID, "both eyes").astype(np.float32), FINE), size)
            keep, change = np.maximum(keep, eyes), change - eyes * fine_part(change)
        return CropValues(np.dstack([keep, change, shown]), index)

    motion = crop_motion(geometry.aligned.frames)
    for scene in geometry.aligned.scenes:
        for values, _ in read_ahead(smooth_along_motion(in_threads(terms, scene), motion, gaps)):
            keep, change, new = np.split(values, [1, 4], axis=2)
            yield Patch(keep[..., 0], keep * denoise_change(change) + (1 - keep) * new)


def preserves_eyes(geometry: Geometry, before: Frames, after: Frames) -> bool:
    """Whether an edit leaves the eyes about as they are; others close them, or open them wide."""
    changed = total = 0.0
    for at in evenly_spaced(len(before), LOOKED_AT):
        old, new = (fine_part(load(frames, at, GRID)) for frames in (before, after))
        eyes = region_mask(geometry, at, GRID, "both eyes")
        changed, total = changed + float(((new - old)[eyes] ** 2).sum()), total + float((old[eyes] ** 2).sum())
    return changed < EYES_CHANGE * total


def detail_weight(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """k, (GRID, GRID, 1) in [0, 1]: where the structure of an image (GRID, GRID, 3) is still there in another.

    That share is the slope of a local regression of the one's structure on the other's.
    """
    old, new = fine_part(before), fine_part(after)
    common, all_of_it = (blur(gray(old * other), FINE) + NOISE**2 for other in (new, old))
    change, left = np.sqrt(blur(gray((new - old) ** 2), FINE)), ramp(common / all_of_it, LEFT)
    gone = cv2.dilate(ramp(change, GONE) * (1 - left), disc(AROUND))
    return 1 - blur(gone, FINE)[..., None]


def removed_stubble_mask(source: np.ndarray, before: np.ndarray, after: np.ndarray) -> np.ndarray:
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


def denoise_change(change: np.ndarray) -> np.ndarray:
    """A change (N, N, 3) without weak structure, which would stick to the crop while the face moves."""
    scale = len(change) / GRID
    light = blur(change, WIDE * scale)
    structure = change - light
    strength = blur(gray(structure**2), FINE * scale)[..., None] ** 2
    return light + structure * strength / (strength + STICKS**4)
