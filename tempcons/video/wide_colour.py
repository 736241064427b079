"""Transfer an edit, computed in BT.709, to a frame of HDR or wide-gamut video. Only the change is converted."""

import cv2
import numpy as np

from tempcons.video.buffer import YuvBuffer
from tempcons.video.colour import Colour
from tempcons.video.tone_map import to_signal
from tempcons.video.transparency import changed_box

REPLACED = 64  # intensity (0 to 255); a pixel that changes this much keeps nothing that only the source's colours hold


def signal_change(source: np.ndarray, before: np.ndarray, after: np.ndarray, colour: Colour) -> np.ndarray:
    """Return the change (H, W, 3) of a source's RGB, uint8 or uint16, given it in BT.709 without and with the edit."""
    white = np.iinfo(source.dtype).max
    old, new = (white * to_signal(pixels, colour) for pixels in (before, after))
    return _change(source, old, new, _replaced(before, after)[..., None])


def change_planes(frame: YuvBuffer, before: np.ndarray, after: np.ndarray, colour: Colour) -> YuvBuffer:
    """Like :func:`signal_change`, but add the change to a frame's own planes. All else stays as it was coded."""
    box = tuple(slice(part.start - part.start % 2, part.stop + part.stop % 2) for part in changed_box(before, after))
    old, new = (cv2.split(frame.to_yuv(255 * to_signal(pixels[box], colour))) for pixels in (before, after))
    replaced = _replaced(before[box], after[box])
    for plane, *images, step in zip(frame.planes, old, new, 3 * [replaced], (1, 2, 2), strict=True):
        part = plane[tuple(slice(span.start // step, span.stop // step) for span in box)]
        small = (cv2.resize(image, part.shape[::-1], interpolation=cv2.INTER_AREA) for image in images)
        frame.add(part, np.rint(_change(part, *small)).astype(np.int16))
    return frame


def _replaced(before: np.ndarray, after: np.ndarray) -> np.ndarray:
    """Return how far (H, W), from 0 to 1, an edit replaces each pixel."""
    return np.minimum(cv2.absdiff(before, after).max(2) / np.float32(REPLACED), 1)


def _change(source: np.ndarray, old: np.ndarray, new: np.ndarray, replaced: np.ndarray) -> np.ndarray:
    """What BT.709 can't show, such as a lamp's brightness, fades with the edit, or it would shine through paint."""
    change: np.ndarray = new - old - replaced * (source - old)
    return change
