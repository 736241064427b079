"""Masks of face, hair, occluders and glasses in head crops, from the head parser."""

from functools import cache
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.networks.head_parser_lite import SIZE, to_tflite
from tempcons.networks.lite import LiteNetwork
from tempcons.weights.arrays import asset_path, load_arrays

WEIGHTS, MASK_PX = "parser", SIZE
GLASSES = 0.004  # of the crop that rims cover; in 21 clips thin ones had 0.006, and faces without any 0.0035 at most
MEAN, DEVIATION = np.array([0.485, 0.456, 0.406]), np.array([0.229, 0.224, 0.225])  # of ImageNet's colours


class Masks(NamedTuple):
    """Probabilities (MASK_PX, MASK_PX) float32 of the parser's classes."""

    face: np.ndarray  # where it is visible
    hair: np.ndarray
    occluder: np.ndarray  # a hand or an object; known only on the face and next to it
    glasses: np.ndarray  # rims and arms of the person's own

    @property
    def shows_glasses(self) -> bool:
        """Whether the person wears some."""
        return bool(self.glasses.mean() > GLASSES)


def load_parser() -> LiteNetwork:
    """The parser that comes with the package, loaded once."""
    return _load(asset_path(WEIGHTS))


@cache
def _load(path: Path) -> LiteNetwork:
    return LiteNetwork(to_tflite(load_arrays(path)))


def parse(parser: LiteNetwork, crop: np.ndarray) -> np.ndarray:
    """(S, S, 4) probabilities, in the order of :class:`Masks`, of a head crop (S, S, 3) uint8 of side ``MASK_PX``."""
    normalise = np.column_stack([np.diag(1 / (255 * DEVIATION)), -MEAN / DEVIATION])
    return parser(cv2.transform(crop.astype(np.float32), normalise))[0]
