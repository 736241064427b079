"""A clean plate: the background without the person, which shows where an edit takes something away."""

from dataclasses import dataclass
from functools import cached_property

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max, luma
from tempcons.compositing.image_ops import fill_holes, ramp
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import sample_affine
from tempcons.video.buffer import FrameBuffer, full_window

TRACKING_PX = 320  # longer side at which the camera is tracked
MIN_CORNERS = 6
# The plate fades out as the frame's background differs from it by these intensities.
MISMATCH_RAMP = 10.0, 25.0


@dataclass(frozen=True)
class Plate:
    """The background of a keyframe, and what is needed to find it in other frames."""

    pixels: np.ndarray  # (H, W, 3) uint8
    grey: np.ndarray  # the unedited keyframe at ``TRACKING_PX``
    corners: np.ndarray | None  # (N, 1, 2) feature points on the background of ``grey``; None if there are none

    @classmethod
    def of(cls, frame: np.ndarray, is_background: np.ndarray) -> Plate:
        """Start a plate from a frame (H, W, 3) uint8 and a bool mask (H, W)."""
        size = [max(1, side * TRACKING_PX // max(frame.shape)) for side in frame.shape[1::-1]]
        grey = cv2.resize(luma(frame), size, interpolation=cv2.INTER_AREA)
        mask = cv2.erode(cv2.resize(is_background.view(np.uint8), size), np.ones((15, 15), np.uint8))
        return cls(frame, grey, cv2.goodFeaturesToTrack(grey, 60, 0.02, 12, mask=mask))

    @cached_property
    def _rgba(self) -> np.ndarray:
        return cv2.cvtColor(self.pixels, cv2.COLOR_RGB2RGBA)  # OpenCV warps four channels faster than three

    def locate(self, frame: FrameBuffer) -> np.ndarray:
        """Return the map (2, 3) from a frame's pixels to the plate's. A featureless background counts as still."""
        matrix: np.ndarray = np.eye(2, 3)
        if self.corners is not None and len(self.corners) >= MIN_CORNERS:
            step = 2 if min(frame.size) > 2 * TRACKING_PX else 1
            grey = luma(frame.read(full_window(frame), step))
            grey = cv2.resize(grey, self.grey.shape[::-1], interpolation=cv2.INTER_AREA)
            ends, is_found, _ = cv2.calcOpticalFlowPyrLK(
                self.grey, grey, self.corners, self.corners.copy(), winSize=(15, 15)
            )
            if is_found.sum() >= MIN_CORNERS:
                pairs = ends[is_found > 0], self.corners[is_found > 0]
                fitted, inliers = cv2.estimateAffinePartial2D(*pairs, ransacReprojThreshold=1.0)
                matrix = fitted if inliers.sum() >= max(MIN_CORNERS, len(ends) / 3) else matrix
        shrink = TRACKING_PX / max(frame.size)
        return matrix * [shrink, shrink, 1] * max(self.pixels.shape) / TRACKING_PX

    def behind(self, frame: FrameBuffer, view: Viewport, image: np.ndarray, is_background: np.ndarray) -> np.ndarray:
        """Return the background (H, W, 3) uint8 in a viewport, without a seam to the frame's own.

        Where the plate doesn't match the surroundings, as after a cut, the surroundings are extended inwards instead.

        Args:
            image, is_background: the frame (h, w, 3) and a weight (h, w), float32 on the viewport's grid.
        """
        matrix = self.locate(frame) @ [[1, 0, view.left], [0, 1, view.top], [0, 0, 1]]
        plate = cv2.cvtColor(sample_affine(self._rgba, matrix, view.size), cv2.COLOR_RGBA2RGB)
        small = view.downsample(plate).astype(np.float32)
        difference = channel_max(cv2.absdiff(image, small))
        mismatch = (difference * is_background).sum() / (is_background.sum() + 1)
        trust = 1 - float(ramp(mismatch, MISMATCH_RAMP))
        # Leave out what the mask has missed of the person, such as stray hair.
        is_alike = 1 - trust * ramp(blur(difference, 1) - mismatch, MISMATCH_RAMP)
        correction = view.upsample(fill_holes(image - trust * small, is_background * is_alike))
        return cv2.addWeighted(plate, trust, correction, 1, 0, dtype=cv2.CV_8U)
