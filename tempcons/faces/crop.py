"""The square face crop: landmarks to a quad, sampling, and the transforms between crop and frame.

Convention: points are (x, y) in pixels, with pixel centres at integer coordinates. A quad has the rows
top-left, bottom-left, bottom-right, top-right, and is c - x - y, c - x + y, c + x + y, c + x - y with
its centre c and half axes x (to the right of the face) and y = rot90(x), rot90((a, b)) = (-b, a).
The centre of crop pixel (u, v) of S lies at c + (2(u + 1/2)/S - 1) x + (2(v + 1/2)/S - 1) y.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur, shrunk

MAX_SAMPLES = 8  # maximum number of samples per crop pixel along each axis
CENTRE_BELOW_EYES = 0.1  # offset of the crop's centre, in eye-to-mouth distances

FIVE_OF_68 = slice(36, 42), slice(42, 48), [30], [48], [54]  # dlib's points whose means are the five landmarks
# Padding of a face near the image's edge, as fractions of the quad's side (as in FFHQ's preprocessing).
BORDER = 0.1
PADDING = 0.3
BLUR = 0.02
SLACK_PX = 4
MEDIAN_STRIDE = 8  # the median colour is taken over every n-th pixel
MIN_BLUR_PX = 2.5
BLUR_RADIUS = 3  # radius of the blur's kernel, in standard deviations


def rot90(vectors: np.ndarray) -> np.ndarray:
    """Rotate vectors (..., 2) by 90 degrees: (a, b) to (-b, a)."""
    return np.stack([-vectors[..., 1], vectors[..., 0]], axis=-1)


def five_landmarks(landmarks: np.ndarray) -> np.ndarray:
    """Return the eyes, the nose and the mouth's corners (..., 5, 2).

    Args:
        landmarks: (..., 5, 2) these points, or (..., 68, 2) in dlib's order.

    Raises:
        ValueError: the number of landmarks is neither 5 nor 68.
    """
    if landmarks.shape[-2:] == (5, 2):
        return landmarks
    if landmarks.shape[-2:] != (68, 2):
        raise ValueError(f"landmarks must be (..., 5, 2) or (..., 68, 2), got {landmarks.shape}")
    return np.stack([landmarks[..., part, :].mean(-2) for part in FIVE_OF_68], axis=-2)


def centre_and_axis(landmarks: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the crop's centre c and half axis x, each (..., 2). Source: FFHQ (Karras et al. 2019, appendix C)."""
    left, right, _, left_corner, right_corner = np.moveaxis(five_landmarks(landmarks), -2, 0)
    eyes = (left + right) / 2
    eye_to_eye = right - left
    eye_to_mouth = (left_corner + right_corner) / 2 - eyes
    x = eye_to_eye - rot90(eye_to_mouth)
    x = x / np.linalg.norm(x, axis=-1, keepdims=True)
    width = np.linalg.norm(eye_to_eye, axis=-1, keepdims=True)
    height = np.linalg.norm(eye_to_mouth, axis=-1, keepdims=True)
    half = np.maximum(2.0 * width, 1.8 * height)
    return eyes + CENTRE_BELOW_EYES * eye_to_mouth, x * half


def corners(centre: np.ndarray, axis: np.ndarray) -> np.ndarray:
    """Build quads (..., 4, 2) from centres and half axes (..., 2)."""
    y = rot90(axis)
    return np.stack([centre - axis - y, centre - axis + y, centre + axis + y, centre + axis - y], axis=-2)


def square_window(points: np.ndarray, down: np.ndarray, input_px: int, scale: float, shift: float = 0.0) -> np.ndarray:
    """Return the map (2, 3) from a network's input to a square around points (K, 2). The input's corner is at (0, 0).

    Args:
        down: (2,) the direction of the input's y axis.
        scale, shift: the square's side and its shift upwards, relative to the extent of the points.
    """
    down = down / max(float(np.linalg.norm(down)), 1e-9)
    axes = np.stack([-rot90(down), down])
    upright = points @ axes.T
    low = upright.min(0)
    high = upright.max(0)
    side = scale * max(float((high - low).max()), 1.0)
    corner = (low + high - side) / 2
    corner[1] -= shift * (high - low)[1]
    return np.column_stack([side / input_px * axes.T, corner @ axes])


def side_px(quads: np.ndarray) -> np.ndarray:
    """Return the side lengths (...) of quads (..., 4, 2)."""
    return np.linalg.norm(quads[..., 3, :] - quads[..., 0, :], axis=-1)


def crop_to_source(quads: np.ndarray, size: int) -> np.ndarray:
    """Return affine matrices (..., 2, 3) from crop pixels (u, v) to source pixels."""
    origin = quads[..., 0, :]
    right = (quads[..., 3, :] - origin) / size
    down = (quads[..., 1, :] - origin) / size
    return np.stack([right, down, origin + (right + down) / 2], axis=-1)


def source_to_crop(quads: np.ndarray, size: int) -> np.ndarray:
    """Return affine matrices (..., 2, 3) from source pixels to crop pixels: the inverse of :func:`crop_to_source`."""
    forward = crop_to_source(quads, size)
    if forward.ndim == 2:  # for a single matrix, OpenCV is ten times as fast
        return cv2.invertAffineTransform(forward)
    linear = np.linalg.inv(forward[..., :2])
    return np.concatenate([linear, -linear @ forward[..., 2:]], axis=-1)


def transform(matrix: np.ndarray, points: np.ndarray) -> np.ndarray:
    """Apply an affine matrix (2, 3) to points (..., 2)."""
    return points @ matrix[:, :2].T + matrix[:, 2]


