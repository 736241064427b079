"""Find the frame of a restyled picture by the directions of its edges, as neither its colours nor its texture are kept.

Source: normalised gradient fields; Haber and Modersitzki, "Intensity gradient based registration and fusion of
multi-modal images", 2006.
"""

from collections.abc import Iterator
from contextlib import suppress

import cv2
import numpy as np

from tempcons.base.arrays import blur
from tempcons.compositing.image_ops import gray
from tempcons.studio.keyframes.footage import Footage
from tempcons.studio.keyframes.matching import Match
from tempcons.tools.registration import homogeneous, resize_matrix

WORKING_PX = 256  # longer side at which edges are compared
# The edge correlation that a picture needs to match a frame; MIN_NAMED_SIMILARITY applies if the user names the frame.
# Restyled frames reach 0.6 or more, a mirrored frame just over 0.5, and portraits of other people up to 0.25.
MIN_SIMILARITY, MIN_NAMED_SIMILARITY = 0.55, 0.42
# A fitted map must raise the similarity by this much to be used, because a style shifts some edges anyway.
MIN_GAIN = 0.02
MAX_STRETCH = 0.25  # a fit is rejected if an entry of its linear part differs from the identity by this much


def find_restyled_frame(footage: Footage, picture: np.ndarray, position: int | None, guess: Match) -> Match | None:
    """Return the match of a picture (H, W, 3) uint8, at a position or else among all frames; None if it shows none.

    Both mismatches of the result are 1, because a restyled picture doesn't keep the frame's detail.

    Args:
        guess: the match by detail, whose map is tried too.
    """
    frames = footage.clip.frames
    size = tuple(max(16, round(side * WORKING_PX / max(frames.size))) for side in frames.size)
    down = resize_matrix(frames.size, size)
    samples = [edge_field(frame, size) for frame in footage.sample_frames(position)]
    starts = [*_placements(picture.shape[:2], size), down @ homogeneous(guess.to_frame)]
    attempts = []
    threshold = MIN_SIMILARITY if position is None else MIN_NAMED_SIMILARITY
    for start in starts:
        placed = _placed(picture, start, size)
        attempts.append(_refine(picture, start, max(samples, key=lambda edges: similarity(placed, edges))))
    matrix = max(attempts, key=lambda attempt: attempt[1])[0]
    if position is None:
        placed = _placed(picture, matrix, size)
        fields = (edge_field(frame, size) for frame in footage.scan(WORKING_PX, "finding the restyled frame"))
        position = int(np.argmax([similarity(placed, edges) for edges in fields]))
    edges = edge_field(frames.take(position), size)
    attempts = [(start, similarity(_placed(picture, start, size), edges) + MIN_GAIN) for start in starts[:-1]]
    matrix, value = max([*attempts, _refine(picture, matrix, edges)], key=lambda attempt: attempt[1])
    to_frame = (np.linalg.inv(down) @ matrix)[:2]
    return Match(position, to_frame, mismatch=1.0, partial_mismatch=1.0) if value >= threshold else None


def edge_field(image: np.ndarray, size: tuple[int, ...]) -> np.ndarray:
    """Return an image's edges (h, w, 2) as vectors of twice their angle, so the sign of the contrast is ignored."""
    small = blur(cv2.resize(image, size[::-1], interpolation=cv2.INTER_AREA).astype(np.float32), 0.7)
    x = cv2.Sobel(small, -1, 1, 0)
    y = cv2.Sobel(small, -1, 0, 1)
    xx = blur(gray(x * x), 1.0)
    yy = blur(gray(y * y), 1.0)
    xy = blur(gray(x * y), 1.0)
    return cv2.merge([xx - yy, 2 * xy]) / (xx + yy + np.float32(0.1 * (xx + yy).mean() + 1))[..., None]


def similarity(picture: np.ndarray, frame: np.ndarray) -> float:
    """Return the correlation of two :func:`edge_field`, where the first isn't empty."""
    frame = frame * (picture[..., :1] != 0)
    return float(np.vdot(picture, frame) / np.sqrt(np.vdot(picture, picture) * np.vdot(frame, frame) + 1e-6))


def _placements(shape: tuple[int, ...], size: tuple[int, ...]) -> Iterator[np.ndarray]:
    """Yield maps (3, 3) as image models change a frame's shape: stretched, and centred with a crop or with padding."""
    yield resize_matrix(shape, size)
    factors = np.divide(size, shape)
    for factor in sorted(factors) if factors.max() > 1.02 * factors.min() else ():
        matrix = resize_matrix(shape, factor * np.array(shape))
        matrix[:2, 2] += (size - factor * np.array(shape))[::-1] / 2
        yield matrix


def _placed(picture: np.ndarray, matrix: np.ndarray, size: tuple[int, ...]) -> np.ndarray:
    """Return the edges of a picture that a matrix (3, 3) maps to the working size; 0 beyond it."""
    factors = np.linalg.norm(matrix[:2, :2], axis=0)[::-1]
    scaled = tuple(np.clip(np.rint(factors * picture.shape[:2]), 8, 4 * WORKING_PX).astype(int).tolist())
    return cv2.warpAffine(edge_field(picture, scaled), matrix[:2] @ resize_matrix(scaled, picture.shape), size[::-1])


def _refine(picture: np.ndarray, start: np.ndarray, edges: np.ndarray) -> tuple[np.ndarray, float]:
    """Fit a picture's map (3, 3) to a frame's edges (Evangelidis and Psarakis 2008); return it, and the similarity."""
    size = edges.shape[:2]
    placed = _placed(picture, start, edges.shape[:2])
    is_shown = (placed[..., 0] != 0).view(np.uint8)
    correction = np.eye(2, 3, dtype=np.float32)
    criteria = cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 25, 1e-4
    with suppress(cv2.error):  # unrelated images don't converge
        for sigma in 4.0, 1.0:
            old = blur(np.linalg.norm(edges, axis=2), sigma)
            new = blur(np.linalg.norm(placed, axis=2), sigma)
            correction = cv2.findTransformECC(old, new, correction, cv2.MOTION_AFFINE, criteria, is_shown, 1)[1]  # type: ignore[assignment]
    attempts = [(start, similarity(placed, edges))]
    if np.abs(correction[:, :2] - np.eye(2)).max() < MAX_STRETCH:
        fitted = np.linalg.inv(homogeneous(correction)) @ start
        attempts.append((fitted, similarity(_placed(picture, fitted, size), edges)))
    return max(attempts, key=lambda attempt: attempt[1])
