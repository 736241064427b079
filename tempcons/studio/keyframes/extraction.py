"""Extract a picture's paint: the difference to its frame that scaling, compression and recolouring can't explain.

Images are (H, W, 3) float32 intensities from 0 to 255, on one grid.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.base.arrays import blur, channel_max
from tempcons.compositing.image_ops import disc, gray, ramp

SAMPLES = 20_000  # pixels that the colour map is fitted on
IRLS_ITERATIONS = 8  # iterations of the colour map's robust fit
RIDGE = 1e-3  # the weight that pulls the colour map towards the identity
COLOUR_BIN = 24  # the width in intensities of the histogram bins that balance the colours
CLIP_MARGIN = 2  # an intensity this close to 0 or 255 may be clipped
BLURS_PX = 0.0, 0.5, 0.7, 1.0, 1.4, 2.0, 2.8  # candidates for the picture's blur relative to its frame
WEAK, STRONG = 2.5, 5.0  # hysteresis thresholds, in multiples of the median noise
MIN_NOISE = 0.4  # the noise of rounding to 8 bits
STROKE_BLUR_PX = 0.7  # blur at which strokes are detected
WASH_BLUR = 0.04  # blur at which washes such as blush are detected, in eye distances
# Where the skin has no detail to tell the opacity, paint is assumed to turn opaque over this range of its change,
# relative to the skin's brightness.
OPACITY_RAMP = 0.15, 0.5
DETAIL_BLUR = 0.03  # blur that separates fine detail, in eye distances
DETAIL_WINDOW = 0.035  # window over which detail is compared, in eye distances
PRIOR_CONTRAST = 0.015  # relative contrast at which detail weighs as much as the ``OPACITY_RAMP`` prior


class PaintFilm(NamedTuple):
    """A model of paint: ``painted = transmission * frame + colour``; both fields are (H, W, 3) float32."""

    transmission: np.ndarray  # the fraction of the frame that shows through, in [0, 1]
    colour: np.ndarray  # the intensity that the paint adds, 0 or more

    @classmethod
    def of_layer(cls, layer: np.ndarray) -> PaintFilm:
        """Convert an RGBA layer (H, W, 4) with premultiplied alpha."""
        return cls(np.repeat(1 - layer[..., 3:] / 255, 3, axis=2), np.ascontiguousarray(layer[..., :3]))

    def over(self, frame: np.ndarray) -> np.ndarray:
        """Composite the paint over a frame."""
        return self.transmission * frame + self.colour


def fit_colours(picture: np.ndarray, frame: np.ndarray, is_face: np.ndarray, valid: np.ndarray) -> np.ndarray:
    """Fit the matrix (7, 3) for :func:`recolour`, which undoes a global colour change of the picture.

    The fit uses Tukey's weights, within the mask ``valid`` (H, W). It starts on one side of the mask ``is_face``, the
    less changed one, so that neither make-up on the whole face nor a new background is mistaken for a colour change.
    """
    stride = max(1, is_face.size // SAMPLES) | 1
    source = blur(picture, 2).reshape(-1, 3)[::stride]
    target = blur(frame, 2).reshape(-1, 3)[::stride]
    terms = _polynomial_terms(source).astype(np.float64)
    change = target - source
    outside = (~is_face & valid).ravel()[::stride]
    face = (is_face & valid).ravel()[::stride]
    sizes = [np.percentile(np.abs(change[side]).max(1), 70) if side.any() else np.inf for side in (outside, face)]
    is_seed = face if sizes[0] > 2 * sizes[1] + 4 else outside
    # Balance the colours, or a plain background would outweigh the skin of neck and ears. Ignore clipped colours.
    bins = (target // COLOUR_BIN).astype(int) @ [1, 256, 256**2]
    _, index, counts = np.unique(bins, return_inverse=True, return_counts=True)
    is_clipped = (np.abs(source - 127.5) > 127.5 - CLIP_MARGIN) & (np.abs(change) > CLIP_MARGIN)
    prior = ((outside | face) & ~is_clipped.any(1)) / np.maximum(counts[index], SAMPLES / 200)
    matrix = np.zeros((7, 3))
    for iteration in range(IRLS_ITERATIONS if prior[is_seed].any() else 0):
        errors = np.linalg.norm(terms @ matrix - change, axis=1)
        typical = np.quantile(errors[is_seed], 0.5, weights=prior[is_seed], method="inverted_cdf")
        tukey = (1 - (errors / (4 * typical + 1)) ** 2).clip(0) ** 2
        weights = prior * (is_seed | (iteration >= IRLS_ITERATIONS // 2)) * tukey
        weighted = terms.T * (weights / weights.sum())
        matrix = np.linalg.solve(weighted @ terms + RIDGE * np.eye(7), weighted @ change)
    return matrix.astype(np.float32)


def recolour(picture: np.ndarray, matrix: np.ndarray) -> np.ndarray:
    """Map a picture to its frame's colours with a matrix from :func:`fit_colours`."""
    return (picture + _polynomial_terms(picture) @ matrix).clip(0, 255)


