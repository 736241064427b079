"""Optical flow that is precise enough to tell how an edit wobbles against its source, which is by tenths of a pixel.

Images and flows are arrays, as in :mod:`.solver.arrays`. Lengths in px are meant for images of about 256 px.
"""

import cv2
import numpy as np

from tempcons.consistency.solver.arrays import blur, estimate_flow, luma, warp

COARSE_PX = 128  # the longer side at which the first estimate is made
ITERATIONS = 4
WINDOW_SIGMA_PX, NOISE_SIGMA_PX = 5.0, 0.6  # the area that is assumed to move as one, and the blur against noise
MIN_GRADIENT = 0.6  # in intensities per px; flatter areas keep their first estimate
MAX_STEP_PX = 1.5  # an image isn't linear over a longer distance


def coarse_flow(a: np.ndarray, b: np.ndarray) -> np.ndarray:
    """Estimate the flow from image a to image b to about half a pixel."""
    return estimate_flow(a, b, min(1, COARSE_PX / max(a.shape[:2])))


def fine_flow(a: np.ndarray, b: np.ndarray, guess: np.ndarray | None = None) -> np.ndarray:
    """Estimate the flow from image a to image b, by refining a guess with the method of Lucas and Kanade (1981).

    Args:
        guess: a flow that is right to about two pixels; None takes :func:`coarse_flow`.
    """
    flow = coarse_flow(a, b) if guess is None else guess
    a, b = (blur(luma(image).astype(np.float32), NOISE_SIGMA_PX) for image in (a, b))
    a, b = (grey - blur(grey, WINDOW_SIGMA_PX) for grey in (a, b))  # a change of brightness would look like motion
    dx, dy = (cv2.Sobel(a, -1, x, 1 - x, ksize=1, scale=0.5) for x in (1, 0))
    xx, yy = (blur(gradient**2, WINDOW_SIGMA_PX) + MIN_GRADIENT**2 for gradient in (dx, dy))
    xy = blur(dx * dy, WINDOW_SIGMA_PX)
    determinant = xx * yy - xy**2
    for _ in range(ITERATIONS):
        difference = a - warp(b, flow, sharp=True)
        x, y = (blur(gradient * difference, WINDOW_SIGMA_PX) / determinant for gradient in (dx, dy))
        flow = flow + cv2.merge([yy * x - xy * y, xx * y - xy * x]).clip(-MAX_STEP_PX, MAX_STEP_PX)
    return flow
