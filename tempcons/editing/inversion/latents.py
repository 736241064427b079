"""The result of an inversion."""

from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

import numpy as np

from tempcons.base.frames import Positions

if TYPE_CHECKING:  # settings are checked before PyTorch is loaded
    from torch import Tensor

    from tempcons.networks.image_generator import ImageGenerator


@dataclass(frozen=True)
class Latents:
    """The result of inversion: W+ codes (T, L, D), and the generator that renders them."""

    codes: Tensor
    frame_ids: np.ndarray
    generator: ImageGenerator

    def select(self, positions: Positions) -> Latents:
        """Return the codes at these positions."""
        return replace(self, codes=self.codes[positions], frame_ids=self.frame_ids[positions])
