"""The direction of hair, and synthetic strands along it.

Source: Cabral and Leedom, "Imaging Vector Fields Using Line Integral Convolution", 1993.
"""

import cv2
import numpy as np

from tempcons.base.arrays import blur, coarse_blur, pixel_grid, sample
from tempcons.compositing.image_ops import disc, ramp
from tempcons.compositing.matting import MATTE_EPS
from tempcons.compositing.viewport import Viewport
from tempcons.faces.crop import corners, side_px, source_to_crop
from tempcons.faces.head import Head
from tempcons.faces.mesh_tracking import head_quad

ORIENTATION_SIGMA = 0.16  # eye distances over which the direction is averaged
OUTLINE_SIGMA = 0.25  # blur of the hair's mask, whose contours the strands follow where the image shows none
OUTLINE_CONTRAST = 30.0  # contrast in intensity that the mask's outline gets when directions are estimated
# Hair is straight if the ratio of its gradients along and across the strands is below this range, and curly above it.
CURL_RAMP = 0.52, 0.68
# Hair counts as a mass if enough of it survives an erosion by a disc of MASS_WIDTH eye distances. MASS_RAMP gives the
# surviving fractions for no mass and for a full mass.
MASS_WIDTH, MASS_RAMP = 0.35, (0.05, 0.2)
STRAND_LENGTHS = 0.04, 0.9  # lengths of synthetic strands in curly and in straight hair, in eye distances
TEXTURE_PX = 576  # maximum side of the texture of synthetic strands


def strand_directions(intensity: np.ndarray, hair: np.ndarray, unit: float) -> np.ndarray:
    """Return unit vectors (h, w, 2) along the hair, up to their sign, from the structure tensor.

    Args:
        intensity, hair: (h, w) float32, 0 to 255 and 0 to 1.
        unit: px per eye distance.
    """
    tensor = np.zeros((*hair.shape, 2), np.float32)
    for image, weight in (
        (blur(intensity, 0.025 * unit), hair**2),
        # Extend the mask downwards, so that the ends of the hair don't count as an outline.
        (OUTLINE_CONTRAST * coarse_blur(np.maximum.accumulate(hair), OUTLINE_SIGMA * unit), 1.0),
    ):
        x = cv2.Sobel(image, cv2.CV_32F, 1, 0, scale=1 / 8)
        y = cv2.Sobel(image, cv2.CV_32F, 0, 1, scale=1 / 8)
        weight = weight / (np.sqrt(x * x + y * y) + 0.1)  # otherwise one strong edge would set the direction
        tensor += cv2.merge([weight * (x * x - y * y), weight * 2 * x * y])
    cos, sin = cv2.split(coarse_blur(tensor, ORIENTATION_SIGMA * unit))
    across = cv2.phase(cos + np.float32(0.02), sin) / 2  # without any evidence, hair hangs down
    return cv2.merge([-np.sin(across), np.cos(across)])


def straightness(intensity: np.ndarray, hair: np.ndarray, unit: float) -> float:
    """Return 1 for a mass of parallel strands, and 0 for curls, locs and short hair; see :func:`strand_directions`."""
    inside = (hair > 0.8).view(np.uint8)
    mass = cv2.erode(inside, disc(round(MASS_WIDTH * unit) | 1)) > 0
    if not mass.any():
        return 0.0
    smoothed = blur(intensity, 0.7)
    x = cv2.Sobel(smoothed, cv2.CV_32F, 1, 0)[mass]
    y = cv2.Sobel(smoothed, cv2.CV_32F, 0, 1)[mass]
    u, v = strand_directions(intensity, hair, unit)[mass].T
    along, across = np.median(np.abs([x * u + y * v, x * v - y * u]), axis=1)
    return float((1 - ramp(along / (across + 1e-3), CURL_RAMP)) * ramp(mass.sum() / inside.sum(), MASS_RAMP))


def blur_along(image: np.ndarray, directions: np.ndarray, length: float, passes: int) -> np.ndarray:
    """Blur an image (h, w, ...) float32 along ``directions`` (h, w, 2), about ``length`` px to both sides."""
    grid = pixel_grid(image.shape)
    for step in (length / 2 ** np.arange(1, passes + 1)).tolist():
        ahead = sample(image, cv2.scaleAdd(directions, step, grid))
        behind = sample(image, cv2.scaleAdd(directions, -step, grid))
        image = cv2.addWeighted(image, 1 / 3, ahead + behind, 1 / 3, 0)
    return image


