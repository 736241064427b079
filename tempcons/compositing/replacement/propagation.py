"""Propagate a replacement from its reference frames to the frames in between, along the source's optical flow.

An edit moves with the face and changes slowly, so only about every third frame is a reference frame. They are
denser where the face itself changes quickly, as in speech or a blink.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.base.arrays import blur, pixel_grid, resized_square, sample
from tempcons.base.frames import Frames
from tempcons.compositing.image_ops import GRID, load_crop
from tempcons.compositing.keyframe_flow import blend_films, correspond, structure
from tempcons.compositing.replacement.paste import Patch
from tempcons.faces.aligned import Aligned
from tempcons.faces.region import EYES, MOUTH, Part, Rectangle, rectangle

MAX_INTERVAL_S = {"eyes": 1 / 6, "face": 1 / 8, "head": 1 / 8}  # longest interval between reference frames
MAX_CHANGE = 8.0  # intensity by which the eyes or the mouth may change between reference frames
CHANGE_PX = 128  # side in px at which the change of eyes and mouth is measured
# Added to each visibility. Where neither reference frame shows a pixel, they are then weighted by time alone.
MIN_VISIBILITY = 0.2
MOTION_MARGIN = 0.04  # upper bound on the motion between two reference frames, as a fraction of the crop's side


def dense_references(aligned: Aligned, fps: float, part: Part = "face", sparser: float = 1.0) -> np.ndarray:
    """Choose the indices of a replacement's reference frames, including the first and last frame of each scene.

    Args:
        part: the part of the head that the edit changes; for "eyes", mouth movement is ignored.
        sparser: factor by which the reference frames may be farther apart.
    """
    max_step = max(1, int(sparser * MAX_INTERVAL_S[part] * fps))
    chosen = []
    drift = np.cumsum(frame_differences(aligned.frames, [EYES] if part == "eyes" else [EYES, MOUTH]))
    for scene in aligned.scenes:
        index = scene[0]
        while index < scene[-1]:
            chosen.append(index)
            last_similar = int(np.searchsorted(drift, drift[index] + sparser * MAX_CHANGE, side="right")) - 1
            index = max(index + 1, min(last_similar, index + max_step, scene[-1]))
        chosen.append(scene[-1])
    return np.array(chosen)


def frame_differences(frames: Frames, parts: Sequence[Rectangle]) -> list[float]:
    """Return each frame's mean absolute difference from the previous one, in the part that changes most.

    The T values are intensities (0 to 255); the first is 0.
    """
    windows = [rectangle(part, CHANGE_PX) for part in parts]
    small = (blur(resized_square(frame.astype(np.float32), CHANGE_PX), 1) for frame in frames.stream())
    changes = (np.abs(current - previous) for previous, current in pairwise(small))
    return [0.0, *(max(float(change[window].mean()) for window in windows) for change in changes)]


def propagate(patches: Iterable[Patch], references: Aligned, aligned: Aligned) -> Iterator[Patch]:
    """Yield a patch for each aligned frame, given the patches of the reference frames.

    Between two reference frames the patch is a weighted mean of both, warped along the flow. One weighs more if it is
    nearer in time, and where it passes the forward-backward check.
    """
    positions = np.searchsorted(aligned.frame_ids, references.frame_ids).tolist()
    earlier: tuple[int, Patch] | None = None
    for later in zip(positions, patches, strict=True):
        if earlier is not None and later[0] - earlier[0] > 1:
            yield from _interpolate_patches(dict([earlier, later]), aligned.frames)
        yield later[1]
        earlier = later


def _interpolate_patches(ends: dict[int, Patch], frames: Frames) -> Iterator[Patch]:
    """Yield the patches between two reference frames, given by index. Only the window that these change is computed."""
    first, last = ends
    [size] = {len(patch.keep) for patch in ends.values()}
    boxes = np.array([patch.box for patch in ends.values()])
    margin = round(MOTION_MARGIN * size)
    left, top = (boxes[:, :2].min(0) - margin).clip(0)
    right, bottom = boxes[:, 2:].max(0) + margin
    window = slice(top, bottom), slice(left, right)

    films = {index: np.dstack([patch.add, 1 - patch.keep]).astype(np.float32) for index, patch in ends.items()}
    sources = {index: structure(load_crop(frames, index, GRID)) for index in ends}
    grid = pixel_grid((size, size))[window]
    for current in range(first + 1, last):
        source = structure(load_crop(frames, current, GRID))
        warped = []
        weights = []
        for index, other in ((first, last), (last, first)):
            flow, visible = correspond(source, sources[index])
            flow = cv2.resize(flow, (size, size))[window]
            visible = cv2.resize(visible, (size, size))[window]
            warped.append(sample(films[index], grid + flow * (size / GRID), cv2.INTER_CUBIC))
            weights.append(abs(other - current) * (visible + MIN_VISIBILITY))
        film = blend_films(warped, weights, morph=False)  # the phases have already aligned the two edits
        patch = Patch(np.ones((size, size), np.float32), np.zeros((size, size, 3), np.float32))
        patch.keep[window] = 1 - film[..., 3]
        patch.add[window] = film[..., :3]
        yield patch
