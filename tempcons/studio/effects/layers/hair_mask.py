"""An alpha matte of all of a person's hair, also beyond the head crop.

A colour model of this person's hair corrects the head parser's coarse mask.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache

import cv2
import numpy as np

from tempcons.faces import mesh
from tempcons.faces.crop import crop_to_source, source_to_crop, transform
from tempcons.faces.head import MASK_PX, Head
from tempcons.faces.masks.occlusion import opacity
from tempcons.faces.masks.wide_crop import HALF_SIDE, WideCrop, area
from tempcons.faces.mesh_tracking import TURNED
from tempcons.faces.raster import silhouette
from tempcons.video.buffer import FrameBuffer

CERTAIN = 0.7  # pixels with a higher probability of hair are used to learn the hair's colour
CONNECTED = 0.25  # pixels above this probability count as hair if they are connected to the scalp
GAP = 9  # regions up to this many px apart count as connected
MIN_AREA = 0.25  # a person with less certain hair than this, in square eye distances, counts as bald
MIN_HEADWEAR_AREA = 1.3  # minimum area of headwear in square eye distances; less may be a thin fringe of hair
MIN_CONFIDENCE = 0.6  # a large area of hair with a lower mean probability is taken for a headscarf
# The corners of a box around the beard, in head coordinates.
BEARD = np.array([[x, y, z] for x in (-0.6, 0.6) for y in (1.2, 2.15) for z in (-0.1, 0.5)])
# The colour histogram's bin counts and ranges, for the logarithms of brightness, red/green and blue/green.
BINS, RANGES = [16, 20, 20], [-3.2, 2.4, -0.8, 1.2, -1.2, 0.8]
BLACK = 10.0  # intensity that is added before a logarithm
MAX_COLOUR_ODDS = 55.0
REACH = 25  # width in px of the neighbourhood in which loose locks are followed


@dataclass(frozen=True)
class HairCrop:
    """The parser's hair on a wide crop. Masks are (MASK_PX, MASK_PX) float32."""

    quad: np.ndarray  # (4, 2) the crop's corners in frame pixels
    probability: np.ndarray  # probability of hair; 0 outside the frame, and for hair not connected to this head
    nearby: np.ndarray  # a low probability around the hair, because the parser's mask is too small and has holes
    reach: np.ndarray  # where a loose lock can be: near the hair, and not on skin or an object
    surroundings: np.ndarray  # background, clothes and objects, clear of the head
    headwear: np.ndarray

    @classmethod
    def from_frame(cls, head: Head, frame: FrameBuffer) -> HairCrop:
        """Crop and parse the surroundings of a head."""
        return cls.from_wide_crop(head, WideCrop.from_frame(head, frame))

    @classmethod
    def from_wide_crop(cls, head: Head, wide: WideCrop) -> HairCrop:
        """Find a head's own hair in its parsed surroundings."""
        masks = wide.masks
        to_crop = source_to_crop(wide.quad, MASK_PX)
        # The head crop's masks are finer and averaged over time, but only the wide crop shows long hair whole.
        to_wide = to_crop @ np.vstack([crop_to_source(head.quad, MASK_PX), [0, 0, 1]])
        head_masks = cv2.merge([*head.masks[:3], _interior()])
        face, hair, occluder, weight = cv2.split(cv2.warpAffine(head_masks, to_wide, (MASK_PX, MASK_PX)))
        probability = np.maximum(masks.hair + 0.6 * weight * (hair - masks.hair), weight * hair) * wide.in_frame
        scalp, mouth = transform(to_crop, head.pose.to_image(np.array([[0, -0.7, 0.6], [0, 1.0, 0.6]]))[:, :2])
        # Headwear below the mouth is a collar, and is ignored.
        headwear = masks.headwear * (np.arange(MASK_PX) < mouth[1])[:, None] * wide.in_frame
        beard = cv2.blur(silhouette(transform(to_crop, head.pose.to_image(BEARD)[:, :2]), face.shape), (3, 3))
        beard *= np.interp(abs(head.pose.view[0]), TURNED, (1, 0))  # in profile, long hair shows below the chin
        is_open = (1 - beard) * (1 - face * face) * (1 - opacity(2 * masks.occluder + occluder))
        own = 1 if head.foreign is None else 1 - head.foreign
        is_open *= own
        # In the open background and next to an object, a trace of hair is more likely a dark line or a handle.
        doubt = (np.square(masks.background**2) + 4 * cv2.blur(masks.occluder, (GAP, GAP))).clip(0, 1)
        probability *= 1 - doubt * (1 - opacity(probability))
        probability = _connected_to(probability * is_open, face, scalp)
        # Brows, shadows and hats often have the hair's colour. Black hair looks a little like a cap.
        is_free = is_open * (1 - face - masks.skin**2 - headwear**2).clip(0, 1) ** 2
        nearby = 0.3 * is_free * (1 - doubt) * _spread(probability**2, 5)
        hanging = cv2.dilate(opacity(probability), np.ones((2 * GAP, 1), np.uint8), anchor=(0, 2 * GAP - 1))
        reach = is_free * _spread(hanging, REACH)
        surroundings = 1 - _spread(opacity(probability + face + masks.skin), GAP) * (1 - opacity(masks.occluder))
        return cls(wide.quad, probability, nearby, reach, surroundings * own, headwear)

    @property
    def maps(self) -> np.ndarray:
        """The masks (MASK_PX, MASK_PX, 4) that :func:`hair_posterior` needs."""
        return cv2.merge([self.probability, self.nearby, self.reach, self.surroundings])

    @property
    def shows_hair(self) -> bool:
        """Whether there is enough certain hair to learn its colour from."""
        return area(self.probability > CERTAIN, HALF_SIDE) > MIN_AREA and not self._looks_like_scarf

    @property
    def is_covered(self) -> bool:
        """Whether the person wears a hat, a hood or a headscarf."""
        return area(self.headwear > 0.5, HALF_SIDE) > MIN_HEADWEAR_AREA or self._looks_like_scarf

    @property
    def _looks_like_scarf(self) -> bool:
        """Whether the parser marks much as hair without being sure of it, as it does on some headscarves."""
        marked = self.probability > CONNECTED
        return bool(area(marked, HALF_SIDE) > MIN_HEADWEAR_AREA and self.probability[marked].mean() < MIN_CONFIDENCE)