def texture_quad(head: Head) -> np.ndarray:
    """Return the corners (4, 2) of the :func:`strand_texture`, which follow the skull."""
    quad = head_quad(head.points)  # unlike ``head.quad``, this is smoothed over time
    return corners(head.pose.to_image(np.array([0, 0.5, 0.8]))[:2], 0.9 * (quad[3] - quad[0]))


def strand_texture(intensity: np.ndarray, hair: np.ndarray, head: Head, view: Viewport) -> np.ndarray:
    """Return synthetic strands (S, S), with a variance below 1, to replace those lost in compression.

    Args:
        intensity, hair: (h, w) on the viewport's grid.
    """
    quad = view.local(texture_quad(head))
    size = int(np.clip(side_px(quad) * view.step, 16, TEXTURE_PX))
    unit = head.pose.scale / view.step
    straight = straightness(intensity, hair, unit)
    to_texture = source_to_crop(quad, size)
    x, y = cv2.split(strand_directions(intensity, hair, unit))
    # Bend the strands downwards, as gravity does. On the crown, where they would be horizontal, this makes a parting.
    side = np.sign(blur(x * y, 2 * OUTLINE_SIGMA * unit))
    slant = cv2.warpAffine(np.arctan2(np.abs(x) * side, np.abs(y) + 0.3), to_texture, (size, size))
    slant = slant - np.float32(np.arctan2(to_texture[1, 0], to_texture[0, 0]))
    unit *= size / float(side_px(quad))
    noise = np.random.default_rng(0).standard_normal((size, size), np.float32)
    noise += 3 * straight * blur(noise, 0.03 * unit)  # straight hair gathers in locks
    length = float(np.interp(straight, (0, 1), STRAND_LENGTHS))
    strands = blur_along(noise, cv2.merge([np.sin(slant), np.cos(slant)]), length * unit, passes=7)
    strands -= 0.8 * blur(strands, 0.02 * unit)  # interpolation has also blurred across the strands
    return (0.45 + 0.43 * straight) * strands / np.sqrt(blur(strands**2, ORIENTATION_SIGMA * unit) + np.float32(1e-9))


def strand_matte(
    intensity: np.ndarray, mask: np.ndarray, reach: np.ndarray, radius: float
) -> tuple[np.ndarray, np.ndarray]:
    """Return the slope and offset (h, w) that map an intensity, also at a higher resolution, to the alpha of hair.

    Near the edge of the mask (h, w), a pixel is ``alpha * hair + (1 - alpha) * background``. Solving that for alpha
    finds single strands, where hair and background are uniform and differ. Elsewhere the mask is unchanged.

    Args:
        reach: (h, w) where there may be strands outside the mask.
        radius: px over which the mask's edge is uncertain.
    """
    window = (2 * round(2 * radius) + 3,) * 2
    moments = []
    for side in (mask, 1 - cv2.dilate(mask, np.ones((3, 3), np.uint8))):
        weight = np.square(side * side)
        total = cv2.blur(weight, window) + np.float32(1e-4)
        mean = cv2.blur(weight * intensity, window) / total
        moments.append((total, mean, np.abs(cv2.blur(weight * intensity**2, window) / total - mean**2)))
    (near_hair, hair, hair_variance), (near_background, background, background_variance) = moments
    contrast = hair - background
    mask = cv2.GaussianBlur(mask, (5, 5), 0)
    variance = mask * hair_variance + (1 - mask) * 2 * background_variance
    is_edge = (10 * np.minimum(near_hair, near_background)).clip(0, 1) * np.maximum(reach, (3 * mask).clip(0, 1))
    slope = is_edge * contrast / (contrast**2 + 6 * variance + MATTE_EPS)
    offset = (1 - slope * contrast) * mask - slope * background
    # Stretch alpha beyond [0, 1], so that clipping removes the noise in clear background and in solid hair.
    return 1.2 * slope, 1.2 * offset - 0.08
