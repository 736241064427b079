"""Render one person's layers onto the frames of a run's clip."""

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

import numpy as np

from tempcons.base.cache import make_key
from tempcons.base.cache.code_hash import hash_code
from tempcons.base.frames import Frames, StreamedFrames
from tempcons.compositing.clip_layers import ClipLayer
from tempcons.compositing.renderer import Renderer
from tempcons.faces.geometry import Geometry
from tempcons.faces.head import Head, TrackedHead
from tempcons.video.buffer import FrameBuffer, RgbBuffer
from tempcons.video.clip_frames import Clip
from tempcons.video.span import Span


@dataclass(frozen=True)
class Composite:
    """One person's edit of a clip."""

    source: Clip
    geometry: Geometry
    layers: Sequence[ClipLayer]
    span: Span

    def render[Frame: FrameBuffer](self, frames: Iterable[Frame], clip: Clip) -> Iterator[Frame]:
        """Edit the frames of ``clip``, which is the source or a part of it."""
        renderer = Renderer(self.layers, self.track_start)
        geometry = self.geometry
        amounts = self.span.weights(clip.timestamps_s).tolist()
        for frame, frame_id, amount in zip(frames, clip.frame_ids.tolist(), amounts, strict=True):
            indices = np.flatnonzero(geometry.aligned.frame_ids == frame_id).tolist()
            heads = [TrackedHead(geometry.head(index), geometry.tracks[index]) for index in indices]
            renderer.render(frame_id, frame, heads, amount)
            yield frame

    def onto(self, clip: Clip) -> Clip:
        """Return a clip, which may show other edits already, with this one. Frames are rendered as they are read."""

        def frames_from(first: int) -> Iterator[np.ndarray]:
            rest = clip.select(range(first, len(clip.frames)))
            return (frame.pixels for frame in self.render(map(RgbBuffer, rest.frames.stream()), rest))

        depends = {"clip": clip, "composite": self, "code": hash_code(__name__)}
        frames = Frames(StreamedFrames((len(clip.frames), *clip.frames.size), frames_from))
        return replace(clip, frames=frames, key=make_key("composite", depends))

    def track_start(self, track: int) -> tuple[Head, FrameBuffer]:
        """Return the first head of a track, and its unedited frame."""
        index = int(np.argmax(self.geometry.tracks == track))
        frame_id = int(self.geometry.aligned.frame_ids[index])
        frame = self.source.frames.take(int(np.searchsorted(self.source.frame_ids, frame_id)))
        return replace(self.geometry.head(index), frame_id=frame_id), RgbBuffer(frame)