def colour_odds(pixels: np.ndarray, light: np.ndarray, probability: np.ndarray) -> np.ndarray:
    """Return the odds, for each of the ``BINS``, that a colour is hair rather than what surrounds it.

    Args:
        pixels, probability: (h, w, 3) uint8 around the hair, and the parser's hair (h, w) in them.
        light: (3,) the light on the face.
    """
    bins = _colour_bins(pixels, light)
    odds = _density(bins[probability > CERTAIN]) / _density(bins[probability < CONNECTED])
    return odds.clip(1 / MAX_COLOUR_ODDS, MAX_COLOUR_ODDS)


def hair_posterior(
    pixels: np.ndarray, light: np.ndarray, maps: Sequence[np.ndarray], odds: np.ndarray
) -> tuple[np.ndarray, np.ndarray]:
    """Return the probability of hair (h, w), and where single strands beyond it can be told by their colour.

    Args:
        maps: the :attr:`HairCrop.maps` of the pixels, each (h, w).
        odds: the person's :func:`colour_odds`.
    """
    probability, nearby, reach, surroundings = maps
    odds = odds.take(_colour_bins(pixels, light))
    is_alike = np.square(odds) / (np.square(odds) + 4)
    # The colour overrules the parser only where it isn't also found in the surroundings: a dark shirt, a gap, a fold.
    false_positives = np.square(is_alike * surroundings)
    for _ in range(2):
        false_positives = cv2.blur(false_positives, (2 * REACH + 1,) * 2)
    trust = 1 / (1 + np.square(false_positives / 1e-3))
    prior = np.maximum(probability * np.maximum(trust, (2 * probability).clip(0, 1)), trust * nearby)
    evidence = prior * np.minimum(odds, 1 + MAX_COLOUR_ODDS * np.maximum(trust, prior**2))
    mass = evidence / (evidence + 1.005 - prior)
    # A loose lock is thinner than the parser's pixels, and gets at most a trace of its probability.
    locks = trust * opacity(2 * reach) * cv2.morphologyEx(is_alike, cv2.MORPH_TOPHAT, np.ones((GAP, GAP), np.uint8))
    seeds = np.maximum(mass * opacity(probability), locks * (50 * probability).clip(0, 1))
    return _reconstruct(seeds, np.maximum(mass, locks)), trust * reach


