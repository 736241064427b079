"""Training on patches: a step renders the same square of both frames of a pair. Not in the paper.

The generator is convolutional, so the cost of a step follows the patch's area, and what it learns there also applies
elsewhere.
"""

from dataclasses import dataclass

from torch import Tensor

CELLS = 16  # patches lie on a grid with this many cells on a side, so that they have whole pixels at each resolution
MIN_FLOW_PX = 64  # a smaller patch leaves too little context for the flow and for LPIPS
FACE = (6, 14), (4, 12)  # rows and columns of cells with eyes and mouth, whose motion is the hardest to keep
STRIDES = 0.7548777, 0.5698403  # of the R2 sequence (Roberts 2018), which covers a square evenly in few steps


@dataclass(frozen=True)
class TrainingPatch:
    """A square of the face crop, in cells. The default is the entire crop."""

    top: int = 0
    left: int = 0
    side: int = CELLS

    @classmethod
    def at_step(cls, step: int, fraction: float, flow_size: int) -> "TrainingPatch":
        """Return a step's patch: this fraction of the crop's side, but at least MIN_FLOW_PX at the flow's size.

        Every second patch is moved onto the eyes and the mouth.
        """
        side = min(CELLS, round(max(fraction, MIN_FLOW_PX / flow_size) * CELLS))
        top, left = (int((0.5 + step // 2 * stride) % 1 * (CELLS - side + 1)) for stride in STRIDES)
        if step % 2:
            limits = [sorted((start, stop - side)) for start, stop in FACE]
            top, left = (min(max(at, low), high) for at, (low, high) in zip((top, left), limits, strict=True))
        return cls(top, left, side)

    def window(self, size: int) -> tuple[slice, slice]:
        """Return the patch's rows and columns in an image of ``size`` px."""
        top, left, side = (cells * size // CELLS for cells in (self.top, self.left, self.side))
        return slice(top, top + side), slice(left, left + side)

    def pixels(self, size: int) -> int:
        """Return the patch's side in an image of ``size`` px."""
        return self.side * size // CELLS

    def crop(self, images: Tensor) -> Tensor:
        """Cut the patch out of images (..., S, S)."""
        return images[(..., *self.window(images.shape[-1]))]


ENTIRE_CROP = TrainingPatch()
