"""The renderer: frames and heads in, edited frames out."""

from collections.abc import Callable, Sequence
from dataclasses import replace

from tempcons.compositing.layer import Layer, Order, in_stack_order
from tempcons.compositing.matting import behind_captions
from tempcons.faces.head import Head, TrackedHead
from tempcons.video.buffer import FrameBuffer

TrackStart = Callable[[int], tuple[Head, FrameBuffer]]
"""Maps a track id to its first head, and the unedited frame that shows it."""


class Renderer:
    """Renders a stack of layers on tracked heads. Use an instance from one thread at a time.

    Args:
        track_start: needed only if frames are skipped, or already show another edit.

    Example:
        >>> import numpy as np, tempcons
        >>> frames = [tempcons.RgbBuffer(np.zeros((90, 160, 3), np.uint8))]  # stands for your video
        >>> tracker = tempcons.Tracker(tempcons.PersonChoice(), tempcons.choose_parser(commercial_use=True), fps=30)
        >>> renderer = tempcons.Renderer(tempcons.find_filter("lipstick").layers)
        >>> for frame_id, (frame, heads) in enumerate(tracker(frames)):
        ...     renderer.render(frame_id, frame, heads)  # the result is frame.pixels
    """

    def __init__(self, layers: Sequence[Layer], track_start: TrackStart | None = None) -> None:
        self.layers = layers
        self._track_start = track_start
        self._fitted: dict[int, list[Layer]] = {}  # the fitted layers of each track in the last frame

    def fit(self, frame: FrameBuffer, head: Head, track: int) -> list[Layer]:
        """Return the layers as they are fitted to a track, in the order of ``layers``."""
        if track not in self._fitted:
            first = self._track_start(track) if self._track_start else (head, frame)
            self._fitted[track] = [layer.fitted_to(*first) for layer in self.layers]
        pairs = zip(self.layers, self._fitted[track], strict=True)
        return [layer.fitted_to(head, frame) if fitted.needs_refit(head) else fitted for layer, fitted in pairs]

    def render(self, frame_id: int, frame: FrameBuffer, heads: Sequence[TrackedHead], amount: float = 1.0) -> None:
        """Edit a frame in place; ``amount`` in [0, 1] is how far the edit has faded in."""
        heads = [TrackedHead(replace(head, frame_id=frame_id), track) for head, track in heads]
        self._fitted = {track: self.fit(frame, head, track) for head, track in heads}
        if not amount:
            return
        for layer in self.layers:
            layer.render_background(frame_id, frame, [head for head, _ in heads], amount)
        # The largest head is the nearest, so it is rendered last.
        for head, track in sorted(heads, key=lambda tracked: tracked.head.pose.scale):
            layers = in_stack_order(self._fitted[track])
            # These are made from the frames as they are, with their captions.
            replacements = [layer for layer in layers if layer.order == Order.REPLACEMENT]
            for layer in replacements:
                layer.render(head, frame, amount)
            with behind_captions(head, frame) as canvas:
                for layer in layers[len(replacements) :]:
                    layer.render(head, canvas, amount)
