"""The mask of whole people, with hair, headwear and clothes, from MediaPipe's selfie segmentation (Apache-2.0)."""

from itertools import product

import cv2
import numpy as np

from tempcons.base.arrays import shrunk
from tempcons.faces.crop import sample_affine
from tempcons.networks.lite import load_lite

PERSON_WEIGHTS = "person-segmenter"
PERSON_SIZE = WIDTH, HEIGHT = 256, 144  # size of the network's input in px
MAX_EYES_PX = 80  # an image with a larger eye distance is reduced first, because the network's input is small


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
    spans = (7, 9, 12) if thorough else (10,)  # heights of the views, in eye distances
    views = [(eyes + np.array([0, scale * (span - 7) / 3]), span * scale) for span in spans]
    views += [(np.divide(size, 2), max(size[1], size[0] * HEIGHT / WIDTH))] * thorough
    margin = cv2.blur(np.pad(np.ones((HEIGHT - 14, WIDTH - 14), np.float32), 7), (15, 15))
    total = np.full((*image.shape[:2], 2), [5e-7, 1e-6], np.float32)
    for (centre, span), stretch in product(views, (1, -1, 1.5, -1.5) if thorough else (1.25,)):
        x = span / HEIGHT / stretch
        y = span / HEIGHT
        matrix = np.array([[x, 0, centre[0] - x * WIDTH / 2], [0, y, centre[1] - y * HEIGHT / 2]])
        mask = segment_view(cv2.blur(image, (int(y) | 1,) * 2), matrix)
        total += cv2.warpAffine(cv2.merge([mask * margin, margin]) * np.float32(scale / span), matrix, size)
    return total[..., 0] / total[..., 1]


def segment_view(image: np.ndarray, matrix: np.ndarray) -> np.ndarray:
    """Return the probability (HEIGHT, WIDTH) of a person in a view; ``matrix`` (2, 3) maps the view to the image."""
    pixels = sample_affine(image, matrix, (HEIGHT, WIDTH))
    return load_lite(PERSON_WEIGHTS)(pixels * np.float32(1 / 255))[0][..., 0]
