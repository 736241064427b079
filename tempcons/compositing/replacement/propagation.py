"""Propagate a replacement from its keyframes to the frames in between, along the source's optical flow.

An edit moves with the face and changes slowly, so only about every third frame is a keyframe. Keyframes are denser
where the face itself changes quickly, as in speech or a blink.
"""

from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise

import cv2
import numpy as np

from tempcons.compositing.image_ops import blur, gray_crop, resized
from tempcons.compositing.replacement.paste import Patch
from tempcons.compositing.replacement.smoothing import CropValues, Motion, crop_motion, warp_to_frame
from tempcons.faces.region import EYES, MOUTH, Rectangle, rectangle
from tempcons.frames import Frames
from tempcons.results import Aligned, Part

MAX_INTERVAL_S = {"eyes": 1 / 6, "face": 1 / 8, "head": 1 / 8}  # longest interval between keyframes
MAX_CHANGE = 8.0  # intensity by which the eyes or the mouth may change between keyframes
CHANGE_PX = 128  # side at which that change is measured
HALF_WEIGHT_ERROR = 12.0  # intensity; a keyframe's weight halves where the source differs from it by this much
MOTION_MARGIN = 0.04  # fraction of the crop's side; more than a face moves between two keyframes


def dense_keyframes(aligned: Aligned, fps: float, part: Part = "face", sparser: float = 1.0) -> np.ndarray:
    """Choose the indices of a replacement's keyframes, including the first and last frame of each scene.

    Args:
        part: the part of the head that the edit changes; for "eyes", mouth movement is ignored.
        sparser: factor by which the keyframes may be farther apart.
    """
    max_step, chosen = max(1, int(sparser * MAX_INTERVAL_S[part] * fps)), []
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
    small = (blur(resized(frame.astype(np.float32), CHANGE_PX), 1) for frame in frames.stream())
    changes = (np.abs(current - previous) for previous, current in pairwise(small))
    return [0.0, *(max(float(change[window].mean()) for window in windows) for change in changes)]


def propagate(patches: Iterable[Patch], keyframes: Aligned, aligned: Aligned) -> Iterator[Patch]:
    """Yield a patch for each aligned frame, given the patches of the keyframes.

    Between two keyframes the patch is a weighted mean of both, warped along the flow. A keyframe weighs more if it is
    nearer in time, and where its source looks like the current frame.
    """
    motion = crop_motion(aligned.frames)
    positions = np.searchsorted(aligned.frame_ids, keyframes.frame_ids).tolist()
    earlier: tuple[int, Patch] | None = None
    for later in zip(positions, patches, strict=True):
        if earlier is not None and later[0] - earlier[0] > 1:
            yield from _interpolate_patches(dict([earlier, later]), aligned.frames, motion)
        yield later[1]
        earlier = later


def _interpolate_patches(ends: dict[int, Patch], frames: Frames, motion: Motion) -> Iterator[Patch]:
    """Yield the patches between two keyframes, given by index. Only the window that these change is computed."""
    (first, last), [size] = ends, {len(patch.keep) for patch in ends.values()}
    boxes, margin = np.array([patch.box for patch in ends.values()]), round(MOTION_MARGIN * size)
    (left, top), (right, bottom) = (boxes[:, :2].min(0) - margin).clip(0), boxes[:, 2:].max(0) + margin
    window = slice(top, bottom), slice(left, right)

    def gray_source(index: int) -> np.ndarray:
        """Return the source's grey intensities as (size, size)."""
        return cv2.resize(gray_crop(frames, index).astype(np.float32), (size, size))

    values = {index: CropValues(np.dstack([patch.keep, patch.add]), index) for index, patch in ends.items()}
    sources = {index: CropValues(gray_source(index)[..., None], index) for index in ends}
    for current in range(first + 1, last):
        source, warped, weights = gray_source(current)[window], [], []
        for index, other in ((first, last), (last, first)):
            error = (
                blur((warp_to_frame(sources[index], current, motion, window)[..., 0] - source) ** 2, 2)
                / HALF_WEIGHT_ERROR**2
            )
            warped.append(warp_to_frame(values[index], current, motion, window))
            weights.append(abs(other - current) / (1 + error))
        mean = warped[0] + (weights[1] / sum(weights))[..., None] * (warped[1] - warped[0])
        patch = Patch(np.ones((size, size), np.float32), np.zeros((size, size, 3), np.float32))
        patch.keep[window], patch.add[window] = mean[..., 0], mean[..., 1:]
        yield patch
