"""The interface of a baseline, and the settings of Deep Video Prior. This module can be imported without Lightning."""

from __future__ import annotations  # inspect.signature would look up the names that only mypy imports

from abc import ABC, abstractmethod
from dataclasses import dataclass
from typing import TYPE_CHECKING

from tempcons.base.settings.typed import NonNegative, Positive, PositiveCount

if TYPE_CHECKING:
    from tempcons.base.frames import Frames
    from tempcons.consistency.settings import Recipe
    from tempcons.editing.inversion.latents import Latents
    from tempcons.faces.edited_crops import EditedCrops
    from tempcons.networks.context import Context


class Baseline(ABC):
    """Another method that makes the same edit.

    Example:
        >>> import tempcons
        >>> class Damped(tempcons.Baseline):
        ...     def frames(self, edited, latents, recipe, context):
        ...         codes = edited.codes.lerp(edited.codes.mean(0), 0.5)
        ...         return tempcons.render_frames(edited.generator, codes, None, context.family.device)
        >>> Damped().official_weights()
        []
    """

    def official_weights(self) -> list[str]:
        """Return the names of the weights that this baseline needs to download."""
        return []

    @abstractmethod
    def frames(self, edited: EditedCrops, latents: Latents, recipe: Recipe, context: Context) -> Frames:
        """Return T frames that correspond to those of the direct edit, which was made from ``latents``.

        Raises:
            KeyboardInterrupt: stopped by the user; training resumes from its last epoch.
        """


@dataclass(frozen=True)
class PriorSettings:
    """Architecture and training settings of the network."""

    epochs: PositiveCount  # passes over the clip, one step per frame
    lr: Positive  # learning rate of Adam
    lambda_perceptual: NonNegative  # weight of LPIPS, which is added to the mean absolute difference
    coarse_to_fine: bool  # train at half resolution for the first four fifths of the epochs
    width: PositiveCount  # channels of the network's first level
