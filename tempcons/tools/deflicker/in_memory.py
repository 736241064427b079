"""Remove the flicker from frames in arrays or tensors, and return them in the same form."""

from dataclasses import dataclass
from os import PathLike
from typing import Any

import cv2
import numpy as np
from PIL import Image

from tempcons.consistency.solver.arrays import size_of
from tempcons.consistency.solver.videos import LazyFrames, Videos, working_size
from tempcons.errors import InputError
from tempcons.tools.deflicker.placement import find_placement
from tempcons.tools.deflicker.plan import log_repairs, make_plan, rgb_frames

CHANNELS = (1, 3, 4)
OVERSHOOT = 0.2  # networks exceed their range a little; values that exceed it by more belong to a wider one
REMEDY = "give (T, H, W, C) or (T, C, H, W) with two frames or more, and 1, 3 or 4 channels"


@dataclass(frozen=True)
class ArrayVideo:
    """A caller's video, whose frames are read as (H, W, 3 or 4) float32 from 0 to 255."""

    values: np.ndarray  # (T, H, W, C) in the caller's range
    channels_first: bool  # whether the caller has (T, C, H, W)
    black: float
    white: float

    @classmethod
    def of(cls, video: Any, name: str) -> "ArrayVideo":
        """Take an array, a tensor or a list of frames. The range of floats is inferred from their values.

        Raises:
            InputError: it is no video, or has values that aren't finite.
        """
        if isinstance(video, str | PathLike):
            raise InputError("steady", f"the {name} is a file, and the other video is not", "give both in the same way")
        try:
            values = (
                np.stack([_to_array(frame) for frame in video]) if isinstance(video, list | tuple) else _to_array(video)
            )
        except ValueError as error:
            raise InputError("steady", f"the {name} has no frames of one size", REMEDY) from error
        is_video = values.ndim == 4 and len(values) > 1 and values.size and values.dtype.kind in "uif"
        if not is_video or not {values.shape[1], values.shape[3]} & set(CHANNELS):
            raise InputError("steady", f"the {name} is {values.dtype} of shape {values.shape}", REMEDY)
        low, high = float(values.min()), float(values.max())
        if not np.isfinite([low, high]).all():
            raise InputError("steady", f"the {name} has values that are NaN or infinite", "check the model's output")
        black, white = _value_range(values.dtype, low, high)
        if low < black - OVERSHOOT * (white - black) or high > white + OVERSHOOT * (white - black):
            finding = f"the {name} has values from {low:.3g} to {high:.3g}"
            raise InputError("steady", finding, "scale them to [0, 1], [-1, 1] or [0, 255]")
        channels_first = values.shape[3] not in CHANNELS
        return cls(values.transpose(0, 2, 3, 1) if channels_first else values, channels_first, black, white)

    def __len__(self) -> int:
        return len(self.values)

    def __getitem__(self, position: int, /) -> np.ndarray:
        frame = np.array(self.values[position], np.float32, order="C")
        frame = ((frame - self.black) * (255 / (self.white - self.black))).clip(0, 255)
        return cv2.cvtColor(frame, cv2.COLOR_GRAY2RGB) if frame.shape[2] == 1 else frame

    def to_own_range(self, frame: np.ndarray) -> np.ndarray:
        """Convert a frame as it is read back to the caller's channels, range and dtype."""
        values = self.black + frame[..., : self.values.shape[3]] * ((self.white - self.black) / 255)
        return (values if self.values.dtype.kind == "f" else np.rint(values)).astype(self.values.dtype)


def steady_in_memory(edited: Any, original: Any, strength: float) -> Any:
    """Return the steady frames with the type, shape, range and device of ``edited``; see :func:`tempcons.steady`.

    Raises:
        InputError: an argument is no video, or their numbers of frames differ.
    """
    edit = ArrayVideo.of(edited, "edit")
    videos, small_original = Videos.of(edit), None
    if original is not None:
        source = ArrayVideo.of(original, "original")
        if len(source) != len(edit):
            finding = f"the original has {len(source)} frames, and the edit {len(edit)}"
            raise InputError("steady", finding, "give the frames that correspond, or only the edit")
        frames, size = rgb_frames(source), working_size(size_of(edit[0]))
        placement = find_placement(rgb_frames(edit), frames)
        small = LazyFrames(len(edit), lambda position: placement.apply(frames.take(position), size))
        videos = Videos(edit, videos.small_edit, small, placement.enlarges(frames.size, size_of(edit[0])))
        small_original = rgb_frames(small)
    plan = make_plan(videos, rgb_frames(videos.small_edit), small_original)
    log_repairs(plan.repairs, np.arange(len(edit)))
    result = np.stack([edit.to_own_range(frame) for frame in plan.frames(videos, strength)])
    result = np.ascontiguousarray(result.transpose(0, 3, 1, 2)) if edit.channels_first else result
    if isinstance(edited, list | tuple):
        return [_like(frame, given) for frame, given in zip(result, edited, strict=True)]
    return _like(result, edited)


def _value_range(dtype: np.dtype, low: float, high: float) -> tuple[float, float]:
    """Return the values of black and white."""
    if dtype == np.uint16:
        return 0, 65535
    if dtype.kind != "f" or high > 1 + 5 * OVERSHOOT:
        return 0, 255
    return (-1, 1) if low < -OVERSHOOT else (0, 1)


def _to_array(values: Any) -> np.ndarray:
    if not hasattr(values, "detach"):
        return np.asarray(values)
    tensor = values.detach().cpu()
    return (tensor.float() if tensor.is_floating_point() else tensor).numpy()  # NumPy has no bfloat16


def _like(values: np.ndarray, given: Any) -> Any:
    if isinstance(given, Image.Image):
        return Image.fromarray(values)
    return given.new_tensor(values) if hasattr(given, "new_tensor") else values
