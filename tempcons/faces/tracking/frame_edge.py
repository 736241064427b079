"""Follow a face out of the frame. The networks lose it when half of it is gone, while an eye may still show."""

import cv2
import numpy as np

from tempcons.faces.crop import crop_to_source, side_px, source_to_crop, transform
from tempcons.faces.mesh_detection import HeadImage, MeshDetection
from tempcons.faces.mesh_tracking import (
    CROP_PX,
    FLOW_ERROR_PX,
    FLOW_LEVELS,
    FLOW_WINDOW,
    Measurement,
    head_quad,
    lucas_kanade,
)
from tempcons.video.buffer import FrameBuffer

MIN_POINTS = 6  # minimum number of points that must agree on the motion
# The confidence of a mesh that is moved by flow alone. The smoother follows it, but it won't become a reference frame.
CONFIDENCE = 0.7


def follow_past_edge(frame: FrameBuffer, last: MeshDetection, shift: np.ndarray) -> Measurement | None:
    """Translate the previous frame's mesh by the optical flow of its visible part.

    Args:
        shift: (3,) the expected motion in px.

    Returns:
        None if most of the face is inside the frame, or if too little of it can be followed.
    """
    points = last.measurement.points
    size = np.array(frame.size[::-1])
    quad = head_quad(points)
    expected = (points + shift)[:, :2]
    margin = FLOW_WINDOW[0] / 2 * side_px(quad) / CROP_PX  # crops are mirrored beyond the edge
    is_inside = ((expected > margin) & (expected < size - margin)).all(1)
    if not MIN_POINTS <= is_inside.sum() < len(points) / 2:
        return None
    crops = last.image.crop(quad), HeadImage.around(frame, points + shift).crop(quad + shift[:2])
    before, after = (cv2.cvtColor(crop, cv2.COLOR_RGB2GRAY) for crop in crops)
    start = transform(source_to_crop(quad, CROP_PX), points[is_inside, :2]).astype(np.float32)
    end, is_tracked = lucas_kanade(before, after, start, start, FLOW_LEVELS - 1)
    motion = np.median(end - start, axis=0)
    agrees = (is_tracked > 0) & (np.linalg.norm(end - start - motion, axis=1) < 4 * FLOW_ERROR_PX)
    if agrees.sum() < max(MIN_POINTS, len(start) / 2):
        return None
    return Measurement(points + shift + [*crop_to_source(quad, CROP_PX)[:, :2] @ motion, 0], CONFIDENCE)
