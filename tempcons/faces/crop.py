"""The square around a face: from landmarks to a quad, its crop, and the way between crop and frame.

Convention: points are (x, y) in pixels with pixel centres at whole numbers. A quad has the rows
top-left, bottom-left, bottom-right, top-right, and is c - x - y, c - x + y, c + x + y, c + x - y with
its centre c and half axes x (to the right of the face) and y = rot90(x), rot90((a, b)) = (-b, a).
The centre of crop pixel (u, v) of S lies at c + (2(u + 1/2)/S - 1) x + (2(v + 1/2)/S - 1) y.
"""

import cv2
import numpy as np

MAX_SAMPLES = 8  # per crop pixel and axis
BELOW_EYES = 0.1  # where the centre is, in eye-to-mouth distances

# Surround of a face near the image's edge, as shares of the quad's side (FFHQ's preparation).
BORDER = 0.1
SURROUND = 0.3
BLUR = 0.02
SLACK_PX = 4
MEDIAN_OF = 8  # every so many pixels
LEAST_BLUR_PX = 2.5
BLUR_REACH = 3  # standard deviations


def rot90(vectors: np.ndarray) -> np.ndarray:
    """(..., 2) turned by a quarter: (a, b) to (-b, a)."""
    return np.stack([-vectors[..., 1], vectors[..., 0]], axis=-1)


def face_axes(landmarks: np.ndarray) -> tuple[np.ndarray, np.ndarray, np.ndarray]:
    """Middle of the eyes, eye-to-eye and eye-to-mouth vectors, each (..., 2).

    Args:
        landmarks: (..., 5, 2) eyes, nose, mouth corners, or (..., 68, 2) in dlib's order.

    Raises:
        ValueError: another number of points.
    """
    if landmarks.shape[-2:] == (68, 2):
        left, right = landmarks[..., 36:42, :].mean(-2), landmarks[..., 42:48, :].mean(-2)
        mouth = (landmarks[..., 48, :] + landmarks[..., 54, :]) / 2
    elif landmarks.shape[-2:] == (5, 2):
        left, right = landmarks[..., 0, :], landmarks[..., 1, :]
        mouth = (landmarks[..., 3, :] + landmarks[..., 4, :]) / 2
    else:
        raise ValueError(f"landmarks must be (..., 5, 2) or (..., 68, 2), got {landmarks.shape}")
    eyes = (left + right) / 2
    return eyes, right - left, mouth - eyes