def sample_affine(
    image: np.ndarray, matrix: np.ndarray, size: tuple[int, int], border: int = cv2.BORDER_REPLICATE
) -> np.ndarray:
    """Resample an image bilinearly to a size (H, W). ``matrix`` (2, 3) maps the result's pixels to the image's."""
    return cv2.warpAffine(image, matrix, size[::-1], flags=cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP, borderMode=border)


def outside_fraction(quads: np.ndarray, size: tuple[int, int]) -> np.ndarray:
    """Return the fraction (T,) of each quad's area that lies outside frames of ``size`` (H, W)."""
    height, width = size
    frame = np.array([[0, 0], [width, 0], [width, height], [0, height]], np.float32) - 0.5
    inside = [cv2.intersectConvexConvex(quad.astype(np.float32), frame)[0] for quad in quads]
    return 1 - np.array(inside) / side_px(quads) ** 2


def crop_face(
    frame: np.ndarray, quad: np.ndarray, size: int, fade: bool = False, blurs_edge: bool = True
) -> np.ndarray:
    """Crop a quad (4, 2) from a uint8 frame (H, W, 3), as a uint8 image (S, S, 3).

    The frame is padded by reflection. With ``fade``, the padding is increasingly blurred and fades to the median
    colour. With ``blurs_edge``, as in FFHQ, that blur begins inside the frame, where it can erase an eye.
    """
    side = float(side_px(quad))
    border = max(round(BORDER * side), 3)
    low = np.floor(quad.min(0)).astype(int) - border
    high = np.ceil(quad.max(0)).astype(int) + border
    first = np.maximum(low, 0)
    last = np.minimum(high, frame.shape[1::-1])
    columns, rows = map(slice, first, last, strict=True)
    region = frame[rows, columns].astype(np.float32)
    quad = quad - first
    image = sample(region, quad, size)
    overhang = np.stack([first - low, high - last])
    if fade and overhang.max() > border - SLACK_PX:
        image = _fade(image, region, quad, np.maximum(overhang, round(PADDING * side)), BLUR * side, blurs_edge)
    return np.rint(image.clip(0, 255)).astype(np.uint8)


def sample(image: np.ndarray, quad: np.ndarray, size: int) -> np.ndarray:
    """Resample a quad of a float32 image (H, W, 3) to (S, S, 3), with reflection padding.

    The image is supersampled at 2 to 8 points per crop pixel and axis, at least as densely as the source, and then
    averaged, so that large faces don't alias.
    """
    samples = int(np.clip(np.ceil(side_px(quad) / size), 2, MAX_SAMPLES))
    # The blur of bilinear sampling is negligible in a mean of nine or more samples.
    method = cv2.INTER_CUBIC if samples == 2 else cv2.INTER_LINEAR
    fine_size = (size * samples, size * samples)
    flags = method | cv2.WARP_INVERSE_MAP
    supersampled = cv2.warpAffine(
        image, crop_to_source(quad, fine_size[0]), fine_size, flags=flags, borderMode=cv2.BORDER_REFLECT_101
    )
    return cv2.resize(supersampled, (size, size), interpolation=cv2.INTER_AREA)


def _fade(
    image: np.ndarray, region: np.ndarray, quad: np.ndarray, widths: np.ndarray, blur_px: float, blurs_edge: bool
) -> np.ndarray:
    """Fade the pixels of a crop (S, S, 3) that lie outside ``region``, the part of the frame it was sampled from.

    Args:
        widths: (2, 2) padding in px: left and top, then right and bottom.

    Source: Karras et al. 2019, appendix C, and the FFHQ data set's published preparation.
    """
    (left, above), (right, below) = widths.tolist()
    line = np.arange(len(image), dtype=np.float32)
    to_source = crop_to_source(quad, len(image))
    x, y = (across * line + (down * line[:, None] + start) for across, down, start in to_source.tolist())
    # The depth is 1 at the outer edge of the padding, 0 at the edge of the frame, and negative inside the frame.
    sides = -x / left, -y / above, (x + 1 - region.shape[1]) / right, (y + 1 - region.shape[0]) / below
    depth = np.maximum.reduce(sides)[..., None]
    blurred = 3 * depth + 1 if blurs_edge else 6 * depth
    image += (_sample_blurred(region, quad, len(image), blur_px) - image) * np.clip(blurred, 0, 1)
    padding = np.array([(above, below), (left, right), (0, 0)]) // MEDIAN_STRIDE
    median = np.median(np.pad(region[::MEDIAN_STRIDE, ::MEDIAN_STRIDE], padding, "reflect"), axis=(0, 1))
    return image + (median - image) * np.clip(depth, 0, 1)


def _sample_blurred(image: np.ndarray, quad: np.ndarray, size: int, blur_px: float) -> np.ndarray:
    """Like :func:`sample`, after a wide Gaussian blur, which is computed on a downscaled image for speed."""
    step = max(int(blur_px / MIN_BLUR_PX), 1)
    radius = BLUR_RADIUS * blur_px
    sides = np.array(image.shape[1::-1])
    # Pad before downscaling: otherwise the reflection axis would differ from that of the sharp crop.
    before, after = np.ceil([radius - quad.min(0), quad.max(0) + radius - sides]).clip(0).astype(int)
    after += -(before + sides + after) % step  # pad to a multiple of the downscaling factor
    padded = cv2.copyMakeBorder(image, before[1], after[1], before[0], after[0], cv2.BORDER_REFLECT_101)
    small = blur(shrunk(padded, 1 / step), blur_px / step)
    matrix = crop_to_source((quad + before + 0.5) / step - 0.5, size)
    return cv2.warpAffine(small, matrix, (size, size), flags=cv2.INTER_CUBIC | cv2.WARP_INVERSE_MAP)
