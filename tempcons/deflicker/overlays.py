"""Captions, logos and other overlays: structure of high contrast that the original lacks, and that lasts.

The original's flow says nothing of them. As a layer next to the guide, they keep frames from being mixed where an
overlay appears, changes, or stands still over a moving picture.
"""

from collections.abc import Callable
from functools import lru_cache

import cv2
import numpy as np
from scipy.ndimage import binary_fill_holes

from tempcons.compositing.filters import disc, gray
from tempcons.compositing.smoothing import DIS, largest, warp_image
from tempcons.deflicker.pair import Pair, resized
from tempcons.metrics.evaluate import reduced_size

LONGEST_PX = 640  # at which overlays are detected; lengths are in its pixels
FINE_PX, WINDOW_PX = 3.0, 9  # standard deviation of the high-pass filter; side of the window of local statistics
CONTRAST = 14.0  # least root mean square of an overlay's structure, from 0 to 255
PLAIN = 2.0  # largest root mean square of the structure in a box of one colour
UNEXPLAINED = 0.5  # least fraction of its energy that the original's structure doesn't explain
UNCHANGED = 0.3  # largest energy of its change from frame to frame, as a fraction of its own
LASTING, LARGEST = 0.1, 0.2  # least fraction of an overlay that is unchanged; largest fraction of the frame
MARGIN_PX = 9  # width of the disc by which it is widened
DARKEST = 85  # intensity of black in the layer: it must differ from no overlay


class Overlays:
    """The overlays of an edit's frames. One lasts three frames or more, and may scroll."""

    def __init__(self, pair: Pair) -> None:
        self.pair, self.size = pair, reduced_size(pair.edited.size, LONGEST_PX)
        remembered: Callable = lru_cache(16)
        self.structure, self.unchanged = remembered(self._structure), remembered(self._unchanged)

    def layer(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """(H, W, 3) uint8: the edit from ``DARKEST`` to 255 in and around its overlays, and 0 elsewhere."""
        layer = np.zeros((*self.size, 3), np.uint8)
        if not self.pair.follows_edit:  # else they are in the guide
            lasting = _lasting_pieces(self.structure(position)[1], self._lasts(position))
            mask = binary_fill_holes(cv2.dilate(lasting.astype(np.uint8), disc(MARGIN_PX)))  # a caption's box
            layer[mask] = DARKEST + (1 - DARKEST / 255) * resized(self.pair.edited.take(position), self.size)[mask]
        return resized(layer, size)

    def _lasts(self, position: int) -> np.ndarray:
        """(h, w) bool: where new structure is the same in a run of three frames that includes this one."""
        before, after = self.unchanged(position, -1), self.unchanged(position, 1)
        return (before & (after | self.unchanged(position - 1, -1))) | (after & self.unchanged(position + 1, 1))

    def _structure(self, position: int) -> tuple[np.ndarray, np.ndarray]:
        """(h, w, 3) float32 high-pass of the edit less its local regression on the original's, and where it is new.

        The (h, w) bool mask has the places where that residual is large in a channel, or a plain box covers texture.
        """
        edited = _high_pass(resized(self.pair.edited.take(position), self.size))
        original = _high_pass(self.pair.source(position, self.size))
        energy, original_energy = _local(edited**2), _local(original**2)
        covariance = _local(edited * original)
        slope = covariance / (original_energy + 1)
        unexplained = energy - slope * covariance
        is_added = largest((unexplained > CONTRAST**2) & (unexplained > UNEXPLAINED * energy))
        is_covered = (largest(energy) < PLAIN**2) & (largest(original_energy) > CONTRAST**2)
        return edited - slope * original, is_added | is_covered

    def _unchanged(self, position: int, step: int) -> np.ndarray:
        """(h, w) bool: where a frame's new structure is in the frame ``step`` further too, in place or moved."""
        if not all(0 <= index < len(self.pair.edited) for index in (position, position + step)):
            return np.zeros(self.size, bool)
        (here, is_new), (there, is_new_there) = self.structure(position), self.structure(position + step)
        if not is_new.any() or not is_new_there.any():
            return np.zeros(self.size, bool)
        moved = warp_image(there, DIS.estimate(_strength(here, is_new), _strength(there, is_new_there)))
        change = np.minimum(*(_local(gray((here - other) ** 2)) for other in (there, moved)))
        return is_new & (change < UNCHANGED * _local(gray(here**2)) + PLAIN**2)


def _lasting_pieces(is_new: np.ndarray, lasts: np.ndarray) -> np.ndarray:
    """(h, w) bool: the connected pieces of new structure of which enough lasts, from two masks (h, w).

    A style redraws the whole picture, and its lines flicker. Of a piece that large, only solid lasting parts count.
    """
    _, labels = cv2.connectedComponents(is_new.astype(np.uint8))
    areas, lasting = np.bincount(labels.ravel()), np.bincount(labels.ravel(), lasts.ravel())
    is_overlay = (lasting > LASTING * areas) & (areas < LARGEST * labels.size)
    solid = cv2.morphologyEx(lasts.astype(np.uint8), cv2.MORPH_OPEN, disc(2 * WINDOW_PX + 1))
    return is_new & (is_overlay[labels] | (solid > 0))


def _high_pass(frame: np.ndarray) -> np.ndarray:
    image = frame.astype(np.float32)
    return image - cv2.GaussianBlur(image, (0, 0), FINE_PX)


def _strength(structure: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """(h, w) uint8 of a structure (h, w, 3) inside a mask, to estimate its flow on."""
    return (largest(structure) * mask).clip(0, 255).astype(np.uint8)


def _local(values: np.ndarray) -> np.ndarray:
    return cv2.blur(values, (WINDOW_PX, WINDOW_PX))
