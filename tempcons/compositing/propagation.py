"""Propagation of a replacement from its keyframes to the frames between, along the source's optical flow.

What an edit changes moves with the face, and changes slowly. So about every third frame is a keyframe; where the face
itself changes fast, as in speech or a blink, more are.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray_crop, resized
from tempcons.compositing.paste import Patch
from tempcons.compositing.smoothing import CropValues, Motion, crop_motion, warp_to_frame
from tempcons.faces.region import EYES, MOUTH, Rectangle, rectangle
from tempcons.frames import Frames
from tempcons.results import Aligned, Part

APART_S = {"eyes": 1 / 6, "face": 1 / 8, "head": 1 / 8}  # at most, from one keyframe to the next
CHANGE, CHANGE_PX = 8.0, 128  # levels that eyes or mouth may change in between; side at which that is measured
UNLIKE = 12.0  # levels: a frame in which the source looks this different counts half
REACH = 0.04  # of the crop's side: farther than a face moves in it from one keyframe to the next


def dense_keyframes(aligned: Aligned, fps: float, part: Part = "face", sparser: float = 1.0) -> np.ndarray:
    """Indices of a replacement's keyframes; the first and the last of each scene are among them.

    Args:
        part: that the edit changes; speech changes nothing around the "eyes".
        sparser: how many times farther apart they may be.
    """
    longest, chosen = max(1, int(sparser * APART_S[part] * fps)), []
    path = np.cumsum(frame_differences(aligned.frames, [EYES] if part == "eyes" else [EYES, MOUTH]))
    for scene in aligned.scenes:
        at = scene[0]
        while at < scene[-1]:
            chosen.append(at)
            calm = int(np.searchsorted(path, path[at] + sparser * CHANGE, side="right")) - 1
            at = max(at + 1, min(calm, at + longest, scene[-1]))
        chosen.append(scene[-1])
    return np.array(chosen)


def frame_differences(frames: Frames, parts: Sequence[Rectangle]) -> list[float]:
    """(T,) levels by which the part of a crop that changes most differs from the frame before; 0 for the first."""
    places = [rectangle(part, CHANGE_PX) for part in parts]
    small = (blur(resized(frame.astype(np.float32), CHANGE_PX), 1) for frame in frames.stream())
    changes = (np.abs(now - before) for before, now in pairwise(small))
    return [0.0, *(max(float(change[place].mean()) for place in places) for change in changes)]


def propagate(patches: Iterable[Patch], keyframes: Aligned, aligned: Aligned) -> Iterator[Patch]:
    """A patch for each of the aligned frames, from those of the keyframes.

    Between two keyframes it is the mean of both, moved with the face. The nearer one counts more, and so does the
    one in which the source looks as it does here.
    """
    motion = crop_motion(aligned.frames)
    positions = np.searchsorted(aligned.frame_ids, keyframes.frame_ids).tolist()
    earlier: tuple[int, Patch] | None = None
    for later in zip(positions, patches, strict=True):
        if earlier is not None and later[0] - earlier[0] > 1:
            yield from _between(dict([earlier, later]), aligned.frames, motion)
        yield later[1]
        earlier = later


def _between(ends: dict[int, Patch], frames: Frames, motion: Motion) -> Iterator[Patch]:
    """The patches between those at two positions; only the window in which these change something is calculated."""
    (first, last), [size] = ends, {len(patch.keep) for patch in ends.values()}
    boxes, reach = np.array([patch.box for patch in ends.values()]), round(REACH * size)
    (left, top), (right, bottom) = (boxes[:, :2].min(0) - reach).clip(0), boxes[:, 2:].max(0) + reach
    window = slice(top, bottom), slice(left, right)

    def seen(at: int) -> np.ndarray:
        """(size, size) levels of the source."""
        return cv2.resize(gray_crop(frames, at).astype(np.float32), (size, size))

    values = {at: CropValues(np.dstack([patch.keep, patch.add]), at) for at, patch in ends.items()}
    sources = {at: CropValues(seen(at)[..., None], at) for at in ends}
    for here in range(first + 1, last):
        source, moved, weights = seen(here)[window], [], []
        for at, other in ((first, last), (last, first)):
            unlike = blur((warp_to_frame(sources[at], here, motion, window)[..., 0] - source) ** 2, 2) / UNLIKE**2
            moved.append(warp_to_frame(values[at], here, motion, window))
            weights.append(abs(other - here) / (1 + unlike))
        mean = moved[0] + (weights[1] / sum(weights))[..., None] * (moved[1] - moved[0])
        patch = Patch(np.ones((size, size), np.float32), np.zeros((size, size, 3), np.float32))
        patch.keep[window], patch.add[window] = mean[..., 0], mean[..., 1:]
        yield patch
