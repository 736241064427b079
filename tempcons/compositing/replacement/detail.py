"""Detail transfer: the generator supplies the change of an edit, and the source keeps its detail and resolution.

The generator's frames before (b) and after the edit (a) are softer than a camera's, so only their difference is added
to the source. Where the edit removes structure of b, the source can't be kept: the rims of removed glasses, a closed
mouth under a smile, eyes under dark glasses. There a itself is shown, in the source's light:

    out = k (source + a - b) + (1 - k) (a + blur(source - b)),    k: weight of the source

If an edit leaves the eyes open, the source's eyes are kept, because the generator's have a different gaze.

All terms are smoothed over time along the source's optical flow, so the result flickers less than the generator.
"""

from collections.abc import Iterator, Sequence

import cv2
import numpy as np

from tempcons.base.arrays import blur, resized_square
from tempcons.base.frames import Frames, evenly_spaced
from tempcons.base.runtime.streams import prefetch
from tempcons.base.runtime.threads import in_threads
from tempcons.compositing.image_ops import FINE_SIGMA, GRID, WIDE_SIGMA, disc, gray, high_pass, load_crop, ramp
from tempcons.compositing.reference_frames import CropRenderer
from tempcons.compositing.replacement.glasses_removal import remove_glasses
from tempcons.compositing.replacement.paste import Patch
from tempcons.compositing.replacement.regions import region_mask
from tempcons.compositing.replacement.smoothing import GAPS, CropValues, crop_motion, smooth_along_motion
from tempcons.faces.geometry import Geometry

LIGHT_SIGMA = 12.0  # sigma in px of the blur that isolates the difference in lighting
NOISE_STD = 4.0  # standard deviation of the generator's noise, in intensity (0 to 255)
# The source is kept where the edit changes structure by less than the first intensity, and may be replaced above the
# second.
CHANGE_RAMP = 2.5, 6.0
# The source is replaced where less than the first fraction of its structure survives, and kept above the second.
REMAINING_RAMP = 0.4, 0.7
DILATION = 7  # diameter in px of the area around removed structure that is replaced too
SAMPLED_FRAMES = 5  # frames that are sampled to decide whether an edit changes the eyes
MAX_EYE_CHANGE = 0.45  # the eyes count as preserved if a smaller fraction of their structure changes
# The mask of stubble rises from 0 to 1 as skin is rougher than the edited image by these intensities.
ROUGHNESS_RAMP = 1.0, 2.0
MIN_BEARD_WIDTH = 15  # minimum width of a beard in px, which exceeds the thickness of the lips
BEARD_AREA_RAMP = 500.0, 1000.0  # removed stubble counts increasingly as a beard between these areas in px
# Stubble is removed in a square of BEARD_DILATION px around a removed beard, but not above the row BEARD_TOP_ROW.
BEARD_DILATION, BEARD_TOP_ROW = 101, 140
# Structure in a change is removed below this intensity, because it sticks to the pixel grid as the face moves.
STICKING_THRESHOLD = 1.5


def detail_patches(
    geometry: Geometry,
    renderers: Sequence[CropRenderer],
    size: int,
    gaps: Sequence[int] = GAPS,
    keep_eyes: bool = False,
    removes_glasses: bool = False,
) -> Iterator[Patch]:
    """Yield a patch for each reference frame. Only a few frames are held in memory at a time.

    Args:
        geometry: geometry of the reference frames.
        renderers: the generator's images before and after the edit.
        size: side of the patches in px, at least GRID.
        gaps: see :mod:`.smoothing`.
        keep_eyes: keep the source's eyes; see :func:`preserves_eyes`.
    """

    def compute_terms(index: int) -> CropValues:
        """Stack k, the change, and the image that replaces the source where k is 0, as (size, size, 7)."""
        render_old, render_new = renderers
        old = render_old(index, size)
        new = render_new(index, size)
        source = load_crop(geometry.aligned.frames, index, GRID)
        coarse_old = resized_square(old, GRID)
        coarse_new = resized_square(new, GRID)
        change = new - old
        fallback = new + resized_square(blur(source - coarse_old, LIGHT_SIGMA), size)
        if removes_glasses:
            terms = remove_glasses(geometry, index, coarse_old, coarse_new, change, fallback)
            return CropValues(np.dstack(terms), index)
        stubble = removed_stubble_mask(source, coarse_old, coarse_new)
        keep = resized_square(detail_weight(coarse_old, coarse_new) * (1 - stubble), size)
        if keep_eyes:  # the generator's eyes have a different gaze
            eye_region = region_mask(geometry, index, GRID, "both eyes").astype(np.float32)
            eyes = resized_square(blur(eye_region, FINE_SIGMA), size)
            keep = np.maximum(keep, eyes)
            change = change - eyes * high_pass(change)
        return CropValues(np.dstack([keep, change, fallback]), index)

    motion = crop_motion(geometry.aligned.frames)
    for scene in geometry.aligned.scenes:
        for values, _ in prefetch(smooth_along_motion(in_threads(compute_terms, scene), motion, gaps)):
            keep, change, new = np.split(values, [1, 4], axis=2)
            yield Patch(keep[..., 0], keep * denoise_change(change) + (1 - keep) * new)


