"""Find the frame that a painted picture was made from, and register the picture to it.

The picture may be scaled, shifted, slightly cropped, recoloured and compressed. Corners are tracked from it into each
frame (Lucas-Kanade), RANSAC fits an affine map and rejects the paint as outliers, and the fine detail is compared.
"""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.painting.footage import Footage
from tempcons.runtime.progress import track
from tempcons.video.buffer import full_window

COARSE_PX = 384  # longer side at which all frames are compared
FINE_PX = 1280  # longer side at which the shortlist is compared again
SHORTLIST = 8
CORNERS, MIN_CORNERS, INLIER_PX = 160, 8, 1.0
DETAIL_PX = 0.8, 4.0  # blurs of the band-pass filter
MAX_STRETCH = 0.35  # largest deviation of an entry of the map's linear part from the identity


class Match(NamedTuple):
    """A picture's registration to a frame."""

    position: int  # in the clip
    to_frame: np.ndarray  # (2, 3) affine map from the picture's pixels to the frame's
    mismatch: float  # difference of their detail: 0 for identical images, about 1 for unrelated images


def find_frames(footage: Footage, pictures: Sequence[np.ndarray], known_positions: Sequence[int | None]) -> list[Match]:
    """Return the best match of each uint8 picture (H, W, 3): at its known position, or else among all frames."""
    size = footage.clip.frames.size
    coarse = [_Template(picture, size, COARSE_PX) for picture in pictures]
    mismatches: list[list[float]] = [[] for _ in pictures]
    if None in known_positions:
        step = int(np.clip(max(size) // (2 * COARSE_PX), 1, min(size)))
        for frame in track(footage.frames(), "finding the painted frame", len(footage.clip.frames)):
            detail = _band_pass(frame.read(full_window(frame), step), coarse[0].size)
            for template, values, position in zip(coarse, mismatches, known_positions, strict=True):
                values += [template.register(detail)[1]] if position is None else []
    matches = []
    for picture, template, values, position in zip(pictures, coarse, mismatches, known_positions, strict=True):
        shortlist = sorted(np.argsort(values, kind="stable")[:SHORTLIST].tolist()) if position is None else [position]
        fine = _Template(picture, size, FINE_PX)
        attempts = (_match_frame(footage.clip.frames.take(index), index, template, fine) for index in shortlist)
        matches.append(min(attempts, key=lambda match: match.mismatch))
    return matches


def align(picture: np.ndarray, frame: np.ndarray) -> np.ndarray:
    """Estimate the affine map (3, 3) from a picture to a nearly aligned frame, both (H, W, 3) uint8."""
    template = _Template(picture, (len(frame), frame.shape[1]), FINE_PX)
    down = resize_matrix(frame.shape, template.size)
    return np.linalg.inv(down) @ template.register(_band_pass(frame, template.size))[0] @ down


def resize_matrix(source: Sequence[int], target: Sequence[int]) -> np.ndarray:
    """Return the map (3, 3) from the pixels of an image of size (H, W) to those of its resized copy."""
    y, x = np.divide(target[:2], source[:2])
    return np.array([[x, 0, (x - 1) / 2], [0, y, (y - 1) / 2], [0, 0, 1]])


class _Template:
    """A picture, stretched to the shape of the frames at a working size."""

    def __init__(self, picture: np.ndarray, frame_size: tuple[int, int], longer_px: int) -> None:
        height, width = (max(16, round(side * min(1, longer_px / max(frame_size)))) for side in frame_size)
        self.size, self.picture_size = (height, width), picture.shape[:2]
        self.detail = _band_pass(picture, self.size)
        self.corners = cv2.goodFeaturesToTrack(self.detail, CORNERS, 0.01, max(self.size) / 48)

    def register(self, detail: np.ndarray, guess: np.ndarray | None = None) -> tuple[np.ndarray, float]:
        """Return the map (3, 3) onto a frame's detail at the working size, and the remaining mismatch."""
        matrix = np.eye(3) if guess is None else guess
        if self.corners is not None and len(self.corners) >= MIN_CORNERS:
            start = cv2.transform(self.corners, matrix[:2])
            options = {"winSize": (15, 15), "maxLevel": 3, "flags": cv2.OPTFLOW_USE_INITIAL_FLOW}
            ends = cv2.calcOpticalFlowPyrLK(self.detail, detail, self.corners, start, **options)[0]  # type: ignore[call-overload]
            fitted = cv2.estimateAffine2D(self.corners, ends, ransacReprojThreshold=INLIER_PX, maxIters=300)[0]
            if fitted is not None and np.abs(fitted[:, :2] - np.eye(2)).max() < MAX_STRETCH:
                matrix = np.vstack([fitted, [0, 0, 1]])
        # Try the identity too: paint next to a corner biases the fit, and an unmoved picture must not be resampled.
        return min(
            ((candidate, self._mismatch(detail, candidate)) for candidate in (np.eye(3), matrix)),
            key=lambda pair: pair[1],
        )

    def _mismatch(self, detail: np.ndarray, matrix: np.ndarray) -> float:
        flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        warped = cv2.warpAffine(detail, matrix[:2], self.size[::-1], flags=flags, borderMode=cv2.BORDER_REFLECT)
        contrast = sum(
            cv2.norm(cv2.absdiff(image, np.full_like(image, 128)), cv2.NORM_L1) for image in (warped, self.detail)
        )
        return cv2.norm(warped, self.detail, cv2.NORM_L1) / (0.75 * contrast) if contrast else 1.0


def _match_frame(frame: np.ndarray, position: int, coarse: _Template, fine: _Template) -> Match:
    initial, upscale = coarse.register(_band_pass(frame, coarse.size))[0], resize_matrix(coarse.size, fine.size)
    matrix, mismatch = fine.register(_band_pass(frame, fine.size), upscale @ initial @ np.linalg.inv(upscale))
    return Match(
        position,
        (resize_matrix(fine.size, frame.shape) @ matrix @ resize_matrix(fine.picture_size, fine.size))[:2],
        mismatch,
    )


def _band_pass(image: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Band-pass filter an image (H, W, 3) to uint8 (h, w), centred on 128, with strong edges compressed."""
    grey = cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)
    method = cv2.INTER_AREA if grey.shape[1] > size[1] else cv2.INTER_CUBIC
    grey = cv2.resize(grey, size[::-1], interpolation=method).astype(np.float32)
    detail = np.subtract(*(cv2.GaussianBlur(grey, (0, 0), sigma) for sigma in DETAIL_PX))
    detail /= np.abs(detail) + np.float32(0.1 * grey.mean() + 1)
    return cv2.convertScaleAbs(detail, alpha=127, beta=128)
