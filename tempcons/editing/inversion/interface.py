"""The interface of an inversion method. This module can be imported without PyTorch."""

from __future__ import annotations  # inspect.signature would look up the names that only mypy imports

from abc import ABC, abstractmethod
from typing import TYPE_CHECKING

from tempcons.base.cache import component_key

if TYPE_CHECKING:
    from torch import Tensor

    from tempcons.base.frames import Frames
    from tempcons.editing.inversion.latents import Latents
    from tempcons.faces.aligned import Aligned
    from tempcons.networks.context import Context


class Inversion(ABC):
    """A way from aligned frames to codes, which ``inversion`` names with ``_target_``.

    Example:
        >>> import tempcons
        >>> class MeanFace(tempcons.Inversion):
        ...     def encode(self, frames, context):
        ...         return context.family.mean_code.repeat(len(frames), 1, 1)
        >>> MeanFace().encoder is None
        True
    """

    # Where the frame's edge cuts the crop, FFHQ's padding also blurs the picture near that edge. Encoders expect that.
    blurs_frame_edge = True

    @property
    def encoder(self) -> str | None:
        """The name of the encoder that the family loads for this method, if any."""
        return None

    @abstractmethod
    def encode(self, frames: Frames, context: Context) -> Tensor:
        """Return codes (T, L, D) from which ``context.family.generator`` renders about these frames."""

    def invert(self, aligned: Aligned, context: Context, draft: bool = False) -> Latents:
        """Return the codes of all aligned frames and the generator that renders them, from the cache if possible.

        A method that fits the generator to the clip extends this. A ``draft`` may stop early.

        Raises:
            KeyboardInterrupt: stopped by the user; the next run resumes from the last checkpoint.
        """
        from tempcons.editing.inversion.invert import cached_codes

        return cached_codes(aligned, lambda frames: self.encode(frames, context), component_key(self), context)

    def for_references(self) -> Inversion:
        """Return the method for layers on the mesh. These are ratios of two renders, in which small errors cancel."""
        return self
