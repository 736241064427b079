"""An alpha matte of all of a person's hair, also beyond the head crop.

The head parser is fully convolutional, so it runs on a wider crop at the scale that it was trained on. A colour model
of this person's hair corrects its coarse mask, and a guided filter moves the mask's edge onto the strands.
"""

from __future__ import annotations

from dataclasses import dataclass

import cv2
import numpy as np

from tempcons.faces import parsing
from tempcons.faces.crop import corners, crop_to_source, side_px, source_to_crop, transform
from tempcons.faces.head import Head
from tempcons.faces.mesh_tracking import CROP_HALF_SIDE
from tempcons.faces.parsing import MASK_PX
from tempcons.video.buffer import FrameBuffer

SIZE = 224  # px of the wide crop
HALF_SIDE = CROP_HALF_SIDE * SIZE / MASK_PX  # eye distances
DROP = 0.8  # eye distances by which the wide crop lies lower than the head crop, as hair hangs down
CERTAIN = 0.8  # probability from which the parser's hair is a sample of its colour
CONNECTED = 0.25  # probability down to which hair continues from the scalp
MIN_AREA = 0.25  # square eye distances of certain hair; with less the person is bald
MIN_HEADWEAR_AREA = 1.5  # the parser is also unsure of a thin fringe of hair
MIN_CONFIDENCE = 0.6  # mean probability; it was 0.61 to 0.83 on twelve people's hair, and 0.48 and 0.57 on headwear
BINS, RANGES = (16, 20, 20), ((-3.2, 1.6), (-0.8, 1.2), (-1.2, 0.8))  # of log brightness, red/green and blue/green
BLACK = 10.0  # intensity that is added before a logarithm
MAX_COLOUR_ODDS = 4.0  # limit of the colour's log odds
BANDS = (7, 0.3), (31, 0.06)  # px around the parser's mask, and the probability of hair there


@dataclass(frozen=True)
class HairCrop:
    """An upright crop of head and shoulders, with the parser's hair."""

    quad: np.ndarray  # (4, 2) px of the frame
    pixels: np.ndarray  # (SIZE, SIZE, 3) uint8
    probability: np.ndarray  # (SIZE, SIZE) float32; 0 outside the frame and where hair isn't connected to this head
    face: np.ndarray  # (SIZE, SIZE) float32: the probability of the face
    bins: np.ndarray  # (SIZE, SIZE) flat index of each pixel's colour in a histogram of ``BINS``

    @classmethod
    def from_frame(cls, head: Head, frame: FrameBuffer) -> HairCrop:
        """Crop and parse the surroundings of a head."""
        scale = head.pose.scale
        quad = corners(head.quad.mean(0) + np.array([0, DROP * scale]), np.array([HALF_SIDE * scale, 0]))
        pixels, in_frame = _read_crop(frame, quad)
        face, wide, _, _ = cv2.split(parsing.parse(parsing.load_parser(SIZE), pixels))
        # The head crop's masks are averaged over time, so they take over where they exist.
        to_wide = source_to_crop(quad, SIZE) @ np.vstack([crop_to_source(head.quad, MASK_PX), [0, 0, 1]])
        interior = cv2.blur(np.pad(np.ones((MASK_PX - 24,) * 2, np.float32), 12), (17, 17))
        steady, weight = (cv2.warpAffine(one, to_wide, (SIZE, SIZE)) for one in (head.masks.hair, interior))
        probability = (wide + 0.5 * weight * (steady - wide)) * in_frame
        scalp = transform(source_to_crop(quad, SIZE), head.pose.to_image(np.array([[0, -0.7, 0.6]]))[:, :2])[0]
        return cls(quad, pixels, _connected_to(probability, scalp), face, _colour_bins(pixels, head.light))

    @property
    def shows_hair(self) -> bool:
        """Whether there is enough certain hair to learn its colour from, and it doesn't look like headwear."""
        return _area(self.probability > CERTAIN) > MIN_AREA and not self.is_covered

    @property
    def is_covered(self) -> bool:
        """Whether the parser marks much as hair without being sure of it, as it does on hats and headscarves."""
        marked = self.probability > CONNECTED
        return bool(_area(marked) > MIN_HEADWEAR_AREA and self.probability[marked].mean() < MIN_CONFIDENCE)

    def colour_odds(self) -> np.ndarray:
        """Return the log odds, for each of the ``BINS``, that a colour is hair rather than what surrounds it."""
        hair = self.probability > CERTAIN
        near = cv2.dilate(hair.view(np.uint8), np.ones((41, 41), np.uint8)) > 0
        densities = [_density(self.bins[mask]) for mask in (hair, near & (self.probability < CONNECTED))]
        return np.log(densities[0] / densities[1]).clip(-MAX_COLOUR_ODDS, MAX_COLOUR_ODDS).astype(np.float32)

    def mask(self, colour_odds: np.ndarray) -> np.ndarray:
        """Return the probability of hair (SIZE, SIZE), given the parser and the person's :meth:`colour_odds`."""
        # The parser's hair ends early and has holes, so the colours decide in bands around it.
        bands = [
            prior * cv2.blur(cv2.dilate(self.probability, np.ones((width, width), np.uint8)), (width - 2, width - 2))
            for width, prior in BANDS
        ]
        off_face = (1 - self.face) ** 2  # brows and eyes often have the hair's colour
        prior = np.maximum(self.probability, off_face * np.maximum(*bands)).clip(1e-4, 0.995)
        odds = prior / (1 - prior) * np.exp(colour_odds[self.bins])
        return odds / (1 + odds)


