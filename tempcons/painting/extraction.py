"""The paint in a picture: what differs from its frame by more than scaling, compression and recolouring explain.

Images are (H, W, 3) float32 intensities from 0 to 255, on one grid.
"""

from typing import NamedTuple

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, disc, gray, ramp

SAMPLES, FITS, RIDGE = 20_000, 8, 1e-4  # of the colour map; weight of the identity in it
COLOUR_BIN, CLIPPED = 24, 2  # intensities
SOFTNESS_PX = 0.0, 0.5, 0.7, 1.0, 1.4, 2.0, 2.8  # blurs that a picture may have against its frame
WEAK, STRONG = 2.5, 5.0  # times the median noise: all of a mark is above the first, and some of it above the second
LEAST_NOISE = 0.4  # of rounding
FINE_PX, BROAD = 0.7, 0.04  # blurs at which paint is looked for: strokes; blush, in eye distances
OPAQUE = 0.15, 0.5  # relative changes between which paint is taken to be opaque, unless the skin's detail tells
DETAIL, PATCH = 0.03, 0.035  # eye distances: blur below which structure is detail; over which it is compared
FAINT = 0.015  # relative contrast of detail that tells as much as ``OPAQUE``


class PaintFilm(NamedTuple):
    """``painted = transmission * frame + colour``; both are (H, W, 3) float32."""

    transmission: np.ndarray  # in [0, 1]
    colour: np.ndarray  # 0 or more

    @classmethod
    def of_layer(cls, layer: np.ndarray) -> "PaintFilm":
        """Of (H, W, 4) intensities whose colours are multiplied by their alpha."""
        return cls(np.repeat(1 - layer[..., 3:] / 255, 3, axis=2), np.ascontiguousarray(layer[..., :3]))

    def over(self, frame: np.ndarray) -> np.ndarray:
        """The painted frame."""
        return self.transmission * frame + self.colour


def fit_colours(picture: np.ndarray, frame: np.ndarray, is_face: np.ndarray) -> np.ndarray:
    """(7, 3) for :func:`recolour`: the map that undoes a change of all of a picture's colours.

    It is fitted with Tukey's weights beside the face (H, W) first, so that make-up on all of it is no recolouring.
    """
    stride = max(1, is_face.size // SAMPLES) | 1
    own, target = (blur(image, 2).reshape(-1, 3)[::stride] for image in (picture, frame))
    terms, change, is_beside = _terms(own).astype(np.float64), target - own, ~is_face.ravel()[::stride]
    # A plain background must not outvote the little skin of neck and ears; clipped colours say nothing.
    bins = (target // COLOUR_BIN).astype(int) @ [1, 256, 256**2]
    _, index, counts = np.unique(bins, return_inverse=True, return_counts=True)
    prior = ((own > CLIPPED) & (own < 255 - CLIPPED)).all(1) / np.maximum(counts[index], SAMPLES / 200)
    matrix = np.zeros((7, 3))
    for fit in range(FITS if prior[is_beside].any() else 0):
        errors = np.linalg.norm(terms @ matrix - change, axis=1)
        typical = np.percentile(errors[is_beside], 60, weights=prior[is_beside], method="inverted_cdf")
        weights = prior * (is_beside | (fit >= FITS // 2)) * (1 - (errors / (4 * typical + 1)) ** 2).clip(0) ** 2
        weighted = terms.T * (weights / weights.sum())
        matrix = np.linalg.solve(weighted @ terms + RIDGE * np.eye(7), weighted @ change)
    return matrix.astype(np.float32)


def recolour(picture: np.ndarray, matrix: np.ndarray) -> np.ndarray:
    """A picture in its frame's colours."""
    return (picture + _terms(picture) @ matrix).clip(0, 255)


def _terms(colours: np.ndarray) -> np.ndarray:
    centred = colours / 128 - 1
    return np.concatenate([centred, centred**2, np.ones_like(centred[..., :1])], axis=-1)


def extract(picture: np.ndarray, frame: np.ndarray, scale: float) -> PaintFilm:
    """The paint of a picture on a face of ``scale`` px per eye distance."""
    softer = (blur(frame, sigma) if sigma else frame for sigma in SOFTNESS_PX)
    frame = min(softer, key=lambda image: float(np.minimum(cv2.absdiff(image, picture), 12).mean()))
    change = picture - frame
    edges = cv2.morphologyEx(blur(frame, FINE_PX), cv2.MORPH_GRADIENT, np.ones((5, 5))).max(2)
    strokes = blur(cv2.dilate(_significant(blur(change, FINE_PX), edges), disc(3)), FINE_PX)[..., None]
    rest = blur(change * (1 - strokes), BROAD * scale)
    washes = blur(_significant(rest, blur(edges, BROAD * scale)), BROAD * scale)[..., None]
    painted = (frame + strokes * change + (1 - strokes) * washes * rest).clip(0)
    transmission = np.minimum(_transmission(painted, frame, scale)[..., None], (painted + 1e-3) / (frame + 1e-3))
    return PaintFilm(transmission, (painted - transmission * frame).clip(0))


def _significant(change: np.ndarray, edges: np.ndarray) -> np.ndarray:
    """(H, W) 0 or 1, by hysteresis. The noise is measured: a constant, and a part that grows with the ``edges``."""
    size, (flat, steep) = np.abs(change).max(2), np.percentile(edges, [60, 90])
    noise = max(LEAST_NOISE, np.median(size[edges <= flat])) + edges * np.median((size / (edges + 1))[edges >= steep])
    count, labels = cv2.connectedComponents((size > WEAK * noise).view(np.uint8))
    return (np.bincount(labels[size > STRONG * noise], minlength=count) > 2)[labels].astype(np.float32)


def _transmission(painted: np.ndarray, frame: np.ndarray, scale: float) -> np.ndarray:
    """(H, W) how much of the frame's detail shows through, by local regression.

    A mole that is painted over gives 0 around it too, so it stays hidden where the mesh is a pixel off.
    """
    light = blur(gray(frame), DETAIL * scale) + 10
    prior = 1 - ramp(np.abs(painted - frame).max(2) / light, OPAQUE)
    new, old = ((gray(image) - blur(gray(image), DETAIL * scale)) / light for image in (painted, frame))
    shared, total = (blur(old * one, PATCH * scale) for one in (new, old))
    # At the paint's own edges the regression says nothing.
    doubt = FAINT**2 + (blur(new**2, PATCH * scale) - total).clip(0)
    is_painted = cv2.dilate((np.abs(painted - frame).max(2) > 1).astype(np.float32), disc(2 * round(PATCH * scale) + 1))
    return 1 - blur(is_painted, 1) * (1 - ((shared + doubt * prior) / (total + doubt)).clip(0, 1))