def centre_and_axis(landmarks: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Centre c and half axis x of the square, each (..., 2). Source: FFHQ's rule (Karras et al. 2019, appendix C)."""
    eyes, eye_to_eye, eye_to_mouth = face_axes(landmarks)
    x = eye_to_eye - rot90(eye_to_mouth)
    x = x / np.linalg.norm(x, axis=-1, keepdims=True)
    half = np.maximum(
        2.0 * np.linalg.norm(eye_to_eye, axis=-1, keepdims=True),
        1.8 * np.linalg.norm(eye_to_mouth, axis=-1, keepdims=True),
    )
    return eyes + BELOW_EYES * eye_to_mouth, x * half


def corners(centre: np.ndarray, axis: np.ndarray) -> np.ndarray:
    """Quads (..., 4, 2) with centres and half axes (..., 2)."""
    y = rot90(axis)
    return np.stack([centre - axis - y, centre - axis + y, centre + axis + y, centre + axis - y], axis=-2)


def side_px(quads: np.ndarray) -> np.ndarray:
    """Side lengths (...) of quads (..., 4, 2)."""
    return np.linalg.norm(quads[..., 3, :] - quads[..., 0, :], axis=-1)


def crop_to_source(quads: np.ndarray, size: int) -> np.ndarray:
    """(..., 2, 3) matrices from crop pixels (u, v) to source pixels."""
    origin = quads[..., 0, :]
    right, down = (quads[..., 3, :] - origin) / size, (quads[..., 1, :] - origin) / size
    return np.stack([right, down, origin + (right + down) / 2], axis=-1)


def source_to_crop(quads: np.ndarray, size: int) -> np.ndarray:
    """(..., 2, 3) matrices from source pixels to crop pixels: the exact inverse of :func:`crop_to_source`."""
    forward = crop_to_source(quads, size)
    linear = np.linalg.inv(forward[..., :2])
    return np.concatenate([linear, -linear @ forward[..., 2:]], axis=-1)


def transform(matrix: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Points (..., 2) through a (2, 3) matrix."""
    return points @ matrix[:, :2].T + matrix[:, 2]


def outside_share(quads: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Share (T,) of each quad's area that lies outside frames of ``size`` (H, W)."""
    height, width = size
    frame = np.array([[0, 0], [width, 0], [width, height], [0, height]], np.float32) - 0.5
    inside = [cv2.intersectConvexConvex(quad.astype(np.float32), frame)[0] for quad in quads]
    return 1 - np.array(inside) / side_px(quads) ** 2


def crop_face(frame: np.ndarray, quad: np.ndarray, size: int, fade: bool = False) -> np.ndarray:
    """The square crop (S, S, 3) uint8 of a frame (H, W, 3) uint8 at a quad (4, 2).

    Outside the frame it continues as its reflection, which with ``fade`` is more and more blurred, and ends in the
    median colour.
    """
    side = float(side_px(quad))
    border = max(round(BORDER * side), 3)
    low, high = np.floor(quad.min(0)).astype(int) - border, np.ceil(quad.max(0)).astype(int) + border
    first, last = np.maximum(low, 0), np.minimum(high, frame.shape[1::-1])
    part, quad = frame[first[1] : last[1], first[0] : last[0]].astype(np.float32), quad - first
    image, beyond = sample(part, quad, size), np.stack([first - low, high - last])
    if fade and beyond.max() > border - SLACK_PX:
        image = _fade(image, part, quad, np.maximum(beyond, round(SURROUND * side)), BLUR * side)
    return np.rint(image.clip(0, 255)).astype(np.uint8)


def sample(image: np.ndarray, quad: np.ndarray, size: int) -> np.ndarray:
    """A float32 image (H, W, 3) at a quad in its pixels, (S, S, 3); outside it is reflected.

    Sampled at 2 to 8 points per crop pixel and axis, as dense as the source or denser, then averaged, so
    that nothing aliases however large the face is.
    """
    samples = int(np.clip(np.ceil(side_px(quad) / size), 2, MAX_SAMPLES))
    method = cv2.INTER_CUBIC if samples == 2 else cv2.INTER_LINEAR  # its blur is lost in the average of nine or more
    fine, how = (size * samples, size * samples), method | cv2.WARP_INVERSE_MAP
    found = cv2.warpAffine(image, crop_to_source(quad, fine[0]), fine, flags=how, borderMode=cv2.BORDER_REFLECT_101)
    return cv2.resize(found, (size, size), interpolation=cv2.INTER_AREA)


def _fade(image: np.ndarray, part: np.ndarray, quad: np.ndarray, widths: np.ndarray, blur_px: float) -> np.ndarray:
    """The crop (S, S, 3) of a part of a frame, with what is outside of it faded.

    Args:
        widths: px of the surround, left and above, right and below, (2, 2).

    Source: Karras et al. 2019, appendix C, and the FFHQ data set's published preparation.
    """
    (left, above), (right, below) = widths.tolist()
    line, to_source = np.arange(len(image), dtype=np.float32), crop_to_source(quad, len(image))
    x, y = (across * line + (down * line[:, None] + start) for across, down, start in to_source.tolist())
    # 1 where the surround ends, 0 where the frame begins, negative inside
    sides = -x / left, -y / above, (x + 1 - part.shape[1]) / right, (y + 1 - part.shape[0]) / below
    depth = np.maximum.reduce(sides)[..., None]
    image += (_blurred(part, quad, len(image), blur_px) - image) * np.clip(3 * depth + 1, 0, 1)
    around = [(above // MEDIAN_OF, below // MEDIAN_OF), (left // MEDIAN_OF, right // MEDIAN_OF), (0, 0)]
    median = np.median(np.pad(part[::MEDIAN_OF, ::MEDIAN_OF], around, "reflect"), axis=(0, 1))
    return image + (median - image) * np.clip(depth, 0, 1)


def _blurred(image: np.ndarray, quad: np.ndarray, size: int, blur_px: float) -> np.ndarray:
    """Like :func:`sample`, of the image under a wide Gaussian, which is as good, and fast, on a smaller grid."""
    step, reach, sides = max(int(blur_px / LEAST_BLUR_PX), 1), BLUR_REACH * blur_px, np.array(image.shape[1::-1])
    # Reflected before it shrinks: on the smaller grid the mirror's axis would lie elsewhere than in the sharp crop.
    before, after = np.ceil([reach - quad.min(0), quad.max(0) + reach - sides]).clip(0).astype(int)
    after += -(before + sides + after) % step  # whole cells of the smaller grid
    padded = cv2.copyMakeBorder(image, before[1], after[1], before[0], after[0], cv2.BORDER_REFLECT_101)
    small = cv2.resize(padded, None, fx=1 / step, fy=1 / step, interpolation=cv2.INTER_AREA)
    small = cv2.GaussianBlur(small, (0, 0), blur_px / step)
    matrix = crop_to_source((quad + before + 0.5) / step - 0.5, size)
    return cv2.warpAffine(small, matrix, (size, size), flags=cv2.INTER_CUBIC | cv2.WARP_INVERSE_MAP)
