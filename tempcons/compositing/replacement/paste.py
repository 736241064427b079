"""Paste an edited crop back into its frame: un-alignment and blending.

Masks and images are on the crop's grid, (N, N). Pixels where nothing is pasted keep their exact values.
"""

from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np

from tempcons.compositing.image_ops import bounding_box
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import crop_to_source, side_px, transform

MARGIN_PX = 2  # margin around a pasted quad, in frame pixels
BICUBIC_RADIUS_PX = 2  # reach of bicubic interpolation, in crop pixels
STORED_SCALE = np.array([255, 1, 1, 1], np.float32)  # factors on ``keep`` and the three colours in a stored patch
# The 16-bit value that stands for 0. It lies halfway between multiples of 256, so that the high byte rarely changes.
STORED_ZERO = 1152


@dataclass(frozen=True)
class Patch:
    """An edit on the crop's grid. The result is ``keep * source + add``."""

    keep: np.ndarray  # (N, N) weight of the source in [0, 1]
    add: np.ndarray  # (N, N, 3) intensities (0 to 255 scale); 0 where the source is unchanged

    def faded(self, mask: np.ndarray) -> Patch:
        """Multiply the edit by a mask (N, N) in [0, 1]; where the mask is 0, the source is unchanged."""
        return Patch(1 - mask * (1 - self.keep), self.add * mask[..., None])

    def to_bytes(self) -> bytes:
        """Serialise the patch as a PNG, rounded to whole intensities."""
        image = np.rint(np.dstack([self.keep, self.add]) * STORED_SCALE + STORED_ZERO).astype(np.uint16)
        return cv2.imencode(".png", image, (cv2.IMWRITE_PNG_COMPRESSION, 3))[1].tobytes()

    @classmethod
    def from_bytes(cls, data: bytes) -> Patch:
        """Read a patch that :meth:`to_bytes` wrote."""
        image = np.asarray(cv2.imdecode(np.frombuffer(data, np.uint8), cv2.IMREAD_UNCHANGED))
        values = (image.astype(np.float32) - STORED_ZERO) / STORED_SCALE
        return cls(np.ascontiguousarray(values[..., 0]), np.ascontiguousarray(values[..., 1:]))

    @cached_property
    def box(self) -> np.ndarray:
        """The bounding box (left, top, right, bottom) in px of all changed pixels; the centre if there are none."""
        changes = (self.keep != 1) | cv2.transform(np.abs(self.add), np.ones((1, 3))).astype(bool)
        return bounding_box(changes).ravel() if changes.any() else np.full(4, len(changes) // 2)


def unalign(image: np.ndarray, quad: np.ndarray, window: tuple[slice, slice]) -> np.ndarray:
    """Warp a float32 crop (N, N, ...) into a window of the frame. The result is 0 outside the quad."""
    rows, columns = window
    size = min(len(image), int(np.ceil(side_px(quad))))
    image = cv2.resize(image, (size, size), interpolation=cv2.INTER_AREA)
    matrix = crop_to_source(quad, size) - [[0, 0, columns.start], [0, 0, rows.start]]
    extent = (columns.stop - columns.start, rows.stop - rows.start)
    return cv2.warpAffine(image, matrix, extent, flags=cv2.INTER_CUBIC)


def paste(frame: np.ndarray, quad: np.ndarray, patch: Patch) -> np.ndarray:
    """Return a copy of the frame (H, W, 3) uint8 with a patch applied in its quad (4, 2)."""
    box = patch.box + BICUBIC_RADIUS_PX * np.array([-1, -1, 1, 1])
    corners = transform(crop_to_source(quad, len(patch.keep)), box[[[0, 1], [0, 3], [2, 3], [2, 1]]])
    window = Viewport.around(corners, frame.shape, MARGIN_PX).slices
    result = frame.copy()
    if not frame[window].size:
        return result
    kept = cv2.merge([1 - unalign(1 - patch.keep, quad, window).clip(0, 1)] * 3) * frame[window]
    result[window] = cv2.add(kept, unalign(patch.add, quad, window), dtype=cv2.CV_8U)
    return result


def paste_feathered(frame: np.ndarray, quad: np.ndarray, image: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Blend an image (N, N, 3) into the quad (4, 2) of a frame (H, W, 3) uint8, with a mask (N, N) as its opacity."""
    return paste(frame, quad, Patch(np.zeros_like(mask), image.astype(np.float32)).faded(mask))


def paste_poisson(frame: np.ndarray, quad: np.ndarray, image: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Blend an image (N, N, 3) into the quad (4, 2) of a frame (H, W, 3) uint8 by Poisson blending.

    The result has the image's gradients where the mask (N, N) exceeds 0.5, and the source's colours at the border.

    Source: Perez et al. 2003 (OpenCV).
    """
    window = Viewport.around(quad, frame.shape, MARGIN_PX).slices
    result = frame.copy()
    if min(frame[window].shape[:2]) < 3:
        return result
    inside = unalign(mask, quad, window) > 0.5
    inside[[0, -1]], inside[:, [0, -1]] = False, False  # OpenCV needs a border to take the colours from
    left, top, width, height = cv2.boundingRect(inside.astype(np.uint8))
    if min(width, height) < 3:  # OpenCV fails on a region this thin
        return result
    face = np.rint(unalign(image.astype(np.float32), quad, window).clip(0, 255)).astype(np.uint8)
    source = np.ascontiguousarray(frame[window])
    centre = (left + width // 2, top + height // 2)
    blended = cv2.seamlessClone(face, source, inside.astype(np.uint8) * 255, centre, cv2.NORMAL_CLONE)
    result[window] = np.where(inside[..., None], blended, source)
    return result
