"""Whether a person has glasses, a beard or a hat: linear classifiers on the encoder's features."""

from collections.abc import Iterable

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.family import load_own_encoder
from tempcons.frames import Frames, spread
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.weights.assets import load_asset

SIZE, FRAMES = 128, 7  # px of the photographs that they were fitted on; frames of a clip that are looked at
PLACES = {
    "glasses": (slice(40, 84), slice(28, 100)),
    "beard": (slice(70, 124), slice(30, 98)),
    "hat": (slice(0, 72), slice(8, 120)),
}
TAKE_OFF = {"glasses_off": "glasses", "beard_off": "beard"}  # edits, and what they need


def features_of(attribute: str, encoder: FaceEncoder, images: Tensor) -> Tensor:
    """(B, K + 1) features of aligned faces (B, 3, S, S) where an attribute would be; the last is 1."""
    return F.pad(encoder.features(F.adaptive_avg_pool2d(images, SIZE)[(..., *PLACES[attribute])]), (0, 1), value=1.0)


@torch.no_grad()
def worn(frames: Frames, attributes: Iterable[str] = PLACES) -> list[str]:
    """Those that most aligned frames show, of "glasses", "beard" and "hat", which may be a hood, scarf or helmet."""
    encoder, weights = load_own_encoder()[0], load_asset("attributes", "classifiers").tensors
    images = frames.images(spread(len(frames), FRAMES))
    return [name for name in attributes if (features_of(name, encoder, images) @ weights[name]).median() > 0]


def shows(frames: Frames, attribute: str) -> bool:
    """Whether one attribute is :func:`worn`."""
    return bool(worn(frames, [attribute]))
