"""Clips of two people whose hair touches, and where a dye has gone in them."""

import numpy as np
from videos import demo_clip

from tempcons.video.read import probe, read_pyav

TWINS_MIDDLE = 200  # the column at which the heads of :func:`twins` meet
TWINS_PLACES = "120x180", "280x180"


def twins(count: int) -> np.ndarray:
    """Return frames (T, H, W, 3) of the demo clip's man, with his mirror image ear to ear."""
    half = np.stack(list(read_pyav(probe(demo_clip()), range(count))))[:, :, 374 - TWINS_MIDDLE : 374]
    return np.concatenate([half, half[:, :, ::-1]], axis=2)


def dyed(result: np.ndarray, source: np.ndarray, colour: str) -> np.ndarray:
    """Return the mask (..., H, W) of the pixels that have turned "blue" or "red"."""
    change = result.astype(int) - source
    towards_blue = change[..., 2] - change[..., 0]
    return {"blue": towards_blue, "red": -towards_blue}[colour] > 30
