"""Optical flow, warps and filters on arrays.

Images are (H, W, C) or (H, W) float32, with intensities from 0 to 255. A flow from a to b is (H, W, 2) in pixels, x
first, on a's grid, as in :mod:`tempcons.base.warp`. So ``warp(b, flow)`` looks like a.
"""

from functools import lru_cache

import cv2
import numpy as np

Size = tuple[int, int]  # height, width

MIN_FLOW_PX = 32  # DIS needs several patches along each side; smaller images are enlarged
INVERSION_STEPS = 2
FINEST_SIGMA_PX = 0.8
FILL_WEIGHT = 0.05  # where the nearby weights sum to less than this, :func:`fill` averages over a wider area
CONTRAST_WINDOW_PX, MIN_CONTRAST = 15, 8.0  # the window and the least contrast of :func:`normalise_contrast`


def resized(image: np.ndarray, size: Size) -> np.ndarray:
    """Resize an image of any dtype to ``size``."""
    if image.shape[:2] == tuple(size):
        return image
    height, width = size_of(image)
    if height > 2 * size[0] and width > 2 * size[1] and height % 2 == width % 2 == 0:
        return resized(resized(image, halved((height, width))), size)  # OpenCV is much faster at halving
    smaller = size[0] < height
    return cv2.resize(image, size[::-1], interpolation=cv2.INTER_AREA if smaller else cv2.INTER_LINEAR)


def resized_flow(flow: np.ndarray, size: Size) -> np.ndarray:
    """Resize a flow, and convert it to the pixels of the new size."""
    height, width = flow.shape[:2]
    return resized(cv2.multiply(flow, (size[1] / width, size[0] / height, 0, 0)), size)  # type: ignore[call-overload]


def size_of(image: np.ndarray) -> Size:
    """Return an image's height and width."""
    return image.shape[0], image.shape[1]


def luma(image: np.ndarray) -> np.ndarray:
    """Return the brightness (H, W) of an RGB or RGBA image, in its dtype."""
    return image if image.ndim == 2 else cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)


def energy(image: np.ndarray) -> np.ndarray:
    """Return the mean square (H, W) of an image's channels."""
    if image.ndim == 2:
        return image * image
    return cv2.transform(image * image, np.full((1, image.shape[2]), 1 / image.shape[2]))


def weighted(image: np.ndarray, weight: np.ndarray) -> np.ndarray:
    """Multiply each channel by a weight (H, W). This is several times as fast as NumPy's broadcasting."""
    return image * (weight if image.ndim == 2 else cv2.merge([weight] * image.shape[2]))


def scaled(image: np.ndarray, gains: np.ndarray) -> np.ndarray:
    """Multiply the channels of an image of any dtype by gains (C,), giving float32. It may be the image itself."""
    image = image.astype(np.float32, copy=False)
    return image if (gains == 1).all() else cv2.transform(image, np.diag(gains))


def mean_colour(image: np.ndarray, weight: np.ndarray | None = None) -> np.ndarray:
    """Return the mean (C,) of each channel, optionally with weights (H, W)."""
    if weight is None:
        return np.array(cv2.mean(image)[: image.shape[2]])
    return weight.ravel() @ image.reshape(weight.size, -1) / (weight.sum() + 1e-6)


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Apply a Gaussian blur with a standard deviation in pixels. A wide one is computed at a lower resolution."""
    if sigma > 3 and min(size_of(image)) > 8:
        return resized(blur(resized(image, halved(size_of(image))), sigma / 2), size_of(image))
    side = 2 * int(np.ceil(2.5 * sigma)) + 1
    return cv2.GaussianBlur(image, (side, side), sigma)


def halved(size: Size) -> Size:
    """Return half a size, rounded up."""
    return (size[0] + 1) // 2, (size[1] + 1) // 2


def below(squares: np.ndarray, limit: float) -> np.ndarray:
    """Return a soft mask: 1 where ``squares`` is well below ``limit ** 2``, and 0 where it is well above."""
    ratio = np.minimum(squares * np.float32(limit**-2), 4)  # tiny numbers would slow all later arithmetic down
    return np.exp(-ratio * ratio)


def fill(total: np.ndarray, weight: np.ndarray, sigma: float) -> np.ndarray:
    """Return the local weighted mean of some values. Where their weight is low, it comes from further around.

    This is the pull-push algorithm (Gortler et al. 1996). If there is no weight at all, the result is 0.

    Args:
        total: (H, W, C) the values times their weights.
        weight: (H, W) from 0 to 1.
        sigma: the extent of the mean, in pixels.
    """
    size = size_of(weight)
    if max(size) <= 2:
        return np.zeros_like(total) + total.sum((0, 1)) / (weight.sum() + np.float32(1e-3))
    smaller = resized(total, halved(size)), resized(weight, halved(size))
    wider = resized(fill(*smaller, max(sigma / 2, 1)), size)
    if sigma > 2:
        return wider
    return weighted(blur(total, sigma) + FILL_WEIGHT * wider, 1 / (blur(weight, sigma) + FILL_WEIGHT))


def mixed(first: np.ndarray, second: np.ndarray, share: np.ndarray) -> np.ndarray:
    """Mix two images by the second one's share (H, W)."""
    return cv2.blendLinear(first, second, 1 - share, share)


