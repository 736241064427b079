"""An alpha matte of all of a person's hair, also beyond the head crop.

A colour model of this person's hair corrects the head parser's coarse mask.
"""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import crop_to_source, source_to_crop, transform
from tempcons.faces.head import Head
from tempcons.faces.masks.parsing import MASK_PX
from tempcons.faces.masks.wide_crop import HALF_SIDE, SIZE, WideCrop, area
from tempcons.faces.raster import silhouette
from tempcons.faces.tracking.mesh_tracking import TURNED
from tempcons.video.buffer import FrameBuffer

CERTAIN = 0.8  # probability from which the parser's hair is a sample of its colour
CONNECTED = 0.25  # probability down to which hair continues from the scalp
GAP = 17  # px between regions that still count as joined
MIN_AREA = 0.25  # square eye distances of certain hair; with less the person is bald
MIN_HEADWEAR_AREA = 1.3  # the parser is also unsure of a thin fringe of hair
MIN_CONFIDENCE = 0.6  # mean probability of what is marked as hair
BEARD = np.array([[x, y, z] for x in (-0.6, 0.6) for y in (1.2, 2.15) for z in (-0.1, 0.5)])  # in head coordinates
BINS, RANGES = (16, 20, 20), ((-3.2, 1.6), (-0.8, 1.2), (-1.2, 0.8))  # of log brightness, red/green and blue/green
BLACK = 10.0  # intensity that is added before a logarithm
MAX_COLOUR_ODDS = 4.0  # limit of the colour's log odds
BANDS = (7, 0.3), (31, 0.06)  # px around the parser's mask, and the probability of hair there


@dataclass(frozen=True)
class HairCrop:
    """An upright crop of head and shoulders, with the parser's hair."""

    quad: np.ndarray  # (4, 2) px of the frame
    probability: np.ndarray  # (SIZE, SIZE) float32; 0 outside the frame and where hair isn't connected to this head
    other: np.ndarray  # (SIZE, SIZE) float32: the probability of face, beard, skin or headwear
    headwear: np.ndarray  # (SIZE, SIZE) float32
    background: np.ndarray  # (SIZE, SIZE) float32
    bins: np.ndarray  # (SIZE, SIZE) flat index of each pixel's colour in a histogram of ``BINS``

    @classmethod
    def from_frame(cls, head: Head, frame: FrameBuffer) -> HairCrop:
        """Crop and parse the surroundings of a head."""
        wide = WideCrop.from_frame(head, frame)
        quad, masks = wide.quad, wide.masks
        # The head crop's masks are finer and averaged over time, but only the wide crop shows long hair whole.
        to_wide = source_to_crop(quad, SIZE) @ np.vstack([crop_to_source(head.quad, MASK_PX), [0, 0, 1]])
        interior = cv2.blur(np.pad(np.ones((MASK_PX - 24,) * 2, np.float32), 12), (17, 17))
        steady, weight = (cv2.warpAffine(one, to_wide, (SIZE, SIZE)) for one in (head.masks.hair, interior))
        probability = np.maximum(masks.hair + 0.3 * weight * (steady - masks.hair), weight * steady) * wide.in_frame
        to_crop = source_to_crop(quad, SIZE)
        scalp, mouth = transform(to_crop, head.pose.to_image(np.array([[0, -0.7, 0.6], [0, 1.0, 0.6]]))[:, :2])
        headwear = masks.headwear * (np.arange(SIZE) < mouth[1])[:, None] * wide.in_frame  # not a collar
        beard = cv2.blur(silhouette(transform(to_crop, head.pose.to_image(BEARD)[:, :2]), (SIZE, SIZE)), (7, 7))
        beard *= np.interp(abs(head.pose.view[0]), TURNED, (1, 0))  # in profile, long hair shows below the chin
        other = (masks.face + masks.skin + beard + headwear**3).clip(0, 1)  # black hair looks a little like a cap
        probability = _connected_to(probability * (1 - beard), masks.face, scalp)
        return cls(quad, probability, other, headwear, masks.background, _colour_bins(wide.pixels, head.light))

    @property
    def shows_hair(self) -> bool:
        """Whether there is enough certain hair to learn its colour from."""
        return area(self.probability > CERTAIN) > MIN_AREA and not self._looks_like_scarf

    @property
    def is_covered(self) -> bool:
        """Whether the person wears a hat, a hood or a headscarf."""
        return area(self.headwear > 0.5) > MIN_HEADWEAR_AREA or self._looks_like_scarf

    @property
    def _looks_like_scarf(self) -> bool:
        """Whether the parser marks much as hair without being sure of it, as it does on some headscarves."""
        marked = self.probability > CONNECTED
        return bool(area(marked) > MIN_HEADWEAR_AREA and self.probability[marked].mean() < MIN_CONFIDENCE)

    def colour_odds(self) -> np.ndarray:
        """Return the log odds, for each of the ``BINS``, that a colour is hair rather than what surrounds it."""
        hair = self.probability > CERTAIN
        near = cv2.dilate(hair.view(np.uint8), np.ones((41, 41), np.uint8)) > 0
        densities = [_density(self.bins[mask]) for mask in (hair, near & (self.probability < CONNECTED))]
        return np.log(densities[0] / densities[1]).clip(-MAX_COLOUR_ODDS, MAX_COLOUR_ODDS).astype(np.float32)

    def mask(self, colour_odds: np.ndarray) -> np.ndarray:
        """Return the probability of hair (SIZE, SIZE), given the parser and the person's :meth:`colour_odds`."""
        # The parser's hair ends early and has holes, so the colours decide in bands around it.
        narrow, wide = (
            prior * cv2.blur(cv2.dilate(self.probability, np.ones((width, width), np.uint8)), (width - 2, width - 2))
            for width, prior in BANDS
        )
        is_free = (1 - self.other) ** 2  # brows, shadows and hats often have the hair's colour
        prior = np.maximum(self.probability, is_free * np.maximum(narrow, wide * (1 - self.background))).clip(
            1e-4, 0.995
        )
        odds = prior / (1 - prior) * np.exp(colour_odds[self.bins])
        return odds / (1 + odds)


