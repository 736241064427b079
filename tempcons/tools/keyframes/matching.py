"""Find the frame that a painted picture was made from, and register the picture to it.

The picture may be scaled, shifted, cropped, padded, cut out, recoloured and compressed. Corners are tracked from it
into each frame (Lucas-Kanade), RANSAC fits an affine map and rejects the paint as outliers, and the fine detail is
compared.
"""

from collections.abc import Sequence
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.frames import evenly_spaced
from tempcons.base.runtime.progress import track
from tempcons.tools.keyframes.footage import Footage
from tempcons.tools.keyframes.placement import find_placement
from tempcons.video.buffer import full_window

COARSE_PX = 384  # longer side at which all frames are compared
FINE_PX = 1280  # longer side at which the shortlist is compared again
SHORTLIST = 8
PLACEMENT_FRAMES = 16  # among which a cropped or padded picture is located
MAX_MISMATCH = 0.6  # a picture with a larger mismatch doesn't show the frame
MAX_PARTIAL_MISMATCH, TILES, BEST_TILES = 0.35, 16, 8  # unless the best of 16 x 16 tiles match this well
ASPECT_TOLERANCE = 0.02  # relative difference up to which aspect ratios are the same
OPAQUE = 250  # alpha from which a pixel counts as opaque
CORNERS, MIN_CORNERS, INLIER_PX = 160, 8, 1.0
DETAIL_PX = 0.8, 4.0  # blurs of the band-pass filter
MAX_STRETCH = 0.35  # largest deviation of an entry of the map's linear part from the identity


class Match(NamedTuple):
    """A picture's registration to a frame."""

    position: int  # in the clip
    to_frame: np.ndarray  # (2, 3) affine map from the picture's pixels to the frame's
    mismatch: float  # difference of their detail: 0 for identical images, about 1 for unrelated images
    partial_mismatch: float = 0.0  # the same in the parts that match best, which even a large edit leaves

    @property
    def is_found(self) -> bool:
        """Whether the picture shows this frame."""
        return self.mismatch <= MAX_MISMATCH or self.partial_mismatch <= MAX_PARTIAL_MISMATCH


def find_frames(footage: Footage, pictures: Sequence[np.ndarray], known_positions: Sequence[int | None]) -> list[Match]:
    """Return the best match of each picture: at its known position, or else among all frames.

    Args:
        pictures: (H, W, 3) uint8; or (H, W, 4), of which only the opaque pixels are compared.
    """
    frames = footage.clip.frames
    matches = _search(footage, pictures, known_positions, [None] * len(pictures))
    for index, (picture, position) in enumerate(zip(pictures, known_positions, strict=True)):
        match, fills_frame = matches[index], has_aspect(picture, frames.size)
        if fills_frame and (match.mismatch <= MAX_MISMATCH or _is_confirmed(match, picture, footage)):
            continue
        samples = evenly_spaced(len(frames), PLACEMENT_FRAMES) if position is None else [position]
        if (placement := find_placement(picture[..., :3], map(frames.take, samples))) is not None:
            [placed] = _search(footage, [picture], [position], [placement])
            matches[index] = min(match, placed, key=lambda match: match.mismatch)
    return matches


def _is_confirmed(match: Match, picture: np.ndarray, footage: Footage) -> bool:
    """Return whether features put a partly matching picture at the same place: it has a large edit, and is no crop."""
    frames = footage.clip.frames
    if not match.is_found or (placement := find_placement(picture[..., :3], [frames.take(match.position)])) is None:
        return False
    corners = np.array([[0, 0, 1], [picture.shape[1], len(picture), 1]])
    return bool(np.abs(corners @ (placement[:2] - match.to_frame).T).max() < ASPECT_TOLERANCE * max(frames.size))


def has_aspect(picture: np.ndarray, size: tuple[int, int]) -> bool:
    """Return whether a picture has the aspect ratio of (H, W)."""
    return abs(picture.shape[1] * size[0] / (picture.shape[0] * size[1]) - 1) <= ASPECT_TOLERANCE


def _search(
    footage: Footage,
    pictures: Sequence[np.ndarray],
    known_positions: Sequence[int | None],
    placements: Sequence[np.ndarray | None],
) -> list[Match]:
    size = footage.clip.frames.size
    coarse = [_Template(picture, size, COARSE_PX, place) for picture, place in zip(pictures, placements, strict=True)]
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
        fine = _Template(picture, size, FINE_PX, template.placement)
        attempts = (_match_frame(footage.clip.frames.take(index), index, template, fine) for index in shortlist)
        matches.append(min(attempts, key=lambda match: match.mismatch))
    return matches


