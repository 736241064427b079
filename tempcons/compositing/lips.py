"""The person's own mouth, for edits that leave it alone: the generator's opens half as far, and lips don't close.

Landmarks give its corners. How far it is open, the lips tell, which are pinker than the skin. Lengths are px of GRID.
"""

import numpy as np
from scipy.ndimage import maximum_filter1d

from tempcons.compositing.filters import BLACK, GRID, blur, load, ramp
from tempcons.faces.crop import source_to_crop, transform
from tempcons.results import Aligned

ROWS = np.arange(-16, 44, dtype=np.float32)  # below the corners, in which lips are looked for
COLUMNS = np.linspace(-0.3, 0.3, 9)  # in half widths of the mouth
SKIN_AND_LIP, PALEST = (20, 94), 0.04  # percentiles of the rows; the least that they differ, as in a gray video
PINK = 0.35, 0.6  # share of the way from the one to the other: a row begins to be lip, and is
TO_NOSE = 0.62  # share of the way from the corners to the nose's tip, beyond which there is no lip
TEETH, GAP = 14, 5  # rows that may look like skin: below the corners, and anywhere in a mouth
UNLIKE = 0.2, 0.4  # logarithm of a difference to the skin
SMALLEST, FEATHER = 4.0, 1.5  # height of a lip; px of blur


def own_lips(aligned: Aligned, at: int) -> np.ndarray:
    """(GRID, GRID) in [0, 1]: lips, and what is between them."""
    points = transform(source_to_crop(aligned.quads[at], GRID), aligned.landmarks[at])
    nose, left, right = points[[2, 3, 4] if len(points) == 5 else [30, 48, 54]]
    middle, half = (left + right) / 2, (right - left) / 2
    down = np.array([-half[1], half[0]]) / np.linalg.norm(half)
    x, y = (middle + COLUMNS[:, None, None] * half + ROWS[:, None] * down).round().astype(int).clip(0, GRID - 1).T
    colours = np.log(blur(load(aligned.frames, at, GRID), 1)[y, x].clip(0) + BLACK).mean(1)
    above, below = lip_heights(colours, TO_NOSE * (nose - middle) @ down)
    offsets = np.dstack(np.meshgrid(np.arange(GRID), np.arange(GRID))) - middle
    across, lower = offsets @ half / (half @ half), offsets @ down
    height = np.where(lower < 0, above, below) * (1 - across**2).clip(0) ** 0.65
    return blur((height - abs(lower)).clip(0, 1).astype(np.float32), FEATHER)


def lip_heights(colours: np.ndarray, highest: float) -> tuple[float, float]:
    """How many px the lips reach above the corners, and below; soft counts of rows, so that they don't jump.

    Args:
        colours: (len(ROWS), 3) logarithms of those through the middle of the mouth.
        highest: of the rows that may be lip.
    """
    pink, lower = colours @ [1, -2, 1], ROWS >= 0
    skin, lip = np.percentile(pink, SKIN_AND_LIP)
    is_lip = ramp((pink - skin) / max(lip - skin, PALEST), PINK) * (highest < ROWS)
    # The mouth ends where skin begins: the shadow of a chin is pink too.
    unlike_skin = ramp(abs(colours - np.median(colours, axis=0)).max(1), UNLIKE)
    is_mouth = maximum_filter1d(np.max([is_lip, unlike_skin, ROWS < TEETH], axis=0), GAP)
    is_lip[lower] *= np.minimum.accumulate(is_mouth[lower])
    above, below = (np.maximum.accumulate(side).sum() for side in (is_lip[~lower], is_lip[lower][::-1]))
    return max(above, SMALLEST), max(below, SMALLEST)
