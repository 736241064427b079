"""Layers that belong to one clip: they differ from scene to scene, or from frame to frame."""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace

import numpy as np

from tempcons.compositing.layer import Layer, Order
from tempcons.faces.aligned import Aligned
from tempcons.faces.head import Head
from tempcons.video.buffer import FrameBuffer, full_window

Blend = Callable[[np.ndarray, float], np.ndarray]
"""Maps a frame (H, W, 3) uint8 and an opacity in (0, 1] to the edited frame."""
Background = Callable[[int, np.ndarray, float], np.ndarray]
"""Edits the rest of the frame. It takes the frame id, followed by the arguments of a ``Blend``."""


@dataclass(frozen=True)
class SceneLayers(Layer):
    """A layer on the mesh for each scene."""

    key: str
    aligned: Aligned
    # Maps a scene's index to its layer, and to whether that layer is already fitted to the scene.
    of_scene: Callable[[int], tuple[Layer, bool]]

    def cache_key(self) -> str:
        return self.key

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Layer:
        ends = self.aligned.frame_ids[[scene[-1] for scene in self.aligned.scenes]]
        layer, is_fitted = self.of_scene(int(np.searchsorted(ends, head.frame_id)))
        return layer if is_fitted else layer.fitted_to(head, frame)


@dataclass
class Replacement(Layer):
    """The generator's pixels for each frame. Successive frames are the fastest to render."""

    order = Order.REPLACEMENT
    key: str
    aligned: Aligned
    blends: Callable[[int], Iterator[Blend]]  # yields a blend for each aligned frame, starting at the given index
    background: Background | None = None
    _next: dict[int, Iterator[Blend]] = field(default_factory=dict, init=False)

    def cache_key(self) -> str:
        return self.key

    def fitted_to(self, head: Head, frame: FrameBuffer) -> Layer:
        return replace(self)  # a copy, so that each renderer has its own position in ``blends``

    def render(self, head: Head, frame: FrameBuffer, amount: float = 1.0) -> None:
        index = int(np.searchsorted(self.aligned.frame_ids, head.frame_id))
        before = frame.read(full_window(frame))
        self._next = {index + 1: self._next.get(index) or self.blends(index)}
        frame.write(full_window(frame), before, next(self._next[index + 1])(before, amount))

    def render_background(self, frame_id: int, frame: FrameBuffer, heads: Sequence[Head], amount: float) -> None:
        if self.background is not None:
            before = frame.read(full_window(frame))
            frame.write(full_window(frame), before, self.background(frame_id, before, amount))


ClipLayer = SceneLayers | Replacement
