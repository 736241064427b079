"""Spatial registration: find the affine map from a picture to a frame that it nearly shows, and resample frames.

Corners are tracked from the picture into the frame (Lucas-Kanade), and RANSAC fits the map and rejects edited parts as
outliers. Both images are band-pass filtered first, so their colours don't matter.
"""

from collections.abc import Callable, Iterator, Sequence
from typing import Any

import cv2
import numpy as np

from tempcons.base.arrays import Size, blur, luma, size_of
from tempcons.base.frames import Frames, StreamedFrames

FINE_PX = 1280  # the longer side at which a picture is registered precisely
OPAQUE = 250  # a pixel with at least this alpha counts as opaque
CORNERS, MIN_CORNERS = 160, 8  # the largest and the smallest number of corners that are tracked
INLIER_PX = 1.0  # RANSAC's largest error for an inlier
# Tracking stops after 8 iterations, or at a step of 0.02 px. On paint it would never converge.
TRACKING_CRITERIA = cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 8, 0.02
DETAIL_PX = 0.8, 4.0  # standard deviations of the band-pass filter's two blurs
MAX_STRETCH = 0.35  # a fit is rejected if an entry of its linear part differs from the identity by this much
TILES, BEST_TILES = 16, 8  # the partial mismatch is measured on the best 8 of 16 x 16 tiles


def aspect_difference(size: Sequence[int], other: Sequence[int]) -> float:
    """Return the relative difference between the aspect ratios of two sizes (H, W, ...)."""
    return abs(size[1] * other[0] / (size[0] * other[1]) - 1)


def homogeneous(matrix: np.ndarray) -> np.ndarray:
    """Extend an affine map (2, 3) to a matrix (3, 3), which can be chained and inverted."""
    return np.vstack([matrix, [0, 0, 1]])


def resize_matrix(source: Sequence[int], target: Sequence[int]) -> np.ndarray:
    """Return the map (3, 3) from the pixels of an image of size (H, W) to those of its resized copy."""
    y, x = np.divide(target[:2], source[:2])
    return np.array([[x, 0, (x - 1) / 2], [0, y, (y - 1) / 2], [0, 0, 1]])


def align(picture: np.ndarray, frame: np.ndarray) -> np.ndarray:
    """Estimate the affine map (3, 3) from a uint8 picture (H, W, 3 or 4) to a nearly aligned frame (H, W, 3)."""
    template = PictureTemplate(picture, size_of(frame), FINE_PX)
    down = resize_matrix(frame.shape, template.size)
    return np.linalg.inv(down) @ template.register(band_pass(frame, template.size))[0] @ down


