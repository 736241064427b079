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

from tempcons.compositing.paste import Layer
from tempcons.compositing.smoothing import GAPS, Drawn, Motion, motion_of, rigid, smooth_along_motion
from tempcons.faces.region import region_of, smoothstep
from tempcons.frames import Frames, spread
from tempcons.results import Aligned, Glasses
from tempcons.threads import ahead, in_threads

GRID = 256  # px: side at which structure is measured; lengths below are in its pixels
FINE = 2.5  # blur
WIDE = 8.0  # blur; smaller things are structure, such as eyes, lips and the rims of glasses
LIGHT = 12.0  # blur
NOISE = 4.0  # levels of the generator's noise
GONE = 2.5, 6.0  # levels of a change of structure: the source stays below the first, and may go above the second
LEFT = 0.4, 0.7  # share of the structure that is left: the source goes below the first, and stays above the second
AROUND = 7  # px: what is around a gone part goes too
LOOKED_AT = 5  # frames of a clip, to tell whether eyes change
EYES_CHANGE = 0.45  # share of their structure; where less of it changes, eyes are as open as they were
DARK = 25.0, 60.0  # levels by which a lens darkens what is behind it
LENSES = 200.0, 500.0  # px that it darkens: fewer are a spot behind a clear one
RIM, BELOW_RIMS = 13, 4  # px: wider than a rim; rows under the last one that a rim runs along
BLACK = 20.0  # levels that are added before a logarithm, as dark places are noisy
CONTRAST = 0.07, 0.3  # logarithm of how much darker a line is: it begins to be a rim, and is opaque
JOINED, SMALLEST_RIM = 0.085, 120  # contrast that joins lines; px in one piece, of which lashes and nostrils have fewer
EYE_ROWS = slice(72, 168)  # rows whose flow tells how the head moves
VANISHED, AROUND_RIMS = (5.0, 12.0), 31  # levels by which a place is brighter without its rim; px
GLINT, BRIGHTER = (3, 13), (6.0, 14.0)  # px: thicker than a rim's glint, and shorter; levels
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
) -> Iterator[Layer]:
    """What to show of each frame; a few frames are held at a time.

    Args:
        aligned: the source's crops, with landmarks.
        drawn: what the generator draws without and with the edit.
        size: side in px at which the change is drawn, at least GRID.
        glasses: whether the edit puts some on or takes them off.
        gaps: see :mod:`~tempcons.compositing.smoothing`.
        own_eyes: eyes are the source's own: see :func:`leaves_eyes`.
    """
    motion = layer_motion(aligned, glasses)
    for scene in aligned.scenes:
        changes = in_threads(lambda at: Drawn(_changed(aligned, drawn, at, size, glasses, own_eyes), at), scene)
        for values, _ in ahead(smooth_along_motion(changes, motion, gaps)):
            keep, change, new = np.split(values, [1, 4], axis=2)
            yield Layer(keep[..., 0], keep * without_noise(change) + (1 - keep) * new)


def layer_motion(aligned: Aligned, glasses: Glasses) -> Motion:
    """How what an edit draws moves from frame to frame: with the skin, but glasses with the head."""
    crop = partial(gray_crop, aligned.frames)
    return rigid(motion_of(crop, rows=EYE_ROWS)) if glasses == "on" else motion_of(crop)


def _changed(
    aligned: Aligned, drawn: Sequence[Picture], at: int, size: int, glasses: Glasses, own_eyes: bool
) -> np.ndarray:
    """(size, size, 7): k, the change, and what is shown where the source goes."""
    old, new = (picture(at, size) for picture in drawn)
    coarse_old, coarse_new = resized(old, GRID), resized(new, GRID)
    light = resized(blur(load(aligned.frames, at, GRID) - coarse_old, LIGHT), size)
    change = new - old
    if glasses == "on":
        rims = new_rims(aligned, at, coarse_old, coarse_new, size)[..., None]
        keep = (1 - rims) * resized(1 - behind_dark_lenses(coarse_old, coarse_new), size)
        light = light * (1 - rims * (1 - (new / (old + BLACK)).clip(0, 1)))  # a dark rim takes less of it
        change = change - fine_part(change).clip(0)
    elif glasses == "off":
        keep = 1 - where_rims_were(coarse_old, coarse_new, region_of(aligned, at, GRID, "both eyes"))
        keep = keep * (1 - glints_on_lids(aligned, at))
        change = change - fine_part(change)
    else:
        keep = share_kept(coarse_old, coarse_new)
    if own_eyes or glasses == "on":  # the generator's look another way
        eyes = blur(region_of(aligned, at, GRID, "both eyes").astype(np.float32), FINE)[..., None]
        keep = np.maximum(keep, eyes) if own_eyes else keep
        change = change - resized(eyes, size) * fine_part(change)
    return np.dstack([resized(keep, size), change, new + light])


def leaves_eyes(aligned: Aligned, before: Frames, after: Frames) -> bool:
    """Whether an edit leaves the eyes about as they are; others close them, or open them wide."""
    changed = total = 0.0
    for at in spread(len(before), LOOKED_AT):
        old, new = (fine_part(load(frames, at, GRID)) for frames in (before, after))
        eyes = region_of(aligned, at, GRID, "both eyes")
        changed, total = changed + float(((new - old)[eyes] ** 2).sum()), total + float((old[eyes] ** 2).sum())
    return changed < EYES_CHANGE * total