def align(picture: np.ndarray, frame: np.ndarray) -> np.ndarray:
    """Estimate the affine map (3, 3) from a uint8 picture (H, W, 3 or 4) to a nearly aligned frame (H, W, 3)."""
    template = _Template(picture, (len(frame), frame.shape[1]), FINE_PX)
    down = resize_matrix(frame.shape, template.size)
    return np.linalg.inv(down) @ template.register(_band_pass(frame, template.size))[0] @ down


def resize_matrix(source: Sequence[int], target: Sequence[int]) -> np.ndarray:
    """Return the map (3, 3) from the pixels of an image of size (H, W) to those of its resized copy."""
    y, x = np.divide(target[:2], source[:2])
    return np.array([[x, 0, (x - 1) / 2], [0, y, (y - 1) / 2], [0, 0, 1]])


class _Template:
    """A picture in the shape of the frames, at a working size.

    Args:
        placement: (3, 3) its approximate map to the frame's pixels; None stretches it over the whole frame.
    """

    def __init__(
        self, picture: np.ndarray, frame_size: tuple[int, int], longer_px: int, placement: np.ndarray | None = None
    ) -> None:
        height, width = (max(16, round(side * min(1, longer_px / max(frame_size)))) for side in frame_size)
        self.size, self.placement = (height, width), placement
        self.from_picture = resize_matrix(picture.shape, self.size)
        valid: np.ndarray = np.asarray((picture[..., 3:] >= OPAQUE).all(2), np.uint8)
        if placement is None:
            self.detail = _band_pass(picture, self.size)
            valid = cv2.resize(valid, (width, height), interpolation=cv2.INTER_NEAREST)
        else:
            self.from_picture = resize_matrix(frame_size, self.size) @ placement
            rows, columns = (max(1, round(side * self.from_picture[0, 0])) for side in picture.shape[:2])
            matrix = self.from_picture[:2] @ resize_matrix((rows, columns), picture.shape)
            detail = _band_pass(picture, (rows, columns))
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
            options["criteria"] = (
                cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS,
                8,
                0.02,
            )  # on paint it never converges
            ends = cv2.calcOpticalFlowPyrLK(self.detail, detail, self.corners, start, **options)[0]  # type: ignore[call-overload]
            fitted = cv2.estimateAffine2D(self.corners, ends, ransacReprojThreshold=INLIER_PX, maxIters=300)[0]
            if fitted is not None and np.abs(fitted[:, :2] - np.eye(2)).max() < MAX_STRETCH:
                matrix = np.vstack([fitted, [0, 0, 1]])
        # Try the identity too: paint next to a corner biases the fit, and an unmoved picture must not be resampled.
        return min(
            ((candidate, self._mismatch(detail, candidate)) for candidate in (np.eye(3), matrix)),
            key=lambda pair: pair[1],
        )

    def partial_mismatch(self, detail: np.ndarray, matrix: np.ndarray) -> float:
        """Return the mismatch that ``BEST_TILES`` tiles with some contrast reach."""
        flags = cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        warped = cv2.warpAffine(detail, matrix[:2], self.size[::-1], flags=flags)
        old, new = warped - np.float32(128), self.detail - np.float32(128)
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


def _match_frame(frame: np.ndarray, position: int, coarse: _Template, fine: _Template) -> Match:
    initial, upscale = coarse.register(_band_pass(frame, coarse.size))[0], resize_matrix(coarse.size, fine.size)
    detail = _band_pass(frame, fine.size)
    matrix, mismatch = fine.register(detail, upscale @ initial @ np.linalg.inv(upscale))
    return Match(
        position,
        (resize_matrix(fine.size, frame.shape) @ matrix @ fine.from_picture)[:2],
        mismatch,
        fine.partial_mismatch(detail, matrix),
    )


def _band_pass(image: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Band-pass filter an image (H, W, 3) to uint8 (h, w), centred on 128, with strong edges compressed."""
    grey = cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)
    method = cv2.INTER_AREA if grey.shape[1] > size[1] else cv2.INTER_CUBIC
    grey = cv2.resize(grey, size[::-1], interpolation=method).astype(np.float32)
    detail = np.subtract(*(cv2.GaussianBlur(grey, (0, 0), sigma) for sigma in DETAIL_PX))
    detail /= np.abs(detail) + np.float32(0.1 * grey.mean() + 1)
    return cv2.convertScaleAbs(detail, alpha=127, beta=128)
