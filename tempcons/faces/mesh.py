"""MediaPipe's face mesh: 468 points in 3D from one image, run by LiteRT.

Points are (x, y, z) in image pixels; z grows away from the camera. "Left" and "right" are as seen in the image.

Source: Kartynnik et al., "Real-time Facial Surface Geometry from Monocular Video on Mobile GPUs", 2019. The network is
Google's, Apache-2.0.
"""

import cv2
import numpy as np

from tempcons.faces.crop import sample_affine, square_window, transform
from tempcons.networks.lite import load_lite

WEIGHTS = "face-mesh"
POINTS = 468
INPUT_PX = 192
MAX_SAMPLES = 16  # maximum number of anti-aliasing samples per input pixel along each axis
MARGIN = 1.5  # side of the network's input relative to the extent of the face, as in its training

# Closed contours, as indices of points. Those of lips and eyes run along the upper edge first, from corner to corner.
# fmt: off
OUTLINE = np.array([10, 338, 297, 332, 284, 251, 389, 356, 454, 323, 361, 288, 397, 365, 379, 378, 400, 377, 152, 148,
                    176, 149, 150, 136, 172, 58, 132, 93, 234, 127, 162, 21, 54, 103, 67, 109])
OUTER_LIPS = np.array([61, 185, 40, 39, 37, 0, 267, 269, 270, 409, 291, 375, 321, 405, 314, 17, 84, 181, 91, 146])
INNER_LIPS = np.array([78, 191, 80, 81, 82, 13, 312, 311, 310, 415, 308, 324, 318, 402, 317, 14, 87, 178, 88, 95])
LEFT_EYE = np.array([33, 246, 161, 160, 159, 158, 157, 173, 133, 155, 154, 153, 145, 144, 163, 7])
RIGHT_EYE = np.array([263, 466, 388, 387, 386, 385, 384, 398, 362, 382, 381, 380, 374, 373, 390, 249])
# fmt: on
BROWS = [70, 63, 105, 66, 107, 55, 65, 52, 53, 46], [300, 293, 334, 296, 336, 285, 295, 282, 283, 276]
OPENINGS = INNER_LIPS, LEFT_EYE, RIGHT_EYE  # contours of the regions that aren't skin
EYE_CORNERS, TEMPLES = [33, 263], [127, 356]  # left and right
FOREHEAD, NOSE_BRIDGE, NOSE_TIP, CHIN = 10, 168, 1, 152


def predict(image: np.ndarray, window: np.ndarray) -> tuple[np.ndarray, float]:
    """Predict the points (468, 3) of the face in a window, and the probability that there is a face. Thread-safe.

    Args:
        image: (H, W, 3) uint8 RGB.
        window: (2, 3) from :func:`face_window`.

    Raises:
        WeightsError: the network's file is missing or damaged.
    """
    return _infer(window_pixels(image, window), window)


def predict_with_mirror(image: np.ndarray, window: np.ndarray) -> list[tuple[np.ndarray, float]]:
    """Predict for the window and for its mirror image, where each point lands on its symmetric counterpart."""
    pixels = window_pixels(image, window)
    mirrored = np.column_stack([-window[:, 0], window[:, 1], window[:, 2] + INPUT_PX * window[:, 0]])
    return [_infer(pixels, window), _infer(cv2.flip(pixels, 1), mirrored)]


def _infer(pixels: np.ndarray, window: np.ndarray) -> tuple[np.ndarray, float]:
    logit, points = sorted(load_lite(WEIGHTS)(pixels), key=np.size)
    points = points.reshape(POINTS, 3).astype(np.float64)
    in_image = transform(window, points[:, :2])
    scale = np.linalg.norm(window[:, 0])
    return np.column_stack([in_image, scale * points[:, 2]]), float(0.5 + 0.5 * np.tanh(logit.item() / 2))


def window_pixels(image: np.ndarray, window: np.ndarray, side: int = INPUT_PX) -> np.ndarray:
    """Resample a window (2, 3) of a uint8 image to a network's input: (side, side, 3) float32 in [0, 1]."""
    samples = int(np.clip(np.rint(np.linalg.norm(window[:, 0])), 1, MAX_SAMPLES))
    matrix = np.column_stack([window[:, :2] / samples, window[:, 2] + window[:, :2].sum(1) / (2 * samples)])
    crop = sample_affine(image, matrix, (side * samples, side * samples))
    return cv2.resize(crop, (side, side), interpolation=cv2.INTER_AREA) * np.float32(1 / 255)


def face_window(points: np.ndarray) -> np.ndarray:
    """Return the map (2, 3) from the network's input to a square around a mesh (468, 2+), aligned with the face.

    The input's corner is at (0, 0).
    """
    down = points[CHIN, :2] - points[FOREHEAD, :2]  # unlike the eye line, this is stable in profile
    return square_window(points[:, :2], down, INPUT_PX, MARGIN)


def opposite_points(contour: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return matching indices along the upper and the lower edge of the lips or an eye, without the corners."""
    half = len(contour) // 2
    return contour[1:half], contour[:half:-1]


def opening(points: np.ndarray, contour: np.ndarray) -> np.ndarray:
    """Return the central gap (...) of lips or eyelids, relative to the face's height, for meshes (..., 468, 3)."""
    upper = contour[len(contour) // 4]
    lower = contour[3 * len(contour) // 4]
    gap = points[..., upper, :] - points[..., lower, :]
    height = points[..., FOREHEAD, :] - points[..., CHIN, :]
    return np.linalg.norm(gap, axis=-1) / np.linalg.norm(height, axis=-1)


def expression(points: np.ndarray) -> np.ndarray:
    """Return the mouth's opening and width (..., 2) for meshes (..., 468, 3); a difference of 1 is clearly visible."""
    left, right = OUTER_LIPS[[0, 10]]
    corners = points[..., left, :] - points[..., right, :]
    eyes = points[..., EYE_CORNERS[0], :] - points[..., EYE_CORNERS[1], :]
    width = np.linalg.norm(corners, axis=-1) / np.linalg.norm(eyes, axis=-1)
    return np.stack([opening(points, INNER_LIPS) / 0.1, width / 0.1], axis=-1)
