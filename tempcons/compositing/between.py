"""An edit as a layer over time: drawn on some frames, and carried to those between along the source's motion.

What an edit changes moves with the face, and changes slowly. So two frames of three need no drawing; where the face
itself changes fast, as in speech or a blink, more are drawn.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.compositing.detail import blur, gray_crop, layer_motion, resized
from tempcons.compositing.paste import Layer
from tempcons.compositing.smoothing import Drawn, Motion, warped
from tempcons.faces.region import EYES, MOUTH, Rectangle, rectangle
from tempcons.frames import Frames
from tempcons.results import Aligned, Glasses, Part

APART_S = {"eyes": 1 / 6, "face": 1 / 8, "head": 1 / 8}  # at most, from one drawn frame to the next
CHANGE, CHANGE_PX = 8.0, 128  # levels that eyes or mouth may change in between; side at which that is measured
UNLIKE = 12.0  # levels: a frame in which the source looks this different counts half


def frames_to_draw(aligned: Aligned, fps: float, part: Part = "face") -> np.ndarray:
    """Positions of the frames to draw an edit on; the first and the last of each scene are among them.

    Args:
        part: that the edit changes; speech changes nothing around the "eyes".
    """
    longest, chosen = max(1, int(APART_S[part] * fps)), []
    path = np.cumsum(changes_over_time(aligned.frames, [EYES] if part == "eyes" else [EYES, MOUTH]))
    for scene in aligned.scenes:
        at = scene[0]
        while at < scene[-1]:
            chosen.append(at)
            calm = int(np.searchsorted(path, path[at] + CHANGE, side="right")) - 1
            at = max(at + 1, min(calm, at + longest, scene[-1]))
        chosen.append(scene[-1])
    return np.array(chosen)


def changes_over_time(frames: Frames, parts: Sequence[Rectangle]) -> list[float]:
    """(T,) levels by which the part of a crop that changes most differs from the frame before; 0 for the first."""
    places = [rectangle(part, CHANGE_PX) for part in parts]
    small = (blur(resized(frame.astype(np.float32), CHANGE_PX), 1) for frame in frames.stream())
    changes = (np.abs(now - before) for before, now in pairwise(small))
    return [0.0, *(max(float(change[place].mean()) for place in places) for change in changes)]


def carry(layers: Iterable[Layer], drawn: Aligned, aligned: Aligned, glasses: Glasses = None) -> Iterator[Layer]:
    """A layer for each of the aligned frames, from those of the drawn ones.

    Between two drawn frames it is the mean of both, moved with the face. The nearer one counts more, and so does the
    one in which the source looks as it does here.
    """

    def seen(at: int, size: int) -> np.ndarray:
        """(size, size) levels of the source."""
        return cv2.resize(gray_crop(aligned.frames, at).astype(np.float32), (size, size))

    motion = layer_motion(aligned, glasses)
    earlier: Drawn | None = None
    for at, layer in zip(np.searchsorted(aligned.frame_ids, drawn.frame_ids).tolist(), layers, strict=True):
        size = len(layer.keep)
        later = Drawn(np.dstack([layer.keep, layer.add, seen(at, size)]), at)
        if earlier is not None:
            for here in range(earlier.at + 1, at):
                yield _between(earlier, later, here, seen(here, size), motion)
        yield layer
        earlier = later


def _between(earlier: Drawn, later: Drawn, here: int, source: np.ndarray, motion: Motion) -> Layer:
    """The mean of two frames' layers; their last channel, and ``source``, is what the clip shows there."""
    total, weights = np.zeros_like(earlier.values[..., :4]), np.zeros_like(source[..., None])
    for frame, other in ((earlier, later), (later, earlier)):
        values = warped(frame, here, motion)
        unlike = blur((values[..., 4] - source) ** 2, 2) / UNLIKE**2
        weight = (abs(other.at - here) / (1 + unlike))[..., None]
        total, weights = total + weight * values[..., :4], weights + weight
    mean = total / weights
    return Layer(mean[..., 0], mean[..., 1:])
