"""Training on patches: a step renders the same square of both frames of a pair. Not in the paper.

The generator is convolutional, so the cost of a step follows the patch's area, and what it learns there also applies
elsewhere.
"""

from dataclasses import dataclass
from typing import TYPE_CHECKING

if TYPE_CHECKING:  # a plan is printed without loading PyTorch
    from torch import Tensor

CELLS = 16  # patches lie on a grid with this many cells on a side, so that they have whole pixels at each resolution
MIN_FLOW_PX = 64  # a smaller patch leaves too little context for the flow and for LPIPS
# The row and column of a patch, from 0 (top or left) to 1 (bottom or right). The four corners cover the whole frame,
# because a part that no step sees would drift. But their borders cut through the subject, whose motion is the hardest
# to keep. So every third step takes a patch a little below the centre.
CORNERS, CENTRE = ((0, 0), (1, 1), (0, 1), (1, 0)), (0.75, 0.5)
CENTRE_EVERY = 3


def is_centre_step(step: int) -> bool:
    """Return whether the patch of this step of an epoch lies at the centre, and not in a corner."""
    return step % CENTRE_EVERY == CENTRE_EVERY - 1


def patch_side(fraction: float, flow_size: int | None) -> int:
    """Return a patch's side in cells: a fraction of the frame, but at least MIN_FLOW_PX at the flow's size."""
    smallest = MIN_FLOW_PX / flow_size if flow_size else 0
    return min(CELLS, max(1, round(max(fraction, smallest) * CELLS)))


@dataclass(frozen=True)
class TrainingPatch:
    """A square of a frame, in cells. The default is the entire frame."""

    top: int = 0
    left: int = 0
    side: int = CELLS

    @classmethod
    def at_step(cls, step: int, fraction: float, flow_size: int, epoch: int = 0) -> TrainingPatch:
        """Return the patch of an epoch's step, whose side is the :func:`patch_side` of a fraction."""
        side = patch_side(fraction, flow_size)
        corner = CORNERS[(epoch + step - step // CENTRE_EVERY) % len(CORNERS)]
        row, column = CENTRE if is_centre_step(step) else corner
        top = round(row * (CELLS - side))
        left = round(column * (CELLS - side))
        return cls(top, left, side)

    def window(self, size: int) -> tuple[slice, slice]:
        """Return the patch's rows and columns in an image of ``size`` px."""
        top = self.top * size // CELLS
        left = self.left * size // CELLS
        side = self.side * size // CELLS
        return slice(top, top + side), slice(left, left + side)

    def pixels(self, size: int) -> int:
        """Return the patch's side in an image of ``size`` px."""
        return self.side * size // CELLS

    def crop(self, images: Tensor) -> Tensor:
        """Cut the patch out of images (..., S, S)."""
        return images[(..., *self.window(images.shape[-1]))]


ENTIRE_CROP = TrainingPatch()
