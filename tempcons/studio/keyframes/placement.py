"""Locate a picture that was cropped or padded to another shape, as image editors do, within the frames of its clip."""

from collections.abc import Iterable

import cv2
import numpy as np

from tempcons.base.arrays import luma, resized
from tempcons.tools.registration import homogeneous

WORKING_PX = 720  # longer side at which features are found
FEATURES = 1500  # the largest number of SIFT features per image
# The ratio test of Lowe, "Distinctive Image Features", 2004: a feature's best match must be closer than this
# fraction of the distance to its second best.
RATIO = 0.75
MIN_INLIERS, INLIER_PX = 10, 2.0
MAX_ROTATION = 0.2  # the largest accepted rotation, in radians


def find_placement(picture: np.ndarray, frames: Iterable[np.ndarray]) -> np.ndarray | None:
    """Return the similarity (3, 3) from a picture's pixels to those of the most alike frame; None if none is alike.

    All images are (H, W, 3) uint8. The frames needn't include the picture's own: tracking corrects the remaining error.
    """
    points, descriptors = _features(picture)
    best = None
    most_inliers = MIN_INLIERS - 1
    for frame in frames if len(points) >= MIN_INLIERS else ():
        frame_points, frame_descriptors = _features(frame)
        pairs = cv2.BFMatcher().knnMatch(descriptors, frame_descriptors, 2) if len(frame_points) > 1 else []
        # Each of the frame's features counts once, or a map that collapses the picture onto one of them would win.
        distinct = (first for first, second in pairs if first.distance < RATIO * second.distance)
        matches = {match.trainIdx: match.queryIdx for match in distinct}
        if len(matches) <= most_inliers:
            continue
        ends = (points[list(matches.values())], frame_points[list(matches)])
        threshold = INLIER_PX * max(frame.shape) / WORKING_PX
        matrix, inliers = cv2.estimateAffinePartial2D(*ends, ransacReprojThreshold=threshold)
        if matrix is not None and inliers.sum() > most_inliers and abs(matrix[1, 0]) < MAX_ROTATION * matrix[0, 0]:
            best = homogeneous(matrix)
            most_inliers = int(inliers.sum())
    return best


def _features(image: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the positions (N, 2) and the SIFT descriptors (N, 128) of an image's features."""
    size = np.maximum(np.array(image.shape[1::-1]) * WORKING_PX // max(image.shape), 16)
    grey = resized(luma(image), size[::-1].tolist(), sharp=True)
    keypoints, descriptors = cv2.SIFT.create(FEATURES, contrastThreshold=0.01).detectAndCompute(grey, None)
    points = np.reshape([keypoint.pt for keypoint in keypoints], (-1, 2))
    return (points + 0.5) * image.shape[1::-1] / size - 0.5, descriptors
