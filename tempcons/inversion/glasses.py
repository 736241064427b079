"""Glasses in the codes of a clip, which the frames' gradients alone get wrong.

The encoder leaves thin glasses out, and no gradient leads to missing rims: so codes start with some where they are
worn. Where none are, what decides their look is held fixed (:mod:`~tempcons.networks.readouts`).
"""

import torch
from torch import Tensor, nn

from tempcons.faces.attributes import shows
from tempcons.frames import Frames
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.readouts import Readouts
from tempcons.weights.assets import load_asset

STRENGTH = 0.8  # of the edit that puts glasses on


@torch.no_grad()
def settle_glasses(frames: Frames, encoder: nn.Module | None) -> tuple[Tensor | float, nn.Module]:
    """What to add (L, D) to the encoder's codes of aligned frames, and a constraint; neither with another encoder."""
    if not isinstance(encoder, FaceEncoder):
        return 0.0, nn.Identity()
    if shows(frames, "glasses"):
        return STRENGTH * load_asset("directions", "directions").tensors["eyeglasses"], nn.Identity()
    return 0.0, Readouts(**load_asset("glasses", "glasses").tensors)
