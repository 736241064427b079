"""Detect letterbox and pillarbox bars."""

import cv2
import numpy as np

COLOUR_TOLERANCE = 16  # intensity (0 to 255) by which a bar's pixels may differ from its colour
MIN_COVERAGE = 0.6  # fraction of a bar's line that has its colour; the rest may be captions or a logo
# The widest bar, as a fraction of the frame's side. Content of 9:16 in a frame of 16:9 leaves bars of 0.34.
MAX_BAR_FRACTION = 0.36

Area = tuple[slice, slice]


def picture_area(frames: np.ndarray) -> Area:
    """Return the rows and columns between the bars common to frames (T, H, W, 3) uint8; all if there are no bars.

    Bars come in opposite pairs of the same width, have the colour of the corners and end at a straight edge.
    """
    colours = np.sort(frames[:, [0, 0, -1, -1], [0, -1, 0, -1]], axis=1)[:, 1:3].mean(1)  # the corners' median
    bounds = zip(np.ceil(colours - COLOUR_TOLERANCE), np.floor(colours + COLOUR_TOLERANCE), strict=True)
    is_bar = np.stack([cv2.inRange(frame, *bound) for frame, bound in zip(frames, bounds, strict=True)]) > 0
    rows = _between_bars(is_bar.mean(2).min(0))
    return rows, _between_bars(is_bar[:, rows].mean(1).min(0))


def _between_bars(coverage: np.ndarray) -> slice:
    """Return the lines between two bars, given the fraction (N,) of each line that has the bars' colour."""
    count = len(coverage)
    is_bar = coverage >= MIN_COVERAGE
    first = int(is_bar.argmin())
    last = int(is_bar[::-1].argmin())
    if not 0 < min(first, last) <= max(first, last) <= MAX_BAR_FRACTION * count or abs(first - last) > 1 + count // 50:
        return slice(0, count)
    # A subject on a plain background changes the coverage gradually. The line at a bar's edge is a blend: drop it.
    outside, inside = coverage[[first - 1, -last]], coverage[[first + 1, -last - 2]]
    return slice(first + 1, count - last - 1) if (outside - inside).max() > 0.5 else slice(0, count)
