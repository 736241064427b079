"""Estimates how far an edit's motion between two frames differs from its source's, for the motion step.

Each flow is between two frames of one video, so a drawing is never matched to a photograph. It is estimated on the fine
detail of the log brightness, so light and shadows move nothing. Doubtful flow is replaced by that of its surroundings.
"""

from collections.abc import Sequence

import cv2
import numpy as np

from tempcons.base.arrays import coarse_flow, fast_blur, fine_flow, luma, resized, size_of, warp
from tempcons.consistency.solver.pixels import fill, mixed, weighted

GREY = 128  # the mean of a texture
DARK = 10.0  # is added to the intensities before their logarithm, which would amplify the noise in black
LIGHT_SIGMAS_PX = 4, 8  # wider changes count as light; one high-pass filter would leave some of a shadow's edge
CONTRAST = 250.0  # brings the logarithm's detail to the range of intensities that the flows expect
NOISE_SIGMA_PX = 0.8
MATCH_SIGMA_PX = 4.0  # the area over which two textures are compared
FLAT_ENERGY = 2.0  # a flatter texture shows no motion
OUTLIER_PX = 2.0  # a flow that differs from its surroundings by this much is trusted by half
SURROUNDINGS_SIGMA = 4.0  # in px of the masks
OUTLINE_PX = 2  # in px of the masks; this near the subject's outline, the flow has some of the background's motion
MIN_TRUST = 0.01  # where the surroundings have less, the result fades to 0


def texture(frame: np.ndarray, side: int) -> np.ndarray:
    """Return the fine detail (side, side) of a frame's log brightness, from 0 to 255. Light hardly changes it."""
    brightness = resized(luma(frame), (side, side)).astype(np.float32)
    detail = np.log(brightness + DARK)
    for sigma in LIGHT_SIGMAS_PX:
        detail = detail - fast_blur(detail, sigma)
    return np.clip(GREY + CONTRAST * detail, 0, 255)


def excess_flow(
    pair: Sequence[np.ndarray], source_pair: Sequence[np.ndarray], subject: np.ndarray, movable: np.ndarray
) -> np.ndarray:
    """Return the flow between two textures (S, S) minus that between their sources: (G, G, 2), in px of the textures.

    It is the mean of two estimates, whose errors are unrelated. The fine one follows lips and lids, but also mistakes a
    changing texture for motion. The coarse one does neither.

    Args:
        subject: (G, G) is 1 where the source's motion counts. Other places get the result of the nearest such ones.
        movable: (G, G) is 1 at what may move unlike its surroundings, such as lips and brows.
    """
    first, second = pair
    source_first, source_second = source_pair
    source_coarse = coarse_flow(source_first, source_second)
    source_fine = fine_flow(source_first, source_second, source_coarse)
    coarse = coarse_flow(first, second) - source_coarse
    fine = fine_flow(first, second, source_fine) - source_fine
    excess = resized((coarse + fine) / 2, size_of(subject))
    match = resized(_match(source_first, source_second, source_fine), size_of(subject))
    excess = _without_outliers(excess, subject * match**2, subject * movable)
    interior = cv2.erode(subject, np.ones((3, 3), np.uint8), iterations=OUTLINE_PX)
    continued = fill(weighted(excess, interior), interior, OUTLINE_PX)
    return mixed(continued, excess, subject)


def _match(first: np.ndarray, second: np.ndarray, flow: np.ndarray) -> np.ndarray:
    """Return how well (S, S) a flow explains the change between two textures, from 0 to 1."""
    first = fast_blur(first - GREY, NOISE_SIGMA_PX)
    second = warp(fast_blur(second - GREY, NOISE_SIGMA_PX), flow, sharp=True)
    product = fast_blur(first * second, MATCH_SIGMA_PX)
    energy = fast_blur(first**2 + second**2, MATCH_SIGMA_PX)
    return np.maximum(2 * product / (energy + FLAT_ENERGY), 0)


def _without_outliers(flow: np.ndarray, confidence: np.ndarray, exempt: np.ndarray) -> np.ndarray:
    """Replace a flow (G, G, 2) by that of its surroundings where it has no confidence (G, G), or is unlike them."""
    surroundings = np.median(flow[confidence >= confidence.max() / 2], axis=0)
    for _ in range(2):  # first against the whole frame, and then locally
        deviation = np.linalg.norm(flow - surroundings, axis=2) / OUTLIER_PX
        trust = np.maximum(confidence / (1 + deviation**4), exempt)
        total = fast_blur(weighted(flow, trust), SURROUNDINGS_SIGMA)
        surroundings = weighted(total, 1 / (fast_blur(trust, SURROUNDINGS_SIGMA) + MIN_TRUST))
    return mixed(surroundings, flow, trust)
