"""The mask of whole people, with hair, headwear and clothes, from MediaPipe's selfie segmentation (Apache-2.0)."""

from itertools import product

import cv2
import numpy as np

from tempcons.base.arrays import shrunk
from tempcons.networks.weights.lite import load_lite

WEIGHTS, WIDTH, HEIGHT = "person-segmenter", 256, 144
MAX_EYES_PX = 80  # the network sees far less, so a larger image is reduced first


def segment_person(image: np.ndarray, eyes: np.ndarray, scale: float, thorough: bool = False) -> np.ndarray:
    """Return the probability (H, W) of a person in an image (H, W, 3) with intensities from 0 to 255.

    Args:
        eyes: (2,) the point between the eyes, which are ``scale`` px apart.
        thorough: average mirrored and stretched views of several sizes, up to the whole image. That is more accurate
            than the single view of head and chest, beyond which the result is 0.5.
    """
    size = image.shape[1::-1]
    if scale > MAX_EYES_PX:
        half = shrunk(image, 0.5)
        return cv2.resize(segment_person(half, eyes / 2, scale / 2, thorough), size)
    views = [
        (eyes + np.array([0, scale * (span - 7) / 3]), span * scale) for span in ((7, 9, 12) if thorough else (10,))
    ]
    views += [(np.divide(size, 2), max(size[1], size[0] * HEIGHT / WIDTH))] * thorough
    margin = cv2.blur(np.pad(np.ones((HEIGHT - 14, WIDTH - 14), np.float32), 7), (15, 15))
    total = np.full((*image.shape[:2], 2), [5e-7, 1e-6], np.float32)
    for (centre, span), stretch in product(views, (1, -1, 1.5, -1.5) if thorough else (1.25,)):
        x, y = span / HEIGHT / stretch, span / HEIGHT
        matrix = np.array([[x, 0, centre[0] - x * WIDTH / 2], [0, y, centre[1] - y * HEIGHT / 2]])
        smooth, flags = cv2.blur(image, (int(y) | 1,) * 2), cv2.INTER_LINEAR | cv2.WARP_INVERSE_MAP
        pixels = cv2.warpAffine(smooth, matrix, (WIDTH, HEIGHT), flags=flags, borderMode=cv2.BORDER_REPLICATE)
        mask = load_lite(WEIGHTS)(pixels * np.float32(1 / 255))[0][..., 0]
        total += cv2.warpAffine(cv2.merge([mask * margin, margin]) * np.float32(scale / span), matrix, size)
    return total[..., 0] / total[..., 1]
