"""Glasses in the codes of a clip, which the frames' gradients alone get wrong.

The encoder leaves thin glasses out, and no gradient leads to missing rims: so codes start with some where they are
worn. Where none are, nothing in the frames says what glasses would look like, and those that an edit puts on would
change or vanish as the face moves: so the few directions that decide it are held fixed.
"""

import torch
from torch import Tensor, nn

from tempcons.faces.attributes import shows
from tempcons.frames import Frames
from tempcons.networks.face_encoder import FaceEncoder
from tempcons.weights.assets import load_asset

STRENGTH = 0.8  # of the edit that puts glasses on


class UsualGlasses(nn.Module):
    """Projects codes (B, L, D) along K directions (K, L D), until K readouts (K, L D) have their usual values (K,)."""

    def __init__(self, readouts: Tensor, directions: Tensor, usual: Tensor) -> None:
        super().__init__()
        self.readouts, self.directions, self.usual = map(nn.Buffer, (readouts, directions, usual))

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            return codes + ((self.usual - codes.flatten(1) @ self.readouts.T) @ self.directions).view_as(codes)


@torch.no_grad()
def settle_glasses(frames: Frames, encoder: nn.Module | None) -> tuple[Tensor | float, nn.Module]:
    """What to add (L, D) to the encoder's codes of aligned frames, and a constraint; neither with another encoder."""
    if not isinstance(encoder, FaceEncoder):
        return 0.0, nn.Identity()
    if shows(frames, "glasses"):
        return STRENGTH * load_asset("directions", "directions").tensors["eyeglasses"], nn.Identity()
    return 0.0, UsualGlasses(**load_asset("glasses", "glasses").tensors)