def where_rims_were(before: np.ndarray, after: np.ndarray, eyes: np.ndarray) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: around rims and arms of glasses that go, without the eyes (GRID, GRID)."""
    brighter = blur(gray(fine_part(after - before)).clip(0), 1)
    gone = cv2.dilate(ramp(brighter, VANISHED), disc(AROUND_RIMS)) * (1 - eyes.astype(np.float32))
    return blur(gone, 1.5)[..., None]


def glints_on_lids(aligned: Aligned, at: int) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: where a rim of metal crosses an eye: a bright line, longer than its white."""
    source = gray(load(aligned.frames, at, GRID))
    lines = cv2.morphologyEx(source, cv2.MORPH_TOPHAT, np.ones((GLINT[0], 1)))
    long = cv2.morphologyEx(cv2.dilate(lines, np.ones((3, 1))), cv2.MORPH_OPEN, np.ones((1, GLINT[1])))
    eyes = cv2.dilate(region_of(aligned, at, GRID, "both eyes").astype(np.float32), disc(AROUND))
    return blur(cv2.dilate(ramp(long, BRIGHTER), np.ones(GLINT)) * eyes, 0.7)[..., None]


def new_rims(aligned: Aligned, at: int, before: np.ndarray, after: np.ndarray, size: int = GRID) -> np.ndarray:
    """(size, size) in [0, 1]: rims and arms of glasses that come, which are long dark lines that weren't there.

    Args:
        before, after: (GRID, GRID, 3) levels of the frame at this position.
    """
    old, new = (np.log(blur(gray(image).clip(0), 0.6) + BLACK) for image in (before, after))
    lines = np.minimum(*(cv2.morphologyEx(image, cv2.MORPH_BLACKHAT, disc(RIM)) for image in (new, new - old)))
    may_be = region_of(aligned, at, GRID, "glasses") & ~region_of(aligned, at, GRID, "both eyes")
    lines *= blur(may_be.astype(np.float32), 1)
    _, pieces = cv2.connectedComponents((lines > JOINED).astype(np.uint8))
    is_long = np.bincount(pieces.ravel(), (lines > np.mean(CONTRAST)).ravel()) >= SMALLEST_RIM
    lines *= cv2.dilate(is_long[pieces].astype(np.uint8), disc(3))
    across = np.flatnonzero((lines > JOINED).sum(1) > RIM)
    lines[across.max(initial=0) + BELOW_RIMS :] = 0  # the outline of a cheek, which the edit has moved
    return ramp(resized(lines, size)[..., 0], CONTRAST)


def behind_dark_lenses(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """(GRID, GRID, 1) in [0, 1]: where glasses that come hide the eyes."""
    darker = blur(gray(before - after), FINE)
    dark = cv2.morphologyEx(ramp(darker, DARK), cv2.MORPH_OPEN, disc(RIM))
    dark *= ramp(dark.sum(), LENSES)
    return blur(cv2.morphologyEx(dark, cv2.MORPH_CLOSE, disc(RIM)), FINE)[..., None]


def share_kept(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """k, (GRID, GRID, 1) in [0, 1]: where the structure of an image (GRID, GRID, 3) is still there in another.

    That share is the slope of a local regression of the one's structure on the other's.
    """
    old, new = fine_part(before), fine_part(after)
    common, all_of_it = (blur(gray(old * other), FINE) + NOISE**2 for other in (new, old))
    change, left = np.sqrt(blur(gray((new - old) ** 2), FINE)), ramp(common / all_of_it, LEFT)
    gone = cv2.dilate(ramp(change, GONE) * (1 - left), disc(AROUND))
    return 1 - blur(gone, FINE)[..., None]


def disc(width: int) -> np.ndarray:
    """A structuring element, ``width`` px wide."""
    return cv2.getStructuringElement(cv2.MORPH_ELLIPSE, (width, width))


def ramp(values: np.ndarray, ends: tuple[float, float]) -> np.ndarray:
    """0 up to the first end, 1 from the second on, and smooth between."""
    return smoothstep((values - ends[0]) / (ends[1] - ends[0]))


def without_noise(change: np.ndarray) -> np.ndarray:
    """A change (N, N, 3) without weak structure, which would stick to the crop while the face moves."""
    scale = len(change) / GRID
    light = blur(change, WIDE * scale)
    structure = change - light
    strength = blur(gray(structure**2), FINE * scale)[..., None] ** 2
    return light + structure * strength / (strength + STICKS**4)


def fine_part(image: np.ndarray) -> np.ndarray:
    """An image or change (N, N, 3) without the light and colour of whole parts of the face."""
    return image - blur(image, WIDE * len(image) / GRID)


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Gaussian blur; a wide one on a smaller grid."""
    if sigma <= 8:
        return cv2.GaussianBlur(image, (0, 0), sigma)
    small = cv2.resize(image, None, fx=0.25, fy=0.25, interpolation=cv2.INTER_AREA)
    return cv2.resize(cv2.GaussianBlur(small, (0, 0), sigma / 4), image.shape[1::-1])


def gray(image: np.ndarray) -> np.ndarray:
    """(H, W) the mean of the colours of (H, W, 3), many times as fast as ``mean``."""
    return image @ np.full(3, 1 / 3, np.float32)


def gray_crop(frames: Frames, at: int) -> np.ndarray:
    """(GRID, GRID) uint8: one aligned frame as flow is estimated on it."""
    return cv2.cvtColor(load(frames, at, GRID).astype(np.uint8), cv2.COLOR_RGB2GRAY)


def load(frames: Frames, at: int, size: int) -> np.ndarray:
    """One frame as (size, size, 3) float32 levels."""
    return resized(frames.take(at).astype(np.float32), size)


def resized(image: np.ndarray, size: int) -> np.ndarray:
    """An image (N, N, C) with another side."""
    method = cv2.INTER_AREA if size < len(image) else cv2.INTER_CUBIC
    return cv2.resize(image, (size, size), interpolation=method).reshape(size, size, -1)
