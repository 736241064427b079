"""A prior on glasses in the codes of a clip, because the reconstruction loss alone gets them wrong.

The encoder misses thin glasses, and no gradient leads to rims that are absent, so the codes of a person with glasses
are initialised with a pair. For a person without, the components that determine the appearance of glasses are held
fixed (:mod:`~tempcons.networks.linear_probes`).
"""

import torch
from torch import Tensor, nn

from tempcons.base.frames import Frames
from tempcons.faces.attributes import detect_attributes
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.networks.linear_probes import LinearProbes
from tempcons.networks.weights.assets import load_asset

STRENGTH = 0.8  # the strength at which the eyeglasses direction is added to the initial codes


@torch.no_grad()
def glasses_prior(frames: Frames, encoder: nn.Module | None) -> tuple[Tensor | float, nn.Module]:
    """Return an offset (L, D) for the encoder's codes and a constraint on them; no-ops for other encoders."""
    if not isinstance(encoder, FaceEncoder):
        return 0.0, nn.Identity()
    if "glasses" in detect_attributes(frames, ["glasses"]):
        return STRENGTH * load_asset("directions", "directions").tensors["eyeglasses"], nn.Identity()
    return 0.0, LinearProbes(**load_asset("glasses", "glasses").tensors)
