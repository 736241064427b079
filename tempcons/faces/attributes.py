"""Detect glasses, a beard or a hat with linear classifiers on the encoder's features."""

from collections.abc import Iterable

import torch
import torch.nn.functional as F
from torch import Tensor

from tempcons.base.frames import Frames, evenly_spaced
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.family import load_own_encoder
from tempcons.networks.weights.assets import load_asset

SIZE = 128  # side in px of the photographs that the classifiers were fitted on
NUM_FRAMES = 7  # frames of a clip that are classified
REGIONS = {
    "glasses": (slice(40, 84), slice(28, 100)),
    "beard": (slice(70, 124), slice(30, 98)),
    "hat": (slice(0, 72), slice(8, 120)),
}
TAKE_OFF = {"glasses_off": "glasses", "beard_off": "beard"}  # the attribute that each edit removes


def attribute_features(attribute: str, encoder: FaceEncoder, images: Tensor) -> Tensor:
    """Return features (B, K + 1) of an attribute's region in aligned faces (B, 3, S, S); the last one is 1 (bias)."""
    return F.pad(encoder.features(F.adaptive_avg_pool2d(images, SIZE)[(..., *REGIONS[attribute])]), (0, 1), value=1.0)


@torch.no_grad()
def detect_attributes(frames: Frames, attributes: Iterable[str] = REGIONS) -> list[str]:
    """Return the attributes that most aligned frames show: "glasses", "beard", "hat" (also hood, scarf or helmet)."""
    encoder = load_own_encoder()[0]
    weights = load_asset("attributes", "classifiers").tensors
    images = frames.images(evenly_spaced(len(frames), NUM_FRAMES))
    return [name for name in attributes if (attribute_features(name, encoder, images) @ weights[name]).median() > 0]
