"""Find where an edit shows its original. Tools crop, pad or stretch frames to the sizes that their networks take.

:func:`find_placement` searches the usual scales, to about a pixel in 400. ``compare`` needs more, as a crop of two
pixels would misplace the face and spoil its scores. :func:`find_margins` is that precise, for small crops.
"""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

import cv2
import numpy as np

from tempcons.base.arrays import Size, resized
from tempcons.base.frames import Frames, evenly_spaced, reduced_size
from tempcons.consistency.solver.pixels import normalise_contrast
from tempcons.tools.registration import align, resampled_frames
from tempcons.video.clip_frames import Clip

SAMPLES, SEARCH_PX = 3, 384  # 3 frames are compared, with a longer side of 384 px
MIN_SIMILARITY = 0.15  # a crop or a padding must reach this correlation, or else the edit counts as stretched
# If the correlation is below CLEAR_SIMILARITY, the edit may be zoomed in. The factors ZOOMS are tried first, and then
# FINE_ZOOMS relative to the best of them.
CLEAR_SIMILARITY = 0.5
ZOOMS = np.geomspace(1.03, 2, 20)
FINE_ZOOMS = np.linspace(0.984, 1.016, 9)
# An edit holds several views if the ratio of its sides to the original's is this close to an integer.
TILE_TOLERANCE = 0.02
MARGIN_SAMPLES = 7  # the number of frames on which the crop is measured
# An offset up to this, in pixels of the smaller video, is no crop: encoders drop an odd row or column.
TOLERANCE_PX = 1.5


@dataclass(frozen=True)
class OriginalPlacement:
    """The rectangle that the whole original takes up in an edit, as fractions of the edit's sides."""

    top: float = 0.0
    left: float = 0.0
    height: float = 1.0
    width: float = 1.0

    @property
    def is_tiled(self) -> bool:
        """Whether the edit has room for exactly two or more originals, as a comparison side by side has."""
        counts = np.array([1 / self.height, 1 / self.width])
        return bool(np.abs(counts - counts.round()).max() < TILE_TOLERANCE and counts.round().prod() > 1)

    def enlarges(self, original: Size, edit: Size) -> bool:
        """Whether the edit shows its original with more pixels, given the sizes of both."""
        return self.height * edit[0] > original[0] + 1

    def describe(self) -> str:
        """Say in a word or two what the tool did to the frame."""
        if self.is_tiled:
            return "several views side by side"
        if self == OriginalPlacement():
            return "stretched"
        return "cropped" if self.height * self.width > 1 else "padded"

    def apply(self, original: np.ndarray, size: Size) -> np.ndarray:
        """Return an original's frame as the edit shows it, at ``size``."""
        if self == OriginalPlacement():
            return resized(original, size)
        scaled = resized(original, (max(round(self.height * size[0]), 1), max(round(self.width * size[1]), 1)))
        shift = np.array([[1, 0, self.left * size[1]], [0, 1, self.top * size[0]]])
        border = cv2.BORDER_WRAP if self.is_tiled else cv2.BORDER_CONSTANT
        return cv2.warpAffine(scaled, shift, size[::-1], borderMode=border)


def has_same_shape(size: Size, other: Size) -> bool:
    """Whether two sizes have the same aspect ratio, apart from rounding to even sides."""
    return abs(size[0] * other[1] - size[1] * other[0]) <= max(*size, *other)


def find_placement(edit: Frames, original: Frames) -> OriginalPlacement:
    """Try the usual scales, and return the placement at which the frames are most alike."""
    size = reduced_size(edit.size, SEARCH_PX)
    positions = evenly_spaced(len(edit), SAMPLES) if len(edit) == len(original) else [0]
    pairs = [(normalise_contrast(resized(edit.take(t), size)) - 128, original.take(t)) for t in positions]

    def best(extents: Iterable[tuple[float, float]]) -> tuple[float, OriginalPlacement]:
        return max((_best_shift(pairs, extent) for extent in extents), key=lambda attempt: attempt[0])

    is_same = has_same_shape(edit.size, original.size)
    similarity, placement = best([(1.0, 1.0)] if is_same else _extents(edit.size, original.size))
    # A zoom is only measured on frames that correspond, since others may differ by the camera's own zoom.
    if similarity < CLEAR_SIMILARITY and len(edit) == len(original):
        ratios = np.divide(edit.size, original.size)
        _, rough = best(tuple((zoom * ratios.max() / ratios).tolist()) for zoom in ZOOMS)
        zoomed, crop = best((zoom * rough.height, zoom * rough.width) for zoom in FINE_ZOOMS.tolist())
        if zoomed > max(CLEAR_SIMILARITY, 2 * similarity):
            return crop
    return placement if similarity >= MIN_SIMILARITY else OriginalPlacement()