def _reconstruct(seeds: np.ndarray, mask: np.ndarray) -> np.ndarray:
    """Keep the parts of a mask (h, w) in [0, 1] that a short path joins to the seeds, by geodesic dilation."""
    seeds = cv2.convertScaleAbs(seeds, alpha=255)
    mask = cv2.convertScaleAbs(mask, alpha=255)
    square = np.ones((3, 3), np.uint8)
    for _ in range(REACH):
        dilated = np.minimum(cv2.dilate(seeds, square), mask)
        if np.array_equal(seeds, dilated):
            break
        seeds = dilated
    return seeds * np.float32(1 / 255)


def _spread(mask: np.ndarray, width: int) -> np.ndarray:
    """Dilate a mask by a square of ``width`` px, with a soft edge."""
    return cv2.blur(cv2.dilate(mask, np.ones((width, width), np.uint8)), (3, 3))


@cache
def _interior() -> np.ndarray:
    """Return the weight of a head crop's masks, which falls towards its border."""
    return cv2.blur(np.pad(np.ones((MASK_PX - 16,) * 2, np.float32), 8), (13, 13))


def hair_below_eyes(head: Head) -> float:
    """Return the area of hair below the eyes in the head crop, in square eye distances."""
    row = int(head.in_masks[mesh.EYE_CORNERS, 1].mean().clip(0))
    return area(head.masks.hair[row:] > 0.5)


def _connected_to(probability: np.ndarray, face: np.ndarray, scalp: np.ndarray) -> np.ndarray:
    """Keep the hair that is joined, also by way of the face, to certain hair near a point (2,) of the scalp."""
    joined = cv2.dilate((probability + face > CONNECTED).view(np.uint8), np.ones((GAP, GAP), np.uint8))
    count, labels = cv2.connectedComponents(joined)
    rows, columns = np.nonzero(probability > CERTAIN)
    is_near = np.hypot(columns - scalp[0], rows - scalp[1]) < 1.6 * MASK_PX / (2 * HALF_SIDE)
    kept = (np.bincount(labels[rows, columns][is_near], minlength=count) > 0).take(labels.astype(np.intp))
    return probability * cv2.blur(kept.astype(np.float32), (3, 3))


def _colour_bins(pixels: np.ndarray, light: np.ndarray) -> np.ndarray:
    """Quantise colours relative to the light (3,) on the face, so that the bins don't depend on the exposure."""
    low, high = np.reshape(RANGES, (3, 2)).T
    offsets = low + np.array([np.log(light + BLACK).mean(), 0, 0])
    matrix = np.column_stack([[[1 / 3] * 3, [1, -1, 0], [0, -1, 1]], -offsets]) * (BINS / (high - low))[:, None]
    features = cv2.transform(cv2.LUT(pixels, np.log(np.arange(256, dtype=np.float32) + BLACK)), matrix)
    indices = [
        values.clip(0, count - 1).astype(np.int32) for values, count in zip(cv2.split(features), BINS, strict=True)
    ]
    return ((indices[0] * BINS[1] + indices[1]) * BINS[2] + indices[2]).astype(np.intp)


def _density(bins: np.ndarray) -> np.ndarray:
    """Return the smoothed histogram of flat indices (N,), with a floor for colours that don't occur."""
    counts = np.bincount(bins, minlength=np.prod(BINS)).reshape(BINS).astype(np.float32)
    for axis in range(3):
        counts += 0.4 * (np.roll(counts, 1, axis) + np.roll(counts, -1, axis))
    return (counts / max(float(counts.sum()), 1) + 1e-4).ravel()
