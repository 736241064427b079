"""The interface of layers on the face mesh. They need only a head and its frame, and no generator."""

from typing import Protocol

from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer


class MeshLayer(Protocol):
    """A surface, an accessory, or make-up."""

    def scaled(self, strength: float) -> "MeshLayer":
        """Return the same edit, ``strength`` (above 0) times as strong."""

    def fitted_to(self, head: Head, frame: FrameBuffer) -> "MeshLayer":
        """Adapt the layer to another person or video, using the first frame in which the face is tracked."""

    def paint(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        """Paint the edit onto a head in its frame, with opacity ``amount`` in [0, 1]."""