def _extents(edit: Size, original: Size) -> Iterator[tuple[float, float]]:
    """Yield the heights and widths that the original may have, as fractions of the edit's."""
    yield 1.0, 1.0
    ratios = np.divide(edit, original)
    # The original fits along one side, or was enlarged by a whole factor and then cropped or padded along both.
    for scale in {*ratios, max(round(ratios.min()), 1)}:
        if (scale >= ratios).all() or (scale <= ratios).all():
            yield float(scale / ratios[0]), float(scale / ratios[1])


def _best_shift(
    pairs: list[tuple[np.ndarray, np.ndarray]], extent: tuple[float, float]
) -> tuple[float, OriginalPlacement]:
    """Slide the smaller picture within the larger; return the highest correlation, and the placement that has it."""
    height, width = pairs[0][0].shape
    size = (max(round(extent[0] * height), 1), max(round(extent[1] * width), 1))
    scores = []
    is_cropped = size[0] > height or size[1] > width
    for edit, original in pairs:
        placed = normalise_contrast(resized(original, size)) - 128
        larger, smaller = (placed, edit) if is_cropped else (edit, placed)
        scores.append(cv2.matchTemplate(larger, smaller, cv2.TM_CCORR_NORMED))
    _, similarity, _, (left, top) = cv2.minMaxLoc(np.mean(scores, 0))
    sign = -1 if is_cropped else 1
    return similarity, OriginalPlacement(sign * top / height, sign * left / width, *extent)


def find_margins(edited: Clip, source: Clip) -> np.ndarray | None:
    """Return how many of the source's pixels an edit of the same frames lacks; None if it shows the whole frame.

    Returns:
        (4,) left, top, right and bottom; negative for padding.
    """
    size = min(edited.frames.size, source.frames.size)
    corners = np.array([[-0.5, -0.5, 1], [size[1] - 0.5, size[0] - 0.5, 1]])
    offsets = []
    for index in evenly_spaced(len(source.frames), MARGIN_SAMPLES):
        matrix = align(resized(edited.frames.take(index), size), resized(source.frames.take(index), size))
        offsets.append((corners @ matrix.T - corners)[:, :2])
    offset = np.median(offsets, axis=0)
    # An edit that reshapes the face biases the fit too, but differently in each frame.
    deviation = np.median(np.abs(offsets - offset), axis=0)
    if (np.abs(offset) <= TOLERANCE_PX + 3 * deviation).all():
        return None
    return np.rint(offset * np.divide(source.frames.size, size)[::-1] * [[1], [-1]]).astype(int).ravel()


def describe_margins(margins: np.ndarray) -> str:
    """Describe a result of :func:`find_margins`."""
    kind = "cropped" if margins.min() >= 0 else "padded" if margins.max() <= 0 else "shifted"
    left, top, right, bottom = abs(margins)
    return f"it is {kind} by {left} px at the left, {top} at the top, {right} at the right and {bottom} at the bottom"


def uncrop(edited: Clip, source: Clip, margins: np.ndarray) -> Clip:
    """Put an edit's frames back into their place in the source's, which fill the margins."""
    height, width = source.frames.size
    left, top, right, bottom = margins.tolist()
    size = (height - top - bottom, width - left - right)
    shift = np.array([[1.0, 0, left], [0, 1, top]])

    def paste(frame: np.ndarray, whole: np.ndarray) -> np.ndarray:
        scaled = resized(frame, size)
        return cv2.warpAffine(scaled, shift, (width, height), whole.copy(), cv2.INTER_NEAREST, cv2.BORDER_TRANSPARENT)

    frames = resampled_frames([edited.frames, source.frames], paste, source.frames.size)
    return replace(edited, frames=frames, key=f"{edited.key}-{margins.tolist()}")


def uncropped_size(edited: Clip, source: Clip, margins: np.ndarray) -> tuple[int, int]:
    """Return the (H, W) that the whole frame would have at an edit's resolution."""
    shown = source.frames.size - (margins[:2] + margins[2:])[::-1]
    height, width = np.multiply(edited.frames.size, source.frames.size) / shown
    return round(height), round(width)