class PictureTemplate:
    """A picture in the shape of the frames, at a working size.

    Args:
        placement: (3, 3) the picture's approximate map to the frame's pixels; None stretches it over the whole frame.
    """

    def __init__(
        self, picture: np.ndarray, frame_size: Size, longer_px: int, placement: np.ndarray | None = None
    ) -> None:
        height, width = (max(16, round(side * min(1, longer_px / max(frame_size)))) for side in frame_size)
        self.size = height, width
        self.from_picture = resize_matrix(picture.shape, self.size)
        valid: np.ndarray = np.asarray((picture[..., 3:] >= OPAQUE).all(2), np.uint8)
        if placement is None:
            self.detail = band_pass(picture, self.size)
            valid = cv2.resize(valid, (width, height), interpolation=cv2.INTER_NEAREST)
        else:
            self.from_picture = resize_matrix(frame_size, self.size) @ placement
            rows, columns = (max(1, round(side * self.from_picture[0, 0])) for side in picture.shape[:2])
            matrix = self.from_picture[:2] @ resize_matrix((rows, columns), picture.shape)
            detail = band_pass(picture, (rows, columns))
            self.detail = cv2.warpAffine(detail, matrix, (width, height), None, cv2.INTER_CUBIC, borderValue=[128])
            valid = cv2.warpAffine(valid, self.from_picture[:2], (width, height))
        # The band-pass filter spreads the edge of a cut-out.
        self.valid = cv2.erode(valid, np.ones((3, 3), np.uint8), iterations=round(2 * DETAIL_PX[1]))
        self.corners = cv2.goodFeaturesToTrack(self.detail, CORNERS, 0.01, max(self.size) / 48, mask=self.valid)

    def register(self, detail: np.ndarray, guess: np.ndarray | None = None) -> tuple[np.ndarray, float]:
        """Return the map (3, 3) onto a frame's detail at the working size, and the remaining mismatch."""
        matrix = np.eye(3) if guess is None else guess
        if self.corners is not None and len(self.corners) >= MIN_CORNERS:
            start = cv2.transform(self.corners, matrix[:2])
            options = {"winSize": (15, 15), "maxLevel": 3, "flags": cv2.OPTFLOW_USE_INITIAL_FLOW}
            options["criteria"] = TRACKING_CRITERIA
            ends = cv2.calcOpticalFlowPyrLK(self.detail, detail, self.corners, start, **options)[0]  # type: ignore[call-overload]
            fitted = cv2.estimateAffine2D(self.corners, ends, ransacReprojThreshold=INLIER_PX, maxIters=300)[0]
            if fitted is not None and np.abs(fitted[:, :2] - np.eye(2)).max() < MAX_STRETCH:
                matrix = homogeneous(fitted)
        # Try the identity too: paint next to a corner biases the fit, and an unmoved picture must not be resampled.
        attempts = ((candidate, self._mismatch(detail, candidate)) for candidate in (np.eye(3), matrix))
        return min(attempts, key=lambda attempt: attempt[1])

    def partial_mismatch(self, detail: np.ndarray, matrix: np.ndarray) -> float:
        """Return the mismatch that ``BEST_TILES`` tiles with some contrast reach."""
        flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        warped = cv2.warpAffine(detail, matrix[:2], self.size[::-1], flags=flags)
        old = warped - np.float32(128)
        new = self.detail - np.float32(128)
        error, contrast = (
            cv2.resize(values * self.valid, (TILES, TILES), interpolation=cv2.INTER_AREA) + 2
            for values in (np.abs(old - new), 0.75 * (np.abs(old) + np.abs(new)))
        )
        return float(np.sort(error / contrast, axis=None)[BEST_TILES - 1])

    def _mismatch(self, detail: np.ndarray, matrix: np.ndarray) -> float:
        flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        warped = cv2.warpAffine(detail, matrix[:2], self.size[::-1], flags=flags, borderMode=cv2.BORDER_REFLECT)
        contrast = sum(
            cv2.norm(cv2.absdiff(image, np.full_like(image, 128)), cv2.NORM_L1, self.valid)
            for image in (warped, self.detail)
        )
        return cv2.norm(warped, self.detail, cv2.NORM_L1, self.valid) / (0.75 * contrast) if contrast else 1.0


def band_pass(image: np.ndarray, size: Size) -> np.ndarray:
    """Band-pass filter an image (H, W, 3) to uint8 (h, w), centred on 128, with strong edges compressed."""
    grey = luma(image)
    method = cv2.INTER_AREA if grey.shape[1] > size[1] else cv2.INTER_CUBIC
    grey = cv2.resize(grey, size[::-1], interpolation=method).astype(np.float32)
    detail = np.subtract(*(blur(grey, sigma) for sigma in DETAIL_PX))
    detail /= np.abs(detail) + np.float32(0.1 * grey.mean() + 1)
    return cv2.convertScaleAbs(detail, alpha=127, beta=128)


def resampled_frames(
    videos: Sequence[Frames], resample: Callable[..., np.ndarray], size: Size, **options: Any
) -> Frames:
    """Return frames of ``size`` that ``resample`` computes on demand, from one frame of each equally long video.

    Args:
        options: passed on to :class:`~tempcons.base.frames.StreamedFrames`.
    """

    def decode(first: int) -> Iterator[tuple[np.ndarray, ...]]:
        return zip(*(video.select(range(first, len(video))).stream() for video in videos), strict=True)

    return Frames(StreamedFrames((len(videos[0]), *size), decode, lambda frames: resample(*frames), **options))
