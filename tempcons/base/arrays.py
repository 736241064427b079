"""Resizing, blurs, warps and optical flow on arrays. :mod:`.warp` is its counterpart for tensors.

Images are (H, W, C) or (H, W), and sizes are (H, W). Positions and flows are (H, W, 2) float32 in pixels, x first. A
flow from a to b lies on a's grid, so ``warp(b, flow)`` looks like a.
"""

from collections.abc import Sequence
from functools import lru_cache, reduce
from typing import Literal

import cv2
import numpy as np

Size = tuple[int, int]
Positions2D = np.ndarray | Sequence[np.ndarray]  # an array (H, W, 2), or the two arrays (H, W) of x and y

BORDERS = {"border": cv2.BORDER_REPLICATE, "zeros": cv2.BORDER_CONSTANT, "wrap": cv2.BORDER_WRAP}
INVERSION_STEPS = 2
MIN_FLOW_PX = 32  # DIS needs several patches along each side; smaller images are enlarged
COARSE_PX = 128  # the longer side at which :func:`coarse_flow` works

# The settings of :func:`fine_flow`, for images of about 256 px.
ITERATIONS = 4
WINDOW_SIGMA_PX, NOISE_SIGMA_PX = 5.0, 0.6  # the area that is assumed to move as one, and the blur against noise
MIN_GRADIENT = 0.6  # in intensities per px; flatter areas keep their first estimate
MAX_STEP_PX = 1.5  # an image isn't linear over a longer distance


def size_of(image: np.ndarray) -> Size:
    """Return an image's height and width."""
    return image.shape[0], image.shape[1]


def halved(size: Size) -> Size:
    """Return half a size, rounded up."""
    return (size[0] + 1) // 2, (size[1] + 1) // 2


def luma(image: np.ndarray) -> np.ndarray:
    """Return the brightness (H, W) of an RGB or RGBA image, in its dtype."""
    return image if image.ndim == 2 else cv2.cvtColor(image, cv2.COLOR_RGB2GRAY)


def resized(image: np.ndarray, size: Sequence[int], sharp: bool = False) -> np.ndarray:
    """Resize an image of any dtype. The result may be the image itself.

    Args:
        sharp: enlarge bicubically, and reduce in one step. Otherwise it enlarges bilinearly, and reduces by repeated
            halving, at which OpenCV is much faster.
    """
    height, width = size_of(image)
    if (height, width) == tuple(size):
        return image
    if not sharp and height > 2 * size[0] and width > 2 * size[1] and height % 2 == width % 2 == 0:
        return resized(resized(image, halved((height, width))), size)
    enlarging = cv2.INTER_CUBIC if sharp else cv2.INTER_LINEAR
    return cv2.resize(image, size[::-1], interpolation=cv2.INTER_AREA if size[0] < height else enlarging)


def resized_square(image: np.ndarray, side: int) -> np.ndarray:
    """Return a sharply resized copy (side, side, C) of an image. A mask (H, W) gets one channel."""
    result = resized(image, (side, side), sharp=True)
    return (image.copy() if result is image else result).reshape(side, side, -1)


def shrunk(image: np.ndarray, factor: float) -> np.ndarray:
    """Scale an image by exactly this factor, which is at most 1. Its sides are rounded."""
    return cv2.resize(image, None, fx=factor, fy=factor, interpolation=cv2.INTER_AREA)


def resized_flow(flow: np.ndarray, size: Size) -> np.ndarray:
    """Resize a flow, and convert it to the pixels of the new size."""
    height, width = flow.shape[:2]
    return resized(cv2.multiply(flow, (size[1] / width, size[0] / height, 0, 0)), size)  # type: ignore[call-overload]


def blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Apply a Gaussian blur with a standard deviation in px. It is exact up to 8 px."""
    return cv2.GaussianBlur(image, (0, 0), sigma) if sigma <= 8 else coarse_blur(image, sigma)


def coarse_blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Apply a Gaussian blur at a quarter of the resolution. It is fast, but never narrower than about 2 px."""
    small = image
    for _ in range(2):  # averaging 2 x 2 pixels twice is much faster than 4 x 4 once
        small = cv2.resize(small, halved(size_of(small))[::-1])
    return cv2.resize(cv2.GaussianBlur(small, (0, 0), sigma / 4), image.shape[1::-1])


def fast_blur(image: np.ndarray, sigma: float) -> np.ndarray:
    """Approximate :func:`blur` with a short kernel. The image is halved until the blur is at most 3 px wide."""
    if sigma > 3 and min(size_of(image)) > 8:
        return resized(fast_blur(resized(image, halved(size_of(image))), sigma / 2), size_of(image))
    side = 2 * int(np.ceil(2.5 * sigma)) + 1
    return cv2.GaussianBlur(image, (side, side), sigma)


def masked_blur(image: np.ndarray, weight: np.ndarray, sigma: float, fade: float = 0.0) -> np.ndarray:
    """Return the local mean of an image (H, W) or (H, W, 3) with weights (H, W).

    Args:
        fade: the result fades to 0 where the local weight falls below this. Without it, the plain mean takes over.
    """
    if not fade:
        weight = weight + np.float32(1e-4)
    if image.ndim == 3:
        weight = cv2.merge([weight] * 3)
    return blur(image * weight, sigma) / (blur(weight, sigma) + fade)


def channel_max(values: np.ndarray) -> np.ndarray:
    """Take the maximum over the channels of (H, W, C). This is several times faster than ``max``."""
    return reduce(np.maximum, np.moveaxis(values, 2, 0))


