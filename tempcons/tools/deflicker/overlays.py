"""Detect captions, logos and other overlays: persistent, high-contrast structure that the original lacks.

The original's flow doesn't describe their motion. They are added to the guide as a separate layer, which keeps frames
from being averaged where an overlay appears, changes, or stands still over a moving picture.
"""

from collections.abc import Callable
from functools import lru_cache

import cv2
import numpy as np
from scipy.ndimage import binary_fill_holes

from tempcons.base.frames import reduced_size
from tempcons.compositing.image_ops import disc, gray
from tempcons.compositing.replacement.smoothing import DIS, channel_max, warp_image
from tempcons.tools.deflicker.pair import Pair, resized

DETECTION_PX = 640  # longer side at which overlays are detected; the lengths below refer to this size
HIGH_PASS_PX, WINDOW_PX = 3.0, 9  # standard deviation of the high-pass filter; window of the local statistics
MIN_CONTRAST = 14.0  # root mean square of an overlay's structure, from 0 to 255
FLAT_CONTRAST = 2.0  # largest root mean square of the structure in a single-coloured box
MIN_UNEXPLAINED = 0.5  # fraction of an overlay's energy that the original's structure doesn't explain
MAX_CHANGE = 0.3  # energy of its change between frames, as a fraction of its own energy
MIN_PERSISTENT, MAX_AREA = 0.1, 0.2  # fraction of an overlay that is unchanged; fraction of the frame that it covers
MARGIN_PX = 9  # diameter of the disc by which it is dilated
BLACK_INTENSITY = 85  # black is stored as this in the layer, since 0 means no overlay


class Overlays:
    """The overlays of an edit's frames. An overlay lasts at least three frames, and may scroll."""

    def __init__(self, pair: Pair) -> None:
        self.pair, self.size = pair, reduced_size(pair.edited.size, DETECTION_PX)
        cached: Callable = lru_cache(16)
        self.structure, self.unchanged = cached(self._structure), cached(self._unchanged)

    def layer(self, position: int, size: tuple[int, int]) -> np.ndarray:
        """Return (H, W, 3) uint8: the edit, mapped to ``BLACK_INTENSITY``..255, around its overlays; 0 elsewhere."""
        layer = np.zeros((*self.size, 3), np.uint8)
        if not self.pair.is_self_guided:  # otherwise the guide already contains them
            persistent = _persistent_components(self.structure(position)[1], self._persistent_mask(position))
            mask = binary_fill_holes(cv2.dilate(persistent.astype(np.uint8), disc(MARGIN_PX)))  # a caption's box
            frame = resized(self.pair.edited.take(position), self.size)
            layer[mask] = BLACK_INTENSITY + (1 - BLACK_INTENSITY / 255) * frame[mask]
        return resized(layer, size)

    def _persistent_mask(self, position: int) -> np.ndarray:
        """Mark, as (h, w) bool, where new structure is unchanged over three consecutive frames including this one."""
        before, after = self.unchanged(position, -1), self.unchanged(position, 1)
        return (before & (after | self.unchanged(position - 1, -1))) | (after & self.unchanged(position + 1, 1))

    def _structure(self, position: int) -> tuple[np.ndarray, np.ndarray]:
        """Return the edit's high-pass minus its local regression on the original's, as (h, w, 3) float32, and a mask.

        The (h, w) bool mask marks new structure: that residual is large in a channel, or a flat box covers texture.
        """
        edited = _high_pass(resized(self.pair.edited.take(position), self.size))
        original = _high_pass(self.pair.source(position, self.size))
        energy, original_energy = _local_mean(edited**2), _local_mean(original**2)
        covariance = _local_mean(edited * original)
        slope = covariance / (original_energy + 1)
        unexplained = energy - slope * covariance
        is_added = channel_max((unexplained > MIN_CONTRAST**2) & (unexplained > MIN_UNEXPLAINED * energy))
        is_covered = (channel_max(energy) < FLAT_CONTRAST**2) & (channel_max(original_energy) > MIN_CONTRAST**2)
        return edited - slope * original, is_added | is_covered

    def _unchanged(self, position: int, step: int) -> np.ndarray:
        """Mark, as (h, w) bool, where new structure is also in the frame ``step`` further, in place or moved."""
        if not all(0 <= index < len(self.pair.edited) for index in (position, position + step)):
            return np.zeros(self.size, bool)
        (current, is_new), (neighbour, is_new_in_neighbour) = self.structure(position), self.structure(position + step)
        if not is_new.any() or not is_new_in_neighbour.any():
            return np.zeros(self.size, bool)
        flow = DIS.estimate(_magnitude(current, is_new), _magnitude(neighbour, is_new_in_neighbour))
        warped = warp_image(neighbour, flow)
        change = np.minimum(*(_local_mean(gray((current - other) ** 2)) for other in (neighbour, warped)))
        return is_new & (change < MAX_CHANGE * _local_mean(gray(current**2)) + FLAT_CONTRAST**2)


def _persistent_components(is_new: np.ndarray, persists: np.ndarray) -> np.ndarray:
    """Select the connected components of new structure that are persistent enough. All masks are (h, w) bool.

    A style changes the whole picture and its lines flicker. In so large a component, only solid persistent parts count.
    """
    _, labels = cv2.connectedComponents(is_new.astype(np.uint8))
    areas, persistent = np.bincount(labels.ravel()), np.bincount(labels.ravel(), persists.ravel())
    is_overlay = (persistent > MIN_PERSISTENT * areas) & (areas < MAX_AREA * labels.size)
    solid = cv2.morphologyEx(persists.astype(np.uint8), cv2.MORPH_OPEN, disc(2 * WINDOW_PX + 1))
    return is_new & (is_overlay[labels] | (solid > 0))


def _high_pass(frame: np.ndarray) -> np.ndarray:
    image = frame.astype(np.float32)
    return image - cv2.GaussianBlur(image, (0, 0), HIGH_PASS_PX)


def _magnitude(structure: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Return the magnitude (h, w) uint8 of a structure (h, w, 3) inside a mask, for flow estimation."""
    return (channel_max(structure) * mask).clip(0, 255).astype(np.uint8)


def _local_mean(values: np.ndarray) -> np.ndarray:
    return cv2.blur(values, (WINDOW_PX, WINDOW_PX))