@lru_cache(8)
def pixel_grid(size: Size) -> np.ndarray:
    """Return the coordinates (H, W, 2) of all pixels, x first."""
    return np.dstack(list(np.indices(size, np.float32))[::-1])


def warp(image: np.ndarray, flow: np.ndarray, sharp: bool = False) -> np.ndarray:
    """Sample an image along a flow, repeating its border: bilinearly, or bicubically if ``sharp``."""
    method = cv2.INTER_CUBIC if sharp else cv2.INTER_LINEAR
    return cv2.remap(image, pixel_grid(size_of(flow)) + flow, None, method, borderMode=cv2.BORDER_REPLICATE)  # type: ignore[call-overload]


def inside(flow: np.ndarray) -> np.ndarray:
    """Return a mask (H, W) of the pixels that a flow keeps within the image, with a tolerance of one pixel."""
    height, width = size = size_of(flow)
    return cv2.inRange(pixel_grid(size) + flow, (-1, -1), (width, height)) * np.float32(1 / 255)  # type: ignore[call-overload]


def chained(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return the flow from a to c, given those from a to b and from b to c."""
    return first + warp(second, first)


def inverted(flow: np.ndarray) -> np.ndarray:
    """Return the flow from b to a, given that from a to b. It is arbitrary where b shows what a hides."""
    inverse = -flow
    for _ in range(INVERSION_STEPS):
        inverse = -warp(flow, inverse)
    return inverse


def estimate_flow(a: np.ndarray, b: np.ndarray, scale: float = 1.0, guess: np.ndarray | None = None) -> np.ndarray:
    """Estimate the flow from image a to image b by dense inverse search (Kroeger et al. 2016).

    Args:
        scale: the factor by which the images are reduced first. The time grows with its square.
        guess: a flow to start from. Without one, only motion up to about a tenth of the image's side is found.
    """
    size = size_of(a)
    factor = max(scale, MIN_FLOW_PX / min(size))
    reduced = round(factor * size[0]), round(factor * size[1])
    network = cv2.DISOpticalFlow.create(cv2.DISOPTICAL_FLOW_PRESET_MEDIUM)
    network.setFinestScale(0)
    network.setPatchStride(5)  # these three settings halve the preset's time, and the results look the same
    network.setGradientDescentIterations(8)
    network.setVariationalRefinementIterations(2)
    greys = (cv2.convertScaleAbs(resized(luma(image), reduced)) for image in (a, b))
    start = None if guess is None else resized_flow(guess, reduced)
    return resized_flow(network.calc(*greys, start), size)  # type: ignore[call-overload]


def structure(image: np.ndarray) -> np.ndarray:
    """Return the edges and the texture (H, W) of an image, without its colours."""
    grey = luma(image)
    return grey - blur(grey, 2)


def finest_detail(image: np.ndarray) -> np.ndarray:
    """Return the detail of an image whose period is below about four pixels."""
    detail = image - blur(image, FINEST_SIGMA_PX)
    return detail - blur(detail, FINEST_SIGMA_PX)  # after one pass, much coarser detail would remain


def normalise_contrast(frame: np.ndarray) -> np.ndarray:
    """Remove what flickers most from a frame: its brightness, colour and contrast. The result is (H, W) float32."""
    grey, window = luma(frame).astype(np.float32), (CONTRAST_WINDOW_PX, CONTRAST_WINDOW_PX)
    difference = grey - cv2.blur(grey, window)
    contrast = np.sqrt(cv2.blur(difference**2, window).clip(0)) + MIN_CONTRAST
    return np.clip(128 + 40 * difference / contrast, 0, 255)