def _polynomial_terms(colours: np.ndarray) -> np.ndarray:
    centred = colours / 128 - 1
    return np.concatenate([centred, centred**2, np.ones_like(centred[..., :1])], axis=-1)


def extract(picture: np.ndarray, frame: np.ndarray, scale: float, valid: np.ndarray) -> PaintFilm:
    """Extract the paint of a picture whose face has ``scale`` px per eye distance, within the mask ``valid``."""
    if not valid.any():
        return PaintFilm(np.ones_like(frame), np.zeros_like(frame))
    blurred = (blur(frame, sigma) if sigma else frame for sigma in BLURS_PX)
    frame = min(blurred, key=lambda image: float(np.minimum(cv2.absdiff(image, picture), 12)[valid].mean()))
    change = (picture - frame) * valid[..., None]
    edges = cv2.morphologyEx(blur(frame, STROKE_BLUR_PX), cv2.MORPH_GRADIENT, np.ones((5, 5))).max(2)
    is_stroke = _significant_change(blur(change, STROKE_BLUR_PX), edges, valid)
    strokes = blur(cv2.dilate(is_stroke, disc(3)), STROKE_BLUR_PX)[..., None]
    residual = blur(change * (1 - strokes), WASH_BLUR * scale)
    washes = blur(_significant_change(residual, blur(edges, WASH_BLUR * scale), valid), WASH_BLUR * scale)[..., None]
    painted = (frame + strokes * change + (1 - strokes) * washes * residual).clip(0)
    max_transmission = (painted + 1e-3) / (frame + 1e-3)
    transmission = np.minimum(_estimate_transmission(painted, frame, scale)[..., None], max_transmission)
    return PaintFilm(transmission, (painted - transmission * frame).clip(0))


def _significant_change(change: np.ndarray, edges: np.ndarray, valid: np.ndarray) -> np.ndarray:
    """Return a 0/1 mask (H, W) of the changes that exceed the noise, by hysteresis thresholding.

    The noise is estimated as a constant plus a term that grows with ``edges``.
    """
    magnitude = channel_max(np.abs(change))
    flat, steep = np.percentile(edges[valid], [60, 90])
    noise_per_edge = np.median((magnitude / (edges + 1))[valid & (edges >= steep)])
    noise = max(MIN_NOISE, np.median(magnitude[valid & (edges <= flat)])) + edges * noise_per_edge
    count, labels = cv2.connectedComponents((magnitude > WEAK * noise).view(np.uint8))
    return (np.bincount(labels[magnitude > STRONG * noise], minlength=count) > 2)[labels].astype(np.float32)


def _estimate_transmission(painted: np.ndarray, frame: np.ndarray, scale: float) -> np.ndarray:
    """Estimate how much of the frame's detail shows through the paint, (H, W), by local regression.

    A mole that is painted over also gives 0 around it, so it stays covered when the mesh is a pixel off.
    """
    light = blur(gray(frame), DETAIL_BLUR * scale) + 10
    change = channel_max(np.abs(painted - frame))
    prior = 1 - ramp(change / light, OPACITY_RAMP)
    new = (gray(painted) - blur(gray(painted), DETAIL_BLUR * scale)) / light
    old = (gray(frame) - blur(gray(frame), DETAIL_BLUR * scale)) / light
    covariance = blur(old * new, DETAIL_WINDOW * scale)
    variance = blur(old * old, DETAIL_WINDOW * scale)
    # The regression is unreliable at the paint's own edges.
    prior_weight = PRIOR_CONTRAST**2 + (blur(new**2, DETAIL_WINDOW * scale) - variance).clip(0)
    is_painted = cv2.dilate((change > 1).astype(np.float32), disc(2 * round(DETAIL_WINDOW * scale) + 1))
    return 1 - blur(is_painted, 1) * (1 - ((covariance + prior_weight * prior) / (variance + prior_weight)).clip(0, 1))
