"""An inversion whose frames flicker strongly."""

from dataclasses import dataclass

import torch
from torch import Tensor

from tempcons.base.frames import Frames
from tempcons.editing.inversion.methods import Encoder
from tempcons.networks.context import Context

FIRST_ROW = 6  # Errors in earlier rows would also move the face.


@dataclass(frozen=True)
class JitteredEncoder(Encoder):
    """Adds an independent error to each frame's code. The errors are the same for every seed of a run."""

    jitter: float = 0.3  # relative to the spread of the generator's codes

    def encode(self, frames: Frames, context: Context) -> Tensor:
        codes = super().encode(frames, context)
        errors = context.family.sample_codes(len(codes), torch.Generator().manual_seed(0)) - context.family.mean_code
        errors[:, :FIRST_ROW] = 0
        return codes + self.jitter * errors
