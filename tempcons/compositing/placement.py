"""Where one pair of glasses sits in each frame.

Its front is about flat, so a homography takes it from frame to frame, and four corners tell where it is. They are
fitted to the glasses that the generator draws in a frame; as those differ a little, they are smoothed over time.
"""

from collections.abc import Sequence

import cv2
import numpy as np

from tempcons.compositing.filters import GRID, blur
from tempcons.faces.crop import face_axes, source_to_crop, transform
from tempcons.faces.region import nose_aside
from tempcons.results import Aligned

# The corners of the front, across and down from between the eyes, in eye distances; and their order in a mirror.
FRONT, MIRRORED = np.array([[-1.15, -0.45], [1.15, -0.45], [-1.15, 0.75], [1.15, 0.75]]), [1, 0, 3, 2]
HEIGHT = 0.85  # of the way from the eyes to the mouth: an eye distance of a turned face, whose own has shrunk
IN_FRONT = 0.5  # of the eyes, as a share of how far the nose's tip is
PERSPECTIVE, TURNED = 0.25, 0.4  # how much smaller the far side is, by how far aside the nose points; that, at most
BLURS = 4.0, 1.5  # px, of a first and a second fit
UNTIL = cv2.TERM_CRITERIA_COUNT | cv2.TERM_CRITERIA_EPS, 20, 1e-3
FARTHEST = 0.2  # share of the front's width: a corner that is farther from the guess has found something else
PASSES = 6  # of smoothing over three frames


def front_of(aligned: Aligned, at: int) -> np.ndarray:
    """(4, 2) px at GRID: the corners of the front in one frame, as its landmarks put them."""
    (eyes, across, to_mouth), aside = face_axes(aligned.landmarks[at]), nose_aside(aligned.landmarks[at])
    seen = FRONT / (1 + PERSPECTIVE * np.clip(aside, -TURNED, TURNED) * FRONT[:, :1]) + [IN_FRONT * aside, 0]
    down = across[::-1] * [-1, 1] * max(1.0, HEIGHT * float(np.linalg.norm(to_mouth) / np.linalg.norm(across)))
    return transform(source_to_crop(aligned.quads[at], GRID), eyes + seen @ [across, down])


def fitted(pair: np.ndarray, corners: np.ndarray, other: np.ndarray, guess: np.ndarray) -> np.ndarray | None:
    """(4, 2) px: where the corners of one pair lie on another; None where the two have nothing in common.

    The ``guess`` is moved, turned and stretched, but not sheared: that would follow the generator's faults.
    Source of the fit: Evangelidis and Psarakis 2008 (OpenCV).

    Args:
        pair, other: (GRID, GRID) float32 opacity.
    """
    (left, top), (right, bottom) = np.rint([guess.min(0), guess.max(0)]).astype(int).clip(0)
    front, everywhere = moved(pair, corners, guess), np.ones(other.shape, np.uint8)
    matrix: np.ndarray = np.array([[1, 0, left], [0, 1, top]], np.float32)
    try:
        for sigma in BLURS:
            here, there = blur(front, sigma)[top:bottom, left:right], blur(other, sigma)
            matrix = cv2.findTransformECC(here, there, matrix, cv2.MOTION_AFFINE, UNTIL, everywhere, 1)[1]
    except cv2.error:  # it doesn't converge
        return None
    across, middle = matrix[:, 0], guess.mean(0)
    down = across[::-1] * [-1, 1] * np.linalg.det(matrix[:, :2]) / (across @ across)
    found = transform(matrix, middle - [left, top]) + (guess - middle) @ [across, down]
    return found if abs(found - guess).max() < FARTHEST * np.ptp(guess[:, 0]) else None


def steadied(corners: np.ndarray, heads: Sequence[np.ndarray]) -> np.ndarray:
    """(T, 4, 2) corners in successive frames, as means over time that move with the head.

    Args:
        heads: T - 1 maps (2, 3) of the head, from each frame to the next.
    """
    backs = [cv2.invertAffineTransform(head) for head in heads]

    def neighbours(corners: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
        """Where the frame before and the frame after put them; at the ends, the frame itself."""
        before = [corners[0], *map(transform, heads, corners[:-1])]
        return np.array(before), np.array([*map(transform, backs, corners[1:]), corners[-1]])

    before, after = neighbours(corners)
    before[0], after[-1] = neighbours(after)[1][0], neighbours(before)[0][-1]  # from the next frame but one
    corners = np.median([before, corners, after], axis=0)  # a single fit may be far off
    for _ in range(PASSES):
        corners = (2 * corners + sum(neighbours(corners))) / 4
    return corners


def moved(image: np.ndarray, corners: np.ndarray, to: np.ndarray) -> np.ndarray:
    """A float32 crop (N, N, ...) in which the corners (4, 2) of the front, in px at GRID, have gone to others."""
    matrix = _homography(*((points + 0.5) * len(image) / GRID - 0.5 for points in (corners, to)))
    return cv2.warpPerspective(image, matrix, image.shape[:2], flags=cv2.INTER_CUBIC)


def on_front(corners: np.ndarray, size: int) -> np.ndarray:
    """(2, size, size): where on the front each pixel of a crop is, across and down as in FRONT."""
    points = (np.dstack(np.meshgrid(*[np.arange(size, dtype=np.float32)] * 2)) + 0.5) * (GRID / size) - 0.5
    return np.moveaxis(cv2.perspectiveTransform(points, _homography(corners, FRONT)), 2, 0)


def in_crop(points: np.ndarray, corners: np.ndarray) -> np.ndarray:
    """(K, 2) px at GRID of points (K, 2) on the front."""
    return cv2.perspectiveTransform(points[None], _homography(FRONT, corners))[0]


def _homography(corners: np.ndarray, to: np.ndarray) -> np.ndarray:
    return cv2.getPerspectiveTransform(corners.astype(np.float32), to.astype(np.float32)).astype(np.float32)