def hair_below_eyes(head: Head) -> float:
    """Return the area of hair below the eyes in the head crop, in square eye distances."""
    return area(head.masks.hair[int(head.in_masks[mesh.EYE_CORNERS, 1].mean().clip(0)) :] > 0.5)


def _connected_to(probability: np.ndarray, face: np.ndarray, scalp: np.ndarray) -> np.ndarray:
    """Keep the hair that is joined, also by way of the face, to certain hair near a point (2,) of the scalp."""
    _, labels = cv2.connectedComponents(
        cv2.dilate((probability + face > CONNECTED).view(np.uint8), np.ones((GAP, GAP), np.uint8))
    )
    rows, columns = np.nonzero(probability > CERTAIN)
    is_near = np.hypot(columns - scalp[0], rows - scalp[1]) < 1.6 * SIZE / (2 * HALF_SIDE)
    kept = np.isin(labels, np.unique(labels[rows[is_near], columns[is_near]]))
    return probability * cv2.blur(kept.astype(np.float32), (5, 5))


def _colour_bins(pixels: np.ndarray, light: np.ndarray) -> np.ndarray:
    """Quantise colours relative to the light (3,) on the face, so that a change of exposure moves none."""
    red, green, blue = cv2.split(np.log(pixels + np.float32(BLACK)))
    features = (red + green + blue) / 3 - np.log(light + BLACK).mean(), red - green, blue - green
    indices = [
        ((values - low) * (count / (high - low))).clip(0, count - 1).astype(np.intp)
        for values, count, (low, high) in zip(features, BINS, RANGES, strict=True)
    ]
    return np.ravel_multi_index(indices, BINS)


def _density(bins: np.ndarray) -> np.ndarray:
    """Return the smoothed histogram of flat indices (N,), with a floor for colours that don't occur."""
    counts = np.bincount(bins, minlength=np.prod(BINS)).reshape(BINS).astype(np.float64)
    for axis in range(3):
        counts += 0.4 * (np.roll(counts, 1, axis) + np.roll(counts, -1, axis))
    return (counts / max(counts.sum(), 1) + 1e-4).ravel()
