"""Find and undo the crop of an edited video. A crop would misplace the face, which spoils every score."""

from dataclasses import replace

import cv2
import numpy as np

from tempcons.base.arrays import resized
from tempcons.base.frames import evenly_spaced
from tempcons.tools.registration import align, resampled_frames
from tempcons.video.clip_frames import Clip

SAMPLES = 7  # the number of frames on which the crop is measured
# An offset up to this, in pixels of the smaller video, is no crop: encoders drop an odd row or column.
TOLERANCE_PX = 1.5


def find_margins(edited: Clip, source: Clip) -> np.ndarray | None:
    """Return how many of the source's pixels an edit of the same frames lacks; None if it shows the whole frame.

    Returns:
        (4,) left, top, right and bottom; negative for padding.
    """
    size = min(edited.frames.size, source.frames.size)
    corners = np.array([[-0.5, -0.5, 1], [size[1] - 0.5, size[0] - 0.5, 1]])
    offsets = []
    for index in evenly_spaced(len(source.frames), SAMPLES):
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
