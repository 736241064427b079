"""Masks of the parts of a head and its surroundings, from the head parser."""

from functools import cache
from pathlib import Path
from typing import NamedTuple

import cv2
import numpy as np

from tempcons.faces.head import MASK_PX, Masks
from tempcons.networks.head_parser_lite import to_tflite
from tempcons.networks.lite import LiteNetwork
from tempcons.networks.weights.arrays import asset_path, load_arrays

WEIGHTS = "parser"
# ImageNet's statistics.
MEAN = np.array([0.485, 0.456, 0.406])
STD = np.array([0.229, 0.224, 0.225])


class WideMasks(NamedTuple):
    """Probabilities (S, S) float32 of all of the parser's classes."""

    face: np.ndarray
    hair: np.ndarray
    occluder: np.ndarray
    glasses: np.ndarray
    skin: np.ndarray  # skin outside the face mesh: the upper forehead, ears, neck and hands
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
