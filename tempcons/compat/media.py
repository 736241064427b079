"""``tempcons.media.write``."""

from collections.abc import Iterable, Iterator, Sequence

import numpy as np

from tempcons.base.frames import Frames
from tempcons.video.labels import label_strip


def side_by_side(columns: Sequence[Frames | Iterable[np.ndarray]], labels: Sequence[str] = ()) -> Iterator[np.ndarray]:
    """Yield the frames (H, W, 3) of videos of equal height and length next to each other, below any labels."""
    for row in zip(*(column.stream() if isinstance(column, Frames) else column for column in columns), strict=True):
        strip = [label_strip([frame.shape[1] for frame in row], list(labels))] if labels else []
        yield np.vstack([*strip, np.hstack(row)])
