"""The frames of a fade between a source and its replaced face."""

import cv2
import numpy as np

MARGIN_PX = 16  # around the changed pixels; also the smallest image that DIS accepts


def morph(source: np.ndarray, edited: np.ndarray, amount: float) -> np.ndarray:
    """Interpolate between two frames (H, W, 3) uint8 along their optical flow; ``amount`` 1 gives ``edited``.

    Blending alone would show the lips and eyes of both. Pixels that are the same in both frames keep their values.
    """
    changed = (source != edited).any(2)
    left, top, width, height = cv2.boundingRect(changed.view(np.uint8))
    window = np.s_[
        max(top - MARGIN_PX, 0) : top + height + MARGIN_PX, max(left - MARGIN_PX, 0) : left + width + MARGIN_PX
    ]
    images = [np.ascontiguousarray(frame[window]) for frame in (source, edited)]
    if min(images[0].shape[:2]) >= 2 * MARGIN_PX:
        grays = [cv2.cvtColor(image, cv2.COLOR_RGB2GRAY) for image in images]
        flow = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM).calc(*grays, None)  # type: ignore[call-overload]
        rows, columns = np.indices(flow.shape[:2], np.float32)
        grid = np.dstack([columns, rows])
        images = [
            cv2.remap(image, grid + step * flow, None, cv2.INTER_CUBIC, borderMode=cv2.BORDER_REPLICATE)  # type: ignore[call-overload]
            for image, step in zip(images, (-amount, 1 - amount), strict=True)
        ]
    result = source.copy()
    np.copyto(
        result[window], cv2.addWeighted(images[0], 1 - amount, images[1], amount, 0), where=changed[window][..., None]
    )
    return result
