"""Letterbox and pillarbox bars: the part of a frame that shows the picture."""

import numpy as np

NOISE = 16  # intensity (0 to 255) by which a bar's pixels differ from its colour
COVERED = 0.6  # fraction of a bar's line that has its colour; the rest may be captions or a logo
WIDEST = 0.36  # of a side, for each bar: 9:16 in 16:9 leaves 0.34

Area = tuple[slice, slice]


def picture_area(frames: np.ndarray) -> Area:
    """Rows and columns inside the bars that all frames (T, H, W, 3) uint8 have; all of them without bars.

    Bars come in opposite pairs of the same width, have the colour of the corners and end at a straight edge.
    """
    colours = np.median(frames[:, [0, 0, -1, -1], [0, -1, 0, -1]], axis=1)[:, None, None]
    is_bar = (np.abs(frames - colours) <= NOISE).all(3)
    rows = _between_bars(is_bar.mean(2).min(0))
    return rows, _between_bars(is_bar[:, rows].mean(1).min(0))


def _between_bars(covered: np.ndarray) -> slice:
    """The lines between two bars, from the fraction (N,) of each line that has the bars' colour."""
    count, is_bar = len(covered), covered >= COVERED
    first, last = int(is_bar.argmin()), int(is_bar[::-1].argmin())
    if not 0 < min(first, last) <= max(first, last) <= WIDEST * count or abs(first - last) > 1 + count // 50:
        return slice(0, count)
    # A subject before a plain background covers the lines gradually. The line at an edge is a blend, and left out.
    outside, inside = covered[[first - 1, -last]], covered[[first + 1, -last - 2]]
    return slice(first + 1, count - last - 1) if (outside - inside).max() > 0.5 else slice(0, count)
