"""Masks of the parts of a head and its surroundings, from the head parser."""

from functools import cache
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.networks.head_parser_lite import SIZE, to_tflite
from tempcons.networks.lite import LiteNetwork
from tempcons.weights.arrays import asset_path, load_arrays

WEIGHTS, MASK_PX = "parser", SIZE
# Minimum fraction of the crop that is covered by rims. In 21 clips, thin rims covered 0.006, and faces without
# glasses scored at most 0.0035.
MIN_GLASSES_FRACTION = 0.004
MEAN, STD = np.array([0.485, 0.456, 0.406]), np.array([0.229, 0.224, 0.225])  # ImageNet's statistics


class Masks(NamedTuple):
    """Probabilities (MASK_PX, MASK_PX) float32 of the parser's first classes, which are tracked over time."""

    face: np.ndarray  # its visible part
    hair: np.ndarray
    occluder: np.ndarray  # a hand or an object; known only on the face and next to it
    glasses: np.ndarray  # rims and arms of the person's own glasses

    @property
    def shows_glasses(self) -> bool:
        """Whether the person wears glasses."""
        return bool(self.glasses.mean() > MIN_GLASSES_FRACTION)


class WideMasks(NamedTuple):
    """Probabilities (S, S) float32 of all of the parser's classes."""

    face: np.ndarray
    hair: np.ndarray
    occluder: np.ndarray
    glasses: np.ndarray
    skin: np.ndarray  # outside the face mesh: the upper forehead, ears, neck and hands
    headwear: np.ndarray
    background: np.ndarray


def load_parser(classes: int = len(Masks._fields), side: int = MASK_PX) -> LiteNetwork:
    """Load the packaged parser with its first ``classes``, for crops of ``side`` px (16, 32, ...); it is cached."""
    return _load(asset_path(WEIGHTS), classes, side)


@cache
def _load(path: Path, classes: int, side: int) -> LiteNetwork:
    state = load_arrays(path)
    output = {name: state[name][:classes] for name in ("output.weight", "output.bias")}
    return LiteNetwork(to_tflite(state | output, side))


def parse(parser: LiteNetwork, crop: np.ndarray) -> np.ndarray:
    """Predict probabilities (MASK_PX, MASK_PX, C), ordered as in :class:`WideMasks`, for a uint8 crop."""
    normalise = np.column_stack([np.diag(1 / (255 * STD)), -MEAN / STD])
    return parser(cv2.transform(crop.astype(np.float32), normalise))[0]


def background_mask(crop: np.ndarray) -> np.ndarray:
    """Return the probability (MASK_PX, MASK_PX) of background in a uint8 head crop of that size."""
    return WideMasks(*cv2.split(parse(load_parser(len(WideMasks._fields)), crop))).background
