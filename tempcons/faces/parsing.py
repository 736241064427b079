"""Masks of face, hair, occluders and glasses in head crops, from the head parser and steady over time."""

from collections import deque
from collections.abc import Iterable, Iterator
from itertools import chain, repeat
from typing import NamedTuple

import cv2
import numpy as np
import torch

from tempcons.frames import to_images
from tempcons.networks.head_parser import SIZE, HeadParser
from tempcons.weights.assets import load_asset

WEIGHTS, MASK_PX = "parser", SIZE
RADIUS = 3  # frames before and after one that its masks are averaged with
SIMILAR = 0.12  # difference of log colours up to which a place shows the same thing in two frames


class Masks(NamedTuple):
    """Probabilities (MASK_PX, MASK_PX) float32 of the parser's classes."""

    face: np.ndarray  # where it is visible
    hair: np.ndarray
    occluder: np.ndarray  # a hand or an object; known only on the face and next to it
    glasses: np.ndarray  # rims and arms of the person's own


def load_parser() -> HeadParser:
    """The parser that comes with the package."""
    parser = HeadParser()
    parser.load_state_dict(load_asset(WEIGHTS, "parser").tensors)
    return parser.requires_grad_(False).eval()


@torch.no_grad()
def parse(parser: HeadParser, crop: np.ndarray) -> np.ndarray:
    """(S, S, 4) probabilities, in the order of :class:`Masks`, of a head crop (S, S, 3) uint8 of side ``MASK_PX``."""
    return parser(to_images(crop))[0].sigmoid().permute(1, 2, 0).contiguous().numpy()


def smooth_masks(frames: Iterable[tuple[np.ndarray, np.ndarray]]) -> Iterator[np.ndarray]:
    """The masks of successive (crop, masks), averaged over nearby frames wherever the crop looks the same there.

    Crops follow the head, so most places stay; a moving hand changes its place's colour, and leaves no trail.
    """
    described = ((_log_colours(crop), masks) for crop, masks in frames)
    window: deque[tuple[np.ndarray, np.ndarray] | None] = deque(repeat(None, RADIUS), maxlen=2 * RADIUS + 1)
    for entering in chain(described, repeat(None, RADIUS)):
        window.append(entering)
        if len(window) == window.maxlen and (middle := window[RADIUS]) is not None:
            others = [other for other in window if other is not None]
            errors = (
                cv2.blur(cv2.transform((colours - middle[0]) ** 2, np.full((1, 3), 1 / 3)), (5, 5))
                for colours, _ in others
            )
            weights = [np.exp(-error / SIMILAR**2)[..., None] for error in errors]
            yield np.sum([weight * masks for weight, (_, masks) in zip(weights, others, strict=True)], 0) / sum(weights)


def _log_colours(crop: np.ndarray) -> np.ndarray:
    return np.log(
        crop + np.float32(0.3 * crop.mean() + 1)
    )  # the offset hides the noise of dark places, however dim the frame
