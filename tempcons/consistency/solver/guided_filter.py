"""The fast guided filter (He and Sun 2015). OpenCV has it only in its contrib build.

``compositing.image_ops.guided_filter`` fits one mask in box windows at the full size. This second one exists for its
speed on whole colour frames: it fits all channels in one elimination, at a quarter of the size, in Gaussian windows.
"""

import cv2
import numpy as np

from tempcons.base.arrays import fast_blur, halved, resized, size_of
from tempcons.consistency.solver.pixels import weighted

SIGMA_PX = 3.0
MIN_EDGE = 8.0  # the intensity of the weakest edge that stops the smoothing


def guided_filter(image: np.ndarray, guide: np.ndarray) -> np.ndarray:
    """Smooth an image (H, W, C), so that it has edges only where a guide (H, W, 3 or 4) has.

    Around each pixel, the result is the affine function of the guide's colours that fits the image best.
    """
    size = size_of(image)
    small = halved(halved(size))

    def mean(values: np.ndarray) -> np.ndarray:
        return fast_blur(cv2.resize(values, small[::-1]), SIGMA_PX / 4)

    image = cv2.resize(image, (2 * small[1], 2 * small[0]))
    colours = cv2.resize(guide[..., :3], (2 * small[1], 2 * small[0]))
    image_mean = mean(image)
    colour_mean = mean(colours)
    channels = list(zip(cv2.split(colours), cv2.split(colour_mean), strict=True))
    rows = [list(cv2.split(mean(weighted(colours, x)) - weighted(colour_mean, x_mean))) for x, x_mean in channels]
    slopes = [mean(weighted(image, x)) - weighted(image_mean, x_mean) for x, x_mean in channels]
    for index in range(3):  # Gauss-Jordan elimination; np.linalg.solve is slow for many small systems
        pivot = 1 / (rows[index][index] + MIN_EDGE**2)
        rows[index] = [entry * pivot for entry in rows[index]]
        slopes[index] = weighted(slopes[index], pivot)
        for other in {0, 1, 2} - {index}:
            factor = rows[other][index]
            slopes[other] -= weighted(slopes[index], factor)
            rows[other] = [entry - factor * own for entry, own in zip(rows[other], rows[index], strict=True)]
    result = resized(image_mean - sum(map(weighted, slopes, cv2.split(colour_mean))), size)
    for slope, channel in zip(slopes, cv2.split(guide), strict=False):
        result += weighted(resized(slope, size), channel)
    return result
