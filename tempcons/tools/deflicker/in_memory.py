"""Remove the flicker from frames in arrays or tensors, and return them in the same form."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from os import PathLike
from typing import Any

import cv2
import numpy as np
from PIL import Image

from tempcons.base.arrays import size_of
from tempcons.consistency.solver.videos import LazyFrames, Videos, working_size
from tempcons.errors import InputError
from tempcons.tools.deflicker.data_maps import (
    FalseColours,
    ValueRange,
    find_false_colours,
    find_value_range,
    shows_original,
)
from tempcons.tools.deflicker.plan import log_repairs, make_plan, rgb_frames
from tempcons.tools.placement import find_placement

CHANNELS = (1, 3, 4)
OVERSHOOT = 0.2  # values may exceed a range such as [0, 1] by this fraction of it, as the output of networks does
REMEDY = "give (T, H, W), (T, H, W, C) or (T, C, H, W) with two frames or more, and 1, 3 or 4 channels"


@dataclass(frozen=True)
class ArrayVideo:
    """A caller's video, whose frames are read as (H, W, 3 or 4) float32 from 0 to 255."""

    values: np.ndarray  # (T, H, W, C) in the caller's range
    shape: tuple[int, ...]  # the shape that the caller passed, which may also be (T, C, H, W) or (T, H, W)
    scale: ValueRange
    false_colours: FalseColours | None = None

    @classmethod
    def of(cls, video: Any, name: str) -> ArrayVideo:
        """Take an array, a tensor or a list of frames. The range of floats is inferred from their values.

        Raises:
            InputError: it is no video, or has values that aren't finite.
        """
        if isinstance(video, str | PathLike):
            raise InputError("steady", f"the {name} is a file, and the other video is not", "give both in the same way")
        is_list = isinstance(video, list | tuple)
        try:
            values = np.stack([_to_array(frame) for frame in video]) if is_list else _to_array(video)
        except ValueError as error:
            raise InputError("steady", f"the {name} has no frames of one size", REMEDY) from error
        shape = values.shape
        if len(shape) == 3 and shape[2] not in CHANNELS:  # (T, H, W), as opposed to a single picture (H, W, C)
            values = values[..., None]
        is_video = values.ndim == 4 and len(values) > 1 and values.size and values.dtype.kind in "uif"
        if not is_video or not {values.shape[1], values.shape[3]} & set(CHANNELS):
            raise InputError("steady", f"the {name} is {values.dtype} of shape {shape}", REMEDY)
        low = float(values.min())
        high = float(values.max())
        if not np.isfinite([low, high]).all():
            raise InputError("steady", f"the {name} has values that are NaN or infinite", "check the model's output")
        values = values if values.shape[3] in CHANNELS else values.transpose(0, 2, 3, 1)
        return cls(values, shape, _value_range(values.dtype, low, high))

    def decoded(self) -> ArrayVideo:
        """Return a data map so that it is read as grey levels (:mod:`.data_maps`), and any other video as it is."""
        if self.values.dtype != np.uint8 and (scale := find_value_range(self.values)):
            return replace(self, scale=scale)
        return replace(self, false_colours=find_false_colours(self)) if self.values.shape[3] == 3 else self

    def __len__(self) -> int:
        return len(self.values)

    def __getitem__(self, position: int, /) -> np.ndarray:
        frame = np.ascontiguousarray(self.scale.levels(self.values[position]))
        if self.false_colours:
            return self.false_colours.levels(frame).astype(np.float32)
        return cv2.cvtColor(frame, cv2.COLOR_GRAY2RGB) if frame.shape[2] == 1 else frame

    def in_callers_form(self, frames: Iterable[np.ndarray]) -> np.ndarray:
        """Convert changed frames, as they are read, back to the caller's shape, range and dtype."""
        result = np.empty(self.values.shape, self.values.dtype)
        for position, frame in enumerate(frames):
            before = self.values[position]
            change = frame - self[position]
            if self.false_colours:
                colours = self.scale.levels(before)
                change = self.false_colours.restore(colours, change) - colours
            values = self.scale.restore(before, change[..., : before.shape[2]])
            result[position] = values if result.dtype.kind == "f" else np.rint(values)
        if result.shape == self.shape:
            return result
        return np.ascontiguousarray(result.transpose(0, 3, 1, 2)).reshape(self.shape)


def steady_in_memory(edited: Any, original: Any, strength: float) -> Any:
    """Return the steady frames with the type, shape, range and device of ``edited``; see :func:`tempcons.steady`.

    Raises:
        InputError: an argument is no video, or their numbers of frames differ.
    """
    edit = ArrayVideo.of(edited, "edit")
    source = None if original is None else ArrayVideo.of(original, "original")
    if source is None or not shows_original(edit[0], source[0]):
        edit = edit.decoded()
    videos = Videos.of(edit)
    small_original = None
    if source is not None:
        if len(source) != len(edit):
            finding = f"the original has {len(source)} frames, and the edit {len(edit)}"
            raise InputError("steady", finding, "give the frames that correspond, or only the edit")
        frames = rgb_frames(source)
        size = working_size(size_of(edit[0]))
        placement = find_placement(rgb_frames(edit), frames)
        small = LazyFrames(len(edit), lambda position: placement.apply(frames.take(position), size))
        videos = Videos(edit, videos.small_edit, small, placement.enlarges(frames.size, size_of(edit[0])))
        small_original = rgb_frames(small)
    plan = make_plan(videos, rgb_frames(videos.small_edit), small_original)
    log_repairs(plan.repairs, np.arange(len(edit)))
    result = edit.in_callers_form(plan.frames(videos, strength))
    if isinstance(edited, list | tuple):
        return [_like(frame, example) for frame, example in zip(result, edited, strict=True)]
    return _like(result, edited)


def _value_range(dtype: np.dtype, low: float, high: float) -> ValueRange:
    """Return the usual range of a picture with these extremes, widened so that it holds them; or else just them."""
    usual = [(0, 65535)] if dtype == np.uint16 else [(0, 1), (-1, 1), (0, 255)] if dtype.kind == "f" else [(0, 255)]
    for black, white in usual:
        spare = OVERSHOOT * (white - black)
        is_far_too_dark = white == 255 and dtype.kind == "f" and high < spare
        if black - spare <= low and high <= white + spare and not is_far_too_dark:
            return ValueRange(min(black, low), max(white, high))
    return ValueRange(low, high if high > low else low + 1)


def _to_array(values: Any) -> np.ndarray:
    if not hasattr(values, "detach"):
        return np.asarray(values)
    tensor = values.detach().cpu()
    return (tensor.float() if tensor.is_floating_point() else tensor).numpy()  # NumPy has no bfloat16


def _like(values: np.ndarray, example: Any) -> Any:
    if isinstance(example, Image.Image):
        return Image.fromarray(values)
    return example.new_tensor(values) if hasattr(example, "new_tensor") else values