def hair_below_eyes(head: Head) -> float:
    """Return the area of hair in the lower half of the head crop, in square eye distances."""
    return _area(head.masks.hair[MASK_PX // 2 :] > 0.5)


def _area(mask: np.ndarray) -> float:
    """Return the area of a mask at the parser's scale, in square eye distances."""
    return float(mask.sum() * (2 * HALF_SIDE / SIZE) ** 2)


def _read_crop(frame: FrameBuffer, quad: np.ndarray) -> tuple[np.ndarray, np.ndarray]:
    """Return the pixels (SIZE, SIZE, 3) at an upright quad, and a mask (SIZE, SIZE) of those inside the frame."""
    size = np.array(frame.size[::-1])
    step = int(np.clip(np.rint(side_px(quad) / SIZE), 1, size.min()))
    low = quad.min(0).clip(0, size - step).astype(int)
    high = np.ceil(quad.max(0)).clip(low + step, size).astype(int)
    image = frame.read((slice(low[1], high[1]), slice(low[0], high[0])), step)
    matrix = source_to_crop((quad - low + 0.5) / step - 0.5, SIZE)
    pixels = cv2.warpAffine(image, matrix, (SIZE, SIZE), borderMode=cv2.BORDER_REPLICATE)
    in_frame = cv2.warpAffine(np.ones(image.shape[:2], np.float32), matrix, (SIZE, SIZE))
    return pixels, cv2.dilate(in_frame, np.ones((7, 7), np.uint8))


def _connected_to(probability: np.ndarray, scalp: np.ndarray) -> np.ndarray:
    """Keep the regions of a mask that have certain hair within 1.6 eye distances of a point (2,)."""
    _, labels = cv2.connectedComponents((probability > CONNECTED).view(np.uint8))
    rows, columns = np.nonzero(probability > CERTAIN)
    is_near = np.hypot(columns - scalp[0], rows - scalp[1]) < 1.6 * SIZE / (2 * HALF_SIDE)
    kept = np.isin(labels, np.unique(labels[rows[is_near], columns[is_near]]))
    return probability * cv2.blur(cv2.dilate(kept.astype(np.float32), np.ones((7, 7), np.uint8)), (5, 5))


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
