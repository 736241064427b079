"""The few linear readouts of the codes that decide what glasses, or a beard, look like.

They matter much on a face that has such a thing, and little on one that hasn't. There nothing in the frames says what
they are: they wander as the face moves, and what an edit adds would come and go with them.
"""

import torch
from torch import Tensor, nn


class Readouts(nn.Module):
    """Sets K readouts of codes (B, L, D) to the values that a face without the thing usually has.

    Args:
        readouts: (K, L D).
        directions: (K, L D), each of which changes one readout alone, by 1.
        usual: (K,).
    """

    def __init__(self, readouts: Tensor, directions: Tensor, usual: Tensor) -> None:
        super().__init__()
        self.readouts, self.directions, self.usual = map(nn.Buffer, (readouts, directions, usual))

    def forward(self, codes: Tensor) -> Tensor:
        with torch.autocast(codes.device.type, enabled=False):
            return codes + ((self.usual - codes.flatten(1) @ self.readouts.T) @ self.directions).view_as(codes)