def preserves_eyes(geometry: Geometry, before: Frames, after: Frames) -> bool:
    """Return whether an edit leaves the eyes nearly unchanged, rather than closing them or opening them wide."""
    changed = total = 0.0
    for index in evenly_spaced(len(before), SAMPLED_FRAMES):
        old = high_pass(load_crop(before, index, GRID))
        new = high_pass(load_crop(after, index, GRID))
        eyes = region_mask(geometry, index, GRID, "both eyes")
        changed = changed + float(((new - old)[eyes] ** 2).sum())
        total = total + float((old[eyes] ** 2).sum())
    return changed < MAX_EYE_CHANGE * total


def detail_weight(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Compute k, (GRID, GRID, 1) in [0, 1]: 1 where the structure of ``before`` survives in ``after`` (GRID, GRID, 3).

    The surviving fraction is the slope of a local regression of the structure in ``after`` on that in ``before``.
    """
    old = high_pass(before)
    new = high_pass(after)
    covariance = blur(gray(old * new), FINE_SIGMA) + NOISE_STD**2
    variance = blur(gray(old * old), FINE_SIGMA) + NOISE_STD**2
    change = np.sqrt(blur(gray((new - old) ** 2), FINE_SIGMA))
    remaining = ramp(covariance / variance, REMAINING_RAMP)
    removed = cv2.dilate(ramp(change, CHANGE_RAMP) * (1 - remaining), disc(DILATION))
    return 1 - blur(removed, FINE_SIGMA)[..., None]


def removed_stubble_mask(source: np.ndarray, before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return a mask (GRID, GRID, 1) in [0, 1] of all the source's stubble near a beard that the edit removes.

    The source has more stubble than the generator renders.
    """

    def roughness(image: np.ndarray) -> np.ndarray:
        return blur(abs(gray(image) - blur(gray(image), 1.5)), 3)

    roughness_after = roughness(after)
    is_smoother = ramp(roughness(before) - roughness_after, ROUGHNESS_RAMP)
    shaved: np.ndarray = cv2.morphologyEx(is_smoother, cv2.MORPH_OPEN, np.ones((MIN_BEARD_WIDTH, MIN_BEARD_WIDTH)))
    if not (weight := ramp(shaved.sum(), BEARD_AREA_RAMP)):
        return np.zeros((GRID, GRID, 1), np.float32)
    stubble = cv2.dilate(ramp(roughness(source) - roughness_after, ROUGHNESS_RAMP), disc(DILATION))
    stubble[:BEARD_TOP_ROW] = 0
    return weight * blur(stubble * cv2.dilate(shaved, np.ones((BEARD_DILATION, BEARD_DILATION))), FINE_SIGMA)[..., None]


def denoise_change(change: np.ndarray) -> np.ndarray:
    """Remove weak structure from a change (N, N, 3); it would stick to the crop while the face moves."""
    scale = len(change) / GRID
    light = blur(change, WIDE_SIGMA * scale)
    structure = change - light
    strength = blur(gray(structure**2), FINE_SIGMA * scale)[..., None] ** 2
    return light + structure * strength / (strength + STICKING_THRESHOLD**4)
