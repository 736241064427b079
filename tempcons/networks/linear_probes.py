"""Linear probes of the codes that determine the appearance of glasses or a beard.

They have a large effect on a face that has the attribute, and little on one that doesn't. In that case the frames don't
constrain them, so they drift as the face moves, and glasses or a beard added by an edit would flicker.
"""

import torch
from torch import Tensor, nn


class LinearProbes(nn.Module):
    """Projects codes (B, L, D) so that K linear probes take the typical values of a face without the attribute.

    Args:
        readouts: (K, L D) weights of the probes.
        directions: (K, L D); each changes one probe by 1 and leaves the others unchanged.
        usual: (K,) target values.
    """

    def __init__(self, readouts: Tensor, directions: Tensor, usual: Tensor) -> None:
        super().__init__()
        self.readouts, self.directions, self.usual = map(nn.Buffer, (readouts, directions, usual))

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            return codes + ((self.usual - codes.flatten(1) @ self.readouts.T) @ self.directions).view_as(codes)
