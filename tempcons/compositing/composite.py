"""Composite one person's layers onto the frames of a clip."""

from collections.abc import Iterator, Sequence
from dataclasses import asdict, replace
from functools import partial

import numpy as np

from tempcons.cache import make_key
from tempcons.compositing.baking.build import Painter, RunLayer
from tempcons.frames import Frames, StreamedFrames
from tempcons.results import Clip, Span
from tempcons.runtime.threads import in_threads


def composite(clip: Clip, face_ids: np.ndarray, layers: Sequence[RunLayer], span: Span) -> Clip:
    """Return the clip with the layers applied, the first at the bottom. Frames are painted lazily, as they are read.

    Args:
        face_ids: (T,) ids of the aligned frames that the layers belong to; the clip may hold only some of them.
        span: the time range in which the layers are visible.
    """
    amounts, has_face = span.weights(clip.timestamps_s).tolist(), np.isin(clip.frame_ids, face_ids)

    def jobs(first: int) -> Iterator[tuple[np.ndarray, float, list[Painter]]]:
        start = int(np.searchsorted(face_ids, clip.frame_ids[first]))
        painters = [layer.painters(start) for layer in layers]
        for index, frame in enumerate(clip.frames.select(range(first, len(amounts))).stream(), first):
            on_frame = [partial(layer.frame_painter, clip.frame_ids[index]) for layer in layers if layer.frame_painter]
            yield frame, amounts[index], [*on_frame, *(next(stream) for stream in painters if has_face[index])]

    def paint(job: tuple[np.ndarray, float, list[Painter]]) -> np.ndarray:
        frame, amount, painters = job
        if not amount:
            return frame
        for painter in painters:
            frame = painter(frame, amount)
        return frame

    frames = StreamedFrames((len(amounts), *clip.frames.size), lambda first: in_threads(paint, jobs(first)))
    key = make_key("composite", {"clip": clip.key, "layers": [layer.key for layer in layers], "span": asdict(span)})
    return replace(clip, frames=Frames(frames), key=key)