def mean_within(image: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Return the mean (C,) of an image (H, W) or (H, W, C) within a soft mask (H, W), or 0 if the mask is empty."""
    return mask.ravel() @ image.reshape(mask.size, -1) / (mask.sum() + 1e-20)


def pixel_grid(size: tuple[int, ...]) -> np.ndarray:
    """Return the coordinates x and y (H, W, 2) float32 of the pixels of an image of size (H, W, ...)."""
    grid = np.empty((*size[:2], 2), np.float32)
    grid[..., 0] = np.arange(size[1], dtype=np.float32)
    grid[..., 1] = np.arange(size[0], dtype=np.float32)[:, None]
    return grid


_shared_grid = lru_cache(8)(pixel_grid)


def sample(
    image: np.ndarray, positions: Positions2D, method: int = cv2.INTER_LINEAR, padding: str = "border"
) -> np.ndarray:
    """Sample an image with up to four channels. ``padding`` says what lies outside it, and is one of ``BORDERS``."""
    maps = (positions, None) if isinstance(positions, np.ndarray) else positions
    return cv2.remap(image, *maps, method, borderMode=BORDERS[padding])  # type: ignore[call-overload]


def warp(image: np.ndarray, flow: np.ndarray, sharp: bool = False, padding: str = "border") -> np.ndarray:
    """Sample an image along a flow: bilinearly, or bicubically if ``sharp``."""
    return sample(image, _shared_grid(size_of(flow)) + flow, cv2.INTER_CUBIC if sharp else cv2.INTER_LINEAR, padding)


def inside(flow: np.ndarray) -> np.ndarray:
    """Return a mask (H, W) of the pixels that a flow keeps within the image, with a tolerance of one pixel."""
    height, width = size = size_of(flow)
    return cv2.inRange(_shared_grid(size) + flow, (-1, -1), (width, height)) * np.float32(1 / 255)  # type: ignore[call-overload]


def chained(first: np.ndarray, second: np.ndarray) -> np.ndarray:
    """Return the flow from a to c, given those from a to b and from b to c."""
    return first + warp(second, first)


def inverted(flow: np.ndarray) -> np.ndarray:
    """Return the flow from b to a, given that from a to b. It is arbitrary where b shows what a hides."""
    inverse = -flow
    for _ in range(INVERSION_STEPS):
        inverse = -warp(flow, inverse)
    return inverse


def dis_flow(
    a: np.ndarray,
    b: np.ndarray,
    preset: Literal["medium", "light", "fast"] = "medium",
    finest_level: int = 1,
    guess: np.ndarray | None = None,
) -> np.ndarray:
    """Estimate the flow between two grey uint8 images by dense inverse search (Kroeger et al. 2016).

    Args:
        preset: "medium" is OpenCV's. "light" takes half its time, and "fast" is OpenCV's with less refinement.
        finest_level: the search ends at this level of the pyramid, where 0 is the full resolution.
    """
    base = cv2.DISOPTICAL_FLOW_PRESET_FAST if preset == "fast" else cv2.DISOPTICAL_FLOW_PRESET_MEDIUM
    search = cv2.DISOpticalFlow.create(base)
    search.setFinestScale(finest_level)
    search.setVariationalRefinementIterations({"medium": 5, "light": 2, "fast": 1}[preset])
    if preset == "light":
        search.setPatchStride(5)
        search.setGradientDescentIterations(8)
    return search.calc(a, b, guess)  # type: ignore[arg-type]


def estimate_flow(a: np.ndarray, b: np.ndarray, scale: float = 1.0, guess: np.ndarray | None = None) -> np.ndarray:
    """Estimate the flow from image a to image b, whose intensities go from 0 to 255, with :func:`dis_flow`.

    Args:
        scale: the factor by which the images are reduced first. The time grows with its square.
        guess: a flow to start from. Without one, only motion up to about a tenth of the image's side is found.
    """
    size = size_of(a)
    factor = max(scale, MIN_FLOW_PX / min(size))
    reduced = round(factor * size[0]), round(factor * size[1])
    a = cv2.convertScaleAbs(resized(luma(a), reduced))
    b = cv2.convertScaleAbs(resized(luma(b), reduced))
    start = None if guess is None else resized_flow(guess, reduced)
    return resized_flow(dis_flow(a, b, "light", finest_level=0, guess=start), size)


def coarse_flow(a: np.ndarray, b: np.ndarray) -> np.ndarray:
    """Estimate the flow from image a to image b to about half a pixel."""
    return estimate_flow(a, b, min(1, COARSE_PX / max(a.shape[:2])))


def fine_flow(a: np.ndarray, b: np.ndarray, guess: np.ndarray | None = None) -> np.ndarray:
    """Estimate the flow from image a to image b, by refining a guess with the method of Lucas and Kanade (1981).

    It is precise enough to tell how an edit wobbles against its source, which is by tenths of a pixel.

    Args:
        guess: a flow that is right to about two pixels; None takes :func:`coarse_flow`.
    """
    flow = coarse_flow(a, b) if guess is None else guess
    a = fast_blur(luma(a).astype(np.float32), NOISE_SIGMA_PX)
    b = fast_blur(luma(b).astype(np.float32), NOISE_SIGMA_PX)
    # A change of brightness would look like motion.
    a = a - fast_blur(a, WINDOW_SIGMA_PX)
    b = b - fast_blur(b, WINDOW_SIGMA_PX)
    dx = cv2.Sobel(a, -1, 1, 0, ksize=1, scale=0.5)
    dy = cv2.Sobel(a, -1, 0, 1, ksize=1, scale=0.5)
    xx = fast_blur(dx**2, WINDOW_SIGMA_PX) + MIN_GRADIENT**2
    yy = fast_blur(dy**2, WINDOW_SIGMA_PX) + MIN_GRADIENT**2
    xy = fast_blur(dx * dy, WINDOW_SIGMA_PX)
    determinant = xx * yy - xy**2
    for _ in range(ITERATIONS):
        difference = a - warp(b, flow, sharp=True)
        x = fast_blur(dx * difference, WINDOW_SIGMA_PX) / determinant
        y = fast_blur(dy * difference, WINDOW_SIGMA_PX) / determinant
        flow = flow + cv2.merge([yy * x - xy * y, xx * y - xy * x]).clip(-MAX_STEP_PX, MAX_STEP_PX)
    return flow
