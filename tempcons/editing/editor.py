"""The interface of an editor. This module can be imported without PyTorch."""

from __future__ import annotations  # inspect.signature would look up the names that only mypy imports

from abc import ABC, abstractmethod
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, ClassVar

from tempcons.base.settings.frame_filter import FrameFilter
from tempcons.consistency.edited_video import Domain, Level
from tempcons.editing.inversion.latents import Latents

if TYPE_CHECKING:
    from torch import Tensor

    from tempcons.faces.geometry import Geometry
    from tempcons.networks.context import Context
    from tempcons.networks.family import Family
    from tempcons.networks.image_generator import ImageGenerator


@dataclass(frozen=True)
class Edit:
    """An edit at a fixed strength, with the manifest records of the weights that it reads.

    ``apply`` maps codes (T, L, D) and the clip's generator, both on the CPU, to the edited ones. It changes neither in
    place.

    Example:
        >>> import tempcons, torch
        >>> halve = tempcons.Edit(lambda codes, generator: (codes / 2, generator))
        >>> halve.apply(torch.ones(1, 1, 2), None)[0]
        tensor([[[0.5000, 0.5000]]])
    """

    apply: Callable[[Tensor, ImageGenerator], tuple[Tensor, ImageGenerator]]
    files: Sequence[dict[str, str]] = ()
    frame_filter: FrameFilter | None = None  # a style's filter for the whole frame, if it has one
    mapper_levels: tuple[Level, ...] | None = None  # those of a StyleCLIP mapper, which the paper's MLP takes too


class Editor(ABC):
    """A way to edit, which an edit's file names with ``_target_``. Its constructor's arguments are its settings.

    Attributes:
        domain: "in" if the edit stays within the generator's images, "out" if it adapts the generator to others.

    Example:
        >>> import tempcons
        >>> class Average(tempcons.Editor):
        ...     def load(self, family, strength):
        ...         return tempcons.Edit(lambda codes, generator: (codes.lerp(family.mean_code, strength), generator))
        >>> Average().domain
        'in'
    """

    domain: ClassVar[Domain] = "in"

    def downloads(self) -> list[str]:
        """Return the names of the published weights that a run must have before it starts."""
        return []

    def prepare(self, context: Context, folder: Path | None = None) -> Editor:
        """Do the work that needs no clip, such as training, and return the editor to load. A run calls this once.

        Args:
            folder: takes files for the run's folder, to which they move with the result; None if nothing is written.
        """
        return self

    def adapt(self, latents: Latents, geometry: Geometry, context: Context, folder: Path | None = None) -> Editor:
        """Return the editor to load for one inverted person. A run calls this on the result of :meth:`prepare`.

        Args:
            geometry: the face's geometry in the inverted frames.
        """
        return self

    @abstractmethod
    def load(self, family: Family, strength: float) -> Edit:
        """Return the edit. Strength 0 changes nothing, and a negative one reverses it.

        Raises:
            WeightsError: a file is missing, damaged, or made for another generator.
        """
