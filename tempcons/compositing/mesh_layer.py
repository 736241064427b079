"""What all layers on the mesh can do: they need a head and its frame, and no generator."""

from typing import Protocol

from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer


class MeshLayer(Protocol):
    """A surface, an accessory, or make-up."""

    def scaled(self, strength: float) -> "MeshLayer":
        """The same edit, ``strength`` times as strong; above 0."""

    def fitted_to(self, head: Head, frame: FrameBuffer) -> "MeshLayer":
        """The layer for another person or video, from the first frame in which a face is followed."""

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Put the edit on a head in its frame; ``amount`` in [0, 1] fades it."""
