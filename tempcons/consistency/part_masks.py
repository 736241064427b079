"""Masks that tell the phases which parts of a video change on purpose. Not in the paper.

A part that opens or closes, such as an eye, hides pixels although the flow across it is smooth. The forward-backward
check misses that, so the phases would take the change for flicker and remove it.
"""

from abc import ABC, abstractmethod
from collections.abc import Sequence
from typing import Self

from torch import Tensor

from tempcons.base.frames import Positions


class PartMasks(ABC):
    """Where the parts that open and close are in each of T square frames.

    All masks are on the CPU and have values in [0, 1]. ``size`` is their side S in px.
    """

    @abstractmethod
    def select(self, positions: Positions) -> Self:
        """Return the masks of the frames at these positions."""

    @abstractmethod
    def parts(self, frames: Sequence[int], size: int) -> Tensor:
        """Return (B, 1, S, S), which is 1 at the parts in each of these B frames."""

    @abstractmethod
    def movable(self, frames: Sequence[int], size: int) -> Tensor:
        """Return (B, 1, S, S), which is 1 at the parts, and at all else that may move unlike its surroundings."""

    @abstractmethod
    def mean_parts(self, size: int) -> Tensor:
        """Return (1, 1, S, S), which is 1 where the parts are on average."""

    @abstractmethod
    def unoccluded(self, frames: Sequence[int], others: Sequence[int], size: int, mask_open: bool = False) -> Tensor:
        """Return (B, 1, S, S) for B pairs of frames, which is 0 at a part that opens or closes between the two.

        The mask lies on the pixel grid of ``frames``. With ``mask_open``, it is also 0 at a part that stays open, if
        its inside can change. A mouth shows teeth in one frame, and the tongue in another.
        """

    @abstractmethod
    def subject(self, frames: Sequence[int], size: int) -> Tensor:
        """Return (B, 1, S, S), which is 1 where the subject shows. An edit must not follow a hand or the background."""

    @abstractmethod
    def rigid(self, frames: Sequence[int], size: int) -> Tensor:
        """Return (B, 1, S, S), which is 1 where an edit may add something that a warp must not bend."""
