"""The frames of a fade between a source and its replaced face."""

import cv2
import numpy as np

from tempcons.compositing.replacement.smoothing import DIS, warp_image
from tempcons.video.transparency import changed_box

MARGIN_PX = 16  # margin around the changed pixels; DIS flow also needs images of at least this size


def morph(source: np.ndarray, edited: np.ndarray, amount: float) -> np.ndarray:
    """Interpolate between two frames (H, W, 3) uint8 along their optical flow; ``amount`` 1 gives ``edited``.

    Blending alone would show the lips and eyes of both. Pixels that are the same in both frames keep their values.
    """
    changed = (source != edited).any(2)
    window = changed_box(source, edited, MARGIN_PX)
    images = [np.ascontiguousarray(frame[window]) for frame in (source, edited)]
    if min(images[0].shape[:2]) >= 2 * MARGIN_PX:
        flow = DIS.estimate(*(cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images))
        images = [warp_image(images[0], -amount * flow), warp_image(images[1], (1 - amount) * flow)]
    result = source.copy()
    blended = cv2.addWeighted(images[0], 1 - amount, images[1], amount, 0)
    np.copyto(result[window], blended, where=changed[window][..., None])
    return result
